package metrics

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/shard"
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// The labels of an alert's series, in the order of the functions that return their values.
var (
	joinLabels        = []string{"id", "episode", "subject"}
	subjectLabels     = []string{"alertname", "severity", "group", "topic", "partition", "broker", "objective", "application", "application_team"}
	verdictLabels     = []string{"due", "configured", "shard"}
	textLabels        = []string{"summary", "next_step", "detail"}
	transactionLabels = []string{"transactional_id", "verdict", "deadline", "last_stable_offset", "blocked_groups", "partial", "writes"}

	alertLabels = slices.Concat(joinLabels, subjectLabels, verdictLabels, textLabels, transactionLabels, []string{"missed_deadline", "never_seen", "affects"})
)

// canary returns the labels of the series of kafka_alert_seconds that every current view has. A scrape job that
// renames or drops the alerts does the same to this series, so the rules notice that before an incident.
func canary() []string {
	values := make([]string, len(alertLabels))
	values[slices.Index(alertLabels, "id")] = alert.CanaryID
	return values
}

// hourLayout is the format of the label started. The sidecars of one deployment mostly share an hour, so
// the rules remember their limits as one series.
const hourLayout = "2006-01-02T15"

// alertSources are the metrics that the alert rules forward.
var alertSources = []source{
	ofConditions(Metric{
		Name: "kafka_alert_seconds", Unit: "seconds, as of the sweep",
		Meaning: "Age of the problem behind an alert. The label due is the exporter's verdict, and the labels hold the alert's text. Labels that do not apply are empty. The one series without an alertname is no alert: it is always 0, and shows that this metric reaches the rules.",
		Sparse:  "while an alert is due or can become due, and without an alertname while lso_exporter_alerts_current is 1",
	}, func(o *objects, add emit) {
		if o.Alerts.Current {
			add(0, canary()...)
		}
		var values []string
		for _, a := range o.shownAlerts {
			values = append(values[:0], joinedBy(a)...)
			values = append(values, a.Name, a.Severity(), a.Group, a.Topic, a.Partition, a.Broker, a.Objective, a.Application(), a.Team)
			values = append(values, strconv.FormatBool(a.State == alert.Due), ifTrue(a.Configured), shardLabel(o.shard))
			values = append(values, a.Title, a.NextStep(), a.Detail)
			values = append(values, transactionOf(a)...)
			values = append(values, ifTrue(a.MissedDeadline), ifTrue(a.NeverSeen), string(a.Affects))
			add(a.For.Seconds(), values...)
		}
	}, alertLabels...),

	ofConditions(Metric{
		Name: "kafka_alert_due_after_seconds", Unit: "seconds",
		Meaning: "Value of kafka_alert_seconds from which this exporter finds the alert due, or +Inf if it never does. With witnessed=true, the rules continue no earlier wait or alert.",
		Sparse:  "while an alert is due, or can become due",
	}, func(o *objects, add emit) {
		for _, a := range o.shownAlerts {
			dueAfter := math.Inf(1)
			if a.DueAfter != condition.Never {
				dueAfter = a.DueAfter.Seconds()
			}
			add(dueAfter, append(joinedBy(a), ifTrue(a.Witnessed()))...)
		}
	}, append(slices.Clone(joinLabels), "witnessed")...),

	ofConditions(Metric{
		Name: "kafka_alert_limit_seconds", Unit: "seconds",
		Meaning: "Value of kafka_alert_due_after_seconds that was learned or declared for a group or application. The rules apply it to the alerts with the same label subject, which only an exporter that has not learned it sets. A limit with the label pause applies to kafka_alert_pause_seconds, and 0 withdraws it.",
		Sparse:  "for known groups and slow applications",
	}, func(o *objects, add emit) {
		for _, key := range slices.Sorted(maps.Keys(o.Conditions.Handover.Limits)) {
			l := o.Conditions.Handover.Limits[key]
			var pause, started string
			if !l.Started.IsZero() {
				pause, started = string(key), l.Started.UTC().Format(hourLayout)
			}
			add(l.DueAfter.Seconds(), string(key), l.Group, l.Application, ifTrue(l.Declared), ifTrue(l.Mature), pause, started)
		}
	}, "subject", "group", "application", "declared", "mature", "pause", "started"),

	ofConditions(Metric{
		Name: "kafka_alert_pause_seconds", Unit: "seconds, as of the sweep",
		Meaning: "Length of the group's pause behind an alert. The rules do not begin the alert while it is below a remembered kafka_alert_limit_seconds with the same label pause.",
		Sparse:  "for a waiting group's alerts, in an exporter's first three days",
	}, func(o *objects, add emit) {
		for _, a := range o.shownAlerts {
			if pause := a.Handover.Pause; pause.Key != "" {
				add(pause.For.Seconds(), append(joinedBy(a), ifTrue(a.Witnessed()), string(pause.Key))...)
			}
		}
	}, append(slices.Clone(joinLabels), "witnessed", "pause")...),

	ofConditions(Metric{
		Name: "kafka_alert_cleared_offset", Unit: "offset",
		Meaning: "End of the offsets after a group's committed offset that hold no record, or that got a ticket as possible markers. The rules remember it for the next exporter.",
		Sparse:  "for two or more such offsets that are deleted, and for up to 1,000 idle partitions",
	}, func(o *objects, add emit) {
		for _, key := range slices.Sorted(maps.Keys(o.Conditions.Handover.Cleared)) {
			b := o.Conditions.Handover.Cleared[key]
			add(float64(b.End), string(key), b.Group)
		}
	}, "subject", "group"),

	ofConditions(Metric{
		Name: "kafka_alert_gap_end_offset", Unit: "offset",
		Meaning: "End of the deleted offsets behind an alert on loss, for each partition. The rules do not begin the alert if none exceeds the remembered kafka_alert_cleared_offset with the same label subject.",
		Sparse:  "if the committed offsets are older than the exporter",
	}, func(o *objects, add emit) {
		for _, a := range o.shownAlerts {
			for _, b := range a.Handover.Gaps {
				add(float64(b.End), joinedBy(a)[0], string(b.Key))
			}
		}
	}, "id", "subject"),

	ofConditions(Metric{
		Name:    "kafka_alert_settled_info",
		Meaning: "1 if the undelivered records of a transaction were delivered, needed no copy, were given up or were deleted. The labels are those of their page in kafka_alert_seconds. The rules raise a ticket if that page ends without this series.",
		Sparse:  "for 10 minutes after the exporter has seen it",
	}, func(o *objects, add emit) {
		for _, a := range settledPages(o.View) {
			joined := joinedBy(&a)
			add(1, joined[0], joined[1])
		}
	}, "id", "episode"),
}

// settledPages returns the identity of the page that each settled hang had, or would have had.
func settledPages(view *lag.View) (pages []alert.Alert) {
	type page struct {
		subject condition.Subject
		episode string
	}
	listed := make(map[page]bool) // a topic that was created again repeats its offsets
	for _, e := range view.EndedHangs {
		p := page{condition.OfPartition(e.Topic, e.Partition), condition.EpisodeOf(e)}
		if e.Result.Settles() && !listed[p] {
			listed[p] = true
			pages = append(pages, alert.Alert{Key: alert.Key{Name: condition.Undelivered.Alert, Subject: p.subject}, Episode: p.episode})
		}
	}
	return pages
}

// alertsCurrent tells the rules whether they may end an alert that this exporter lacks. An exporter
// has it from its start, so the rules also notice a scrape job that drops it. The manual of 0.13.0 shows the
// label lso_canary, and the rule file of that release selects by it.
var alertsCurrent = Metric{
	Name: "lso_exporter_alerts_current", Type: Gauge, Cluster: true, Labels: []string{"shard", "lso_canary"},
	Meaning: "1 if an alert that this exporter lacks has ended. 0 while it reads nothing, and after its start until a sweep is complete, for at most 10 minutes. An exporter that starts during a fault of the coordinators has 0 until it sees a commit or the recovery. The label lso_canary is always true: with the value 1, kafka_alert_seconds has its series without an alertname.",
}

// joinedBy returns the labels on which the rules join. They build the same id from the labels of a
// firing alert, so it must consist of label values. Only a Kafka fault has an extent, which
// follows without a separator.
func joinedBy(a *alert.Alert) []string {
	parts := []string{a.Name, a.Group, a.Topic, a.Partition, a.Broker, a.Objective}
	if ofProducer := a.Group == "" && a.Subject.Application != ""; ofProducer || a.Topic == "" {
		parts = append(parts, a.Application())
	}
	for i := range parts {
		parts[i], _ = LabelValue(parts[i])
	}
	episode := a.Episode
	if a.Interrupted {
		episode = ""
	}
	return []string{strings.Join(parts, "/") + string(a.Affects), episode, string(a.Handover.Unlearned)}
}

// maxBlockedGroups limits the names in the label blocked_groups.
const maxBlockedGroups = 10

func transactionOf(a *alert.Alert) []string {
	t := a.Transaction
	if t == nil {
		return make([]string, len(transactionLabels))
	}
	var deadline string
	if !t.Deadline.IsZero() {
		deadline = t.Deadline.UTC().Truncate(time.Second).String()
	}
	var blocked []string
	for _, group := range t.Blocked[:min(len(t.Blocked), maxBlockedGroups)] {
		blocked = append(blocked, quote.Printable(group))
	}
	return []string{t.Name(), string(t.Verdict), deadline, t.LastStable, strings.Join(blocked, ", "), ifTrue(t.Partial), ifTrue(t.Writes)}
}

// ifTrue returns the value of a label that is absent unless it is true.
func ifTrue(set bool) string {
	if set {
		return "true"
	}
	return ""
}

// shardLabel returns a shard's index, or "" if there are no shards.
func shardLabel(s shard.Shard) string {
	if !s.Partial() {
		return ""
	}
	return strconv.Itoa(s.Index)
}

// maxAlerts limits the alerts that have series. Beyond it, one alert of each name remains for every
// application and group, so that the limit costs nobody a notification.
const maxAlerts = 10_000

// addAlerts lists the alerts that have series.
func (o *objects) addAlerts() {
	for i := range o.Alerts.All {
		a := &o.Alerts.All[i]
		if a.Forwarded() && (a.Kind.Level != condition.Partition || o.shard.Owns(a.Topic)) {
			o.shownAlerts = append(o.shownAlerts, a)
		}
	}
	if len(o.shownAlerts) <= maxAlerts {
		return
	}
	type notification struct{ name, application, group string }
	first := make(map[notification]*alert.Alert)
	for _, a := range o.shownAlerts {
		n := notification{a.Name, a.Application(), a.Group}
		first[n] = cmp.Or(first[n], a)
	}
	rank := func(a *alert.Alert) int {
		if first[notification{a.Name, a.Application(), a.Group}] == a {
			return 0
		}
		return 1
	}
	kept := keepFirst(o.shownAlerts, max(maxAlerts, len(first)), func(a, b *alert.Alert) int { return rank(a) - rank(b) })
	o.countCut("kafka_alert_seconds", len(o.shownAlerts)-len(kept))
	o.shownAlerts = kept
}
