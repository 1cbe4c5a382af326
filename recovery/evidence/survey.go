package evidence

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// settleTime lets short transactions end between the two reads of a survey.
const settleTime = 500 * time.Millisecond

// Open is an open transaction in one partition. A sweep only classifies the one that
// holds the LSO; a survey finds all.
type Open struct {
	Subject
	// First reports that it is the partition's oldest.
	First bool
	// Owner is its transactional ID at the coordinator, or nil if none lists it.
	Owner *lag.Transaction
	// Closed reports that it got its marker while it was examined.
	Closed bool

	confirmed bool // its state did not change, and the brokers agree on the leaders
}

// Survey is the open transactions of some partitions.
type Survey struct {
	// Open is ordered like the partitions, then by start offset.
	Open []*Open
	// Unread has an error for each partition whose producers are unknown.
	Unread []error
	// Unlisted is why an owner may be missing.
	Unlisted error
}

// Find returns the transactions that are open both before and after their coordinators
// are asked. Without this order, one that ends in between would appear to hang.
func Find(ctx context.Context, cluster *logread.Cluster, partitions []logread.TopicPartition) (*Survey, error) {
	s := &Survey{}
	before := cluster.Producers(ctx, partitions...)
	var occupied []logread.TopicPartition
	topics := []string{StateTopic}
	producers := make(map[int64]bool)
	for _, tp := range partitions {
		if err := before[tp].Err; err != nil {
			s.Unread = append(s.Unread, err)
		}
		open := openIn(before[tp])
		for _, p := range open {
			producers[p.ProducerID] = true
		}
		if len(open) > 0 {
			occupied, topics = append(occupied, tp), append(topics, tp.Topic)
		}
	}
	if len(occupied) == 0 {
		return s, ctx.Err()
	}
	var owners map[int64]*lag.Transaction
	owners, s.Unlisted = findOwners(ctx, cluster, slices.Sorted(maps.Keys(producers)))
	if err := cluster.Wait(ctx, settleTime); err != nil {
		return nil, err
	}
	after := cluster.Producers(ctx, occupied...)
	agreed := cluster.Confirm(ctx, topics)
	for _, tp := range occupied {
		if err := after[tp].Err; err != nil {
			s.Unread = append(s.Unread, err)
		}
		for i, p := range openIn(after[tp]) {
			old, wasOpen := before[tp].Open(p.ProducerID)
			if !wasOpen || old.CurrentTxnStartOffset != p.CurrentTxnStartOffset {
				continue
			}
			o := &Open{Subject: Subject{Partition: tp, Producer: p}, First: i == 0, Owner: owners[p.ProducerID]}
			o.confirmed = agreed(tp) && Unchanged(old, p)
			if o.Owner != nil {
				o.TransactionalID = o.Owner.ID
				state, err := statePartition(cluster, o.Owner.ID)
				coordinatorDisputed := err == nil && !agreed(state)
				o.confirmed = o.confirmed && !o.Owner.Displaced && !coordinatorDisputed
			}
			s.Open = append(s.Open, o)
		}
	}
	return s, ctx.Err()
}

// Examine gathers the evidence on open transactions, and adds hints to unknown outcomes.
func Examine(ctx context.Context, cluster *logread.Cluster, open []*Open) {
	examine(ctx, cluster, open)
	addHints(ctx, cluster, open) // last, because they matter least if time runs out
}

// examine gathers the evidence on open transactions, then checks that they are still
// open. Only then does a completed transaction in the log prove a missing marker.
func examine(ctx context.Context, cluster *logread.Cluster, open []*Open) {
	var subjects []*Subject
	var partitions []logread.TopicPartition
	for _, o := range open {
		subjects = append(subjects, &o.Subject)
		partitions = slicesx.AppendNew(partitions, o.Partition)
	}
	Gather(ctx, cluster, subjects)
	now := cluster.Producers(ctx, partitions...)
	for _, o := range open {
		if now[o.Partition].Err != nil {
			o.Ended, o.Bumped = false, false
			continue
		}
		p, isOpen := now[o.Partition].Open(o.Producer.ProducerID)
		o.Closed = !isOpen || p.CurrentTxnStartOffset != o.Producer.CurrentTxnStartOffset
		o.confirmed = o.confirmed && Unchanged(p, o.Producer)
	}
}

// Unchanged reports whether two states of a producer have the same open records.
func Unchanged(a, b logread.Producer) bool {
	return a.CurrentTxnStartOffset == b.CurrentTxnStartOffset && a.ProducerEpoch == b.ProducerEpoch &&
		a.LastSequence == b.LastSequence && a.LastTimestamp == b.LastTimestamp
}

// openIn returns the producers with an open transaction, oldest first.
func openIn(p logread.Producers) []logread.Producer {
	open := slices.DeleteFunc(slices.Collect(maps.Values(p.ByID)), func(p logread.Producer) bool { return p.CurrentTxnStartOffset < 0 })
	slices.SortFunc(open, func(a, b logread.Producer) int { return cmp.Compare(a.CurrentTxnStartOffset, b.CurrentTxnStartOffset) })
	return open
}

// findOwners returns the transactional IDs of producers. A former coordinator may still
// list an ID, so the current one takes precedence.
func findOwners(ctx context.Context, cluster *logread.Cluster, producers []int64) (map[int64]*lag.Transaction, error) {
	found, unlisted := cluster.Transactions(ctx, producers)
	owners := make(map[int64]*lag.Transaction)
	for _, d := range found {
		t := &lag.Transaction{ID: d.TransactionalID, Coordinator: lag.BrokerID(d.Coordinator), State: lag.TransactionState(d.State), Epoch: lag.ProducerEpoch(d.ProducerEpoch)}
		if d.StartTimestamp > 0 {
			t.Start, t.Timeout = lag.Known(time.UnixMilli(d.StartTimestamp)), time.Duration(d.TimeoutMillis)*time.Millisecond
		}
		for _, topic := range d.Topics {
			t.Topics = append(t.Topics, lag.TopicPartitions{Topic: topic.Topic, Partitions: topic.Partitions})
		}
		state, err := statePartition(cluster, t.ID)
		if err == nil {
			t.Displaced = !cluster.Leads(d.Coordinator, state)
		} else {
			t.Displaced = unlisted != nil || owners[d.ProducerID] != nil // another broker lists or may list it
		}
		if known := owners[d.ProducerID]; known == nil || known.Displaced || err != nil {
			owners[d.ProducerID] = t
		}
	}
	return owners, unlisted
}

// Continued reports whether the ID's live transaction includes the partition, in a later
// epoch than the open records. Its marker would end them too.
func (o *Open) Continued() bool {
	return o.tracked() && o.Owner.State == lag.Ongoing && o.ownerHasLaterEpoch()
}

func (o *Open) ownerHasLaterEpoch() bool {
	return o.Owner != nil && int32(o.Owner.Epoch) > o.Producer.ProducerEpoch
}

func (o *Open) tracked() bool {
	return o.Owner != nil && o.Owner.Tracks(o.Partition.Topic, o.Partition.Number)
}

// MayHang reports whether the evidence on the transaction is worth reading.
func (o *Open) MayHang() bool { return !o.tracked() || o.Continued() }

// Verdict classifies the transaction after Examine. It is never Ownerless: only sweeps
// can prove that no coordinator knows a producer.
func (o *Open) Verdict() lag.Verdict {
	switch {
	case o.tracked() && o.Owner.State != lag.Ongoing:
		return lag.Completing
	case o.tracked() && (!o.Continued() || o.Live):
		return lag.OngoingTransaction
	case !o.confirmed:
		return lag.Unknown
	case o.Owner == nil && !o.Ended && !o.Bumped:
		return lag.Unknown // neither a coordinator nor its log shows that the transaction is over
	}
	return lag.Hanging
}

// Fenced reports whether the coordinator has moved past the epoch of the open records.
// Any new write then raises the partition's epoch, and the leader rejects a marker with
// the old one.
func (o *Open) Fenced() bool {
	return o.Bumped || o.ownerHasLaterEpoch()
}
