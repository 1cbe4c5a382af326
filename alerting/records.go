package alerting

import (
	"regexp"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
)

// The recorded series between the exporters' alerts and those of Prometheus, in the order of their
// evaluation.
//
// Their cost is mostly that of reading series with a text, so a rule that needs only an alert's id reads
// kafka_alert_due_after_seconds. The alternatives of an "or" select disjoint series for the same reason.
const (
	limit    = "lso_exporter:limit"
	began    = "lso_exporter:began"
	overdue  = "lso_exporter:overdue"
	routing  = "lso_exporter:routing"
	reported = "lso_exporter:reported"
	chosen   = "lso_exporter:alert"
)

// withID adds the label id to series that have the labels of an alert. The value is the one that
// exporters give the alert. application says whether that is part of its subject.
func withID(query string, application bool) string {
	labels := `"alertname", "group", "topic", "partition", "broker", "objective"`
	if application {
		labels += `, "application"`
	}
	return `label_join(` + query + `, "id", "/", ` + labels + `)`
}

// selector matches the start of the matchers of a series that has the cluster's label.
var selector = regexp.MustCompile(`\b(kafka_\w+|lso_exporter[_:]\w+|ALERTS)\{(\}?)`)

// expand completes a query. $cluster and $namespace stand for the names of these labels, and $sidecar
// for the pattern of a sidecar's job. A selector with braces gets the cluster's matcher.
func (s scope) expand(query string) string {
	names := strings.NewReplacer("$cluster", s.ClusterLabel, "$sidecar", sidecarJob, "$namespace", s.namespace())
	query = names.Replace(strings.TrimPrefix(query, "\n"))
	return selector.ReplaceAllStringFunc(query, func(start string) string {
		metric, rest, _ := strings.Cut(start, "{")
		switch {
		case rest == "}":
			return s.series(metric)
		case s.cluster == "":
			return start
		}
		return strings.TrimSuffix(s.series(metric), "}") + ","
	})
}

func (s scope) beganRecord() Record {
	return Record{Name: began, Expr: s.expand(`
# When each problem began. The label id identifies an alert, whichever exporter reports it.
# An episode is a value in Kafka, such as the offset at which a group waits.
# A new exporter that finds the same episode within 15 minutes continues its predecessor's wait.
min by($cluster,id,episode) (
  timestamp(kafka_alert_seconds{}) - kafka_alert_seconds{}
  or last_over_time(lso_exporter:began{episode!=""}[15m]) and on($cluster,id,episode) kafka_alert_due_after_seconds{episode!=""}
)`)}
}

func (s scope) overdueRecord() Record {
	return Record{Name: overdue, Expr: s.expand(`
# The seconds since each alert became due, as of its last scrape. They are negative while it is pending.
max by($cluster,id) (
  max by($cluster,id,episode) (timestamp(kafka_alert_due_after_seconds{}))
  - on($cluster,id,episode) min by($cluster,id,episode) (lso_exporter:began{})
  - on($cluster,id,episode) min by($cluster,id,episode) (
    # An exporter sets the label subject while it has not learned the group or application.
    group by($cluster,id,episode,subject) (kafka_alert_due_after_seconds{subject!=""})
      * on($cluster,subject) group_left() max by($cluster,subject) (lso_exporter:limit{})
    # One that cannot decide at all keeps its predecessor's threshold for the same episode.
    or on($cluster,id,episode,subject) last_over_time(kafka_alert_due_after_seconds{subject!="",episode!=""}[15m])
      and on($cluster,id,episode,subject) kafka_alert_due_after_seconds{subject!=""} == +Inf
    or on($cluster,id,episode,subject) kafka_alert_due_after_seconds{}
  )
)`)}
}

func (s scope) routingRecord() Record {
	return Record{Name: routing, Expr: s.expand(`
# The labels that an alert has beyond its subject, and whether it fires.
time() * topk by($cluster,id) (1, group by($cluster,id,alertstate,group,application,$namespace,mass_stop) (
  # A firing alert keeps its labels, or it would page again.
  ` + withID(`ALERTS{alertstate="firing",alertname=~"Kafka.*",topic!=""}`, false) + `
  or ` + withID(`ALERTS{alertstate="firing",alertname=~"Kafka.*",topic=""}`, true) + `
  # An alert that fired just before these rules were loaded counts too, as in an upgrade.
  or on($cluster,id) ` + withID(`last_over_time(ALERTS{alertstate="firing",alertname=~"Kafka.*",topic!=""}[10m])
    unless on() lso_exporter:reading{} offset 10m`, false) + `
  or on($cluster,id) label_replace(
    group by($cluster,id,group,application,job,mass_stop) (
` + indent(massStopMembers, 3) + `
      # The namespace is that of a sidecar. A producer's comes first, then one that knows the transaction.
      or on($cluster,id) kafka_alert_seconds{writes="true"}
      or on($cluster,id) kafka_alert_seconds{partial="",job=~$sidecar}
      or on($cluster,id) kafka_alert_seconds{partial=""}
      or on($cluster,id) kafka_alert_seconds{partial="true"}
      # An alert on a threshold that only the rules have lacks an exporter's verdict.
      or on($cluster,id) lso_exporter:reported{due=""}
    ),
    "$namespace", "$1", "job", ` + namespaceOfJob + `
  )
))`)}
}

// usualMargin is how long before its alert a commit is late.
var usualMargin = condition.DefaultThresholds[condition.Stopped.Setting]

func (s scope) reportedRecord() Record {
	return Record{Name: reported, Expr: s.expand(`
# The exporters' reports of each alert that must fire.
# A firing alert continues while an exporter has it at all, because a new one needs time to find it due.
kafka_alert_seconds{} and on($cluster,id) lso_exporter:routing{alertstate="firing"}
  # A wait that a remembered limit shows to be a usual one does not count. Only an episode's wait survives a restart.
  unless on($cluster,id,subject) (kafka_alert_due_after_seconds{subject!="",episode!=""} and on($cluster,subject) lso_exporter:limit{} and on($cluster,id) lso_exporter:overdue{} < -`+seconds(usualMargin)+`)
# An alert begins on an exporter's verdict, or on what its predecessors knew.
or (
  kafka_alert_seconds{due="true"} unless on($cluster,subject) lso_exporter:limit{}
  or kafka_alert_seconds{} and on($cluster,id) lso_exporter:overdue{} >= 0
)`) + s.overrides()}
}

func (s scope) alertRecord() Record {
	return Record{Name: chosen, Expr: s.expand(`
# One report of each alert, preferably a complete one, with its labels. The value is when it was last reported.
topk by($cluster,id) (1, lso_exporter:routing{})
  + on($cluster,id) group_right(application,$namespace,mass_stop)
  0 * topk by($cluster,id) (1, lso_exporter:reported{partial=""} or on($cluster,id) lso_exporter:reported{partial="true"})
# The last report stays for up to a day, until its absence shows that the problem has ended:
or on($cluster,id) (
  lso_exporter:alert{} > time() - 86400
  # its own exporter reads the cluster,
  unless on($cluster,job,instance) lso_exporter_alerts_current{} == 1
  # or every exporter of its job does,
  unless on($cluster,job,shard) (
    lso_exporter_alerts_current{} == 1
    unless on(job) (up unless on(job,instance) lso_exporter_alerts_current{} == 1)
  )
  # or its sidecar's workload has had no pod for 15 minutes, and another exporter reads the cluster.
  unless on($cluster,id) (
    lso_exporter:alert{job=~` + strings.TrimSuffix(sidecarJob, `"`) + `|"}
    unless on(job) last_over_time(up{job=~$sidecar}[15m])
    and on($cluster) lso_exporter_alerts_current{} == 1
  )
)`)}
}

// indent indents every line of a query by some levels.
func indent(query string, levels int) string {
	prefix := strings.Repeat("  ", levels)
	return prefix + strings.ReplaceAll(query, "\n", "\n"+prefix)
}
