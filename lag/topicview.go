package lag

import (
	"time"

	"github.com/lso-exporter/lso-exporter/internal/sorted"
)

// TopicView is one topic of a view.
type TopicView struct {
	Name       string
	ID         TopicID
	Internal   bool
	Unreadable bool            // Metadata returned an error for the topic
	Partitions []PartitionView // by number
	// Leftover means that a scope has the topic only for the committed offsets of a group that had left it
	// before the tracker started. Its transactions do not concern the application, and have no Blocker.
	Leftover bool

	// BelowSeconds and ObservedSeconds add up BelowFor and ObservedFor of all partitions. They do not
	// fall when a partition cannot be read. A Duration would overflow in 107 days with 1,000 partitions.
	BelowSeconds, ObservedSeconds float64
}

// Partition returns a partition of the topic, or nil.
func (v *TopicView) Partition(number int32) *PartitionView {
	return sorted.Partition(v.Partitions, number, func(p *PartitionView) int32 { return p.Number })
}

// PartitionView is one partition of a view. Known offsets satisfy LogStart ≤ LastStable
// ≤ HighWatermark ≤ LogEnd.
type PartitionView struct {
	Number    int32
	Leader    BrokerID // NoBroker: no leader
	Replicas  int
	InSync    int
	Preferred BrokerID // the first of the replicas; NoBroker: there are none
	// LeaderEpoch rises whenever the partition gets or loses a leader.
	LeaderEpoch LeaderEpoch

	// The four offsets; LastStable is known only with HighWatermark.
	LogStart, LastStable, HighWatermark, LogEnd OptionalInt[Offset]
	// StartRecalled means that LogStart is from an earlier sweep. The true one may be higher.
	StartRecalled bool

	// Below, BelowFor, ObservedFor and StalledFor are valid only if LastStable is known.
	// The interval after a failed read, and one of more than three sweep intervals, is not observed.
	//
	// Below reports whether LastStable < HighWatermark.
	Below bool
	// BelowFor is the total length of the observed intervals that began with Below set.
	BelowFor time.Duration
	// ObservedFor is the total length of the observed intervals between sweeps.
	ObservedFor time.Duration
	// StalledFor is how long the LSO has been seen unchanged below the HWM, or 0.
	StalledFor time.Duration

	// Blocker is the transaction that holds the last stable offset; nil if no transaction does, or if the
	// blocker was not looked up.
	Blocker *Blocker

	// Application is the application whose transaction last held the partition, and
	// UsualTransaction its configured or learned transaction duration.
	Application      string
	UsualTransaction OptionalInt[time.Duration]
	// HolderID is the transactional ID behind Application, or "".
	HolderID string
	// DurationDeclared means that UsualTransaction is configured.
	DurationDeclared bool
	// Tentative means that UsualTransaction was learned from one transaction, which may have been short, or
	// that a long one has yet to recur.
	Tentative bool
	// ApplicationLearned means that the tracker has seen several of the application's transactions,
	// whether they were long or fast.
	ApplicationLearned bool

	// Regressions counts how often each offset decreased. It is reset when the topic is
	// re-created.
	Regressions Regressions
}

// CurrentLogStart returns the log start offset, if this sweep has read it.
func (p *PartitionView) CurrentLogStart() OptionalInt[Offset] {
	if p.StartRecalled {
		return OptionalInt[Offset]{}
	}
	return p.LogStart
}

// ReadableRangeKnown reports whether the log start offset and the LSO were read. p may be nil.
func (p *PartitionView) ReadableRangeKnown() bool {
	return p != nil && p.LogStart.IsKnown() && p.LastStable.IsKnown()
}

// BeyondLastStable reports whether an offset is known to lie where only a read_uncommitted consumer gets.
// p may be nil.
func (p *PartitionView) BeyondLastStable(committed OptionalInt[Offset]) bool {
	return p != nil && KnownBelow(p.LastStable, committed) && committed.OrZero() <= p.HighWatermark.OrZero()
}

// Regressions counts how often each offset decreased.
type Regressions struct {
	LogStart, LastStable, HighWatermark, LogEnd uint64
}
