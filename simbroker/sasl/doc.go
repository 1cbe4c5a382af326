// Package sasl implements the broker side of SASL authentication: PLAIN (RFC 4616),
// SCRAM-SHA-256 and SCRAM-SHA-512 (RFC 5802, RFC 7677), and OAUTHBEARER (RFC 7628). It
// also holds the user data: JAAS entries for PLAIN, credentials for SCRAM (KIP-554)
// and keys for OAuth tokens (KIP-768).
//
// Responses match Kafka's. Failures use Kafka's messages, which do not reveal whether
// a user exists. Package wire transports the SASL messages, and package acl handles
// authorization. GSSAPI and delegation tokens are not supported.
package sasl
