package web

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/diagnose/setup"
	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/web/incident"
)

// Names that differ only at their end.
const (
	longTopic = "eu-central-1.payments.settlement.instructions.enriched.v002"
	longGroup = "eu_central_1.payments.settlement.instruction.enrichment.consumer"
)

// servicesView is a cluster with these services:
//
//	invoicing     has read all of invoices and refunds
//	mailer        has stopped on emails and sms, and writes to sent, which archive has read
//	audit         waits on ledger-0 for the hanging transaction ledger-writer-1
//	carrier-sync  writes to shipments, and its transactions time out
//	longGroup     waits, in two colours, on three partitions of longTopic for a hanging transaction
func servicesView() *lag.View {
	v := aView()
	empty := v.Topics[2].Partitions[0]
	hold(v, "")
	hang := v.Topics[2].Partitions[0]
	heldBy := func(application string, producer lag.ProducerID) lag.PartitionView {
		p, blocker := hang, *hang.Blocker
		blocker.TransactionalID = application + "-1"
		blocker.Producer = lag.Known(lag.Producer{ID: producer, Start: p.LastStable})
		p.Application, p.Blocker = application, &blocker
		return p
	}
	long := lag.TopicView{Name: longTopic}
	for n := range int32(12) {
		p := empty
		if n%4 == 3 {
			p = heldBy("settlement", 7)
		}
		p.Number = n
		long.Partitions = append(long.Partitions, p)
	}
	v.Topics = append(v.Topics[:2], long, lag.TopicView{Name: "ledger", Partitions: []lag.PartitionView{heldBy("ledger-writer", 8)}})
	for _, name := range []string{"emails", "invoices", "refunds", "sent", "shipments", "sms"} {
		v.Topics = append(v.Topics, lag.TopicView{Name: name, Partitions: []lag.PartitionView{empty}})
	}
	slices.SortFunc(v.Topics, func(a, b lag.TopicView) int { return strings.Compare(a.Name, b.Name) })

	on := func(group string, state lag.GroupState, lso, hwm lag.Count, partition int32, topics ...string) lag.GroupView {
		g := groupOn(group, topics[0], state, lso, hwm)
		g.Topics = nil
		for _, topic := range topics {
			t := groupOn(group, topic, state, lso, hwm).Topics[0]
			t.Partitions[0].Partition = partition
			g.Topics = append(g.Topics, t)
		}
		return g
	}
	v.Groups = []lag.GroupView{
		on("archive", lag.StateCaughtUp, 0, 0, 0, "emails", "sent"),
		on("audit", lag.StateBlocked, 0, 11377, 0, "ledger"),
		on(longGroup+"-blue", lag.StateBlocked, 0, 11377, 3, longTopic),
		on(longGroup+"-green", lag.StateBlocked, 0, 11377, 3, longTopic),
		on("invoicing", lag.StateCaughtUp, 0, 0, 0, "invoices", "refunds"),
		on("mailer", lag.StateStopped, 9000, 9000, 0, "emails", "sms"),
	}
	v.Coverage.TransactionLog = true
	v.TransactionLog = &lag.TransactionLog{Ended: []lag.EndedTransaction{
		{Application: "carrier-sync", ID: "carrier-sync-0", Result: lag.TimedOut, Timeout: time.Minute, AbortedOn: []string{"shipments"}},
	}}
	v.TransactionLog.Outputs = lag.Outputs{{Application: "invoicing", ID: "invoicing-0"}: {{Topic: "sent"}}}
	v.TransactionalIDs = lag.Known([]lag.IDCount{{State: lag.CompleteCommit, Application: "invoicing", Count: 2}})
	v.OutageChecks = []lag.OutageCheck{{ID: 1, Pending: 1, Open: 1, PendingTopics: []string{"ledger"}}}
	return v
}

// longWatched is statusOf for an exporter that has seen the view for a quarter of an hour, so that its
// alerts are due, and a selection can be healthy.
func longWatched(view *lag.View) Status {
	watch := diagnose.NewWatch(diagnose.Options{Bootstrap: "kafka-1:9092", Unending: true, HeldAfter: 10 * time.Second, StillAfter: time.Minute})
	j := judge.New(judge.Options{})
	for ago := 15 * time.Minute; ago >= 0; ago -= view.Period {
		earlier := *view
		earlier.Started, earlier.Ended = view.Started.Add(-ago), view.Ended.Add(-ago)
		watch.See(j.Next(&earlier))
	}
	s := statusOf(view)
	s.Report, s.ReportOn = sync.OnceValue(watch.Report), watch.ReportOn
	return s
}

// kafkaDown returns the status of an exporter whose last sweep reached no broker.
func kafkaDown() Status {
	view := &lag.View{Ended: now, Period: 10 * time.Second, Failure: "kafka-1:9092: connection refused\nkafka-2:9092: i/o timeout"}
	s := statusOf(view)
	s.Setup = func(context.Context) *setup.Report { return (&setup.Facts{View: view}).Report() }
	return s
}

// recovered returns the status of an exporter that has just seen a hang end, and before it a stop without an alert.
func recovered() Status {
	watch := diagnose.NewWatch(diagnose.Options{Bootstrap: "kafka-1:9092", Unending: true, HeldAfter: 10 * time.Second, StillAfter: time.Minute})
	j, history, view := judge.New(judge.Options{}), new(incident.History), aView()
	for ago := 15 * time.Minute; ago >= 0; ago -= view.Period {
		earlier := aView()
		earlier.Started, earlier.Ended = view.Started.Add(-ago), view.Ended.Add(-ago)
		switch {
		case ago > 12*time.Minute:
			earlier.Groups[0] = groupOn("billing", "orders", lag.StateStopped, 9000, 9000)
		case ago > 0 && ago < 10*time.Minute:
			hold(earlier, "import-7")
		}
		result := j.Next(earlier)
		watch.See(result)
		history.Observe(result, time.Minute)
	}
	s := statusOf(view)
	s.Report, s.ReportOn, s.Incidents = sync.OnceValue(watch.Report), watch.ReportOn, history.List
	return s
}

// notUTF8View has a group and a transactional ID whose names are not UTF-8.
func notUTF8View() *lag.View {
	v := aView()
	hold(v, "import-\xff")
	v.Groups = []lag.GroupView{groupOn("caf\xe9", "orders", lag.StateStopped, 9000, 20377)}
	return v
}
