package alerting

import (
	"fmt"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
)

// A mass stop needs the reports of many sidecars, so the rules find it and not the exporter.
const (
	// massStop is the number of groups from which a stop has one cause, such as a shared database.
	massStop = 10
	// massWindow is how long before or after a group the others may become due. It covers a rolling
	// deployment, and leaves a later, unrelated stop its own page.
	massWindow = 150 * time.Second
	// massLasts is the age of a mass stop from which it takes no further groups. Nobody would be told
	// of them, because its page was sent long ago.
	massLasts = 10 * time.Minute

	// massLabel marks the alerts of the groups that it counted. Alertmanager inhibits only those.
	massLabel = "mass_stop"
)

// stoppingNow selects the stops that become due within massWindow, or have done so.
var stoppingNow = fmt.Sprintf(`kafka_alert_seconds{alertname="KafkaGroupStopped"}
  and on($cluster,id) lso_exporter:overdue{} > -%s
  unless on($cluster,group,topic) ALERTS{alertname="KafkaGroupStopped"} offset %s`, seconds(massWindow), duration(massWindow))

// massStopMembers selects the stops of a mass stop, and gives them its label.
var massStopMembers = fmt.Sprintf(`# A stop is part of a mass stop if %[1]d groups become due together, unless an older one still fires.
label_replace(
  %[2]s
  and on($cluster) count by($cluster) (group by($cluster,group) (
%[3]s
  )) >= %[1]d
  unless on($cluster) ALERTS{alertname="KafkaGroupMassStop"} offset %[4]s,
  %[5]q, "true", "", ""
)`, massStop, stoppingNow, indent("  "+stoppingNow, 1), duration(massLasts), massLabel)

func (s scope) massStopAlert() Alert {
	return Alert{
		Name: "KafkaGroupMassStop", Severity: Critical, Subject: s.subject(""), Runbook: "groups-stopped",
		Expr: s.expand(fmt.Sprintf(`
count by($cluster) (group by($cluster,group) (lso_exporter:routing{mass_stop="true"})) >= %d
and on($cluster) (lso_exporter:alert{mass_stop="true"} or ALERTS{mass_stop="true"})`, massStop)),
		KeepFiring:  s.KeepFiring * 2 / 5, // it ends after the alerts that it inhibits
		Summary:     "{{$value}} groups" + s.ofCluster() + " have stopped together",
		Description: "They probably share a cause, such as a database, a deployment or a credential. Their own pages are inhibited.",
		NextStep:    `List them with the query ALERTS{mass_stop="true"}, and look for what they share.`,
		Meaning:     fmt.Sprintf("At least %d groups become due for `%s` within %s of each other.", massStop, condition.Stopped.Alert, duration(2*massWindow)),
		Thresholds:  []Threshold{{condition.Stopped.Setting, duration(s.GroupStopped)}},
	}
}
