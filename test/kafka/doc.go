// Package kafka runs a real Apache Kafka on loopback for tests. The controller and each
// broker are separate processes that can be paused, killed, stopped and started.
// Before Kafka 3.9, a ZooKeeper server takes the controller's place.
//
// It needs Java 25. The jars are downloaded from Maven once per version, into the
// user's cache directory. Close ends every process and deletes the data, and a watchdog
// does so if the test dies. Versions 4.4.0, 4.3.1, 3.9.1, 3.5.2 and 2.8.2 were tested.
//
// Tests that use it need a version (LSO_KAFKA=4.3.1). Otherwise they are skipped as
// "not run".
package kafka
