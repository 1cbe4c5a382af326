// Package foreign runs the same programs on the simulator and on a real Kafka, with
// clients in other languages: confluent-kafka (librdkafka), kcat, kafkajs and aiokafka.
//
// golden/ holds each program's output on Kafka 4.3.1, and both clusters must match it
// line by line. Upper-case placeholders replace generated names and times. If a program
// prints its group's lag, the exporter must report the same value.
//
// Environment variables locate the clients. LSO_PYTHON is a Python with confluent-kafka
// and aiokafka, LSO_NODE a directory whose node_modules has kafkajs, and LSO_KCAT the
// kcat binary. ".ci/checks long" installs them. Without them the tests are skipped as
// "not run".
package foreign
