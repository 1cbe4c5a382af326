// Package suites runs other clients' unmodified test suites against the simulator. A
// test that fails must also fail on a real Kafka, and testdata lists it with the
// reason.
//
//	kgo          github.com/twmb/franz-go, the tests of package kgo
//	sarama       github.com/IBM/sarama, its functional tests
//	kafka-go     github.com/segmentio/kafka-go, called by programs in this package
//
// The suites are downloaded from the Go module proxy and compiled in their own modules,
// so they are not dependencies of the exporter. The first run needs the network. Set
// LSO_KAFKA=VERSION for the real Kafka.
package suites
