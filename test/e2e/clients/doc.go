// Package clients compares the exporter's group metrics with the output of
// kafka-consumer-groups.sh. It covers Java, librdkafka and franz-go consumers, both
// group protocols and both isolation levels, on the simulator and on a real Kafka.
// README.md lists the differences that these tests expect.
//
// The tests need a Kafka version (LSO_KAFKA=4.3.1), because its jars contain the tool
// and the Java client. librdkafka comes from confluent-kafka in the Python that
// LSO_PYTHON names. A missing client is skipped as "not run".
package clients
