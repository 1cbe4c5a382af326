// Package java compares the simulator with a real Kafka by running the same Java
// programs on both: clients, Streams and Kafka's own tools.
//
// Each program in programs/ is a class with a main method. A transcript in testdata/
// runs programs and tools:
//
//	# A comment.
//	$ kafka-topics.sh --create --topic orders --partitions 3
//	Created topic orders.
//	$ Fencing
//	...
//
// Each command is followed by its output on Kafka 4.3.1, which the simulator must match
// line by line. Placeholders replace IDs and times; see symbols. A "status" line gives
// a non-zero exit status.
package java
