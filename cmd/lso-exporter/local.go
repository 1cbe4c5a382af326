package main

import (
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/internal/app/cli"
	"github.com/lso-exporter/lso-exporter/internal/monitor"
)

// outsideExporter are the kinds of unchecked things for which a look at Kafka itself can do better.
var outsideExporter = []string{"filtered", "not_listed", "nothing_selected", "disabled", "upstream"}

// namesBrokers reports whether the command line says which Kafka to read.
func namesBrokers(parsed *kingpin.ParseContext) bool {
	return slices.ContainsFunc(parsed.Elements, func(element *kingpin.ParseElement) bool {
		flag, isFlag := element.Clause.(*kingpin.FlagClause)
		return isFlag && slices.Contains([]string{"bootstrap-server", "kafka.brokers", "command-config"}, flag.Model().Name)
	})
}

// localAddress returns the address of an exporter that runs with the same settings on this machine.
func localAddress(c config.Config) string {
	return monitor.ExporterAddress(c.Web, func() string { return "localhost" })
}

// localReport returns the report of an exporter that runs with the same settings on this machine, as
// in its pod, and that exporter's address. Only it knows what the alerts rest on. The report is nil if
// there is no such exporter, or if it does not watch the selection.
func localReport(p *cli.Process, c config.Config, flags *diagnoseFlags) (*diagnose.Report, string) {
	address := localAddress(c)
	base, err := monitor.ParseExporter(address)
	if err != nil {
		return nil, ""
	}
	client, err := monitor.HTTPClient(flags.proof.httpConfig)
	if err != nil {
		return nil, ""
	}
	report, err := monitor.AskExporter(p.Stop, client, base, c.Cluster, flags.selection(), func(string) {})
	if err != nil || report.Cluster.Bootstrap != strings.Join(c.Kafka.Brokers, ",") {
		return nil, ""
	}
	limited := slices.ContainsFunc(report.Untold, func(u diagnose.NotChecked) bool { return slices.Contains(outsideExporter, u.Kind) })
	if limited && report.Status != diagnose.HeldBack && len(report.Alerts) == 0 {
		return nil, ""
	}
	return report, address
}
