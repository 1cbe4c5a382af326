// Package alertoracle checks the shipped alert rules against seeded histories and stories.
//
// A history runs applications and incidents on the simulator for two simulated
// hours. A standalone exporter and two sidecars monitor it with default settings,
// through failed requests, failed scrapes and restarts. promtool evaluates the rules
// on their scrapes. The expected alerts follow from what the applications did and
// from the times in the manual, never from what an exporter reported.
//
// A story is a workload and the notifications that on-call wants for it. Its alerts also pass
// a model of Alertmanager with the shipped routes. Both also check the floor; see floor_test.go.
// A story also checks that somebody is told of the records that its workload lost; see loss_test.go.
//
// Histories and stories build their workloads from one model. A world is a simulated cluster with
// a clock. A topic knows how far each partition is readable, a producer writes transactions to a
// topic, and a group reads a topic, with or without members. Each of these types has the file of its
// name. A workload creates the parts that it needs, and registers its steps with world.each or
// world.once. world.ticks runs the steps in that order, and its caller sweeps and scrapes after each
// tick. Only the workloads of brokers_test.go send their own requests, because a broker fault makes
// requests fail.
package alertoracle
