package lag

import (
	"math"
	"slices"
	"time"
)

// Blocker is the transaction that holds a partition's last stable offset
// (docs/concepts/blocking-transactions.md).
type Blocker struct {
	Verdict Verdict
	Reason  Reason

	// TransactionalID is empty if unknown. An Unknown verdict keeps the ID found earlier
	// for the same producer ID and start offset. Without DescribeProducers, it has the ID of
	// the oldest ongoing transaction in the partition, although an older hang may hold the LSO.
	TransactionalID string
	// State is the state that the coordinator returned in this sweep, if any.
	State TransactionState
	// Coordinator is the broker that listed the transactional ID, or NoBroker. An Unknown
	// verdict keeps the previous coordinator while it is in the cluster.
	Coordinator BrokerID

	// Continued reports that the ID's live transaction includes the partition, although the oldest open
	// records belong to an earlier transaction. The live transaction's marker will end those records too.
	Continued bool

	// Producer is the transaction's producer, from DescribeProducers.
	Producer Optional[Producer]

	// OpenTransactions counts the producers with an open transaction in the partition. It is
	// known only in the sweeps that describe the partition's producers.
	OpenTransactions Optional[Count]
	// OpenStarts are their start offsets, ascending. It is nil if OpenTransactions is unknown.
	OpenStarts []Offset

	// Age is how long the transaction has been open, or a lower bound. It is at least the
	// partition's StalledFor.
	Age       time.Duration
	AgeSource AgeSource

	// Deadline is when the coordinator may abort the transaction. It is known for the
	// verdicts OngoingTransaction and Overdue, and for Unknown without DescribeProducers. It is at
	// most Timeout after the first sweep that found the transaction, even if the coordinator's
	// clock is ahead.
	Deadline Optional[time.Time]
	// Timeout is the producer's transaction.timeout.ms. It is known with Deadline.
	Timeout Optional[time.Duration]

	// Groups are the groups that wait for the transaction at the LSO, sorted. For a
	// partition of __consumer_offsets they are the groups stored in it, which wait if
	// they have offsets in the transaction.
	Groups []string

	// Evidence is what is known about the outcome of the open records. A sweep leaves the field nil; the
	// exporter sets the field after reading the logs on a hang.
	Evidence *Evidence
}

// Evidence is what is known about the records that a hanging transaction left open in one partition.
// They can belong to several transactions, because a producer's next transaction in the partition
// merges with the open transaction. The zero value means that nothing is known.
type Evidence struct {
	// Committed and Aborted report whether some open records are proven to have
	// that outcome.
	Committed, Aborted bool
	// Incomplete reports whether some open records have no known outcome.
	Incomplete bool
	// Reason says why, if Incomplete is set.
	Reason OutcomeReason
	// Facts are the supporting observations, as sentences.
	Facts []string
	// Suspect reports that a committed transaction appears to have lost its marker
	// here. It justifies a warning, but proves nothing.
	Suspect bool
	// Boundary is the probable last offset of that transaction, if later records follow.
	Boundary Optional[Offset]
	// Behind lists the partition's other hanging transactions, oldest first.
	Behind []Hang
	// TopicCompacted means that compaction can delete the records as soon as they are aborted.
	TopicCompacted bool
}

// Hang is a hanging transaction that will hold the LSO once the earlier transactions have ended.
type Hang struct {
	Blocker  *Blocker
	Evidence Evidence
}

// Merged reports whether committed and aborted transactions are open together.
// No single marker is correct for them.
func (e Evidence) Merged() bool { return e.Committed && e.Aborted }

// Outcome returns the outcome that all open records share.
func (e Evidence) Outcome() Outcome {
	switch {
	case e.Incomplete || e.Committed == e.Aborted:
		return OutcomeUnknown
	case e.Committed:
		return OutcomeCommitted
	}
	return OutcomeAborted
}

// Summary returns the outcome that all open records share, or OutcomeMerged.
func (e Evidence) Summary() Outcome {
	if e.Merged() {
		return OutcomeMerged
	}
	return e.Outcome()
}

// Outcome returns the summary of the blocker's evidence, and why it is unknown.
func (b *Blocker) Outcome() (Outcome, OutcomeReason) {
	switch {
	case b.Evidence == nil:
		return OutcomeUnknown, OutcomeNotRead
	case b.Evidence.Summary() == OutcomeUnknown:
		return OutcomeUnknown, b.Evidence.Reason
	}
	return b.Evidence.Summary(), OutcomeKnown
}

// NeedsRepair reports whether no coordinator will ever end the transaction.
func (v Verdict) NeedsRepair() bool { return v == Hanging || v == Ownerless }

// Verdict classifies a blocker.
type Verdict string

// The verdicts. Every sweep evaluates the table in
// docs/concepts/blocking-transactions.md.
const (
	// Completing: the outcome is decided and the markers are being written.
	Completing Verdict = "completing"
	// Ownerless: no coordinator knows the producer ID. No timeout ends the transaction.
	Ownerless Verdict = "ownerless"
	// OngoingTransaction: the transaction is open and within its timeout.
	OngoingTransaction Verdict = "ongoing"
	// Overdue: the coordinator should already have aborted the transaction.
	Overdue Verdict = "overdue"
	// Hanging: the coordinator has finished with the transaction that wrote the oldest
	// open records. No timeout gives them their marker.
	Hanging Verdict = "hanging"
	// Unknown: see Blocker.Reason.
	Unknown Verdict = "unknown"
)

// Reason explains an Unknown verdict or an uncertain transactional ID.
// docs/concepts/blocking-transactions.md lists a fix for each.
type Reason string

// The reasons.
const (
	ReasonNone Reason = "none"
	// ReasonNotYetConfirmed: the verdict needs a second sweep, or too few brokers
	// confirmed the leaders.
	ReasonNotYetConfirmed Reason = "not_yet_confirmed"
	// ReasonStaleAnswer: the DescribeProducers response does not match the offsets.
	ReasonStaleAnswer Reason = "stale_answer"
	// ReasonAmbiguous: several transactions wait for their markers. The oldest is
	// reported.
	ReasonAmbiguous Reason = "ambiguous"
	// ReasonUnexpectedState: the transaction state does not show whether the transaction
	// holds the partition.
	ReasonUnexpectedState Reason = "unexpected_state"

	// ReasonNoReadOnTopic: DescribeProducers needs the Read ACL on the topic.
	ReasonNoReadOnTopic Reason = "no_read_on_topic"
	// ReasonNoDescribeOnTransactionalID: without the Describe ACL on all transactional
	// IDs, an existing ID can appear absent.
	ReasonNoDescribeOnTransactionalID Reason = "no_describe_on_transactional_id"
	// ReasonNoTransactionState: Metadata does not list __transaction_state, which needs
	// the Describe ACL.
	ReasonNoTransactionState Reason = "no_describe_on_transaction_state"
	// ReasonNoDescribeOnCluster: the Describe ACL on the cluster is needed to rule out
	// ACLs that deny individual transactional IDs.
	ReasonNoDescribeOnCluster Reason = "no_describe_on_cluster"

	// ReasonLeaderChanged: the partition's leader changed during the lookup.
	ReasonLeaderChanged Reason = "leader_changed"
	// ReasonLeaderUnreachable: the partition's leader did not respond.
	ReasonLeaderUnreachable Reason = "leader_unreachable"
	// ReasonCoordinatorLoading: a coordinator is loading its partition of
	// __transaction_state.
	ReasonCoordinatorLoading Reason = "coordinator_loading"
	// ReasonCoordinatorUnreachable: a coordinator did not respond.
	ReasonCoordinatorUnreachable Reason = "coordinator_unreachable"
	// ReasonCoordinatorUnavailable: a partition of __transaction_state has no
	// leader, or the coordinator has moved.
	ReasonCoordinatorUnavailable Reason = "coordinator_unavailable"

	// ReasonAPIMissing: a broker does not support a required API (Kafka before 3.0, some
	// managed services).
	ReasonAPIMissing Reason = "api_missing"
	// ReasonBudget: the sweep reached its deadline.
	ReasonBudget Reason = "budget"
	// ReasonError: a broker returned another error.
	ReasonError Reason = "error"
)

// Reasons lists every reason.
func Reasons() []Reason {
	return []Reason{
		ReasonNone, ReasonNotYetConfirmed, ReasonStaleAnswer, ReasonAmbiguous, ReasonUnexpectedState,
		ReasonNoReadOnTopic, ReasonNoDescribeOnTransactionalID, ReasonNoTransactionState, ReasonNoDescribeOnCluster,
		ReasonLeaderChanged, ReasonLeaderUnreachable,
		ReasonCoordinatorLoading, ReasonCoordinatorUnreachable, ReasonCoordinatorUnavailable,
		ReasonAPIMissing, ReasonBudget, ReasonError,
	}
}

// Verdicts lists every verdict.
func Verdicts() []Verdict {
	return []Verdict{Completing, Ownerless, OngoingTransaction, Overdue, Hanging, Unknown}
}

// AgeSource is where a Blocker's age comes from.
type AgeSource string

// The age sources, most reliable first.
const (
	// AgeByCoordinator: the coordinator's start timestamp.
	AgeByCoordinator AgeSource = "coordinator"
	// AgeByProducer: the client-supplied timestamp of the producer's last record.
	AgeByProducer AgeSource = "producer_timestamp"
	// AgeByObservation: the time at which this exporter first saw the transaction.
	AgeByObservation AgeSource = "observed"
)

const (
	// twoPhaseTimeout marks a transaction that its coordinator never aborts (KIP-939).
	twoPhaseTimeout = math.MaxInt32 * time.Millisecond

	// defaultScanPeriod is Kafka's default of
	// transaction.abort.timed.out.transaction.cleanup.interval.ms.
	defaultScanPeriod = 10 * time.Second

	// overdueGrace is the time from the coordinator's next timeout scan until an open
	// transaction is overdue.
	overdueGrace = 5 * time.Second

	// registrationDelay is how much older than its transaction a record usually is at most. The client
	// stamps the record before adding the partition.
	registrationDelay = time.Second

	// startSkew is how far a coordinator's clock may be ahead when a transaction's start is
	// compared with the start of a stall.
	startSkew = 30 * time.Second
)

// blockerTracker tracks one blocker across sweeps.
type blockerTracker struct {
	producer ProducerID
	start    Offset
	epoch    ProducerEpoch // when first seen
	since    time.Time     // first seen by this tracker
	lso      Offset        // when last seen

	// The latest responses of the leader and the coordinator.
	last            Producer
	transactionalID string
	coordinator     BrokerID

	// startedAt is the transaction's start by the coordinator's clock. startSeenAt is
	// when the tracker first saw that start, which bounds it if that clock is ahead.
	startedAt, startSeenAt time.Time

	// suspected is the verdict that sweep suspectedIn supported, if any. For Ownerless,
	// suspectedTerms are the coordinators' leader epochs in that sweep.
	suspected      Verdict
	suspectedIn    uint64
	suspectedTerms []Term

	// proven is Hanging, Ownerless or empty.
	proven Verdict
}

// evidence holds the inputs for classifying one partition's blocker.
type evidence struct {
	topic        string
	partition    *Partition
	transactions *transactionIndex // nil if no coordinator was queried
	brokers      []Broker          // of the cluster
	lso          Offset            // as reported
	logStart     Optional[Offset]
	at           time.Time     // of the offsets
	stalled      time.Duration // the partition's StalledFor
	sweep        uint64
	tracked      *blockerTracker // from earlier sweeps, or nil
}

// finding is the result of the verdict table for a single sweep.
type finding struct {
	verdict     Verdict // empty if the partition is no longer stalled
	reason      Reason
	suspect     Verdict // proven if two consecutive sweeps agree
	producer    *Producer
	transaction *Transaction
	startValid  bool // the coordinator's start time belongs to this transaction
	continued   bool // see Blocker.Continued
}

// unknown returns a finding with the verdict Unknown.
func unknown(reason Reason) finding { return finding{verdict: Unknown, reason: reason} }

// classifyBlocker sets the view's Blocker.
func (m *partitionTracker) classifyBlocker(v *PartitionView, e evidence) {
	switch {
	case !v.LastStable.known:
		return // not read: keep the state
	case !v.Below || (v.StalledFor == 0 && m.blocker != nil && m.blocker.lso != v.LastStable.value):
		m.blocker = nil // the transaction ended
	}
	if !v.Below || e.partition.Lookup == nil {
		return
	}
	e.lso, e.logStart, e.at = v.LastStable.value, v.LogStart, e.partition.LastStable.Within.Answered
	e.tracked, e.stalled = m.blocker, v.StalledFor
	f := e.find()
	if f.verdict == "" {
		return
	}
	b := m.trackBlocker(f, e)
	b.recordStart(f, e)
	v.Blocker = b.conclude(f, e, v.StalledFor)
}

// find evaluates the table in docs/concepts/blocking-transactions.md for one sweep, in
// row order.
func (e *evidence) find() finding {
	l := e.partition.Lookup
	if l.LastStableFailed == ReasonNone && e.moved() {
		return finding{}
	}
	if l.ProducersRefused() {
		return e.findByPartition()
	}
	if l.ProducersFailed != ReasonNone {
		return unknown(l.ProducersFailed)
	}
	if l.LastStableFailed != ReasonNone {
		return unknown(l.LastStableFailed) // a single read does not prove a stall
	}
	first, hold := l.holder(e.lso, e.logStart)
	switch hold {
	case heldByMarker:
		if f := e.findCompleted(); f.transaction != nil || !l.StartsUnreliable {
			return f
		}
		return unknown(ReasonAPIMissing) // the transaction may be open
	case holdStale:
		return unknown(ReasonStaleAnswer)
	}
	f := e.findOwner(first)
	f.producer = first
	if c := l.Confirmed; f.suspect != "" && c != "" && c != ReasonNone && c != ReasonNotYetConfirmed {
		f.reason, f.suspect = c, "" // the responding broker may no longer be the leader
	}
	return f
}

// moved reports whether the LSO changed between the sweep's two reads.
func (e *evidence) moved() bool {
	again := e.partition.Lookup.LastStable.Offset
	if start, known := e.logStart.Get(); known {
		again = max(again, start)
	}
	return again != e.lso
}

// findByPartition finds the probable blocker without DescribeProducers, so that its deadline is
// known. The verdict stays Unknown, because no coordinator lists a hanging transaction.
func (e *evidence) findByPartition() finding {
	f := unknown(e.partition.Lookup.ProducersFailed)
	if e.transactions == nil {
		return f
	}
	t := e.transactions.oldestOngoing(topicPartition{e.topic, e.partition.Number})
	if t == nil || t.Start.value.After(e.at.Add(startSkew-e.stalled)) {
		return f // a transaction that began during the stall has not caused it
	}
	if b := e.tracked; b != nil && b.producer >= 0 && !b.startedAt.Equal(t.Start.value) {
		return f // an earlier sweep has identified another blocker
	}
	f.transaction, f.startValid = t, true
	return f
}

// findCompleted handles an LSO that waits for a marker to replicate. It picks the
// oldest decided transaction that still lists this partition.
func (e *evidence) findCompleted() finding {
	f := finding{verdict: Completing, reason: ReasonNone}
	if e.transactions == nil {
		return f
	}
	several := false
	for _, t := range e.transactions.decided[topicPartition{e.topic, e.partition.Number}] {
		switch {
		case f.transaction == nil:
			f.transaction = t
		case t.ID == f.transaction.ID:
		default:
			several = true
			if t.startedBefore(f.transaction) {
				f.transaction = t
			}
		}
	}
	switch {
	case several:
		f.reason = ReasonAmbiguous
	case f.transaction == nil:
		f.reason = e.transactions.Uncovered
	}
	if f.transaction != nil {
		f.startValid = true
		f.producer = e.partition.Lookup.producer(f.transaction.Described)
	}
	return f
}

// startedBefore orders transactions by start time, then by ID.
func (t *Transaction) startedBefore(other *Transaction) bool {
	a, b := t.Start, other.Start
	switch {
	case a.known && b.known && !a.value.Equal(b.value):
		return a.value.Before(b.value)
	case a.known != b.known:
		return a.known
	}
	return t.ID < other.ID
}

// findOwner classifies the producer that holds the LSO by the coordinators' responses.
func (e *evidence) findOwner(holder *Producer) finding {
	if e.transactions == nil {
		return unknown(ReasonBudget)
	}
	t := e.transactions.byProducer[holder.ID]
	switch {
	case t != nil:
		return e.findState(t, holder)
	case e.transactions.Unseen != ReasonNone:
		return unknown(e.transactions.Unseen)
	case e.transactions.Uncovered != ReasonNone:
		return unknown(e.transactions.Uncovered)
	}
	f := unknown(ReasonNotYetConfirmed)
	f.suspect = Ownerless
	return f
}

// findState classifies a transaction by its state at the coordinator.
func (e *evidence) findState(t *Transaction, holder *Producer) finding {
	f := unknown(t.Undescribed)
	f.transaction = t
	if t.Undescribed != ReasonNone {
		return f
	}
	tracks := t.Tracks(e.topic, e.partition.Number)
	f.continued = t.State == Ongoing && tracks && e.predates(holder, t)
	switch {
	case t.Described != t.Producer:
		f.reason = ReasonNotYetConfirmed // the transactional ID just got a new producer ID
	case t.State == Ongoing && tracks && !f.continued:
		f.verdict, f.reason, f.startValid = OngoingTransaction, ReasonNone, true
	case t.State.preparing() && tracks:
		f.verdict, f.reason, f.startValid = Completing, ReasonNone, !t.empty()
	case !t.State.ended() && t.State != Ongoing && !t.State.preparing():
		f.reason = ReasonUnexpectedState
	case t.Displaced:
		f.reason = ReasonCoordinatorUnavailable // a former coordinator's state proves nothing
	default:
		f.reason, f.suspect = ReasonNotYetConfirmed, Hanging
	}
	return f
}

// predates reports whether the holder's oldest open records have an earlier epoch than
// the live transaction t.
func (e *evidence) predates(holder *Producer, t *Transaction) bool {
	b := e.tracked
	seen := b != nil && b.isOf(*holder)
	switch {
	case seen && b.epoch < holder.Epoch:
		return true
	case t.Epoch <= holder.Epoch:
		return false
	case t.Epoch-holder.Epoch > 1 || (seen && (b.proven == Hanging || b.suspected == Hanging)):
		return true
	}
	// A coordinator that fails to persist an abort is also one epoch ahead, with the
	// same transaction. Only the start time distinguishes the two.
	start, known := t.Start.Get()
	if seen && !b.startedAt.IsZero() {
		return known && !start.Equal(b.startedAt)
	}
	return known && e.at.Before(start.Add(t.Timeout)) && start.Sub(holder.LastTimestamp) > registrationDelay
}

// scanPeriod returns how often the coordinator checks for timed-out transactions.
func (t *Transaction) scanPeriod() time.Duration {
	if t.ScanPeriod.known {
		return t.ScanPeriod.value
	}
	return defaultScanPeriod
}

// trackBlocker applies a finding and returns the state of its transaction. The state is
// reset when a different transaction holds the partition.
func (m *partitionTracker) trackBlocker(f finding, e evidence) *blockerTracker {
	b, holder := m.blocker, f.producer
	if holder != nil && !holder.Start.known {
		holder = nil // the producer's transaction has ended
	}
	switch {
	case holder == nil && b != nil && b.lso == e.lso:
		// The producer is unknown, but an unchanged LSO means the same blocker.
	case holder == nil:
		fresh := &blockerTracker{producer: -1, since: e.at, lso: e.lso, coordinator: NoBroker}
		if b == nil {
			m.blocker = fresh
		}
		// The LSO moved to the log start offset. Keep the old state, because the next sweep
		// may find the same transaction there.
		return fresh
	case b == nil || !b.isOf(*holder):
		b = &blockerTracker{producer: holder.ID, start: holder.Start.value, epoch: holder.Epoch, since: e.at, coordinator: NoBroker}
		m.blocker = b
	}
	b.lso = e.lso
	if holder != nil {
		b.last = *holder
		if f.transaction != nil {
			b.transactionalID, b.coordinator = f.transaction.ID, f.transaction.Coordinator
		}
	}
	b.updateProof(f, e)
	return b
}

// isOf reports whether b tracks the producer's open transaction.
func (b *blockerTracker) isOf(p Producer) bool {
	return p.Start.known && b.producer == p.ID && b.start == p.Start.value
}

// recordStart records the start time of the finding's transaction.
func (b *blockerTracker) recordStart(f finding, e evidence) {
	if !f.startValid || !f.transaction.Start.known {
		return
	}
	if start := f.transaction.Start.value; !start.Equal(b.startedAt) {
		b.startedAt, b.startSeenAt = start, e.at
	}
}

// startedBy returns the latest possible start time and its source: the coordinator's
// clock, unless that is ahead.
func (b *blockerTracker) startedBy() (time.Time, AgeSource) {
	if b.startedAt.After(b.startSeenAt) {
		return b.startSeenAt, AgeByObservation
	}
	return b.startedAt, AgeByCoordinator
}

// updateProof tracks the two consecutive sweeps that prove Hanging or Ownerless.
//
// Ownerless requires the same leader epochs for all coordinators in both lookups. Each
// coordinator had loaded its partition by the end of the first lookup, so the second
// listing was complete.
//
// The second sweep also needs a majority of brokers to confirm the leaders
// (Lookup.Confirmed). Brokers that are partitioned from the controller return the same
// stale metadata.
func (b *blockerTracker) updateProof(f finding, e evidence) {
	if b.proven == Ownerless && e.contradictsOwnerless(f) {
		b.proven = ""
	}
	if f.suspect == "" {
		b.suspected = ""
		if f.verdict != Unknown {
			b.proven = ""
		}
		return
	}
	if b.completes(f, e) && e.partition.Lookup.Confirmed == ReasonNone {
		b.proven = f.suspect
	}
	b.suspected, b.suspectedIn = f.suspect, e.sweep
	if f.suspect == Ownerless {
		b.suspectedTerms = e.transactions.Terms
	}
}

// completes reports whether a finding is the second half of a new proof.
func (b *blockerTracker) completes(f finding, e evidence) bool {
	switch {
	case f.suspect == "" || b.suspected != f.suspect || b.suspectedIn+1 != e.sweep || b.proven == f.suspect:
		return false
	case f.suspect == Ownerless:
		return b.proven == "" && slices.Equal(b.suspectedTerms, e.transactions.Terms)
	}
	return true
}

// contradictsOwnerless reports whether a coordinator knows the transaction, or a
// partition of __transaction_state has no working coordinator.
func (e *evidence) contradictsOwnerless(f finding) bool {
	if f.transaction != nil {
		return true
	}
	if e.transactions == nil {
		return false
	}
	switch e.transactions.Uncovered {
	case ReasonCoordinatorLoading, ReasonCoordinatorUnavailable, ReasonCoordinatorUnreachable:
		return true
	}
	return false
}

// conclude combines this sweep's finding with the earlier findings.
func (b *blockerTracker) conclude(f finding, e evidence, stalled time.Duration) *Blocker {
	v := &Blocker{Verdict: f.verdict, Reason: f.reason, Continued: f.continued, Coordinator: NoBroker}
	if v.Verdict == Unknown && b.proven != "" {
		v.Verdict, v.Reason = b.proven, ReasonNone
	}
	switch {
	case f.producer != nil:
		v.Producer = Known(*f.producer)
	case f.verdict == Unknown && b.producer >= 0:
		v.Producer = Known(b.last)
	}
	switch {
	case f.transaction != nil:
		v.TransactionalID, v.Coordinator = f.transaction.ID, f.transaction.Coordinator
		v.State = f.transaction.State
	case f.verdict == Unknown:
		v.TransactionalID = b.transactionalID
		if slices.ContainsFunc(e.brokers, func(broker Broker) bool { return broker.ID == b.coordinator }) {
			v.Coordinator = b.coordinator // while the broker is in the cluster
		}
	}
	if l := e.partition.Lookup; l.ProducersFailed == ReasonNone && !l.Remembered {
		v.OpenStarts = l.openStarts()
		v.OpenTransactions = Known(Count(len(v.OpenStarts)))
	}
	if t := f.transaction; f.startValid && t.State == Ongoing && t.Start.known && t.Timeout != twoPhaseTimeout {
		start, _ := b.startedBy()
		deadline := start.Add(t.Timeout)
		v.Deadline, v.Timeout = Known(deadline), positive(t.Timeout)
		if v.Verdict == OngoingTransaction && e.at.After(deadline.Add(t.scanPeriod()+overdueGrace)) {
			v.Verdict = Overdue
		}
	}
	v.Age, v.AgeSource = b.age(f, e)
	if v.Age < stalled {
		v.Age, v.AgeSource = stalled, AgeByObservation
	}
	return v
}

// age returns the transaction's age from the best available source. It ignores the coordinator's start
// time if that belongs to another transaction: a completed transaction, or an ongoing transaction that
// does not list this partition or has a later epoch.
func (b *blockerTracker) age(f finding, e evidence) (time.Duration, AgeSource) {
	if f.startValid && f.transaction.Start.known {
		start, source := b.startedBy()
		return e.at.Sub(start), source
	}
	producer := f.producer
	if producer == nil && f.verdict == Unknown && b.producer >= 0 {
		producer = &b.last
	}
	if producer != nil && producer.Start.known && !producer.LastTimestamp.IsZero() {
		if age := e.at.Sub(producer.LastTimestamp); age > 0 && age < plausibleAge {
			return age, AgeByProducer
		}
	}
	return e.at.Sub(b.since), AgeByObservation
}

// setBlockedGroups sets Blocker.Groups. See GroupPartitionView.Waits.
func (v *View) setBlockedGroups() {
	held := make(map[string]*TopicView)
	for i := range v.Topics {
		topic := &v.Topics[i]
		if slices.ContainsFunc(topic.Partitions, func(p PartitionView) bool { return p.Blocker != nil }) {
			held[topic.Name] = topic
		}
	}
	if len(held) == 0 {
		return
	}
	for i := range v.Groups {
		g := &v.Groups[i]
		if topic := held[offsetsTopic]; topic != nil {
			if p := topic.partition(CoordinatorPartition(g.Name, len(topic.Partitions))); p != nil && p.Blocker != nil {
				p.Blocker.Groups = append(p.Blocker.Groups, g.Name)
			}
		}
		for j := range g.Topics {
			t := &g.Topics[j]
			if topic := held[t.Topic]; topic != nil && t.Topic != offsetsTopic {
				t.addBlockedGroup(g.Name, topic)
			}
		}
	}
}

// addBlockedGroup adds a group to the topic's blockers that it waits for.
func (t *GroupTopicView) addBlockedGroup(group string, topic *TopicView) {
	for i := range t.Partitions {
		row := &t.Partitions[i]
		p := topic.partition(row.Partition)
		if p == nil || p.Blocker == nil {
			continue
		}
		if row.Waits {
			p.Blocker.Groups = append(p.Blocker.Groups, group)
		}
	}
}
