package tracker

import (
	"math"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// classifier determines the state of one group on each of its partitions. Metrics,
// reports and the status page all show its result.
type classifier struct {
	tracker *Tracker
	view    *lag.View
	sample  *lag.Sample
	group   *lag.Group
	result  *lag.GroupView
	tracked *groupTracker

	rhythm  cadence.Rhythm  // of all the group's topics
	overall lag.Expectation // the most patient expectation

	idle            bool          // no members, and no commit for overall.LateAfter
	hasLongWait     bool          // some partition has waited for Settings.StillAfter
	ephemeral       bool          // by configuration, at least perhaps
	readUncommitted bool          // by configuration
	expectedFor     time.Duration // how long records may wait before an undeclared group counts as abandoned

	// The topic of the last call to partition.
	topic        string
	topicTracker *topicTracker
}

// runningAtLeast keeps a group running for long enough that a scrape sees a single commit.
const runningAtLeast = 2 * time.Minute

// rareJob is the commit interval above which a job may not have run since the tracker started.
const rareJob = 20 * time.Minute

// classify records the group's committed offsets and fills in its states.
func (t *Tracker) classify(view *lag.View, s *lag.Sample, g *lag.Group, v *lag.GroupView) {
	policy := &t.settings.Policy
	c := &classifier{
		tracker: t, view: view, sample: s, group: g, result: v, tracked: t.trackGroup(view, s, g),
		readUncommitted: t.readsUncommitted(g),
	}
	t.matchLifespan(g.Name, c.tracked)
	c.ephemeral = c.tracked.lifespan != lasting
	elapsed := lag.ObservedTime(c.tracked.read, s.Ended, t.settings.Period)
	c.recordCommits()
	v.CommitsLastRecord, v.ReadUncommitted = c.tracked.shift > 0, c.readUncommitted
	v.IsolationAssumed = g.ShareIsolationDenied && !t.settings.ReadUncommitted(g.Name)
	v.SeemsEmpty = c.tracked.seemsEmpty
	v.ReadsPartially = v.Empty() && policy.ReadsPartially != nil && policy.ReadsPartially(g.Name)
	c.expect(v)
	c.findSuccessor()
	m, late := c.tracked, c.overall.LateAfter
	c.expectedFor = policy.GroupSeen + late - t.settings.StillAfter
	c.idle = v.Empty() && m.quiet >= late
	c.followAssignment()
	v.Ephemeral = c.ephemeral
	v.Duty, v.Appeared, v.QuietFor = c.duty(), m.firstSeen == appeared, m.quiet
	if v.Duty == lag.DutyReplaced {
		v.Successor = m.successor.name
	}
	v.Running = s.Ended.Sub(m.active) < max(late, runningAtLeast)
	v.Abandoned = c.idle && !v.Duty.Awaited() && !c.declaredJob()
	if v.Empty() {
		v.EmptyFor = s.Ended.Sub(m.emptied)
	}
	c.setOwners(v)
	for i := range v.Topics {
		c.classifyTopic(&v.Topics[i])
	}
	c.classifyUncommitted(v)
	v.MissingOffsets = c.missingOffsets(v)
	if c.hasLongWait {
		c.excuseTurns(v)
		c.noteStopsWithMember(v)
	}
	c.noteStops(v)
	c.countAbsence(v, elapsed)
	v.CommitsNextOffset = m.nextOffset
	m.duty = v.Duty
	m.stopped = slices.ContainsFunc(v.Topics, func(t lag.GroupTopicView) bool { return t.State == lag.StateStopped })
}

// declaredJob reports whether the group runs rarely by configuration, and has not run yet. The age of
// its next record then counts as its wait at once, without the time that backdate needs.
func (c *classifier) declaredJob() bool {
	return c.declared() && c.tracked.active.IsZero() && c.overall.Usual > rareJob
}

// classifyTopic fills in the rows of one topic and their aggregates.
func (c *classifier) classifyTopic(v *lag.GroupTopicView) {
	topic, tracked := c.tracker.topic(c.view, v.Topic), c.tracked.commitsOn(v.Topic)
	at := c.sample.Ended
	for i := range v.Partitions {
		row := &v.Partitions[i]
		if topic.Partition(row.Partition).BeyondLastStable(row.Committed) {
			tracked.uncommitted = at
		}
	}
	v.ReadUncommitted = at.Sub(tracked.uncommitted) < readUncommittedRetention
	for i := range v.Partitions {
		row := &v.Partitions[i]
		row.Paused = c.paused(v.Topic, row.Partition)
		if p := topic.Partition(row.Partition); row.Committed.IsKnown() && p.ReadableRangeKnown() {
			c.classifyRow(v, row, p, tracked.commit(row.Partition))
		}
	}
	v.State = firstState(v.Partitions)
	v.SetTimeLags()
}

// classifyRow fills in one row whose offsets are all known.
func (c *classifier) classifyRow(topic *lag.GroupTopicView, row *lag.GroupPartitionView, p *lag.PartitionView, m *commitTracker) {
	s := c.inputs(topic, p, m, c.readUncommitted || topic.ReadUncommitted)
	s.ahead = row.Ahead.OrZero() > 0
	s.recordImplied = m.impliesRecord(&s, p)
	position := s.position()
	if s.found.whole && position < s.lastStable {
		row.Readable = lag.KnownInt(s.found.committed)
		lsoMoved := m.end != 0 && m.end != s.lastStable
		grows := lsoMoved || m.arrivals.steady()
		row.ReadableExpires = s.found.all > maxFollowed && s.recordSeen() && grows
		row.Recordless = s.found.all == 0 && s.lastStable == s.highWatermark
		if s.found.committed == 0 {
			m.fetches.readableFrom = m.fetches.emptyUntil
		}
	}
	tracked := c.partition(topic.Topic, row.Partition)
	setAges(row, &s, c.history(topic.Topic, tracked, position), tracked.readAt, c.tracker.settings.Period)
	next := position
	if readableFrom := m.fetched().readableFrom; readableFrom > position {
		// The oldest readable record lies after the markers, aborted records and gaps.
		noneAborted := s.found.all == s.found.committed && s.found.committed > 0
		if noneAborted || !s.readUncommitted {
			next = readableFrom
		}
		if age, known := tracked.history.age(readableFrom, tracked.readAt, c.tracker.settings.Period); known && row.LSOLagFor.IsKnown() {
			row.LSOLagFor = lag.KnownInt(min(age, row.LSOLagFor.OrZero()))
			if noneAborted {
				row.HWMLagFor = row.LSOLagFor
			}
		}
	}
	row.Empty = uint32(min(max(0, next-max(row.Committed.OrZero(), s.logStart)), math.MaxUint32))
	row.HasUnread = !s.nothingReadable()
	m.setUnread(row.HasUnread || m.awaitsCommitOfGap(&s))
	if topic.Left {
		m.waitWithoutMember()
	}
	if age, known := row.LSOLagFor.Get(); known && c.result.Empty() {
		m.backdate(age)
		if c.tracked.active.IsZero() {
			c.tracked.oldestUnread = max(c.tracked.oldestUnread, age)
		}
	}
	if age, known := row.LSOLagFor.Get(); known && s.hasRecord() {
		m.countUnobserved(age, topic.Expectation.LateAfter)
	}
	row.WaitingFor, row.UnchangedFor = m.waited, m.watched
	row.PausedFor, row.UnassignedFor = m.excused, m.unassigned
	c.hasLongWait = c.hasLongWait || m.waited >= c.tracker.settings.StillAfter
	if c.result.Rhythm.Declared {
		c.applyDeclaration(row, &s)
	}
	row.State, row.Waits, row.RecordSeen = s.state(), s.waitsForTransaction(), s.recordSeen()
	discountMarker(row, &s, m.arrivals, c.tracker.settings.Period)
	row.MayBeAborted = m.mayBeAborted(row, &s)
	row.OnlyAborted = s.found.all > 0 && !row.RecordSeen
	row.Checking = m.fetches != nil && m.fetches.amongAborted(&s) && c.tracker.sweeps >= m.fetches.retry
	row.ReachesEnd, row.StopsShort = m.arrivals.reachesEnd, m.arrivals.stopsShort()
	row.LostNoRecords = s.committed < s.logStart && s.gapWasEmpty
	row.LostRecord = s.gapHeldRecord && !s.gapWasEmpty
	setBlocked(row, m, c.sample.Ended, p.StalledFor)
	if m.end == 0 {
		m.endAtCommit = s.lastStable
	}
	m.end = s.lastStable
	c.learnLastRecord(row, p, m)
}

// applyDeclaration judges a row of a group with a declared interval. Until the tracker has seen the
// group run, the age of its next record shows when the group last ran.
func (c *classifier) applyDeclaration(row *lag.GroupPartitionView, s *stateInputs) {
	age, dated := row.LSOLagFor.Get()
	s.works = s.works || dated && age < c.overall.LateAfter // no commit was seen yet, but no commit is due
	if seenRunning := !c.tracked.active.IsZero(); seenRunning || !c.declared() {
		return
	}
	if row.WaitingFor < c.tracker.settings.StillAfter {
		return // a running group may not have had the time to commit
	}
	if c.declaredJob() { // the job's period may be longer than this process has run
		row.WaitingFor = max(age, row.WaitingFor)
		s.waitedTooLong = row.WaitingFor >= c.overall.LateAfter
		s.idle = false
	}
	s.awaited = true
	c.result.Duty, c.result.Abandoned = c.declaredDuty(), false
}

// inputs applies the sweep's fetches and returns the inputs of a group's state.
func (c *classifier) inputs(topic *lag.GroupTopicView, p *lag.PartitionView, m *commitTracker, readUncommitted bool) stateInputs {
	s := inputsAt(m.committed, p)
	s.unchangedTooLong = m.watched >= topic.Expectation.LateAfter
	s.waitedTooLong = m.waited >= topic.Expectation.LateAfter
	s.unattended = topic.Attendance == lag.Unattended && m.watched >= c.tracker.settings.StillAfter
	m.observeDeletion(&s, topic.Attendance)
	s.gapHeldRecord = m.gapHeldRecord
	waitsForKafka := m.paused && s.unchangedTooLong
	seenWorking := m.works && m.unobserved == 0
	s.works = seenWorking && !waitsForKafka
	s.left = topic.Left
	s.idle, s.awaited, s.empty = c.idle, c.result.Duty.Awaited(), c.result.Empty()
	s.selfAssigned = c.selfAssigned()
	tracked := c.partition(topic.Topic, p.Number)
	s.stalled, s.readUncommitted = tracked.held, readUncommitted

	var fetches []lag.Fetch
	if tracked.fetched {
		fetches = c.sampled(topic.Topic, p.Number).Fetches
	}
	fetched := m.fetched()
	for i := range fetches {
		f, none := &fetches[i], fetched.found(&s).committed == 0
		if !fetched.record(f, &s, c.tracker.sweeps) {
			continue
		}
		if none && f.Committed > 0 {
			fetched.readableFrom = f.From + lag.Offset(f.Empty)
		}
		m.fetches = new(fetched)
	}
	s.found, s.recordAhead = fetched.found(&s), tracked.hasRecordFrom(s.position())
	noRecordInRange := !s.recordSeen() || fetched.amongAborted(&s)
	followsEmptyRange := fetched.covers(&s) && fetched.from <= max(m.committed, fetched.emptyUntil)
	if noRecordInRange && followsEmptyRange {
		m.fetches.emptyUntil = fetched.until
	}
	s.gapWasEmpty = m.fetched().emptyUntil >= s.logStart
	return s
}

// selfAssigned reports whether the group runs without members, as Flink does.
func (c *classifier) selfAssigned() bool {
	if c.ephemeral {
		return false
	}
	neverHadMembers := c.group.ProtocolType == ""
	return neverHadMembers || c.tracked.selfAssigned
}

// partition returns the state of a partition of the view.
func (c *classifier) partition(topic string, number int32) *partitionTracker {
	if c.topicTracker == nil || c.topic != topic {
		c.topic, c.topicTracker = topic, c.tracker.topics[topic]
	}
	return c.topicTracker.partition(number)
}

// sampled returns a partition of the view as the sample has it.
func (c *classifier) sampled(topic string, number int32) *lag.Partition {
	return c.sample.Topics[c.tracker.index[topic]].Partition(number) // the view has the topics of the sample
}

// history returns a partition's history and records the lowest position that needs it.
// The history starts when a group first has a committed offset on the partition.
func (c *classifier) history(topic string, m *partitionTracker, position lag.Offset) *history {
	if m.history == nil {
		m.history = &history{}
		c.view.Skewed += m.history.record(c.sampled(topic, m.number))
	}
	if m.neededIn <= c.tracker.trimmedIn {
		m.needed = position
	}
	m.neededIn, m.needed = c.tracker.sweeps, min(m.needed, position)
	return m.history
}

// setBlocked sets BlockedFor. The timer restarts if it predates the stall, because the
// group may have advanced between sweeps.
func setBlocked(r *lag.GroupPartitionView, m *commitTracker, at time.Time, stalledFor time.Duration) {
	if r.State != lag.StateBlocked {
		m.blocked = nil
		return
	}
	if m.blocked == nil || m.blocked.Before(at.Add(-stalledFor)) {
		m.blocked = new(at)
	}
	r.BlockedFor = lag.KnownInt(at.Sub(*m.blocked))
}

// trackerOf returns the state behind a row, or nil.
func (c *classifier) trackerOf(topic string, row *lag.GroupPartitionView) *commitTracker {
	if !row.Committed.IsKnown() {
		return c.tracked.uncommitted[lag.TopicPartition{Topic: topic, Partition: row.Partition}]
	}
	return c.tracked.commitsOn(topic).commit(row.Partition)
}
