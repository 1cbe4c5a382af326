package alerting

import "github.com/lso-exporter/lso-exporter/config"

// A section is what alerts are about, in the order of the reference. Each is a
// group of rules.
type section struct {
	name    string // of the group of rules
	title   string // in the reference
	alerts  func(scope) []Alert
	records func(scope) []Record // may be nil
}

var sections = []section{
	{"partitions", "Partitions and the transactions that hold them", partitionAlerts, partitionRecords},
	{"applications", "Transactional applications (with the txnlog collector)", applicationAlerts, nil},
	{"coordinators", "Transaction coordinators", coordinatorAlerts, nil},
	{"groups", "Consumer groups", groupAlerts, groupRecords},
	{"exporter", "The exporter itself", exporterAlerts, memoryRecords},
}

// All lists the alerts with the thresholds of a configuration. With a cluster
// they are about that one alone, without about all that Prometheus knows.
func All(cluster string, thresholds config.Alerts) []Group {
	s := scope{cluster: cluster, Alerts: thresholds}
	var groups []Group
	for _, section := range sections {
		g := Group{Name: "lso-exporter-" + section.name, Title: section.title, Alerts: section.alerts(s)}
		if section.records != nil {
			g.Records = section.records(s)
		}
		if cluster != "" {
			g.Name += "-" + cluster
		}
		for i := range g.Alerts {
			a := &g.Alerts[i]
			a.RunbookURL = thresholds.Runbooks + a.Runbook + ".md"
		}
		groups = append(groups, g)
	}
	return groups
}
