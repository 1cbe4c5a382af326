// Package rights tests the ACL that each API requires, and its response without that
// ACL. It also has scenarios for users with partial access.
//
// Each row of its table must give the same result on the simulator and on a real Kafka.
// The expected responses come from Apache Kafka 4.3.1. Every API that the simulator
// serves has a row.
package rights
