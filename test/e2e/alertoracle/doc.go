// Package alertoracle checks the shipped alert rules against seeded histories and stories.
//
// A history runs applications and incidents on the simulator for two simulated
// hours. A standalone exporter and two sidecars monitor it with default settings,
// through failed requests, failed scrapes and restarts. promtool evaluates the rules
// on their scrapes. The expected alerts follow from what the applications did and
// from the times in the manual, never from what an exporter reported.
//
// A story is a workload and the notifications that on-call wants for it. Its alerts also pass
// a model of Alertmanager with the shipped routes.
package alertoracle
