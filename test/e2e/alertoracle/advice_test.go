package alertoracle

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/monitor"
)

// checkReports runs a story without Prometheus, and checks the report on some groups after every sweep from a
// time on. says has phrases by group, in their order. A phrase that begins with "!" must be absent.
func (s story) checkReports(t *testing.T, from time.Duration, says map[string][]string) {
	t.Parallel()
	var reports reporter
	setup, checked := s.setup, false
	s.setup = func(w *world) {
		setup(w)
		w.swept = func(p *monitor.Pipeline) {
			reports.follow(p)
			if w.now < from || t.Failed() {
				return
			}
			checked = true
			for group, phrases := range says {
				checkPhrases(t, w.now, reports.watch.ReportOn(diagnose.Selection{Groups: []string{group}}), phrases)
			}
		}
	}
	s.compareDecisions(t, s.run(t))
	if !checked {
		t.Error("no report was checked")
	}
}

func checkPhrases(t *testing.T, now time.Duration, r *diagnose.Report, phrases []string) {
	var text strings.Builder
	if err := r.Text(&text, false); err != nil {
		t.Fatal(err)
	}
	whole := strings.Join(strings.Fields(text.String()), " ")
	rest := whole
	for _, phrase := range phrases {
		unwanted, negated := strings.CutPrefix(phrase, "!")
		right := !strings.Contains(whole, unwanted)
		if !negated {
			_, rest, right = strings.Cut(rest, phrase)
		}
		if !right {
			t.Errorf("at %v: want %q in\n%s", now, phrase, &text)
			return
		}
	}
}

// sendOffsets adds a group's next offsets to the open transaction.
func (p *producer) sendOffsets(g *group) {
	id, session := p.session.TransactionalID, &p.session
	add := &kmsg.AddOffsetsToTxnRequest{Version: 3, TransactionalID: id, ProducerID: session.ID, ProducerEpoch: session.Epoch, Group: g.name}
	send(p.client, add, func(r *kmsg.AddOffsetsToTxnResponse) int16 { return r.ErrorCode })
	topic := kmsg.TxnOffsetCommitRequestTopic{Topic: g.input.name}
	for n, end := range g.input.end {
		topic.Partitions = append(topic.Partitions, kmsg.TxnOffsetCommitRequestTopicPartition{Partition: int32(n), Offset: end, LeaderEpoch: -1})
	}
	commit := &kmsg.TxnOffsetCommitRequest{
		Version: 3, TransactionalID: id, ProducerID: session.ID, ProducerEpoch: session.Epoch, Group: g.name, Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{topic},
	}
	send(p.client, commit, func(r *kmsg.TxnOffsetCommitResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
}

// leavesOffsetsPending opens a transaction on invoices at a time, and sends the group's offsets to it.
func (g *group) leavesOffsetsPending(id string, at time.Duration) {
	g.topic("invoices", partitions)
	g.once(at, func() {
		p := g.initProducerFor(id, hour)
		p.begin("invoices")
		p.write("invoices")
		p.sendOffsets(g)
	})
}

// A pod freezes after it has sent its offsets. The member that remains cannot fetch stable offsets.
func TestAPageNamesTheTransactionThatHoldsItsGroup(t *testing.T) {
	const by = breaks + 7*minute
	sidecar := []string{"SCOPE_KIND=auto", "GROUPS_INCLUDE=billing", "TOPICS_INCLUDE=orders|invoices|__consumer_offsets"}
	for name, c := range map[string]struct {
		settings         []string
		id, page, report string
	}{
		"standalone":                      {nil, "billing-1", "probably billing-1", "ongoing transaction billing-1"},
		"standalone, with any ID":         {nil, "worker-1", "probably worker-1", "ongoing transaction worker-1"},
		"in a sidecar":                    {sidecar, "billing-1", "probably billing-1", "ongoing transaction billing-1"},
		"in a sidecar without the output": {sidecar[:2], "billing-1", "Find the producer", "kafka-transactions.sh"},
		"in a sidecar, with any ID":       {sidecar, "worker-1", "Find the producer", "kafka-transactions.sh"},
	} {
		t.Run(name, func(t *testing.T) {
			story{
				length: by, settings: c.settings, paged: dueBy{"billing": by},
				says: map[string][]string{"billing": {"an open transaction holds its offsets", c.page, "!thread dump", "!restart"}},
				setup: func(w *world) {
					w.busy("orders", partitions).consumer("billing", w.unless(at(plenty), at(frozen), breaks, never)).leavesOffsetsPending(c.id, breaks)
				},
			}.checkReports(t, by-sweepInterval, map[string][]string{"billing": {c.report, "!thread dump"}})
		})
	}
}

func TestPendingOffsetsExplainAStop(t *testing.T) {
	const freezes, length = 20 * minute, 32 * minute
	every := func(interval time.Duration, w *world) {
		commits := func() int64 {
			if w.now < freezes && w.every(interval) {
				return plenty
			}
			return frozen
		}
		w.busy("orders", partitions).consumer("billing", commits).leavesOffsetsPending("billing-1", freezes)
	}
	for name, s := range map[string]story{
		"after a long commit interval": {setup: func(w *world) { every(4*minute, w) }},
		"with only Describe ACLs":      {describeOnly: true, setup: func(w *world) { every(w.tick, w) }},
		"for a new exporter": {settings: []string{"GROUPS_COMMIT_INTERVALS=billing 10s"}, setup: func(w *world) {
			w.absent = func() bool { return w.now < freezes+5*minute }
			every(w.tick, w)
		}},
	} {
		s.length = length
		t.Run(name, func(t *testing.T) {
			s.checkReports(t, length-minute, map[string][]string{"billing": {"an open transaction holds its offsets", "!thread dump"}})
		})
	}
}

func TestAGroupsOwnHangComesBeforeItsRestart(t *testing.T) {
	story{length: breaks + 3*minute, setup: func(w *world) {
		orders, invoices := w.busy("orders", partitions), w.topic("invoices", partitions)
		orders.consumer("billing", w.unless(at(plenty), at(frozen), breaks, never))
		orders.consumer("shipping", w.unless(at(plenty), at(frozen), breaks, never))
		w.once(breaks-minute, func() { invoices.hang("billing-0") })
	}}.checkReports(t, breaks+170*time.Second, map[string][]string{
		"billing":  {"FINDINGS", "Hanging transaction billing-0", "a restart can lose committed records", "ALERTS", "KafkaTransactionHanging", "!hang, restart it"},
		"shipping": {"If that shows a hang, restart it", "!billing", "!commits rarely"},
	})
}

// abortsQuickly starts three topics with a reader each. From a time on, the producer of trades aborts each
// transaction between two sweeps. That of quotes aborts once, and that of fares only pauses.
func (w *world) abortsQuickly(from time.Duration) {
	start := func(name string, until time.Duration) {
		w.topic(name, partitions).consumer("reads-"+name, at(plenty))
		p := w.initProducer(name + "-feed")
		w.each(func() {
			if w.now < until {
				p.begin(name)
				p.write(name)
				p.end(w.now < from)
				w.sim.Advance(time.Second) // the marker is written
			}
		})
	}
	start("trades", never)
	start("quotes", from+w.tick)
	start("fares", from)
}

func TestAReportTellsAbortedRecordsFromMarkers(t *testing.T) {
	story{length: 12 * minute, paged: dueBy{}, setup: func(w *world) { w.abortsQuickly(5 * minute) }}.checkReports(t, 11*minute, map[string][]string{
		"reads-trades": {"is aborted records", "the producer's log", "describe-producers --topic trades"},
		"reads-fares":  {"HEALTHY", "is transaction markers", "!aborted"},
	})
}

func TestTheTransactionLogShowsAReaderItsAbortingProducer(t *testing.T) {
	const by = 13 * minute
	story{
		length: by, paged: dueBy{"trades-feed": by},
		setup: func(w *world) { w.abortsQuickly(minute) },
	}.checkReports(t, by-minute, map[string][]string{
		"reads-trades": {"HELD BACK", "trades-feed", "KafkaProducersNotCommitting, firing"},
		"reads-quotes": {"HEALTHY", "!trades"},
	})
}

func TestAReadersReportShowsItsProducerBetweenTwoTimeouts(t *testing.T) {
	story{length: 13 * minute, setup: func(w *world) {
		w.busy("orders", partitions).consumer("billing", at(plenty))
		w.topic("blocks", partitions).groupNamed("warehouse").serves(plenty, w.except(never, never))
		w.each(func() {
			if w.every(90 * time.Second) {
				p := w.initProducerFor("chain-feed", 40*time.Second)
				p.begin("blocks")
				p.write("blocks")
			}
		})
	}}.checkReports(t, 11*minute, map[string][]string{
		"warehouse": {"HELD BACK", "chain-feed has a producer that commits none"},
		"billing":   {"HEALTHY", "!chain-feed"},
	})
}

func TestAReportDoubtsTheStopOfAGroupThatItDoesNotKnow(t *testing.T) {
	story{length: 3 * minute, settings: []string{"GROUPS_COMMIT_INTERVALS=declared 10s"}, setup: func(w *world) {
		logs := w.busy("logs", partitions)
		logs.groupNamed("sink").until(w.tick, commitsEvery(5*minute))
		logs.groupNamed("declared").until(w.tick, commitsEvery(5*minute))
	}}.checkReports(t, 170*time.Second, map[string][]string{
		"sink":     {"UNKNOWN", "commits rarely looks the same", "groups.commit_intervals", "!restart it", "!but may already be firing"},
		"declared": {"restart it", "!looks the same"},
	})
}

func TestAGroupThatWorksOffOnePartitionHasCommitted(t *testing.T) {
	story{length: 5 * minute, setup: func(w *world) {
		orders := w.busy("orders", partitions)
		w.once(2*minute, func() { orders.write(5000) })
		orders.groupNamed("billing").until(2*minute, inTurn(100))
	}}.checkReports(t, 290*time.Second, map[string][]string{"billing": {"is slow", "!has not committed", "!no commit"}})
}
