package alerting

import (
	"fmt"

	"github.com/lso-exporter/lso-exporter/judge/condition"
)

// A mass stop needs the reports of many sidecars, so the rules find it and not the exporter.
const (
	// massStop is the number of groups from which a stop has one cause, such as a shared database.
	// records/mass_stop_member.promql has the same number.
	massStop = 10
	// massLabel marks the alerts of the groups in a mass stop. Alertmanager inhibits only these alerts.
	massLabel = "mass_stop"
)

func (s scope) massStopAlert() Alert {
	return Alert{
		Name: "KafkaGroupMassStop", Severity: Critical, Subject: s.subject(""), Runbook: "groups-stopped",
		Expr: s.expand(fmt.Sprintf(`
count by($cluster) (group by($cluster,group) (lso_exporter:firing{mass_stop="true"} or lso_exporter:first_labels{mass_stop="true"})) >= %d
and on($cluster) (lso_exporter:alert{mass_stop="true"} or ALERTS{alertname="KafkaGroupStopped",mass_stop="true"})`, massStop)),
		KeepFiring:  s.KeepFiring * 2 / 5, // the page must outlast the inhibited alerts
		Summary:     "{{$value}} groups" + s.ofCluster() + " have stopped together",
		Description: "They may share a cause, such as Kafka, a database, a deployment or a credential. Their own pages are inhibited.",
		NextStep:    `List them with the query ALERTS{mass_stop="true"}, and look for what they share.`,
		Meaning:     fmt.Sprintf("At least %d groups become due for `%s` within 5m of each other.", massStop, condition.Stopped.Alert),
		Thresholds:  []Threshold{{condition.Stopped.Setting, duration(s.GroupStopped)}},
	}
}
