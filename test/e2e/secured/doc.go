// Package secured tests the exporter binary on clusters with TLS and SASL. One table
// covers every mechanism and failure, with the same expected messages on the simulator
// and on a real Kafka (LSO_KAFKA=VERSION). No log line or response may contain a
// secret.
package secured
