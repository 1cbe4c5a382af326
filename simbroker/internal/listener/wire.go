package listener

import (
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/sasl"
	"github.com/lso-exporter/lso-exporter/simbroker/wire"
)

// Wire returns the listener's configuration for a wire.Server. The arguments supply
// SCRAM credentials, SCRAM nonces and the time for token validation.
func (l Listener) Wire(credential func(m sasl.Mechanism, user string) (sasl.Credential, bool), nonce func() string, now func() time.Time) wire.Listener {
	return wire.Listener{
		Name:       l.Name,
		TLS:        l.tls,
		Principals: l.principals,
		Mechanisms: l.mechanisms,
		LoginSize:  l.saslMaxBytes,
		Sessions:   l.sessions,
		Users: func(m sasl.Mechanism) sasl.Users {
			return sasl.Users{
				Passwords:  l.passwords,
				Credential: func(user string) (sasl.Credential, bool) { return credential(m, user) },
				Nonce:      nonce,
				Validate: func(token string) (sasl.Token, *sasl.TokenError) {
					return l.tokens.Validate(token, now())
				},
			}
		},
	}
}
