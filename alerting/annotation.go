package alerting

import (
	"cmp"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// members prints the most specific detail of a group's conditions on a topic, which is sorted
// last. The template filters, because a matcher on "detail" reads all its values in the index.
func (s scope) members() string {
	return "{{$s := 0}}{{range " + s.samples(conditions+"{%s}", ofGroupTopic) + " | sortByLabel `detail`}}" +
		"{{if not .Labels.verdict}}{{$s = .Labels}}{{end}}{{end}}{{with $s}}{{.detail}} Exporter: {{.instance}}.{{end}}"
}

// cause prints a label of the transaction behind a kind's alert. It matches only the labels that
// the alert has, because a matcher for an absent label reads all its values in the index.
func (s scope) cause(k *condition.Kind, label string) string {
	// Without staleness markers, the series of earlier transactions stay visible. They are younger.
	return s.query("topk by(verdict) (1, "+conditions+`{%s,verdict!=""})`, subjects[k.Level], best(label), "unknown")
}

// subjectText names the subject of a kind's alert at the start of a sentence.
func (s scope) subjectText(k *condition.Kind) string {
	const topic, partition = "{{$labels.topic}}", "-{{$labels.partition}}"
	const group = `Group {{printf "%q" $labels.group}} on ` + topic
	return map[condition.Level]string{
		condition.Partition: topic + partition, condition.GroupTopic: group, condition.GroupPartition: group + partition,
		condition.Application: `Application {{printf "%q" $labels.application}}`, condition.Broker: "Broker {{$labels.broker}}",
	}[k.Level] + s.ofCluster()
}

// verdicts holds the kinds that imply a verdict.
var verdicts = map[*condition.Kind]lag.Verdict{
	condition.Hanging: lag.Hanging, condition.Ownerless: lag.Ownerless, condition.Overdue: lag.Overdue, condition.Completing: lag.Completing,
}

// annotate sets the annotations of a kind's alert. A ruler runs their queries for every alert in
// every evaluation, so an annotation has at most one, and none for what the alert implies.
func (s scope) annotate(a *Alert, k *condition.Kind) {
	a.Summary, a.Description, a.NextStep = s.subjectText(k)+" "+k.Summary, k.Impact, k.NextStep
	// A stall can be examined from Kafka alone. The others need a running exporter's history.
	const run = " Run lso-exporter diagnose "
	queryExporter := func(label string) {
		a.NextStep += run + "--exporter=HOST:PORT --" + label + "='{{reReplaceAll `'` `'\\''` $labels." + label + "}}'"
	}
	switch {
	case k.OfTransaction:
		a.NextStep += run + "--bootstrap-server=HOST:PORT --topic={{$labels.topic}}" // topic names have no shell metacharacters
		a.Extra = map[string]string{"transactional_id": s.cause(k, "transactional_id"), "verdict": cmp.Or(string(verdicts[k]), s.cause(k, "verdict"))}
	case k.Level == condition.Application:
		queryExporter("application")
		a.Extra = map[string]string{"detail": s.query(conditions+`{%s,topic=""}`, "application", "Exporter: "+first("instance")+".", "")}
	case k.Level == condition.GroupTopic:
		s.annotateGroup(a, k)
	case k.Level == condition.GroupPartition:
		queryExporter("group")
		a.Extra = map[string]string{"detail": s.members()}
	}
	if k.Level == condition.Partition {
		const group = "{{printf (or (and (match `\\pC` $s.Labels.group) `%q`) `%s`) $s.Labels.group}}" // quoted if it has control characters
		a.Extra["last_stable_offset"] = s.cause(k, "episode")
		a.Extra["blocked_groups"] = s.query("topk(10, max by(group) ("+conditions+"{%s,"+named(condition.Blocked)+"}))", "topic", list("group", group), "none known")
	}
	if k.Level == condition.Partition && k.Critical {
		a.Description = condition.Stalled.Impact + `{{with $labels.application}} Application: {{printf "%q" .}}.{{end}}`
		if verdicts[k] != "" { // a repair needs the producer ID and epoch
			a.Description = condition.Stalled.Impact + " " + s.query(conditions+"{%s,"+named(k)+"}", subjects[k.Level], first("detail"), "")
		}
		if k != condition.Stalled {
			a.Extra["impact"] = k.Impact
		}
	}
	if k == condition.Blocked {
		a.Extra["detail"] = `It waits for {{with $labels.application}}the application {{printf "%q" .}}{{else}}an unknown application{{end}}.`
	}
	if k == condition.Stalled {
		a.Summary += "{{with $value}} ({{humanizeDuration .}}){{end}}"
	}
	if k == condition.NearTimeout {
		a.Extra["deadline"] = s.cause(k, "deadline")
	}
}

// annotateGroup adds the condition's detail and the command to an alert on a group and topic.
// They share an annotation, so that one query serves both.
func (s scope) annotateGroup(a *Alert, k *condition.Kind) {
	a.NextStep += " Run the diagnose command in the alert's detail."
	detail := s.detailWithFigures(a)
	switch k {
	case condition.Stopped:
		a.Summary += "{{with $value}}, for over {{humanizeDuration .}}{{end}}"
	case condition.LagOffsets, condition.LagSeconds:
		// These are the most numerous alerts, and their summary has the backlog already.
		detail = "{{$own := 0}}" + s.eachOfGroup(conditions+"{%s,"+named(k)+"}", "{{$own = .}}") + commandAndDetail("$own")
	}
	a.Extra = map[string]string{"detail": detail}
}

// eachOfGroup runs a template for each sample of a query on the alert's group and topic. It sorts
// them, because their order is undefined, and the text must not alternate between exporters.
func (s scope) eachOfGroup(format, body string) string {
	return "{{range " + s.samples(format, ofGroupTopic) + " | sortByLabel `instance`}}" + body + "{{end}}"
}

// commandAndDetail prints the command for the exporter of a sample, and the detail of the sample
// $own. The command comes first, because notifications shorten a long text.
func commandAndDetail(sample string) string {
	return "Run lso-exporter diagnose --exporter={{with " + sample + "}}{{.Labels.instance}}{{else}}HOST:PORT{{end}}" +
		" --group='{{reReplaceAll `'` `'\\''` $labels.group}}' for a report.{{with $own}} {{.Labels.detail}}{{end}}"
}

// detailWithFigures also prints the backlog and the time left. The template selects the
// condition, because a matcher on it would drop the other metrics.
func (s scope) detailWithFigures(a *Alert) string {
	const backlog, headroom = "kafka_group_topic_backlog", "kafka_group_topic_retention_headroom_seconds"
	isOwn := "eq $name"
	for _, k := range kindsOf(a) {
		isOwn += " `" + k.Name + "`"
	}
	assign := "{{$any = .}}{{$name := or .Labels.condition .Labels.__name__}}" +
		"{{if " + isOwn + "}}{{$own = .}}" +
		"{{else if eq $name `" + backlog + "`}}{{$backlog = .}}" +
		"{{else if eq $name `" + headroom + "`}}{{$headroom = .}}{{end}}"
	return strings.Join([]string{
		"{{$any := 0}}{{$own := 0}}{{$backlog := 0}}{{$headroom := 0}}",
		s.eachOfGroup(`{__name__=~"`+conditions+"|"+backlog+"|"+headroom+`",%s}`, assign),
		commandAndDetail("or $own $any"),
		"{{with $backlog}} Backlog: {{printf `%.0f` .Value}} offsets.{{end}}",
		"{{with $headroom}} Time until records can be lost: {{humanizeDuration .Value}}.{{end}}",
	}, "")
}
