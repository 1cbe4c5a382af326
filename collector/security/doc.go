// Package security opens broker connections with TLS, client certificates and
// SASL: PLAIN, SCRAM, OAUTHBEARER, AWS_MSK_IAM and GSSAPI.
//
//   - Files and secrets are checked for each connection, so a rotation applies to
//     the next one. While a TLS file is invalid, the previous one stays in use.
//   - A broker at which TLS or authentication failed is in exponential backoff
//     (see gate). Other brokers are not affected. New credentials end the backoff.
//   - Tokens and temporary keys are shared by all connections and renewed before
//     they expire (see cache).
//   - The package contacts only the endpoints in its [Settings]. It has no default
//     endpoint and does not search for credentials.
//   - An [Error] states the cause and the fix, and holds no secret.
//
// A connection passes through these stages:
//
//	kgo ─dial─▶ gate ─▶ cache ─▶ TCP ─▶ TLS ─▶ kgo: ApiVersions, SaslHandshake, SaslAuthenticate
//	             ▲                               │
//	             └──────────── result ───────────┘
package security
