package sasl

import "time"

// Exchange is the broker side of one SASL authentication.
type Exchange interface {
	// Next returns the response to a client token. If done is true, the client is
	// authenticated as User once it receives that response. An error is an
	// *AuthenticationError and ends the exchange.
	Next(token []byte) (response []byte, done bool, err error)
	// User returns the authenticated user.
	User() string
}

// Expiring is an Exchange whose credentials expire, which also ends the
// session.
type Expiring interface {
	Exchange
	Expires() time.Time
}

// AuthenticationError describes a failed authentication.
type AuthenticationError struct {
	// Message is sent to the client.
	Message string
	// Reason holds additional detail for the broker's log. It may be empty.
	Reason string
}

// Error implements error. Its text is meant for the broker, not the client.
func (e *AuthenticationError) Error() string {
	if e.Reason == "" {
		return e.Message
	}
	return e.Message + " (" + e.Reason + ")"
}

// Users holds the data that the mechanisms need to authenticate users.
type Users struct {
	// Passwords maps user names to PLAIN passwords.
	Passwords map[string]string
	// Credential returns a user's SCRAM credential.
	Credential func(user string) (Credential, bool)
	// Nonce returns a unique SCRAM nonce of printable characters other than the
	// comma.
	Nonce func() string
	// Validate validates an OAUTHBEARER token.
	Validate func(token string) (Token, *TokenError)
}
