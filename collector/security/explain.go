package security

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
)

// Explain turns the error of a request to a broker into an *Error if TLS or
// authentication caused it. It returns other errors unchanged. A connection that was only
// closed proves neither; see [Connector.Hint].
func (c *Connector) Explain(err error, address string) error {
	if err == nil {
		return nil
	}
	known, _ := errors.AsType[*Error](err)
	known = cmp.Or(known, c.gate.explanation(address, err), c.requestError(err, address))
	if known != nil {
		return known
	}
	return err
}

// connectError explains a connection that failed before its first request. It
// returns nil if the cause is unrelated to security.
func (c *Connector) connectError(err error, address string) *Error {
	known, _ := errors.AsType[*Error](err)
	known = cmp.Or(known, c.responseError(err, address))
	switch {
	case known != nil:
		return known
	case errors.Is(err, kerr.IllegalSaslState):
		return authError(err, "the listener at %s does not use SASL; connect to a SASL listener, or set kafka.sasl.mechanism to none", address)
	case c.tls != nil:
		return c.tls.clientCertificateError(err, address)
	}
	return nil
}

// requestError explains a failed request on an open connection.
func (c *Connector) requestError(err error, address string) *Error {
	if errors.Is(err, kerr.IllegalSaslState) {
		return authError(err, "%s did not re-authenticate the SASL session; the next connection starts a new one", address)
	}
	return c.responseError(err, address)
}

// responseError explains the responses that mean the same at any stage.
func (c *Connector) responseError(err error, address string) *Error {
	switch {
	case rateLimited(err):
		return authError(err, "%s limits the rate of new IAM connections (Too many connects); the next sweep retries", address)
	case c.auth != nil && errors.Is(err, kerr.SaslAuthenticationFailed):
		return authError(err, "SASL authentication failed at %s for %s with %s%s", address, c.auth.identity(), c.auth.Name(), c.brokerMessage(err))
	case c.auth != nil && errors.Is(err, kerr.UnsupportedSaslMechanism):
		return authError(err, "%s does not offer the mechanism %s; choose one of its sasl.enabled.mechanisms", address, c.auth.Name())
	case c.tls == nil && strings.Contains(err.Error(), "tls alert record"): // franz-go has no type for it
		return tlsError(err, "the listener at %s requires TLS; set kafka.tls.enabled, or connect to another listener", address)
	}
	return nil
}

// rateLimited reports whether MSK throttled the connection, which it reports as
// an authentication failure.
func rateLimited(err error) bool {
	return errors.Is(err, kerr.SaslAuthenticationFailed) && strings.Contains(err.Error(), "Too many connects")
}

// tokenLike matches text long enough to be part of a token or a signature.
var tokenLike = regexp.MustCompile(`[\w+/=%]{40}`)

// brokerMessage returns the broker's reason in parentheses, unless it may echo a
// secret.
func (c *Connector) brokerMessage(err error) string {
	_, message, _ := strings.Cut(err.Error(), kerr.SaslAuthenticationFailed.Error()+": ")
	echoes := func(secret string) bool { return secret != "" && strings.Contains(message, secret) }
	if strings.TrimSpace(message) == "" || tokenLike.MatchString(message) || slices.ContainsFunc(c.auth.secrets(), echoes) {
		return ""
	}
	return " (" + strings.Join(strings.Fields(message), " ") + ")"
}
