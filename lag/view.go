package lag

import (
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/sorted"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// View is the result of a sweep. It is immutable, so renderers share it without locks.
// All durations are as of the sweep, and renderers do not extrapolate them.
type View struct {
	Sweep

	// Period is the tracker's.
	Period time.Duration

	Topics []TopicView // by name
	Groups []GroupView // by name

	// Applications are those of the policy, whether or not the sweep has seen them.
	Applications []Application

	// Outages says which groups and transactions Kafka cannot serve (docs/concepts/paging.md).
	Outages outage.Set

	// TransactionalIDs counts the IDs by state and application. Completing has one entry
	// per coordinator with a completing transaction, sorted by broker. Both are as of the
	// last census.
	TransactionalIDs Optional[[]IDCount]
	Completing       []Completion

	// EndedHangs are the hanging transactions with undelivered records, and others that got a marker
	// recently. A sweep leaves the list empty; the exporter fills the list after reading the logs.
	EndedHangs []EndedHang
	// OutageChecks are the checks of recent outages, oldest first. The exporter sets them too.
	OutageChecks []OutageCheck
	// Proof is what is wrong with the proof that the exporter keeps. The exporter sets it too.
	Proof ProofFaults

	// TransactionLog summarizes the new records of __transaction_state, or is nil if
	// there are none. Each record appears in exactly one view.
	TransactionLog *TransactionLog
	// PastLog covers the hour before the first view. A sweep leaves it empty, and the exporter sets it.
	PastLog PastLog

	// OffsetUses has what the sweeps have shown, by transactional ID. Read it with OffsetUseOf.
	OffsetUses map[string]OffsetUse

	// Fetched holds the ends of transactions that a Fetch has shown in this sweep. It covers only
	// producers whose transactions seem to fail. Durations are lower bounds.
	Fetched []EndedTransaction

	// Skewed counts the timestamp lookups whose record timestamp was later than the
	// record's observation. The writer's clock is then ahead of the exporter's.
	Skewed int
}

// NewView returns what a sample shows by itself: its topics with their offsets, and the data that passes
// through unchanged. The parts of the tracker add what needs earlier samples.
func NewView(s *Sample, period time.Duration) *View {
	view := &View{Sweep: s.Sweep, Period: period, Topics: make([]TopicView, len(s.Topics))}
	total, inconsistent := 0, 0
	for i := range s.Topics {
		total += len(s.Topics[i].Partitions)
	}
	free := make([]PartitionView, total) // one array wastes less memory than one for each topic
	for i, topic := range s.Topics {
		n := len(topic.Partitions)
		view.Topics[i] = TopicView{Name: topic.Name, ID: topic.ID, Internal: topic.Internal, Unreadable: topic.Unreadable, Partitions: free[:n:n]}
		for j := range topic.Partitions {
			p := &topic.Partitions[j]
			free[j] = PartitionView{Number: p.Number, Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, Replicas: p.Replicas, InSync: p.InSync, Preferred: p.Preferred}
			if !free[j].SetOffsets(p) {
				inconsistent++
			}
		}
		free = free[n:]
	}
	if inconsistent > 0 {
		view.Missed = append(slices.Clip(view.Missed),
			Miss{Kind: MissInconsistent, Subject: string(ResourcePartitions), Resource: Resource{Type: ResourcePartitions}, Count: inconsistent})
	}
	return view
}

// IntervalPeriods is the longest interval between sweeps, in periods, that counts as
// observed. A view older than this has expired.
const IntervalPeriods = 3

// Expired reports whether the view is too old to show: it ended more than three periods ago.
func (v *View) Expired(now time.Time) bool { return now.Sub(v.Ended) > v.Lifetime() }

// Lifetime is the age at which the view expires.
func (v *View) Lifetime() time.Duration { return IntervalPeriods * v.Period }

// Complete reports whether the sweep had no collection errors other than unsupported
// APIs and a hidden transaction log. A hosted service can make both permanent. It ignores LogBehind too,
// because no other data depends on that log.
func (v *View) Complete() bool { return len(v.Hidden) == 0 && v.CompleteBesideHidden() }

// CompleteBesideHidden is Complete for everything but the hidden topics.
func (v *View) CompleteBesideHidden() bool {
	for i := range v.Missed {
		if m := &v.Missed[i]; m.Kind != MissAPIMissing && !m.hiddenLog() && !m.LogBehind() && !v.OfHiddenTopic(m) {
			return false
		}
	}
	return v.Failure == ""
}

// LogBehind reports whether a backlog or a quota has kept the sweep from the end of the transaction log.
func (v *View) LogBehind() bool {
	return slices.ContainsFunc(v.Missed, func(m Miss) bool { return m.LogBehind() })
}

// HidesTransactionLog reports whether the txnlog collector finds no topic although transactional IDs exist.
func (v *View) HidesTransactionLog() bool {
	return v.LogAccess == LogAbsent && len(v.TransactionalIDs.value) > 0
}

// Topic returns a topic of the view, or nil.
func (v *View) Topic(name string) *TopicView {
	return sorted.Find(v.Topics, name, func(t *TopicView) string { return t.Name })
}

// Group returns a group of the view, or nil.
func (v *View) Group(name string) *GroupView {
	return sorted.Find(v.Groups, name, func(g *GroupView) string { return g.Name })
}

// AllPartitions yields each partition with its topic.
func (v *View) AllPartitions(yield func(*TopicView, *PartitionView) bool) {
	for i := range v.Topics {
		for j := range v.Topics[i].Partitions {
			if !yield(&v.Topics[i], &v.Topics[i].Partitions[j]) {
				return
			}
		}
	}
}

// PartitionCount counts the partitions of all topics.
func (v *View) PartitionCount() (n int) {
	for i := range v.Topics {
		n += len(v.Topics[i].Partitions)
	}
	return n
}

// PartitionsRead counts the partitions whose last stable offset the sweep read.
func (v *View) PartitionsRead() (n int) {
	for _, p := range v.AllPartitions {
		if p.LastStable.IsKnown() {
			n++
		}
	}
	return n
}

// FailureTitle summarizes Failure.
func (v *View) FailureTitle() string {
	for i := range v.Missed {
		if !v.Missed[i].Kind.silent() {
			return "the brokers answered Metadata with errors"
		}
	}
	return "no broker reachable"
}

// FailureLine is Failure on one line.
func (v *View) FailureLine() string { return strings.ReplaceAll(v.Failure, "\n", "; ") }

// EndedTransactions yields the transactions of the transaction log, and then Fetched. A transaction
// can be in both.
func (v *View) EndedTransactions(yield func(*EndedTransaction) bool) {
	var logged []EndedTransaction
	if v.TransactionLog != nil {
		logged = v.TransactionLog.Ended
	}
	for _, list := range [][]EndedTransaction{logged, v.Fetched} {
		for i := range list {
			if !yield(&list[i]) {
				return
			}
		}
	}
}

// Rejected reports whether the sweep read nothing, and a broker refused its authentication or TLS handshake.
func (v *View) Rejected() bool {
	return !v.Cluster.known && slices.ContainsFunc(v.Missed, func(m Miss) bool { return m.Rejected })
}

// ObservedTime returns the time between two sweeps, or 0 if it exceeds IntervalPeriods.
func ObservedTime(from, to time.Time, period time.Duration) time.Duration {
	if d := to.Sub(from); d > 0 && d <= IntervalPeriods*period {
		return d
	}
	return 0
}

// Later returns the later of two times.
func Later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
