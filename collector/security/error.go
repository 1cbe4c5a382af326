package security

import "fmt"

// Kind classifies an Error.
type Kind string

const (
	// KindTLS is a failed TLS handshake.
	KindTLS Kind = "tls"
	// KindAuthentication is rejected or unavailable SASL credentials.
	KindAuthentication Kind = "authentication"
)

// Error is a TLS or authentication failure. Text states the cause and the fix,
// and holds no secret.
type Error struct {
	Kind Kind
	Text string
	// Cause is the underlying error. It may be nil and is not shown.
	Cause error

	// transient marks a failure that a slow Kerberos KDC also causes.
	transient bool
}

// Error implements error.
func (e *Error) Error() string { return e.Text }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Cause }

func tlsError(cause error, format string, args ...any) *Error {
	return &Error{Kind: KindTLS, Text: fmt.Sprintf(format, args...), Cause: cause}
}

func authError(cause error, format string, args ...any) *Error {
	return &Error{Kind: KindAuthentication, Text: fmt.Sprintf(format, args...), Cause: cause}
}

func transient(e *Error) *Error {
	e.transient = true
	return e
}
