package alerting

import (
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/test/promtool"
)

const (
	undelivered = "KafkaTransactionUndelivered"
	unconfirmed = "KafkaTransactionDeliveryUnconfirmed"
)

// loss is the page on the records of the transaction at offset 1200 of orders-0.
func loss(from, to float64) report {
	return report{kind: condition.Undelivered, Subject: partition0, from: from, to: to, episode: "1200"}
}

// ending adds the result of the transaction at an offset of orders-0.
func (c *cluster) ending(start lag.Offset, result lag.HangResult, minute float64) *cluster {
	c.ended = append(c.ended, endedHang{lag.EndedHang{Topic: "orders", Start: start, Result: result}, minute})
	return c
}

// settledStory has a page whose exporter sees a result at minute 4.
func settledStory(result lag.HangResult) story {
	return story{
		name: "no ticket follows a page that ends with " + string(result), minutes: 20,
		exporters: []*exporter{watched(having(loss(0, 4)).ending(1200, result, 4))},
		firing:    []firing{{undelivered, orders0(), 0, 8}},
	}
}

var unconfirmedStories = []story{
	settledStory(lag.HangDelivered), settledStory(lag.HangNotNeeded), settledStory(lag.HangAccepted), settledStory(lag.HangDeleted),
	{
		name: "a ticket follows the page of a replaced pod", minutes: 20,
		exporters: replacedAt(4, having(loss(0, forever)), having()),
		firing:    []firing{{undelivered, orders0(), 0, 9}, {unconfirmed, orders0(), 10, 20}},
	},
	{
		name: "a ticket follows the page of a process that restarts without its proof", minutes: 12,
		exporters: []*exporter{watched(having(loss(0, 4))).with(func(e *exporter) { e.starts = []float64{4} })},
		firing:    []firing{{undelivered, orders0(), 0, 8}, {unconfirmed, orders0(), 9, 12}},
	},
	{
		name: "a reported delivery ends the ticket", minutes: 28,
		exporters: replacedAt(4, having(loss(0, forever)), having().ending(1200, lag.HangDelivered, 14)),
		firing:    []firing{{undelivered, orders0(), 0, 9}, {unconfirmed, orders0(), 10, 13}},
	},
	{
		name: "a new pod with the proof continues the page", minutes: 20,
		exporters: replacedAt(4, having(loss(0, forever)), having(loss(8, forever))),
		firing:    []firing{{undelivered, orders0(), 0, 20}},
	},
	{
		name: "a new pod with the proof finds the records delivered", minutes: 20,
		exporters: replacedAt(4, having(loss(0, forever)), having().ending(1200, lag.HangDelivered, 6)),
		firing:    []firing{{undelivered, orders0(), 0, 9}},
	},
	{
		name: "a pod is replaced just after the delivery", minutes: 20,
		exporters: replacedAt(5, having(loss(0, 4)).ending(1200, lag.HangDelivered, 4), having()),
		firing:    []firing{{undelivered, orders0(), 0, 8}},
	},
	{
		name: "an earlier delivery in the partition does not confirm a later loss", minutes: 12,
		exporters: replacedAt(4, having(loss(2, forever)).ending(7, lag.HangDelivered, 0), having()),
		firing:    []firing{{undelivered, orders0(), 2, 9}, {unconfirmed, orders0(), 10, 12}},
	},
	{
		name: "an exporter without the proof confirms nothing", minutes: 12,
		exporters: replacedAt(4, having(loss(0, forever)), having().ending(1200, lag.HangUnproven, 5)),
		firing:    []firing{{undelivered, orders0(), 0, 9}, {unconfirmed, orders0(), 10, 12}},
	},
	{
		name: "no ticket follows records that never paged", minutes: 12,
		exporters: replacedAt(2, having(loss(0, forever).with(func(r *report) { r.dueAfter = 3 })), having()),
	},
	{
		name: "no ticket follows the page on deleted records", minutes: 12,
		exporters: replacedAt(4, having(report{kind: condition.Deleted, Subject: partition0, to: forever}), having()),
		firing:    []firing{{undelivered, orders0(), 0, 9}},
	},
}

func TestTheTicketAfterAPageHasACommandThatChecks(t *testing.T) {
	promtool.Require(t)
	const inPod = "kubectl -n shop exec -i deployment/billing -c lso-exporter -- lso-exporter repair --transactional-id='a Run: b' --range=orders:0:1200"
	for ofPage, want := range map[string]string{inPod: inPod, "lso-exporter diagnose": "lso-exporter repair --range=orders:0:1200"} {
		s := story{minutes: 10, exporters: replacedAt(4, having(loss(0, forever).with(func(r *report) { r.command = ofPage })), having())}
		labels := orders0()
		labels["severity"] = string(Warning)
		expected := []promtool.Firing{{At: model.Duration(10 * time.Minute), Name: unconfirmed, Alerts: []promtool.Alert{{Labels: labels, Annotations: map[string]string{
			"summary": "No exporter has reported a delivery of the committed records that were aborted in orders-0 in blue",
			"description": "Their page resolves because no exporter reports them any more, as happens when a pod is replaced. Consumers may still lack them. " +
				"This ticket lasts up to 12h, whether or not somebody has checked or delivered them.",
			"next_step":   "Check whether they still need delivering. Run: " + want,
			"runbook_url": "https://runbooks/undelivered-records.md",
		}}}}}
		groups := All("", s.config(t).Alerts)
		for name, rules := range map[string][]Group{"from labels": groups, "from queries": WithQueries(groups)} {
			if differences := s.input(t, PrometheusRules(rules)).Compare(t, expected); differences != "" {
				t.Errorf("%s: %s", name, differences)
			}
		}
	}
}
