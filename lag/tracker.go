// Package lag turns samples of a cluster into views: offsets, lags, group states and
// blockers (docs/concepts/offsets-and-lag.md). It uses no clock, goroutine, I/O, Kafka
// client or Prometheus library. Package collector reads samples, and packages metrics
// and web render views.
//
// Every view satisfies these invariants:
//
//   - Log start offset ≤ LSO ≤ HWM ≤ LEO.
//   - No lag is negative.
//   - A sum with an unknown part is unknown.
//   - A value missing from the sample is unknown, never 0, −1 or the previous value.
package lag

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/lag/outage"
)

// Tracker turns consecutive samples of one cluster into views and keeps the state between them. Create
// a tracker with NewTracker. It is not safe for concurrent use.
type Tracker struct {
	settings   Settings
	generation int        // of settings, from 1
	sweeps     uint64     // number of samples observed
	ended      *time.Time // the end of the last sweep, which its committed offsets share

	trimmedIn uint64    // the sweep in which histories were last cleaned up
	complete  time.Time // the end of the last sweep that read everything
	// began is since when the tracker has watched the same groups without a gap, and listed when it
	// last did.
	began, listed time.Time

	topics       map[string]*topicTracker
	groups       map[string]*groupTracker
	census       censusTracker
	log          logTracker
	takeovers    takeoverTracker
	applications map[string]*applicationTracker
	outages      outage.Tracker
	writers      map[string]*writer          // by application
	writerIndex  writerIndex                 // of the last sweep that read the metadata
	above        map[groupPartition]struct{} // committed offsets above the HWM in the previous sweep

	// Buffers that Observe reuses.
	newcomers []newcomer
	aboveNow  map[groupPartition]struct{}
	matched   map[string]string        // transactional ID → application, in this sweep
	declared  map[string]time.Duration // transactional ID → configured duration, in this sweep
	index     map[string]int           // topic name → index in the view being built
}

// topicTracker is the state of one topic.
type topicTracker struct {
	id         TopicID
	seen       uint64             // the last sweep that listed it
	partitions []partitionTracker // by number
	leftover   bool               // see TopicView.Leftover

	belowSeconds, observedSeconds float64 // see TopicView
}

// groupPartition identifies a committed offset.
type groupPartition struct {
	group, topic string
	partition    int32
}

// Settings configure a Tracker. Every field except Period has a default for its zero
// value.
type Settings struct {
	// Period is the time between the starts of two sweeps.
	Period time.Duration

	// StillAfter is how long a committed offset must be observed unchanged to count as
	// not moving. Default: 60s.
	StillAfter time.Duration

	// StalledAfter is how long an LSO must be stalled before groups count as blocked.
	// Default: 10s.
	StalledAfter time.Duration

	// ReadUncommitted reports whether a group is configured as read_uncommitted. Default:
	// none.
	ReadUncommitted func(group string) bool

	// TellsTransaction filters blockers by transactional ID. A partition held by a
	// rejected ID has no Blocker. Blockers without a known ID are always kept. Default:
	// all.
	TellsTransaction func(id string) bool

	// Application returns the application of a transactional ID. Default: the ID.
	Application func(id string) string

	// Assigned reports whether the committed offsets of a member's partitions are read. Default: the
	// offsets of all members.
	Assigned func(Member) bool

	Policy Policy
}

// NewTracker returns a tracker with default settings. It panics if period is not
// positive.
func NewTracker(period time.Duration) *Tracker { return Settings{Period: period}.NewTracker() }

// NewTracker returns a tracker without state. It panics if the settings are invalid.
func (s Settings) NewTracker() *Tracker {
	if s.StillAfter == 0 {
		s.StillAfter = time.Minute
	}
	if s.StalledAfter == 0 {
		s.StalledAfter = 10 * time.Second
	}
	if s.ReadUncommitted == nil {
		s.ReadUncommitted = func(string) bool { return false }
	}
	if s.TellsTransaction == nil {
		s.TellsTransaction = func(string) bool { return true }
	}
	if s.Application == nil {
		s.Application = func(id string) string { return id }
	}
	if s.Assigned == nil {
		s.Assigned = func(Member) bool { return true }
	}
	s.Policy = s.Policy.withDefaults(s.StalledAfter)
	if s.Period <= 0 || s.StillAfter < 0 || s.StalledAfter < 0 {
		panic(fmt.Sprintf("lag: period %v, still after %v, stalled after %v: want them above 0", s.Period, s.StillAfter, s.StalledAfter))
	}
	return &Tracker{
		settings:     s,
		generation:   1,
		writers:      make(map[string]*writer),
		applications: make(map[string]*applicationTracker),
		takeovers:    takeoverTracker{inUse: make(map[string]time.Time), initialized: make(map[string]time.Time)},
		log:          make(logTracker),
		topics:       make(map[string]*topicTracker),
		groups:       make(map[string]*groupTracker),
		above:        make(map[groupPartition]struct{}),
		aboveNow:     make(map[groupPartition]struct{}),
		matched:      make(map[string]string),
		declared:     make(map[string]time.Duration),
		index:        make(map[string]int),
	}
}

// Reconfigure replaces the settings and keeps the state. It panics if the settings are
// invalid.
func (t *Tracker) Reconfigure(s Settings) {
	t.settings = s.NewTracker().settings
	t.generation++
	t.listed = time.Time{} // other groups may come into view
}

// SetPeriod replaces Settings.Period, which grows while a cluster is slow. It must be positive.
func (t *Tracker) SetPeriod(period time.Duration) { t.settings.Period = period }

// Observe applies the next sample and returns the resulting view. The tracker keeps no
// reference to the sample, but the view shares its strings, Cluster, Audit and Missed.
func (t *Tracker) Observe(s Sample) *View {
	previous := t.ended
	t.sweeps, t.ended = t.sweeps+1, new(s.Ended)
	view := &View{
		Started: s.Started, Ended: s.Ended, Period: t.settings.Period,
		Cluster: s.Cluster, Audit: s.Audit, Missed: s.Missed, Failure: s.Failure, Offsetless: s.Offsetless,
		Unmatched: s.Unmatched, Scope: s.Scope, Coverage: s.Coverage, Storage: s.Storage, Retention: s.Retention,
	}
	if s.rejected() {
		t.observeTopics(view, s)
		t.observeRejection(previous, s.Ended)
		return view
	}
	t.beginOutages(&s)
	t.stopGroups(&s)
	t.observeTopics(view, s)
	t.observeCensus(view, s.Census)
	view.Intents = slices.Clone(s.Intents)
	t.observeLog(view, s.TransactionRecords)
	t.observeGroups(view, &s)
	t.markLeftovers(view)
	t.findWaitingProducers(view)
	t.findWaitingGroups(view, &s)
	t.findUnseenGroups(view)
	view.Outages = t.outages.End()
	t.dropHistories(view)
	t.forgetGroups(s.Ended)
	t.settleApplications(view)
	view.setBlockedGroups()
	if view.Complete() {
		t.complete = view.Ended
	}
	return view
}

// observeTopics fills in the view's topics and forgets the topics that are gone.
func (t *Tracker) observeTopics(view *View, s Sample) {
	clear(t.index)
	partitions := 0
	for i := range s.Topics {
		partitions += len(s.Topics[i].Partitions)
	}
	backing := make([]PartitionView, 0, partitions)
	view.Topics = make([]TopicView, 0, len(s.Topics))
	inconsistent, transactions := 0, indexOf(s.Transactions)
	for i := range s.Topics {
		topic := &s.Topics[i]
		tracked := t.trackTopic(topic)
		first := len(backing)
		for j := range topic.Partitions {
			before := tracked.partitions[j].lastRead()
			end, readAt := tracked.partitions[j].highWatermark, tracked.partitions[j].readAt
			p, ok := tracked.partitions[j].observe(&topic.Partitions[j], s.Ended, t.settings.Period)
			if end.known && p.HighWatermark.value > end.value {
				t.outages.Written(outage.Key{Topic: topic.Name, Partition: p.Number}, readAt)
			}
			if p.LastStable.known {
				t.observeEnding(view, topic.Name, &tracked.partitions[j], before, topic.Partitions[j].Ending)
			}
			if !ok {
				inconsistent++
			} else if h := tracked.partitions[j].history; h != nil {
				view.Skewed += h.record(&topic.Partitions[j])
			}
			tracked.partitions[j].classifyBlocker(&p, evidence{
				topic: topic.Name, partition: &topic.Partitions[j], transactions: transactions, brokers: s.Cluster.value.Brokers, sweep: t.sweeps,
			})
			ongoing := p.Blocker != nil && p.Blocker.Verdict == OngoingTransaction
			if tracked.leftover || t.filtersOut(p.Blocker) {
				p.Blocker = nil
			}
			t.observeHolder(&tracked.partitions[j], &p)
			tracked.partitions[j].ordinary = ongoing && p.UsualTransaction.known && !p.Held(t.settings.Policy.HeldAfter)
			backing = append(backing, p)
		}
		tracked.addUpTimes()
		t.index[topic.Name] = len(view.Topics)
		view.Topics = append(view.Topics, TopicView{
			Name: topic.Name, ID: topic.ID, Internal: topic.Internal, Unreadable: topic.Unreadable,
			Partitions: backing[first:len(backing):len(backing)], BelowSeconds: tracked.belowSeconds, ObservedSeconds: tracked.observedSeconds,
		})
	}
	if inconsistent > 0 {
		view.Missed = append(slices.Clip(view.Missed),
			Miss{Kind: MissInconsistent, Subject: string(ResourcePartitions), Resource: Resource{Type: ResourcePartitions}, Count: inconsistent})
	}
	t.handleMissingTopics(s)
}

// filtersOut reports whether the filter on transactional IDs rejects a blocker, which may be nil.
func (t *Tracker) filtersOut(b *Blocker) bool {
	if b == nil || b.TransactionalID == "" {
		return false
	}
	return !t.settings.TellsTransaction(b.TransactionalID)
}

// trackTopic returns a topic's state, with one entry per partition in order. A re-created
// topic gets new state.
func (t *Tracker) trackTopic(topic *Topic) *topicTracker {
	tracked := t.topics[topic.Name]
	if tracked == nil || recreated(tracked.id, topic.ID) {
		tracked = &topicTracker{}
		t.topics[topic.Name] = tracked
	}
	if topic.ID != (TopicID{}) {
		tracked.id = topic.ID
	}
	if !topic.Unreadable {
		tracked.seen = t.sweeps
		tracked.align(topic.Partitions)
	}
	return tracked
}

// recreated reports whether two IDs of one topic name differ. A zero ID matches any.
func recreated(before, now TopicID) bool {
	return before != now && before != (TopicID{}) && now != (TopicID{})
}

// addUpTimes adds what the partitions have observed since the last call. A plain sum would fall if
// a stale Metadata response omitted a partition.
func (m *topicTracker) addUpTimes() {
	var below, observed time.Duration
	for i := range m.partitions {
		p := &m.partitions[i]
		below += p.belowFor - p.addedBelowFor
		observed += p.observedFor - p.addedObservedFor
		p.addedBelowFor, p.addedObservedFor = p.belowFor, p.observedFor
	}
	m.belowSeconds += below.Seconds()
	m.observedSeconds += observed.Seconds()
}

// align makes m.partitions match a sample, keeping existing entries.
func (m *topicTracker) align(partitions []Partition) {
	inStep := len(m.partitions) == len(partitions)
	for i := 0; inStep && i < len(partitions); i++ {
		inStep = m.partitions[i].number == partitions[i].Number
	}
	if inStep {
		return
	}
	aligned := make([]partitionTracker, len(partitions))
	for i, p := range partitions {
		aligned[i].number = p.Number
		j, found := slices.BinarySearchFunc(m.partitions, p.Number,
			func(m partitionTracker, number int32) int { return int(m.number) - int(number) })
		if found {
			aligned[i] = m.partitions[j]
		}
	}
	m.partitions = aligned
}

// topicGrace is for how many incomplete sweeps a missing topic keeps its state. A
// sidecar that fails to read its group has no topics in that sample.
const topicGrace = 100

// handleMissingTopics handles the topics that the sample does not describe. It drops deleted topics
// and ends the observed interval of the topics that may still exist.
func (t *Tracker) handleMissingTopics(s Sample) {
	for name, tracked := range t.topics {
		if tracked.seen == t.sweeps {
			continue
		}
		_, listed := t.index[name]
		omitted := s.Cluster.IsKnown() && !listed
		errorMayHideIt := len(s.Missed) > 0 && t.sweeps-tracked.seen <= topicGrace
		if omitted && !errorMayHideIt {
			delete(t.topics, name)
			continue
		}
		for i := range tracked.partitions {
			tracked.partitions[i].closeInterval(s.Ended, t.settings.Period)
		}
	}
}

// observeLog fills in the view's TransactionLog.
func (t *Tracker) observeLog(view *View, records []TransactionRecord) {
	if len(records) == 0 {
		return
	}
	view.TransactionLog = &TransactionLog{TakenOver: t.takeovers.observe(records, view.Ended)}
	applications := make(map[string]bool)
	for i := range records {
		t.log.record(&records[i], view.TransactionLog)
		applications[records[i].Application] = true
	}
	view.TransactionLog.Applications = slices.Sorted(maps.Keys(applications))
}

// observeCensus copies the latest census into the view. No API returns how long a
// transaction has been completing, so it is measured from the first census that saw the
// transaction to the latest.
func (t *Tracker) observeCensus(view *View, census *Census) {
	if census == nil {
		return
	}
	view.TransactionalIDs = census.IDs
	if m := &t.census; !census.Taken.Equal(m.taken) {
		m.taken = census.Taken
		m.record(census)
	}
	view.Completing = t.census.found
}
