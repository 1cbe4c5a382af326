// Package harness runs the commands of lso-exporter inside a test, against a simulated cluster. The tests
// themselves are beside their subjects, such as package recovery, and use it from an external test package.
//
// A test runs [InDirectory], where minutes pass in milliseconds. It starts a [Site], makes something
// happen in Kafka, and checks what a command or the exporter says:
//
//	harness.InDirectory(t, func(t *testing.T) {
//		s := harness.NewOrders(t)
//		s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Keyed("a", "1"))
//		s.Command(0, "repair --all --execute --backup saved.jsonl")
//	})
//
// These are the usual ways to start:
//
//   - [NewUnmonitored] has only brokers, and [NewSite] adds an exporter to a cluster.
//   - [NewOrders] has a topic in which [Site.LeaveOpen] makes a transaction hang.
//   - [NewSecured] has an authorizer, and gives the exporter some ACLs.
//   - [NewReloading] has an exporter with a configuration file.
//   - [WithInstallation] has a working application, in which each of [Causes] starts an incident.
//
// A helper that only one package uses belongs in that package's tests.
package harness

import "runtime/debug"

// These tests allocate much and keep little, so the default setting collects too often.
func init() { debug.SetGCPercent(800) }
