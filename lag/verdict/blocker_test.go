package verdict_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/stall"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
	"github.com/lso-exporter/lso-exporter/lag/verdict"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

// open returns a producer with an open transaction and the client timestamp of
// its last record, or none.
func open(id lag.ProducerID, epoch lag.ProducerEpoch, start lag.Offset, dated float64) lag.Producer {
	p := lag.Producer{ID: id, Epoch: epoch, CoordinatorEpoch: -1, Start: lag.KnownInt(start)}
	if dated != lagtest.None {
		p.LastTimestamp = lagtest.At(dated).Answered
	}
	return p
}

// finished is a producer without an open transaction.
func finished(id lag.ProducerID, epoch lag.ProducerEpoch) lag.Producer {
	return lag.Producer{ID: id, Epoch: epoch, LastTimestamp: lagtest.At(1).Answered}
}

// transaction returns broker 2's description of a transactional ID: state,
// start, timeout and partitions of topic t.
func transaction(id string, producer lag.ProducerID, state lag.TransactionState, start, timeout float64, partitions ...int32) lag.Transaction {
	t := lag.Transaction{
		ID: id, Producer: producer, Coordinator: 2, Undescribed: lag.ReasonNone,
		State: state, Described: producer, Timeout: lagtest.Seconds(timeout),
	}
	if start != lagtest.None {
		t.Start = lag.Known(lagtest.At(start).Answered)
	}
	if len(partitions) > 0 {
		t.Topics = []lag.TopicPartitions{{Topic: "s", Partitions: []int32{0}}, {Topic: "t", Partitions: partitions}}
	}
	return t
}

// atEpoch returns a description with another producer epoch than 0.
func atEpoch(epoch lag.ProducerEpoch, t lag.Transaction) lag.Transaction {
	t.Epoch = epoch
	return t
}

// displaced returns a description from a broker that Metadata does not name as
// the ID's coordinator.
func displaced(t lag.Transaction) lag.Transaction {
	t.Displaced = true
	return t
}

// lookedUp is one sweep's lookup of partition t-0.
type lookedUp struct {
	at              float64
	start, lso, hwm lag.Offset
	again           lag.Offset // the last stable offset again; 0 stands for lso

	producers   []lag.Producer
	found       []lag.Transaction
	uncovered   lag.Reason // empty means ReasonNone, as in the other reasons
	unseen      lag.Reason
	epochs      []lag.LeaderEpoch // of the coordinators
	leader      lag.Reason        // why the leader did not describe producers
	reread      lag.Reason        // why the last stable offset was not read again
	confirmed   lag.Reason        // whether the brokers agree on the leader
	unrequested bool              // no coordinator was queried
	not         bool              // nothing was looked up
	brokers     []lag.Broker      // of the cluster; nil for all
	unread      bool              // the partition was not read
	recalled    bool              // the same, but the lookup continues from lso

	want string // see showBlocker
}

// unrequested means that no broker was asked to confirm the leader.
const unrequested lag.Reason = "unasked"

func orNone(r lag.Reason) lag.Reason {
	if r == "" {
		return lag.ReasonNone
	}
	return r
}

// sample is the sweep's sample.
func (l lookedUp) sample() lag.Sample {
	p := lagtest.Read(l.at, 0, l.start, l.lso, l.hwm, l.hwm)
	if l.unread || l.recalled {
		p = lagtest.Read(l.at, 0, lagtest.None, lagtest.None, lagtest.None, lagtest.None)
	}
	if !l.not && !l.unread {
		p.Lookup = &lag.Lookup{ProducersFailed: orNone(l.leader), LastStableFailed: orNone(l.reread), Confirmed: orNone(l.confirmed)}
		if l.recalled {
			p.Lookup.Remembered, p.Lookup.HeldAt = true, lag.KnownInt(l.lso)
		}
		if l.confirmed == unrequested {
			p.Lookup.Confirmed = ""
		}
		if l.leader == "" {
			p.Lookup.Producers = l.producers
		}
		if l.reread == "" {
			p.Lookup.LastStable = lag.Reading{Offset: l.lso, Within: lagtest.At(l.at + 0.1)}
			if l.again != 0 {
				p.Lookup.LastStable.Offset = l.again
			}
		}
	}
	s := lagtest.Sample(l.at, lagtest.Topic(1, p))
	if l.brokers != nil {
		s.Cluster = lag.Known(lag.Cluster{ID: "c", Brokers: l.brokers})
	}
	if !l.not && !l.unrequested {
		s.Transactions = &lag.Transactions{Found: l.found, Uncovered: orNone(l.uncovered), Unseen: orNone(l.unseen)}
		for _, epoch := range l.epochs {
			s.Transactions.Terms = append(s.Transactions.Terms, lag.Term{Leader: 2, Epoch: epoch})
		}
	}
	return s
}

// showBlocker renders the verdict, reason (if any), transactional ID, producer,
// coordinator, open transactions, age with its source and time to the deadline.
// It returns "-" if nothing blocks.
func showBlocker(b *lag.Blocker, now time.Time) string {
	if b == nil {
		return "-"
	}
	text := string(b.Verdict)
	if b.Reason != lag.ReasonNone {
		text += " " + string(b.Reason)
	}
	if b.TransactionalID != "" {
		text += fmt.Sprintf(" %s at %d", b.TransactionalID, b.Coordinator)
	}
	if p, ok := b.Producer.Get(); ok {
		text += fmt.Sprintf(" (%d,%d)", p.ID, p.Epoch)
	}
	text += fmt.Sprintf(" of %s, %v %s", lagtest.Show(b.OpenTransactions), b.Age, b.AgeSource)
	if deadline, ok := b.Deadline.Get(); ok {
		text += fmt.Sprintf(", %v left", deadline.Sub(now))
	}
	return text
}

func TestVerdicts(t *testing.T) {
	p1 := open(1, 0, 3, lagtest.None)
	for _, c := range []struct {
		reason string
		sweeps []lookedUp
	}{
		// Nothing blocks.
		{"the LSO equals the HWM", []lookedUp{{lso: 7, hwm: 7, want: "-"}}},
		{"nothing was looked up", []lookedUp{{lso: 3, hwm: 7, not: true, want: "-"}}},
		{"the offset has moved since", []lookedUp{
			{lso: 3, hwm: 7, again: 5, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "-"},
		}},
		{"it is at the high watermark by now", []lookedUp{{lso: 3, hwm: 7, again: 9, producers: []lag.Producer{p1}, want: "-"}}},
		{"it has moved, which needs no producers", []lookedUp{{lso: 3, hwm: 7, again: 5, leader: lag.ReasonNoReadOnTopic, want: "-"}}},
		{"the marker is written before the coordinator notices", []lookedUp{
			{lso: 9, hwm: 9, producers: []lag.Producer{finished(1, 1)}, found: []lag.Transaction{transaction("x", 1, lag.PrepareCommit, 0, 60, 0)}, want: "-"},
		}},

		// Ongoing and overdue.
		{"an open transaction is ongoing", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{open(1, 0, 3, 19)}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 8, 60, 0)},
				want: "ongoing x at 2 (1,0) of 1, 12s coordinator, 48s left"},
		}},
		{"a long transaction within its timeout is ongoing, not hanging", []lookedUp{
			{at: 1200, hwm: 10, producers: []lag.Producer{open(1, 0, 0, 1)}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 0, 3600, 0)},
				want: "ongoing x at 2 (1,0) of 1, 20m0s coordinator, 40m0s left"},
			{at: 1210, hwm: 10, producers: []lag.Producer{open(1, 0, 0, 1)}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 0, 3600, 0)},
				want: "ongoing x at 2 (1,0) of 1, 20m10s coordinator, 39m50s left"},
		}},
		{"the transaction with the lowest start offset blocks, then the next", []lookedUp{
			{at: 20, lso: 344, hwm: 2449, producers: []lag.Producer{open(173101, 14, 1000, lagtest.None), open(171100, 1, 344, lagtest.None)},
				found: []lag.Transaction{transaction("a", 171100, lag.Ongoing, 0, 60, 0)}, want: "ongoing a at 2 (171100,1) of 2, 20s coordinator, 40s left"},
			{at: 30, lso: 1000, hwm: 2450, producers: []lag.Producer{open(173101, 14, 1000, lagtest.None), finished(171100, 2)},
				found: []lag.Transaction{transaction("b", 173101, lag.Ongoing, 5, 60, 0)}, want: "ongoing b at 2 (173101,14) of 1, 25s coordinator, 35s left"},
		}},
		{"overdue only after the deadline, scan period and grace period", []lookedUp{
			{at: 64, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 0, 60, 0)}, want: "ongoing x at 2 (1,0) of 1, 1m4s coordinator, -4s left"},
			{at: 75, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 0, 60, 0)}, want: "ongoing x at 2 (1,0) of 1, 1m15s coordinator, -15s left"},
			{at: 75.5, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 0, 60, 0)}, want: "overdue x at 2 (1,0) of 1, 1m15.5s coordinator, -15.5s left"},
		}},
		{"overdue by the scan period of its coordinator, the same as if longer", []lookedUp{
			{at: 66.5, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{scanning(transaction("x", 1, lag.Ongoing, 0, 60, 0), 1)}, want: "overdue x at 2 (1,0) of 1, 1m6.5s coordinator, -6.5s left"},
			{at: 99, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{scanning(transaction("x", 1, lag.Ongoing, 0, 60, 0), 60)}, want: "ongoing x at 2 (1,0) of 1, 1m39s coordinator, -39s left"},
		}},
		{"the ID's next transaction absorbs a hanging one and is at least as old as the stall", []lookedUp{
			{at: 0, lso: 3, hwm: 7, not: true, want: "-"},
			{at: 20, lso: 3, hwm: 8, producers: []lag.Producer{open(1, 1, 3, lagtest.None)}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 19, 60, 0)},
				want: "ongoing x at 2 (1,1) of 1, 20s observed, 59s left"},
		}},
		{"a coordinator's clock that is ahead gives no negative age, and no more time than the timeout", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 50, 60, 0)},
				want: "ongoing x at 2 (1,0) of 1, 0s observed, 1m0s left"},
			{at: 60, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 50, 60, 0)},
				want: "ongoing x at 2 (1,0) of 1, 40s observed, 20s left"},
			{at: 96, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 50, 60, 0)},
				want: "overdue x at 2 (1,0) of 1, 1m16s observed, -16s left"},
		}},
		{"the next transaction, by a clock that is ahead, has its own time", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 50, 60, 0)},
				want: "ongoing x at 2 (1,0) of 1, 0s observed, 1m0s left"},
			{at: 60, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 85, 60, 0)},
				want: "ongoing x at 2 (1,0) of 1, 40s observed, 1m0s left"},
		}},
		{"ongoing without a start has no deadline", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, lagtest.None, 60, 0)}, want: "ongoing x at 2 (1,0) of 1, 0s observed"},
		}},
		{"the blocker stays the same while retention deletes its records", []lookedUp{
			{at: 0, start: 0, lso: 0, hwm: 8, producers: []lag.Producer{open(1, 0, 0, lagtest.None)}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, -10, 60, 0)},
				want: "ongoing x at 2 (1,0) of 1, 10s coordinator, 50s left"},
			{at: 10, start: 3, lso: 3, hwm: 8, producers: []lag.Producer{open(1, 0, 0, lagtest.None)}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, -10, 60, 0)},
				want: "ongoing x at 2 (1,0) of 1, 20s coordinator, 40s left"},
			{at: 20, start: 5, lso: 5, hwm: 8, producers: []lag.Producer{open(1, 0, 0, lagtest.None)}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, -10, 60, 0)},
				want: "ongoing x at 2 (1,0) of 1, 30s coordinator, 30s left"},
		}},
		{"DeleteRecords inside the batch: the broker's offset is below the log start", []lookedUp{
			{at: 0, start: 4, lso: 2, hwm: 8, producers: []lag.Producer{open(1, 0, 2, lagtest.None)}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, -10, 60, 0)},
				want: "ongoing x at 2 (1,0) of 1, 10s coordinator, 50s left"},
		}},

		// Completing.
		{"between EndTxn and the marker, an epoch difference is not a conflict", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{open(1, 0, 3, lagtest.None)}, found: []lag.Transaction{transaction("x", 1, lag.PrepareCommit, 18, 60, 0)},
				want: "completing x at 2 (1,0) of 1, 2s coordinator"},
			{at: 21, lso: 3, hwm: 7, producers: []lag.Producer{open(1, 0, 3, lagtest.None)}, found: []lag.Transaction{transaction("x", 1, lag.PrepareCommit, 18, 60)},
				want: "completing x at 2 (1,0) of 1, 1s observed"},
		}},
		{"the marker is rejected for a long time after a timeout or fencing", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{open(1, 0, 3, lagtest.None)}, found: []lag.Transaction{transaction("x", 1, lag.PrepareAbort, 0, 60, 0)}, want: "completing x at 2 (1,0) of 1, 20s coordinator"},
			{at: 900, lso: 3, hwm: 7, producers: []lag.Producer{open(1, 0, 3, lagtest.None)}, found: []lag.Transaction{transaction("x", 1, lag.PrepareAbort, 0, 60, 0)}, want: "completing x at 2 (1,0) of 1, 15m0s coordinator"},
		}},
		{"the marker above the HWM does not belong to the first open transaction", []lookedUp{
			{at: 20, lso: 0, hwm: 4, producers: []lag.Producer{finished(1, 1), open(2, 0, 2, 3)},
				found: []lag.Transaction{transaction("a", 1, lag.PrepareCommit, 8, 60, 0)}, want: "completing a at 2 (1,1) of 1, 12s coordinator"},
		}},
		{"no transaction is open or preparing", []lookedUp{
			{at: 20, lso: 3, hwm: 4, producers: []lag.Producer{finished(1, 1)}, want: "completing of 0, 0s observed"},
			{at: 30, lso: 3, hwm: 4, unrequested: true, want: "completing of 0, 10s observed"},
		}},
		{"a transaction that prepares elsewhere or is complete is not the blocker", []lookedUp{
			{at: 20, lso: 3, hwm: 4, producers: []lag.Producer{finished(1, 1), finished(2, 1)},
				found: []lag.Transaction{transaction("a", 1, lag.PrepareCommit, 8, 60, 1), transaction("b", 2, lag.CompleteCommit, 8, 60)}, want: "completing of 0, 0s observed"},
		}},
		{"several finished transactions: the one that started first", []lookedUp{
			{at: 20, lso: 3, hwm: 4, producers: []lag.Producer{finished(1, 1), finished(2, 5), finished(3, 1)},
				found: []lag.Transaction{transaction("a", 1, lag.PrepareCommit, 9, 60, 0), transaction("b", 2, lag.PrepareAbort, 8, 60, 0), transaction("c", 3, lag.PrepareCommit, 9, 60, 0)},
				want:  "completing ambiguous b at 2 (2,5) of 0, 12s coordinator"},
		}},
		{"one transaction that two coordinators list is not ambiguous", []lookedUp{
			{at: 20, lso: 3, hwm: 4, producers: []lag.Producer{finished(1, 1)},
				found: []lag.Transaction{transaction("a", 1, lag.PrepareCommit, 8, 60, 0), transaction("a", 1, lag.PrepareCommit, 8, 60, 0)}, want: "completing a at 2 (1,1) of 0, 12s coordinator"},
		}},
		{"an offline coordinator may own it", []lookedUp{
			{at: 20, lso: 3, hwm: 4, producers: []lag.Producer{finished(1, 1)}, uncovered: lag.ReasonCoordinatorLoading, want: "completing coordinator_loading of 0, 0s observed"},
		}},

		// Responses from different moments.
		{"a former coordinator proves nothing", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{displaced(transaction("x", 1, lag.CompleteCommit, 0, 60))},
				want: "unknown coordinator_unavailable x at 2 (1,0) of 1, 0s observed"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{displaced(transaction("x", 1, lag.CompleteCommit, 0, 60))},
				want: "unknown coordinator_unavailable x at 2 (1,0) of 1, 10s observed"},
		}},
		{"it is also ignored if the current coordinator disagrees", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{displaced(transaction("x", 1, lag.CompleteCommit, 0, 60)), transaction("x", 1, lag.Ongoing, 8, 60, 0)},
				want: "ongoing x at 2 (1,0) of 1, 12s coordinator, 48s left"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{displaced(transaction("x", 1, lag.Ongoing, 8, 60, 0)), transaction("x", 1, lag.CompleteCommit, 8, 60)},
				want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 10s observed"},
			{at: 40, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 8, 60), displaced(transaction("x", 1, lag.Ongoing, 8, 60, 0))},
				want: "hanging x at 2 (1,0) of 1, 20s observed"},
		}},
		{"a coordinator that Metadata does not name yet is trusted that the transaction is open", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{displaced(transaction("x", 1, lag.Ongoing, 8, 60, 0))},
				want: "ongoing x at 2 (1,0) of 1, 12s coordinator, 48s left"},
		}},
		{"a coordinator that has left the cluster is not named", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 8, 60, 0)},
				want: "ongoing x at 2 (1,0) of 1, 12s coordinator, 48s left"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, uncovered: lag.ReasonCoordinatorUnreachable, want: "unknown coordinator_unreachable x at 2 (1,0) of 1, 10s observed"},
			{at: 40, lso: 3, hwm: 7, producers: []lag.Producer{p1}, uncovered: lag.ReasonCoordinatorUnavailable, brokers: []lag.Broker{{ID: 1}, {ID: 3}},
				want: "unknown coordinator_unavailable x at -1 (1,0) of 1, 20s observed"},
		}},
		{"a lagging follower describes a transaction that is over", []lookedUp{
			{at: 20, lso: 5, hwm: 9, producers: []lag.Producer{open(1, 0, 3, lagtest.None), open(2, 0, 5, lagtest.None)},
				found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "unknown stale_answer of 2, 0s observed"},
			{at: 30, lso: 5, hwm: 9, producers: []lag.Producer{open(1, 0, 3, lagtest.None)}, want: "unknown stale_answer of 1, 10s observed"},
		}},
		{"without a log start, the two cases cannot be distinguished", []lookedUp{
			{at: 20, start: lagtest.None, lso: 5, hwm: 9, producers: []lag.Producer{open(1, 0, 3, lagtest.None)}, want: "unknown stale_answer of 1, 0s observed"},
		}},
		{"one observation proves nothing", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 8, 60, 0)}, reread: lag.ReasonLeaderChanged, want: "unknown leader_changed of 1, 0s observed"},
		}},

		// Hanging.
		{"the coordinator reports completion in two sweeps", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{open(1, 0, 3, 8)}, found: []lag.Transaction{transaction("x", 1, lag.CompleteAbort, 0, 60)},
				want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 12s producer_timestamp"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{open(1, 0, 3, 8)}, found: []lag.Transaction{transaction("x", 1, lag.CompleteAbort, 0, 60)},
				want: "hanging x at 2 (1,0) of 1, 22s producer_timestamp"},
		}},
		{"two sweeps at the same time are two sweeps", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 0s observed"},
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "hanging x at 2 (1,0) of 1, 0s observed"},
		}},
		{"the ID is Ongoing in other partitions with a different start time", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 19, 60, 1)}, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 0s observed"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 29, 60, 1)}, want: "hanging x at 2 (1,0) of 1, 10s observed"},
		}},
		{"Ongoing with an empty list contradicts too", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 19, 60)}, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 0s observed"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 19, 60)}, want: "hanging x at 2 (1,0) of 1, 10s observed"},
		}},
		{"Prepare* with a list without the partition", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.PrepareCommit, 19, 60, 1)}, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 0s observed"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.PrepareCommit, 19, 60, 1)}, want: "hanging x at 2 (1,0) of 1, 10s observed"},
		}},
		{"the partition was never added to the transaction", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.Empty, lagtest.None, 60)}, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 0s observed"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.Empty, lagtest.None, 60)}, want: "hanging x at 2 (1,0) of 1, 10s observed"},
		}},
		{"a busy topic: contradicted twice, by two transactions", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{open(1, 0, 3, lagtest.None)}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 0s observed"},
			{at: 30, lso: 9, hwm: 12, producers: []lag.Producer{open(1, 1, 9, lagtest.None)}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "unknown not_yet_confirmed x at 2 (1,1) of 1, 0s observed"},
			{at: 40, lso: 9, hwm: 12, producers: []lag.Producer{open(2, 0, 9, lagtest.None)}, found: []lag.Transaction{transaction("y", 2, lag.CompleteCommit, 0, 60)}, want: "unknown not_yet_confirmed y at 2 (2,0) of 1, 10s observed"},
		}},
		{"the two sweeps are consecutive", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 0s observed"},
			{at: 30, unread: true, want: "-"},
			{at: 40, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 20s observed"},
			{at: 50, lso: 3, hwm: 7, producers: []lag.Producer{p1}, uncovered: lag.ReasonCoordinatorUnreachable, want: "unknown coordinator_unreachable x at 2 (1,0) of 1, 30s observed"},
			{at: 60, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 40s observed"},
			{at: 70, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "hanging x at 2 (1,0) of 1, 50s observed"},
		}},
		{"a raised epoch is no contradiction, and does not end a proof", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{open(1, 0, 3, lagtest.None)}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 0s observed"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{open(1, 2, 3, lagtest.None)}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "hanging x at 2 (1,2) of 1, 10s observed"},
		}},
		{"a confirmed verdict survives an offline coordinator, an expired ID and an unresponsive leader", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 0s observed"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "hanging x at 2 (1,0) of 1, 10s observed"},
			{at: 40, lso: 3, hwm: 7, producers: []lag.Producer{p1}, uncovered: lag.ReasonCoordinatorLoading, want: "hanging x at 2 (1,0) of 1, 20s observed"},
			{at: 50, lso: 3, hwm: 7, producers: []lag.Producer{p1}, want: "hanging x at 2 (1,0) of 1, 30s observed"},
			{at: 60, lso: 3, hwm: 7, producers: []lag.Producer{p1}, want: "hanging x at 2 (1,0) of 1, 40s observed"},
			{at: 70, lso: 3, hwm: 9, leader: lag.ReasonLeaderUnreachable, reread: lag.ReasonLeaderUnreachable, want: "hanging x at 2 (1,0) of -, 50s observed"},
			{at: 80, lso: 3, hwm: 9, producers: []lag.Producer{open(9, 0, 1, lagtest.None)}, want: "hanging x at 2 (1,0) of 1, 1m0s observed"},
			{at: 90, unread: true, want: "-"},
			{at: 100, lso: 3, hwm: 9, producers: []lag.Producer{p1}, want: "hanging x at 2 (1,0) of 1, 1m20s observed"},
		}},
		{"it stays while retention moves the offset along", []lookedUp{
			{at: 20, start: 0, lso: 3, hwm: 9, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 0s observed"},
			{at: 30, start: 0, lso: 3, hwm: 9, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "hanging x at 2 (1,0) of 1, 10s observed"},
			{at: 40, start: 5, lso: 5, hwm: 9, leader: lag.ReasonLeaderChanged, want: "unknown leader_changed of -, 20s observed"},
			{at: 50, start: 6, lso: 6, hwm: 9, producers: []lag.Producer{p1}, want: "hanging x at 2 (1,0) of 1, 30s observed"},
		}},
		{"it yields to ongoing in the same epoch and to completing, and then needs a proof again", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 0s observed"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "hanging x at 2 (1,0) of 1, 10s observed"},
			{at: 40, lso: 3, hwm: 8, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 35, 60, 0)}, want: "ongoing x at 2 (1,0) of 1, 20s observed, 55s left"},
			{at: 50, lso: 3, hwm: 8, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.PrepareAbort, 35, 60, 0)}, want: "completing x at 2 (1,0) of 1, 30s observed"},
			{at: 60, lso: 3, hwm: 8, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteAbort, 35, 60)}, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 40s observed"},
		}},
		{"records of an earlier epoch keep hanging under a live transaction", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 0s observed"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{atEpoch(1, transaction("x", 1, lag.Ongoing, 25, 60, 0))}, want: "hanging x at 2 (1,0) of 1, 10s observed"},
			{at: 40, lso: 3, hwm: 8, producers: []lag.Producer{open(1, 1, 3, 39)}, found: []lag.Transaction{atEpoch(1, transaction("x", 1, lag.Ongoing, 25, 60, 0))}, want: "hanging x at 2 (1,1) of 1, 20s observed"},
		}},
		{"a first lookup dates them by their own timestamp", []lookedUp{
			{at: 420, lso: 3, hwm: 7, producers: []lag.Producer{open(1, 0, 3, 5)}, found: []lag.Transaction{atEpoch(1, transaction("x", 1, lag.Ongoing, 415, 900, 0))}, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 6m55s producer_timestamp"},
			{at: 430, lso: 3, hwm: 7, producers: []lag.Producer{open(1, 0, 3, 5)}, found: []lag.Transaction{atEpoch(1, transaction("x", 1, lag.Ongoing, 415, 900, 0))}, want: "hanging x at 2 (1,0) of 1, 7m5s producer_timestamp"},
		}},
		{"a failed fence raises the epoch of the same transaction", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{open(1, 0, 3, 1)}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 8, 60, 0)}, want: "ongoing x at 2 (1,0) of 1, 12s coordinator, 48s left"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{open(1, 0, 3, 1)}, found: []lag.Transaction{atEpoch(1, transaction("x", 1, lag.Ongoing, 8, 60, 0))}, want: "ongoing x at 2 (1,0) of 1, 22s coordinator, 38s left"},
		}},
		{"a first lookup after a failed fence", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{open(1, 0, 3, 7.9)}, found: []lag.Transaction{atEpoch(1, transaction("x", 1, lag.Ongoing, 8, 60, 0))}, want: "ongoing x at 2 (1,0) of 1, 12s coordinator, 48s left"},
		}},
		{"without a start time, one epoch ahead may be a failed fence", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{atEpoch(1, transaction("x", 1, lag.Ongoing, lagtest.None, 60, 0))}, want: "ongoing x at 2 (1,0) of 1, 0s observed"},
		}},
		{"two epochs ahead is another transaction, even without a start time", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{atEpoch(2, transaction("x", 1, lag.Ongoing, lagtest.None, 60, 0))}, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 0s observed"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{atEpoch(2, transaction("x", 1, lag.Ongoing, lagtest.None, 60, 0))}, want: "hanging x at 2 (1,0) of 1, 10s observed"},
		}},
		{"an abort by hand ends it", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 0s observed"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "hanging x at 2 (1,0) of 1, 10s observed"},
			{at: 40, lso: 3, hwm: 7, producers: []lag.Producer{finished(1, 0)}, want: "completing of 0, 20s observed"},
			{at: 50, lso: 8, hwm: 8, want: "-"},
			{at: 60, lso: 8, hwm: 9, producers: []lag.Producer{open(1, 1, 8, lagtest.None)}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "unknown not_yet_confirmed x at 2 (1,1) of 1, 0s observed"},
		}},
		{"the brokers know of a newer leader: it needs two more sweeps", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 0s observed"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, confirmed: lag.ReasonLeaderChanged, want: "unknown leader_changed x at 2 (1,0) of 1, 10s observed"},
			{at: 40, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 20s observed"},
			{at: 50, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "hanging x at 2 (1,0) of 1, 30s observed"},
		}},
		{"too few brokers confirm the leader, so the request is repeated", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 0s observed"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, confirmed: lag.ReasonNotYetConfirmed, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 10s observed"},
			{at: 40, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "hanging x at 2 (1,0) of 1, 20s observed"},
		}},
		{"the leader was not confirmed", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 0s observed"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, confirmed: unrequested, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 10s observed"},
		}},

		// Ownerless.
		{"the brokers report a newer coordinator, then none does", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, want: "unknown not_yet_confirmed (1,0) of 1, 0s observed"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, confirmed: lag.ReasonCoordinatorUnavailable, want: "unknown coordinator_unavailable (1,0) of 1, 10s observed"},
			{at: 40, lso: 3, hwm: 7, producers: []lag.Producer{p1}, want: "unknown not_yet_confirmed (1,0) of 1, 20s observed"},
			{at: 50, lso: 3, hwm: 7, producers: []lag.Producer{p1}, want: "ownerless (1,0) of 1, 30s observed"},
			{at: 60, lso: 3, hwm: 7, producers: []lag.Producer{p1}, confirmed: unrequested, want: "ownerless (1,0) of 1, 40s observed"},
		}},
		{"no coordinator knows the producer in two sweeps", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, want: "unknown not_yet_confirmed (1,0) of 1, 0s observed"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, want: "ownerless (1,0) of 1, 10s observed"},
			{at: 40, lso: 3, hwm: 7, producers: []lag.Producer{p1}, unseen: lag.ReasonNoDescribeOnTransactionalID, want: "ownerless (1,0) of 1, 20s observed"},
		}},
		{"the age comes from the producer's timestamp from the first sweep on", []lookedUp{
			{at: 1969500, lso: 1193596434, hwm: 1193600000, producers: []lag.Producer{open(4000, 15937, 1193596434, 0)}, want: "unknown not_yet_confirmed (4000,15937) of 1, 547h5m0s producer_timestamp"},
			{at: 1969510, lso: 1193596434, hwm: 1193600000, producers: []lag.Producer{open(4000, 15937, 1193596434, 0)}, want: "ownerless (4000,15937) of 1, 547h5m10s producer_timestamp"},
		}},
		{"two sweeps at the same time count as two, also for an unknown producer", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, epochs: []lag.LeaderEpoch{4, 7}, want: "unknown not_yet_confirmed (1,0) of 1, 0s observed"},
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, epochs: []lag.LeaderEpoch{4, 7}, want: "ownerless (1,0) of 1, 0s observed"},
		}},
		{"a coordinator elected between two sweeps may have loaded after ListTransactions", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, epochs: []lag.LeaderEpoch{4, 7}, want: "unknown not_yet_confirmed (1,0) of 1, 0s observed"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, epochs: []lag.LeaderEpoch{4, 8}, want: "unknown not_yet_confirmed (1,0) of 1, 10s observed"},
			{at: 40, lso: 3, hwm: 7, producers: []lag.Producer{p1}, epochs: []lag.LeaderEpoch{4, 8}, want: "ownerless (1,0) of 1, 20s observed"},
			{at: 50, lso: 3, hwm: 7, producers: []lag.Producer{p1}, epochs: []lag.LeaderEpoch{5, 8}, want: "ownerless (1,0) of 1, 30s observed"},
		}},
		{"ownerless yields while a coordinator does not speak for its part, and then needs a proof again", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, want: "unknown not_yet_confirmed (1,0) of 1, 0s observed"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, want: "ownerless (1,0) of 1, 10s observed"},
			{at: 40, lso: 3, hwm: 7, producers: []lag.Producer{p1}, uncovered: lag.ReasonCoordinatorLoading, want: "unknown coordinator_loading (1,0) of 1, 20s observed"},
			{at: 50, lso: 3, hwm: 7, producers: []lag.Producer{p1}, want: "unknown not_yet_confirmed (1,0) of 1, 30s observed"},
			{at: 60, lso: 3, hwm: 7, producers: []lag.Producer{p1}, want: "ownerless (1,0) of 1, 40s observed"},
			{at: 70, lso: 3, hwm: 7, producers: []lag.Producer{open(9, 0, 1, lagtest.None)}, uncovered: lag.ReasonCoordinatorUnreachable, want: "unknown stale_answer (1,0) of 1, 50s observed"},
			{at: 80, lso: 3, hwm: 7, producers: []lag.Producer{p1}, uncovered: lag.ReasonCoordinatorUnavailable, unseen: lag.ReasonBudget, want: "unknown budget (1,0) of 1, 1m0s observed"},
		}},
		{"ownerless stays while the leader is unresponsive or the budget is exhausted", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, want: "unknown not_yet_confirmed (1,0) of 1, 0s observed"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, want: "ownerless (1,0) of 1, 10s observed"},
			{at: 40, lso: 3, hwm: 7, leader: lag.ReasonLeaderUnreachable, reread: lag.ReasonLeaderUnreachable, unrequested: true, want: "ownerless (1,0) of -, 20s observed"},
			{at: 50, lso: 3, hwm: 7, producers: []lag.Producer{p1}, unseen: lag.ReasonBudget, want: "ownerless (1,0) of 1, 30s observed"},
		}},
		{"never ownerless while IDs may be hidden", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, unseen: lag.ReasonNoDescribeOnTransactionalID, want: "unknown no_describe_on_transactional_id (1,0) of 1, 0s observed"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, unseen: lag.ReasonNoDescribeOnTransactionalID, want: "unknown no_describe_on_transactional_id (1,0) of 1, 10s observed"},
			{at: 40, lso: 3, hwm: 7, producers: []lag.Producer{p1}, unseen: lag.ReasonNoDescribeOnTransactionalID, uncovered: lag.ReasonCoordinatorLoading, want: "unknown no_describe_on_transactional_id (1,0) of 1, 20s observed"},
		}},
		{"a loading, offline or hidden coordinator may know it", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, uncovered: lag.ReasonCoordinatorLoading, want: "unknown coordinator_loading (1,0) of 1, 0s observed"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, uncovered: lag.ReasonCoordinatorUnreachable, want: "unknown coordinator_unreachable (1,0) of 1, 10s observed"},
			{at: 40, lso: 3, hwm: 7, producers: []lag.Producer{p1}, uncovered: lag.ReasonCoordinatorUnavailable, want: "unknown coordinator_unavailable (1,0) of 1, 20s observed"},
			{at: 50, lso: 3, hwm: 7, producers: []lag.Producer{p1}, uncovered: lag.ReasonNoTransactionState, unseen: lag.ReasonNoTransactionState, want: "unknown no_describe_on_transaction_state (1,0) of 1, 30s observed"},
			{at: 60, lso: 3, hwm: 7, producers: []lag.Producer{p1}, uncovered: lag.ReasonAPIMissing, want: "unknown api_missing (1,0) of 1, 40s observed"},
			{at: 70, lso: 3, hwm: 7, producers: []lag.Producer{p1}, want: "unknown not_yet_confirmed (1,0) of 1, 50s observed"},
		}},
		{"one empty coordinator response between two that indicate hanging", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, want: "unknown not_yet_confirmed (1,0) of 1, 0s observed"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.Empty, lagtest.None, 60)}, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 10s observed"},
			{at: 40, lso: 3, hwm: 7, producers: []lag.Producer{p1}, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 20s observed"},
		}},
		{"a coordinator that knows the ID ends ownerless, and ownerless does not replace hanging", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, want: "unknown not_yet_confirmed (1,0) of 1, 0s observed"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, want: "ownerless (1,0) of 1, 10s observed"},
			{at: 40, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.Empty, lagtest.None, 60)}, want: "unknown not_yet_confirmed x at 2 (1,0) of 1, 20s observed"},
			{at: 50, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.Empty, lagtest.None, 60)}, want: "hanging x at 2 (1,0) of 1, 30s observed"},
			{at: 60, lso: 3, hwm: 7, producers: []lag.Producer{p1}, want: "hanging x at 2 (1,0) of 1, 40s observed"},
			{at: 70, lso: 3, hwm: 7, producers: []lag.Producer{p1}, want: "hanging x at 2 (1,0) of 1, 50s observed"},
		}},
		{"completing while the ID gets a new producer ID", []lookedUp{
			{at: 20, lso: 0, hwm: 1, producers: []lag.Producer{open(1, 32766, 0, lagtest.None)}, found: []lag.Transaction{transaction("x", 1, lag.PrepareCommit, 0, 60, 0)}, want: "completing x at 2 (1,32766) of 1, 20s coordinator"},
			{at: 30, lso: 0, hwm: 1, producers: []lag.Producer{open(1, 32766, 0, lagtest.None)}, found: []lag.Transaction{rotated(transaction("x", 1, lag.CompleteCommit, 0, 60), 2)}, want: "unknown not_yet_confirmed x at 2 (1,32766) of 1, 10s observed"},
			{at: 40, lso: 0, hwm: 1, producers: []lag.Producer{open(1, 32766, 0, lagtest.None)}, found: []lag.Transaction{rotated(transaction("x", 1, lag.CompleteCommit, 0, 60), 2)}, want: "unknown not_yet_confirmed x at 2 (1,32766) of 1, 20s observed"},
		}},

		// Missing data.
		{"no Read ACL on the topic", []lookedUp{
			{at: 20, lso: 10, hwm: 30, leader: lag.ReasonNoReadOnTopic, unrequested: true, want: "unknown no_read_on_topic of -, 0s observed"},
			{at: 32, lso: 10, hwm: 30, leader: lag.ReasonNoReadOnTopic, unrequested: true, want: "unknown no_read_on_topic of -, 12s observed"},
		}},
		{"no time to query coordinators", []lookedUp{{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, unrequested: true, want: "unknown budget (1,0) of 1, 0s observed"}}},
		{"the coordinator listed it and did not describe it", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{{ID: "x", Producer: 1, Coordinator: 2, Undescribed: lag.ReasonCoordinatorUnreachable}},
				want: "unknown coordinator_unreachable x at 2 (1,0) of 1, 0s observed"},
		}},
		{"of two coordinators that list it, the one that describes it", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{
				{ID: "x", Producer: 1, Coordinator: 1, Undescribed: lag.ReasonCoordinatorUnavailable}, transaction("x", 1, lag.Ongoing, 8, 60, 0)},
				want: "ongoing x at 2 (1,0) of 1, 12s coordinator, 48s left"},
		}},
		{"an inconclusive state", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, "PrepareEpochFence", 8, 60, 0)}, want: "unknown unexpected_state x at 2 (1,0) of 1, 0s observed"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, "Dead", 8, 60)}, want: "unknown unexpected_state x at 2 (1,0) of 1, 10s observed"},
		}},
		{"an unknown keeps the id of the same transaction, and of no other", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 8, 60, 0)}, want: "ongoing x at 2 (1,0) of 1, 12s coordinator, 48s left"},
			{at: 30, lso: 3, hwm: 7, producers: []lag.Producer{p1}, uncovered: lag.ReasonCoordinatorLoading, want: "unknown coordinator_loading x at 2 (1,0) of 1, 10s observed"},
			{at: 40, lso: 5, hwm: 7, producers: []lag.Producer{open(1, 0, 5, lagtest.None)}, uncovered: lag.ReasonCoordinatorLoading, want: "unknown coordinator_loading (1,0) of 1, 0s observed"},
		}},

		// A slow leader has time for its offsets or for a lookup.
		{"lookups without offsets prove a verdict", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, reread: lag.ReasonBudget, want: "unknown budget of 1, 0s observed"},
			{at: 30, lso: 3, recalled: true, producers: []lag.Producer{p1}, want: "-"},
			{at: 40, lso: 3, hwm: 7, producers: []lag.Producer{p1}, reread: lag.ReasonBudget, want: "unknown not_yet_confirmed (1,0) of 1, 20s observed"},
			{at: 50, lso: 3, recalled: true, producers: []lag.Producer{p1}, reread: lag.ReasonBudget, want: "-"},
			{at: 60, lso: 3, recalled: true, producers: []lag.Producer{p1}, want: "-"},
			{at: 70, lso: 3, hwm: 7, producers: []lag.Producer{p1}, reread: lag.ReasonBudget, want: "ownerless (1,0) of 1, 50s observed"},
		}},
		{"unless the LSO has moved meanwhile", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, want: "unknown not_yet_confirmed (1,0) of 1, 0s observed"},
			{at: 30, lso: 3, again: 5, recalled: true, producers: []lag.Producer{p1}, want: "-"},
			// The LSO moves to the log start offset, so the same transaction may still hold it.
			{at: 40, start: 5, lso: 5, hwm: 7, producers: []lag.Producer{p1}, want: "unknown not_yet_confirmed (1,0) of 1, 20s observed"},
			{at: 50, lso: 6, hwm: 7, producers: []lag.Producer{open(1, 0, 6, lagtest.None)}, want: "unknown not_yet_confirmed (1,0) of 1, 0s observed"},
		}},
		{"only the next view shows what a lookup without offsets found", []lookedUp{
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{p1}, reread: lag.ReasonBudget, want: "unknown budget of 1, 0s observed"},
			{at: 30, lso: 3, recalled: true, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 8, 60, 0)}, want: "-"},
			{at: 40, lso: 3, hwm: 7, producers: []lag.Producer{p1}, reread: lag.ReasonBudget, want: "ongoing x at 2 (1,0) of 1, 32s coordinator, 28s left"},
			{at: 50, lso: 3, hwm: 7, producers: []lag.Producer{p1}, reread: lag.ReasonBudget, want: "unknown budget x at 2 (1,0) of 1, 30s observed"},
			{at: 60, lso: 3, recalled: true, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.PrepareCommit, 8, 60, 0)}, want: "-"},
			{at: 70, lso: 3, hwm: 7, producers: []lag.Producer{p1}, reread: lag.ReasonBudget, want: "completing x at 2 (1,0) of 1, 1m2s coordinator"},
			{at: 80, lso: 3, recalled: true, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.PrepareCommit, 8, 60, 0)}, want: "-"},
			{at: 90, unread: true, want: "-"},
			{at: 100, lso: 3, hwm: 7, producers: []lag.Producer{p1}, reread: lag.ReasonBudget, want: "unknown budget x at 2 (1,0) of 1, 1m20s observed"},
		}},
		{"such a lookup must itself be late for the verdict overdue", []lookedUp{
			{at: 60, lso: 3, hwm: 7, producers: []lag.Producer{p1}, reread: lag.ReasonBudget, want: "unknown budget of 1, 0s observed"},
			{at: 70, lso: 3, recalled: true, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 8, 60, 0)}, want: "-"},
			{at: 90, lso: 3, hwm: 7, producers: []lag.Producer{p1}, reread: lag.ReasonBudget, want: "ongoing x at 2 (1,0) of 1, 1m22s coordinator, -22s left"},
			{at: 100, lso: 3, recalled: true, producers: []lag.Producer{p1}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 8, 60, 0)}, want: "-"},
			{at: 110, lso: 3, hwm: 7, producers: []lag.Producer{p1}, reread: lag.ReasonBudget, want: "overdue x at 2 (1,0) of 1, 1m42s coordinator, -42s left"},
		}},

		// Ages by the producer's clock.
		{"a timestamp in the future gives no age", []lookedUp{{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{open(1, 0, 3, 21)}, want: "unknown not_yet_confirmed (1,0) of 1, 0s observed"}}},
		{"nor is one of this very moment", []lookedUp{{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{open(1, 0, 3, 20)}, want: "unknown not_yet_confirmed (1,0) of 1, 0s observed"}}},
		{"nor one of ten years ago", []lookedUp{{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{open(1, 0, 3, 20-10*365*24*3600)}, want: "unknown not_yet_confirmed (1,0) of 1, 0s observed"}}},
		{"a six-year-old backfill keeps its age", []lookedUp{{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{open(1, 0, 3, 20-6*365*24*3600)}, want: "unknown not_yet_confirmed (1,0) of 1, 52560h0m0s producer_timestamp"}}},
		{"a young record is no younger than the stall", []lookedUp{
			{at: 0, lso: 3, hwm: 7, not: true, want: "-"},
			{at: 20, lso: 3, hwm: 7, producers: []lag.Producer{open(1, 0, 3, 19)}, want: "unknown not_yet_confirmed (1,0) of 1, 20s observed"},
		}},
	} {
		t.Run(c.reason, func(t *testing.T) {
			views := tracker.New(lag.Settings{Period: 10 * time.Second})
			for i, l := range c.sweeps {
				view := views.Observe(l.sample())
				if got := showBlocker(view.Topics[0].Partitions[0].Blocker, lagtest.At(l.at).Answered); got != l.want {
					t.Errorf("sweep %d:\ngot  %s\nwant %s", i+1, got, l.want)
				}
			}
		})
	}
}

// scanning gives a transaction's coordinator a scan period.
func scanning(t lag.Transaction, period float64) lag.Transaction {
	t.ScanPeriod = lag.KnownInt(lagtest.Seconds(period))
	return t
}

// rotated gives a transaction's description a different producer ID than its
// listing.
func rotated(t lag.Transaction, producer lag.ProducerID) lag.Transaction {
	t.Described = producer
	return t
}

// The age is never less than the stall duration, for any verdict and source.
func TestAgeIsNeverBelowStalled(t *testing.T) {
	views := tracker.New(lag.Settings{Period: 10 * time.Second})
	views.Observe(lookedUp{lso: 3, hwm: 7, not: true}.sample())
	for i, l := range []lookedUp{
		{producers: []lag.Producer{open(1, 0, 3, lagtest.None)}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 99, 60, 0)}},
		{producers: []lag.Producer{open(1, 0, 3, 99)}, found: []lag.Transaction{transaction("x", 1, lag.PrepareAbort, 99, 60)}},
		{producers: []lag.Producer{open(1, 0, 3, 99)}, found: []lag.Transaction{transaction("x", 1, lag.Empty, lagtest.None, 60)}},
		{producers: []lag.Producer{open(1, 0, 3, lagtest.None)}},
		{producers: []lag.Producer{finished(1, 0)}},
		{leader: lag.ReasonError},
	} {
		l.at, l.lso, l.hwm = 100+float64(i), 3, 7
		p := views.Observe(l.sample()).Topics[0].Partitions[0]
		if want := lagtest.Seconds(l.at); p.StalledFor != want || p.Blocker.Age != want {
			t.Errorf("sweep at %v: age %v, stalled %v, want %v: %s", l.at, p.Blocker.Age, p.StalledFor, want, showBlocker(p.Blocker, lagtest.At(l.at).Answered))
		}
	}
}

// A recreated topic has a new blocker and needs new evidence.
func TestBlockerStateFollowsTheTopic(t *testing.T) {
	views := tracker.New(lag.Settings{Period: 10 * time.Second})
	l := lookedUp{lso: 3, hwm: 7, producers: []lag.Producer{open(1, 0, 3, lagtest.None)}, found: []lag.Transaction{transaction("x", 1, lag.Empty, lagtest.None, 60)}}
	observe := func(seconds float64, id byte) string {
		l.at = seconds
		s := l.sample()
		s.Topics[0].ID[15] = id
		return string(views.Observe(s).Topics[0].Partitions[0].Blocker.Verdict)
	}
	got := []string{observe(0, 1), observe(10, 1), observe(20, 2), observe(30, 2)}
	if want := []string{"unknown", "hanging", "unknown", "hanging"}; !slices.Equal(got, want) {
		t.Errorf("verdicts %v, want %v", got, want)
	}
}

// A blocker is forgotten once the partition is released, even without a lookup.
func TestBlockersAreForgotten(t *testing.T) {
	held := lookedUp{lso: 3, hwm: 7, producers: []lag.Producer{open(1, 0, 3, lagtest.None)}, found: []lag.Transaction{transaction("x", 1, lag.Empty, lagtest.None, 60)}}
	for _, c := range []struct {
		reason string
		then   lookedUp
		kept   bool
	}{
		{"it is not below", lookedUp{at: 10, lso: 9, hwm: 9, not: true}, false},
		{"it has moved", lookedUp{at: 10, lso: 5, hwm: 9, not: true}, false},
		{"it has moved, to the log start", lookedUp{at: 10, start: 5, lso: 5, hwm: 9, not: true}, true},
		{"the LSO is stalled", lookedUp{at: 10, lso: 3, hwm: 9, not: true}, true},
		{"it was not read", lookedUp{at: 10, unread: true}, true},
	} {
		t.Run(c.reason, func(t *testing.T) {
			var stalls stall.Tracker
			var verdicts verdict.Tracker
			for _, s := range []lag.Sample{held.sample(), c.then.sample()} {
				view := lag.NewView(&s, lagtest.Tick)
				stalls.Observe(view, &s)
				verdicts.Observe(view, &s)
			}
			if kept := verdicts.LookedUp("t", 0); kept != c.kept {
				t.Errorf("remembered: %t, want %t", kept, c.kept)
			}
		})
	}
}

// A blocker is found on one partition of many, and on an internal topic as on any
// other.
func TestOnlyTheHeldPartitionHasABlocker(t *testing.T) {
	var partitions []lag.Partition
	for i := range int32(15) {
		partitions = append(partitions, lagtest.Read(20, i, 0, 200, 200, 200))
	}
	held := func(number int32, lso, hwm lag.Offset, p lag.Producer) lag.Partition {
		part := lagtest.Read(20, number, 0, lso, hwm, hwm)
		part.Lookup = &lag.Lookup{
			Producers: []lag.Producer{p}, ProducersFailed: lag.ReasonNone,
			LastStable: lag.Reading{Offset: lso, Within: lagtest.At(20.1)}, LastStableFailed: lag.ReasonNone,
		}
		return part
	}
	partitions[7] = held(7, 144, 200, open(2000, 0, 144, lagtest.None))
	s := lagtest.Sample(20, []lag.Topic{
		lagtest.Named("__consumer_offsets", 2, held(12, 700, 900, open(3000, 1, 700, lagtest.None))), lagtest.Named("t", 1, partitions...),
	})
	stream := transaction("stream", 3000, lag.Ongoing, 5, 60)
	stream.Topics = []lag.TopicPartitions{{Topic: "__consumer_offsets", Partitions: []int32{12}}}
	s.Transactions = &lag.Transactions{
		Found:     []lag.Transaction{stream, transaction("x", 2000, lag.Ongoing, 8, 60, 7)},
		Uncovered: lag.ReasonNone, Unseen: lag.ReasonNone,
	}
	view := tracker.New(lag.Settings{Period: 10 * time.Second}).Observe(s)
	for _, topic := range view.Topics {
		for _, p := range topic.Partitions {
			want := "-"
			switch {
			case topic.Name == "__consumer_offsets":
				want = "ongoing stream at 2 (3000,1) of 1, 15s coordinator, 45s left"
			case p.Number == 7:
				want = "ongoing x at 2 (2000,0) of 1, 12s coordinator, 48s left"
			}
			if got := showBlocker(p.Blocker, lagtest.At(20).Answered); got != want {
				t.Errorf("%s-%d: %s, want %s", topic.Name, p.Number, got, want)
			}
		}
	}
}

// Group A waits for the transaction, B has read past it, and C has records to read
// before it.
func TestBlockerHoldsTheGroupsThatWaitForIt(t *testing.T) {
	l := lookedUp{at: 20, lso: 200, hwm: 1663, producers: []lag.Producer{open(1, 0, 200, lagtest.None)}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 8, 60, 0)}}
	group := func(name string, offset lag.Offset) lag.Group {
		g := lagtest.Committed(offset)
		g.Name, g.Members = name, lag.KnownInt(1)
		return g
	}
	for _, c := range []struct {
		reason string
		groups []lag.Group
		want   []string
	}{
		{"at the offset, beyond it, before it, without a commit",
			[]lag.Group{group("a", 200), group("b", 1500), group("c", 199), group("d", lagtest.None), group("e", 200)}, []string{"a", "e"}},
		{"nobody", []lag.Group{group("b", 1500)}, nil},
	} {
		t.Run(c.reason, func(t *testing.T) {
			s := l.sample()
			s.Groups = c.groups
			b := tracker.New(lag.Settings{Period: 10 * time.Second}).Observe(s).Topics[0].Partitions[0].Blocker
			if !slices.Equal(b.Groups, c.want) {
				t.Errorf("holds %v, want %v", b.Groups, c.want)
			}
		})
	}
}

// A group waits if only markers are left before the LSO. It does not wait if it uses
// read_uncommitted, or if its members have left.
func TestBlockerHoldsByState(t *testing.T) {
	s := lookedUp{at: 20, lso: 5, hwm: 9, producers: []lag.Producer{open(1, 0, 5, lagtest.None)}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 8, 60, 0)}}.sample()
	s.Topics[0].Partitions[0].Fetches = []lag.Fetch{{From: 4, Until: 5}}
	for _, g := range []struct {
		name    string
		offset  lag.Offset
		members int
	}{{"crashed", 5, 0}, {"declared", 5, 1}, {"markers", 4, 1}, {"slow", 3, 1}, {"waits", 5, 1}} {
		group := lagtest.Committed(g.offset)
		group.Name, group.Members = g.name, lag.KnownInt(g.members)
		s.Groups = append(s.Groups, group)
	}
	views := tracker.New(lag.Settings{Period: lagtest.Tick, ReadUncommitted: func(group string) bool { return group == "declared" }})
	if got, want := views.Observe(s).Topics[0].Partitions[0].Blocker.Groups, []string{"markers", "waits"}; !slices.Equal(got, want) {
		t.Errorf("holds %v, want %v", got, want)
	}
}

// If the log starts at the LSO, a group with a lower committed offset is
// blocked too.
func TestBlockerHoldsGroupsBelowTheLogStart(t *testing.T) {
	l := lookedUp{at: 20, start: 5, lso: 5, hwm: 8, producers: []lag.Producer{open(1, 0, 0, lagtest.None)}, found: []lag.Transaction{transaction("x", 1, lag.Ongoing, 8, 60, 0)}}
	s := l.sample()
	s.Groups = []lag.Group{lagtest.Committed(2)}
	s.Groups[0].Members = lag.KnownInt(1)
	if b := tracker.New(lag.Settings{Period: 10 * time.Second}).Observe(s).Topics[0].Partitions[0].Blocker; !slices.Equal(b.Groups, []string{"g"}) {
		t.Errorf("holds %v, want g", b.Groups)
	}
}

func TestWantedProducers(t *testing.T) {
	for _, c := range []struct {
		reason    string
		partition lag.Partition
		producers []lag.Producer
		failed    lag.Reason
		want      []lag.ProducerID
		holder    bool
	}{
		{"the first open", lagtest.Read(0, 0, 0, 3, 7, 7), []lag.Producer{open(2, 0, 5, lagtest.None), open(1, 0, 3, lagtest.None), finished(4, 0)}, lag.ReasonNone, []lag.ProducerID{1}, true},
		{"the finished, if all open start above", lagtest.Read(0, 0, 0, 3, 7, 7), []lag.Producer{open(2, 0, 5, lagtest.None), finished(4, 0), finished(5, 0)}, lag.ReasonNone, []lag.ProducerID{4, 5}, false},
		{"the finished, if none is open", lagtest.Read(0, 0, 0, 3, 7, 7), []lag.Producer{finished(4, 0)}, lag.ReasonNone, []lag.ProducerID{4}, false},
		{"none if the response is stale", lagtest.Read(0, 0, 0, 3, 7, 7), []lag.Producer{open(2, 0, 1, lagtest.None), finished(4, 0)}, lag.ReasonNone, nil, false},
		{"one that starts below, at the log start", lagtest.Read(0, 0, 3, 3, 7, 7), []lag.Producer{open(2, 0, 1, lagtest.None)}, lag.ReasonNone, []lag.ProducerID{2}, true},
		{"none without a response", lagtest.Read(0, 0, 0, 3, 7, 7), nil, lag.ReasonNoReadOnTopic, nil, false},
	} {
		t.Run(c.reason, func(t *testing.T) {
			c.partition.Lookup = &lag.Lookup{Producers: c.producers, ProducersFailed: c.failed}
			got, holder := c.partition.WantedProducers()
			if !slices.Equal(got, c.want) || holder != c.holder {
				t.Errorf("got %v, %t, want %v, %t", got, holder, c.want, c.holder)
			}
		})
	}
}

// A sweep confirms the leader only when it is about to give a new verdict.
func TestWantConfirmations(t *testing.T) {
	hangs := lookedUp{lso: 3, hwm: 7, producers: []lag.Producer{open(1, 0, 3, lagtest.None)}, found: []lag.Transaction{transaction("x", 1, lag.CompleteCommit, 0, 60)}, confirmed: unrequested}
	unowned, ongoing, another := hangs, hangs, hangs
	unowned.found = nil
	ongoing.found = []lag.Transaction{transaction("x", 1, lag.Ongoing, 0, 60, 0)}
	another.producers = []lag.Producer{open(2, 0, 3, lagtest.None)}
	another.found = []lag.Transaction{transaction("x", 2, lag.CompleteCommit, 0, 60)}
	proven, recalled := hangs, hangs
	proven.confirmed, recalled.recalled = "", true
	released := recalled
	released.again = 5
	for _, c := range []struct {
		reason string
		sweeps []lookedUp
		want   []lag.WantedConfirmation
	}{
		{"the first sweep", []lookedUp{hangs}, nil},
		{"the second", []lookedUp{hangs, hangs}, []lag.WantedConfirmation{{Topic: "t", Partition: 0, TransactionalID: "x"}}},
		{"the second, without offsets", []lookedUp{hangs, recalled}, []lag.WantedConfirmation{{Topic: "t", Partition: 0, TransactionalID: "x"}}},
		{"the second, without offsets, in which the LSO has moved", []lookedUp{hangs, released}, nil},
		{"the second, of an unknown producer", []lookedUp{unowned, unowned}, []lag.WantedConfirmation{{Topic: "t", Partition: 0, TransactionalID: ""}}},
		{"the third, as the second was not confirmed", []lookedUp{hangs, hangs, hangs}, []lag.WantedConfirmation{{Topic: "t", Partition: 0, TransactionalID: "x"}}},
		{"it is proven", []lookedUp{hangs, proven, hangs}, nil},
		{"it was proven before it was ongoing", []lookedUp{hangs, proven, ongoing, hangs, hangs}, []lag.WantedConfirmation{{Topic: "t", Partition: 0, TransactionalID: "x"}}},
		{"it was ongoing between", []lookedUp{hangs, ongoing, hangs}, nil},
		{"first no coordinator knew it", []lookedUp{unowned, hangs}, nil},
		{"it is another transaction", []lookedUp{hangs, another}, nil},
		{"nothing was looked up between", []lookedUp{hangs, {lso: 3, hwm: 7, not: true}, hangs}, nil},
	} {
		t.Run(c.reason, func(t *testing.T) {
			views := tracker.New(lag.Settings{Period: 10 * time.Second})
			last := len(c.sweeps) - 1
			for i, l := range c.sweeps[:last] {
				l.at = float64(10 * i)
				views.Observe(l.sample())
			}
			c.sweeps[last].at = float64(10 * last)
			s := c.sweeps[last].sample()
			if got := views.WantConfirmations(&s); !slices.Equal(got, c.want) {
				t.Errorf("wants %v, want %v", got, c.want)
			}
		})
	}
}
