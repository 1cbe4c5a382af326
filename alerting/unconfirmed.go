package alerting

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
)

// The page on undelivered records also ends if its exporter loses the proof, as a replaced pod does.
// A new exporter cannot know that, so the rules raise a ticket unless an exporter has seen the records settled.
const (
	// unconfirmedFor is the time that a new exporter has to find the records again, as in
	// records/held/exporter_starting.promql.
	unconfirmedFor = 5 * time.Minute
	// unconfirmedLasts lets the ticket outlast a night. It is shorter than the memory of a delivery,
	// because the rules can hold a page for hours after another exporter has seen its delivery.
	unconfirmedLasts = remembered / 2
)

// repeatCommand is the template of the page's command. If that was too long for a label, the page had
// diagnose instead, which finds nothing without the proof.
const repeatCommand = `{{if match " Run: .*lso-exporter repair " $labels.next_step}}{{reReplaceAll "^.*? Run: " "" $labels.next_step}}` +
	`{{else}}lso-exporter repair --range={{$labels.topic}}:{{$labels.partition}}:{{$labels.episode}}{{end}}`

func (s scope) deliveryUnconfirmed() Alert {
	page := condition.Undelivered
	a := Alert{
		Name: "KafkaTransactionDeliveryUnconfirmed", Severity: Warning, For: unconfirmedFor,
		Subject: s.subject(subjects[page.Level]), Routing: s.routingOf(page),
		Labels: map[string]string{"next_step": "", "episode": ""}, follows: page.Alert,
		Summary: "No exporter has reported a delivery of the committed records that were aborted in {{$labels.topic}}-{{$labels.partition}}" + s.ofCluster(),
		Description: "Their page resolves because no exporter reports them any more, as happens when a pod is replaced. Consumers may still lack them. " +
			"This ticket lasts up to " + duration(unconfirmedLasts) + ", whether or not somebody has checked or delivered them.",
		NextStep: "Check whether they still need delivering. Run: " + repeatCommand,
		Runbook:  page.Runbook,
		Meaning: fmt.Sprintf("`%s` has ended in the last %s, and no exporter has reported that the records were delivered, given up or deleted.",
			page.Alert, duration(unconfirmedLasts)),
	}
	unsettled := s.lastReports(page.Alert) +
		s.on("unless", "id, episode", s.last("kafka_alert_settled_info", remembered)) +
		s.on("unless", "id", s.series(chosen, "alertname="+quote(page.Alert)))
	kept := slices.Concat(a.Subject, a.Routing, []string{"next_step", "episode"})
	a.Expr = fmt.Sprintf("topk by(%s) (1, max by(%s) %s)", strings.Join(a.Subject, ","), strings.Join(kept, ","), block(unsettled))
	return a
}

// lastReports selects the recent reports of a page. The value is the time of each. A report on deleted
// records has no episode, and nothing is left to deliver after it.
func (s scope) lastReports(page string, matchers ...string) string {
	return s.last(chosen, unconfirmedLasts, append([]string{"alertname=" + quote(page), `episode!=""`}, matchers...)...)
}
