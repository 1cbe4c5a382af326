// Package secured tests the exporter binary on clusters with TLS and SASL. One table
// covers every mechanism and failure, with the same expected messages on the simulator
// and on a real Kafka (LSO_KAFKA=VERSION). No log line or response may contain a
// secret.
//
// The long tests on a real Kafka (LSO_LONG=1) need Java, kcat, krb5-kdc and krb5-admin-server. Cloud
// identities use mocks, which verify the signature or token through expiry, rotation and an outage.
package secured
