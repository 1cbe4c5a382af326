package command

import "github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"

const exampleCluster = " --bootstrap-server kafka-1:9092"

var (
	connectionFlags = []string{"kafka.brokers", "command-config"}
	clusterFlags    = append([]string{"cluster"}, connectionFlags...)
	servingFlags    = append([]string{"granularity", "sample-limit", "topics.include", "groups.include", "web.listen-address"}, clusterFlags...)
)

// guides holds the examples and common settings that --help opens with.
var guides = map[string]cli.Guide{
	"": {Settings: connectionFlags, Examples: []string{
		"demo",
		"serve" + exampleCluster,
		"diagnose" + exampleCluster + " --command-config client.properties",
	}},
	"serve": {Settings: servingFlags, Examples: []string{
		"serve" + exampleCluster + " --command-config client.properties",
		"serve --config.file lso-exporter.yml",
	}},
	"diagnose": {Settings: clusterFlags, Examples: []string{
		"diagnose" + exampleCluster + " --command-config client.properties",
		"diagnose" + exampleCluster + " --group billing --output json",
		"diagnose --exporter localhost:10308 --group billing",
	}},
	"wait": {Settings: append([]string{"groups.commits-last-record", "groups.read-uncommitted"}, clusterFlags...), Examples: []string{
		"wait" + exampleCluster + " --group billing --max-lag 30s --timeout 10m",
		"wait" + exampleCluster + " --group billing --topic orders --output json",
	}},
	"inspect": {Settings: clusterFlags, Examples: []string{"inspect" + exampleCluster + " --topic ledger --partition 0"}},
	"repair":  {Settings: clusterFlags, Examples: []string{"repair" + exampleCluster + " --all"}},
	"restore": {Settings: clusterFlags, Examples: []string{"restore" + exampleCluster + " --backup incident.jsonl"}},
	"rules": {Settings: []string{"cluster", "alerts.grafana-url", "alerts.exporter-down"}, Examples: []string{
		"rules --alerts.grafana-url https://grafana.example/",
		"rules --format prometheusrule --namespace monitoring",
	}},
	"config check":   {Settings: connectionFlags, Examples: []string{"config check --config.file lso-exporter.yml"}},
	"config print":   {Settings: connectionFlags, Examples: []string{"config print --command-config client.properties"}},
	"config suggest": {Settings: []string{"cluster"}, Examples: []string{"config suggest --exporter localhost:10308"}},
	"demo":           {Examples: []string{"demo --for 5m"}},
	"sim":            {Examples: []string{"sim --brokers 1 --kafka.listen-address 127.0.0.1:9092"}},
	"scenario run":   {Examples: []string{"scenario run scenario.txt", "scenario run" + exampleCluster + " scenario.txt"}},
}
