// Package alerts tests alerts end to end: the demo workload, the exporter, Prometheus
// with the rules from "lso-exporter rules", Alertmanager with docs/alertmanager.yml,
// and a webhook that receives firing and resolved alerts. It also runs every dashboard
// query against that Prometheus.
//
// The tests need LSO_PROMETHEUS to be set, and prometheus, prometheus-alertmanager and
// promtool to be installed, as in Debian's packages. Otherwise they are skipped. All
// servers listen on free loopback ports.
package alerts
