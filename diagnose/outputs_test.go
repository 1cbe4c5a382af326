package diagnose

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

func TestAnIncidentWithoutAnOwnerConcernsOnlyTheWritersOfItsTopic(t *testing.T) {
	for name, incident := range map[string]func(*lag.View){
		"an ownerless transaction": func(v *lag.View) {
			b := blocker(lag.Ownerless, "", time.Hour)
			b.TransactionalID = ""
			held(v, "payments", 1, b)
		},
		"an ended hang": func(v *lag.View) {
			v.EndedHangs = []lag.EndedHang{{Topic: "payments", Partition: 1, Result: lag.HangUnchecked, Since: v.Ended}}
		},
		"an unfinished check": func(v *lag.View) {
			v.OutageChecks = []lag.OutageCheck{{Pending: 1, PendingTopics: []string{"payments"}}}
		},
		"a partition without a leader": func(v *lag.View) {
			v.Missed = []lag.Miss{{Kind: lag.MissNoLeader, Resource: lag.Resource{Type: lag.ResourceTopic, Name: "payments"}, Count: 1}}
		},
	} {
		for output, healthy := range map[string]bool{"orders": true, "payments": false, "": false} {
			report := over(20*time.Minute, func(v *lag.View) {
				incident(v)
				v.Coverage.TransactionLog = true
				partition(v, "orders", 0).HolderID = "invoicing-0"
				if output != "" {
					v.TransactionLog = &lag.TransactionLog{Outputs: lag.Outputs{{Application: "invoicing", ID: "invoicing-0"}: {{Topic: output}}}}
				}
			}).about(ofExporter).about(func(o *Options) { o.TransactionalIDs = []string{"invoicing-0"} }).watch().Report()
			if (report.Status == Healthy) != healthy {
				t.Errorf("%s, and the output %q: %s", name, output, report.Summary)
			}
		}
	}
}

func TestAQuietGroupNeedsTheWholeLog(t *testing.T) {
	for why, change := range map[string]func(v *lag.View, sweep int){
		"a part of the transaction log is unread": func(v *lag.View, _ int) { v.LogCoverage.Unread = []bool{false, true} },
		"before the exporter's start is unread":   func(v *lag.View, _ int) { v.PastLog.Cut = true },
		"the transaction log was denied earlier": func(v *lag.View, sweep int) {
			if sweep == 0 {
				v.LogAccess = lag.LogDenied
			}
		},
	} {
		s := scene{sweeps: []time.Duration{20 * time.Minute, 0}, change: func(v *lag.View, sweep int) {
			v.Coverage.TransactionLog, v.PastLog.State = true, lag.PastLogExamined
			held(v, "orders", 3, blocker(lag.Hanging, lag.CompleteCommit, time.Hour))
			group(v, "invoicing", "payments", 0, 10586, lag.StateCaughtUp)
			group(v, "pricing", "orders", 3, 9123, lag.StateBlocked)
			change(v, sweep)
		}}
		report := s.about(ofExporter).about(func(o *Options) { o.Groups = []string{"invoicing"} }).watch().Report()
		if report.Status != Unknown || !strings.Contains(report.Summary, why) {
			t.Errorf("%s: %s", why, report.Summary)
		}
	}
}

func TestUnreadableProofMayBeAnyProducers(t *testing.T) {
	report := over(20*time.Minute, func(v *lag.View) {
		v.Coverage.TransactionLog = true
		v.TransactionLog = &lag.TransactionLog{Outputs: lag.Outputs{{Application: "invoicing", ID: "invoicing-0"}: {{Topic: "orders"}}}}
		partition(v, "orders", 0).HolderID = "invoicing-0"
		v.Proof.Unreadable = []lag.UnreadableProof{{Source: "proof", Reason: "truncated", Hang: lag.EndedHang{Topic: "payments", ProducerID: 4012}}}
	}).about(ofExporter).about(func(o *Options) { o.TransactionalIDs = []string{"invoicing-0"} }).watch().Report()
	if report.Status == Healthy {
		t.Error(report.Summary)
	}
}

func TestAStageWithItsOwnAlertStillLeadsUpstream(t *testing.T) {
	w := over(20*time.Minute, func(v *lag.View) {
		v.Coverage.TransactionLog, v.PastLog.State = true, lag.PastLogExamined
		v.Topics = append(v.Topics, lag.TopicView{Name: "receipts", Partitions: slices.Clone(v.Topic("payments").Partitions)})
		v.TransactionLog = &lag.TransactionLog{Outputs: lag.Outputs{
			{Application: "pricing", ID: "pricing-0"}:     {{Topic: "payments"}},
			{Application: "invoicing", ID: "invoicing-0"}: {{Topic: "receipts"}},
		}}
		held(v, "orders", 3, blocker(lag.Hanging, lag.CompleteCommit, time.Hour))
		group(v, "invoicing", "payments", 0, 10586, lag.StateCaughtUp)
		group(v, "mailing", "receipts", 0, 10586, lag.StateCaughtUp)
		group(v, "pricing", "orders", 3, 9123, lag.StateBlocked)
	}).about(ofExporter).about(func(o *Options) { o.Groups = []string{"mailing"} }).watch()
	ended := alert.Alert{Kind: condition.Stopped, State: alert.Ended}
	ended.Group = "invoicing"
	w.decided.All = append(w.decided.All, ended)
	if report := w.Report(); !strings.Contains(report.Summary, "downstream of the blocked group pricing") {
		t.Error(report.Summary)
	}
}
