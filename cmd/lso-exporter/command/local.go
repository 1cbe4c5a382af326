package command

import (
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/monitor"
)

// outsideExporter are the kinds of unchecked things for which a look at Kafka itself can do better.
var outsideExporter = []string{"filtered", "not_listed", "nothing_selected", "disabled", "upstream"}

// addressFlags can say which Kafka to read.
var addressFlags = []string{"config.file", "command-config", "bootstrap-server", "kafka.brokers"}

// setsConnection reports whether a flag can change how a command connects to Kafka.
func setsConnection(flag string) bool {
	return slices.Contains(addressFlags, flag) || strings.HasPrefix(flag, "kafka.")
}

// asksOwnExporter reports whether a command without --exporter prefers a running exporter's report, as
// an alert's command in a pod does. Such a report tests no credentials, because the exporter's connections
// stay authenticated. So any command that says how to connect reads Kafka itself.
func (f *diagnoseFlags) asksOwnExporter(c config.Config, parsed *kingpin.ParseContext) bool {
	connects := slices.ContainsFunc(parsed.Elements, func(element *kingpin.ParseElement) bool {
		flag, isFlag := element.Clause.(*kingpin.FlagClause)
		return isFlag && setsConnection(flag.Model().Name)
	})
	return c.Pod != nil && !connects && !f.waitGiven && len(f.proof.sources) == 0
}

// localAddress returns the address of an exporter that runs with the same settings on this machine.
func localAddress(c config.Config) string {
	return monitor.ExporterAddress(c.Web, func() string { return "localhost" })
}

// localReport returns the report and the address of the pod's exporter. Only it knows what the alerts
// rest on. The report is nil if that exporter does not respond, or does not watch the selection.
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
	limited := slices.ContainsFunc(report.NotRead, func(u diagnose.NotChecked) bool { return slices.Contains(outsideExporter, u.Kind) })
	if limited && report.Status != diagnose.HeldBack && len(report.Alerts) == 0 {
		return nil, ""
	}
	return report, address
}
