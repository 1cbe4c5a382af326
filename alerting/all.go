package alerting

import "github.com/lso-exporter/lso-exporter/config"

// A section is one rule group and one table of the reference.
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
	{"exporter", "The exporter itself", exporterAlerts, sharedRecords},
}

// All returns the alerts for the given thresholds. They cover only the named cluster,
// or all clusters if the name is empty.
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
