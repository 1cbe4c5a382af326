package kafka

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"syscall"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/collector/security"
	"github.com/lso-exporter/lso-exporter/internal/connect/tunnel"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Errors that callers handle specially.
var (
	ErrAPIMissing = errors.New("the broker does not support a usable version of this API")
	ErrClosed     = errors.New("the broker closed the connection")
	ErrTooLarge   = errors.New("the response exceeds the limit of 100 MiB; check that the address is a Kafka broker's") // franz-go's default
)

// Error is a failed request with a message for operators.
type Error struct {
	Kind  lag.MissKind
	Text  string
	Cause error // may be nil
}

// Error implements error.
func (e *Error) Error() string { return e.Text }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Cause }

// Errorf returns an Error without a cause.
func Errorf(kind lag.MissKind, format string, args ...any) error {
	return &Error{Kind: kind, Text: fmt.Sprintf(format, args...)}
}

// CheckCluster returns an error if both cluster IDs are known and differ.
func CheckCluster(got, want string) error {
	if got == "" || want == "" || got == want {
		return nil
	}
	return Errorf(lag.MissWrongCluster, "the broker belongs to cluster %q, not %q; check advertised.listeners, DNS and proxies", got, want)
}

// Rejected returns the value of lag.Miss.Rejected for the error of a request.
func Rejected(err error) bool {
	_, secured := errors.AsType[*security.Error](err)
	return secured || KindOfError(err) == lag.MissAuthentication
}

// KindOfError classifies an error of Client.Request. It returns "" for nil.
func KindOfError(err error) lag.MissKind {
	var own *Error
	var code *kerr.Error
	var secured *security.Error
	switch {
	case err == nil:
		return ""
	case errors.As(err, &own):
		return own.Kind
	case errors.Is(err, context.Canceled):
		return lag.MissDeadline
	case errors.Is(err, ErrAPIMissing):
		return lag.MissAPIMissing
	case errors.Is(err, ErrTooLarge):
		return lag.MissOther
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded):
		return lag.MissTimeout
	case errors.As(err, &secured) && secured.Kind == security.KindTLS:
		return lag.MissTLS
	case secured != nil:
		return lag.MissAuthentication
	case errors.As(err, &code):
		return KindOfCode(code.Code)
	}
	return lag.MissUnreachable
}

// KindOfCode classifies an error code in a response. It returns "" for 0.
func KindOfCode(code int16) lag.MissKind {
	switch kerr.ErrorForCode(code) {
	case nil:
		return ""
	case kerr.NotLeaderForPartition, kerr.LeaderNotAvailable, kerr.ReplicaNotAvailable,
		kerr.FencedLeaderEpoch, kerr.UnknownLeaderEpoch, kerr.KafkaStorageError:
		return lag.MissLeaderChanged
	case kerr.UnknownTopicOrPartition, kerr.UnknownTopicID, kerr.InconsistentTopicID:
		return lag.MissTopicGone
	case kerr.OffsetNotAvailable:
		return lag.MissOffsetNotAvailable
	case kerr.CoordinatorNotAvailable, kerr.CoordinatorLoadInProgress, kerr.NotCoordinator:
		return lag.MissNoCoordinator
	case kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed, kerr.ClusterAuthorizationFailed,
		kerr.TransactionalIDAuthorizationFailed:
		return lag.MissUnauthorized
	case kerr.UnsupportedVersion:
		return lag.MissAPIMissing
	default:
		return lag.MissOther
	}
}

// Denied reports whether an error code is an authorization failure.
func Denied(code int16) bool { return KindOfCode(code) == lag.MissUnauthorized }

// CodeName returns Kafka's name for an error code, or "" for 0.
func CodeName(code int16) string {
	if err := kerr.TypedErrorForCode(code); err != nil {
		return err.Message
	}
	return ""
}

// unexportedErrors identifies franz-go errors that have no exported value. Tests
// against real connections detect a change of their text.
var unexportedErrors = map[string]error{
	"broker is too old":          ErrAPIMissing,
	"below the user defined min": ErrAPIMissing,
	"request key is unknown":     ErrAPIMissing,
	"exceeds BrokerMaxReadBytes": ErrTooLarge,
	"connection has died":        ErrClosed,
}

// sentinel returns the error of this package that a franz-go error stands for, or nil.
func sentinel(err error) error {
	if err == nil {
		return nil
	}
	for _, closed := range []error{ErrClosed, io.EOF, io.ErrUnexpectedEOF, syscall.ECONNRESET, syscall.EPIPE, net.ErrClosed} {
		if errors.Is(err, closed) {
			return ErrClosed
		}
	}
	for text, known := range unexportedErrors {
		if strings.Contains(err.Error(), text) {
			return known
		}
	}
	return nil
}

// explain adds the address to an error and shortens its text. Errors of package
// security already have that form.
func explain(err error, address, advice string) error {
	if _, ok := errors.AsType[*security.Error](err); ok {
		return err
	}
	cause := errors.Join(sentinel(err), err)
	return &Error{Kind: KindOfError(cause), Text: address + ": " + causeText(err) + advice, Cause: cause}
}

func causeText(err error) string {
	var name *net.DNSError
	var route *tunnel.Error
	switch {
	case errors.As(err, &route):
		return route.Error()
	case errors.As(err, &name) && name.IsNotFound:
		return "the name " + name.Name + " does not resolve"
	case name != nil:
		return fmt.Sprintf("the name %s could not be looked up (%s)", name.Name, name.Err)
	case errors.Is(err, syscall.ECONNREFUSED):
		return "connection refused: no broker listens there"
	case errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH):
		return "no route to host"
	case KindOfError(err) == lag.MissTimeout:
		return "timed out"
	case errors.Is(err, kgo.ErrClientClosed):
		return "the exporter is stopping"
	case sentinel(err) != nil:
		return sentinel(err).Error()
	}
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	return err.Error()
}
