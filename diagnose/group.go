package diagnose

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
	"github.com/lso-exporter/lso-exporter/internal/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Kind is a group's state on a topic (docs/concepts/group-states.md), or a remark that refines
// it.
type Kind string

// The kinds, worst first. The kinds before KindUndetermined make a report HeldBack, and
// KindUndetermined makes a report Unknown. KindUnassigned does either if its topic has a condition on a stop.
const (
	KindAhead        = Kind(lag.StateAhead)
	KindLost         = Kind(lag.StateLost)
	KindBlocked      = Kind(lag.StateBlocked)
	KindPending      = Kind("pending_offset_commit") // an offset commit is in an open transaction
	KindStopped      = Kind(lag.StateStopped)
	KindUndetermined = Kind(lag.StateUndetermined)
	KindSlow         = Kind("slow")       // consuming, and far behind
	KindUnassigned   = Kind("unassigned") // no longer assigned to a member
	KindInactive     = Kind(lag.StateInactive)
	KindEndMarkers   = Kind("end_markers") // caught up; the lag is only markers or aborted records
	KindConsuming    = Kind(lag.StateConsuming)
	KindCaughtUp     = Kind(lag.StateCaughtUp)
	KindShare        = Kind("share") // a share group, which has no committed offsets
)

// Kinds lists all kinds in their order.
func Kinds() []Kind {
	return []Kind{
		KindAhead, KindLost, KindBlocked, KindPending, KindStopped, KindUndetermined,
		KindSlow, KindUnassigned, KindInactive, KindEndMarkers, KindConsuming, KindCaughtUp, KindShare,
	}
}

// healthy reports whether a group keeps up, and needs no remark.
func (k Kind) healthy() bool { return k == KindConsuming || k == KindCaughtUp }

// Group is a finding on one group and the partitions of one topic that share a Kind.
type Group struct {
	Group string `json:"group"`
	Topic string `json:"topic"`
	Kind  Kind   `json:"kind"`

	Type    lag.GroupType `json:"type,omitempty"`
	State   string        `json:"state,omitempty"`
	Members *int          `json:"members,omitempty"`

	// LSOLag and HWMLag are the sums over Partitions. Each is absent if a part is
	// unknown.
	LSOLag *lag.Count `json:"lso_lag,omitempty"`
	HWMLag *lag.Count `json:"hwm_lag,omitempty"`
	// LagSeconds is the age of the oldest unread record, if known.
	LagSeconds *float64 `json:"lag_seconds,omitempty"`

	HeldBack   bool             `json:"held_back"`
	Partitions []GroupPartition `json:"partitions"`

	Headline string   `json:"headline"`
	Meaning  []string `json:"meaning"`
	Remedy   []string `json:"remedy"`
	// Commands belong to the last step of Remedy.
	Commands []string `json:"commands,omitempty"`
	Runbook  string   `json:"runbook,omitempty"`

	unserved    bool // the section on the Kafka fault says all about the entry
	doubtful    bool // the report cannot be Healthy
	waiting     bool // another sweep may settle the state
	beyond      bool // a committed offset is above the HWM, not yet confirmed
	overtaken   bool // a committed offset is below the log start offset, not yet confirmed
	uncommitted bool // the group uses read_uncommitted on this topic
	view        *lag.GroupView
	topic       *lag.GroupTopicView
	// cause is the condition that the entry describes, or nil.
	cause *condition.Condition
	pace  float64
	// mayBeAborted means that transactions write to the entry's partitions, and no record was seen there.
	mayBeAborted bool
}

// GroupPartition holds a group's offsets on one partition.
type GroupPartition struct {
	Partition int32       `json:"partition"`
	Committed *lag.Offset `json:"committed_offset,omitempty"`
	LSOLag    *lag.Count  `json:"lso_lag,omitempty"`
	HWMLag    *lag.Count  `json:"hwm_lag,omitempty"`
	// Readable is the number of records up to the LSO, if they were fetched.
	Readable *lag.Count `json:"readable_records,omitempty"`
	Lost     *lag.Count `json:"lost_offsets,omitempty"`
	Ahead    *lag.Count `json:"ahead_offsets,omitempty"`
	// UnmovedSeconds is how long the group has had records to read without committing.
	UnmovedSeconds float64 `json:"unmoved_seconds,omitempty"`
	// PendingSeconds is how long an offset commit has been in an open transaction.
	PendingSeconds float64 `json:"pending_seconds,omitempty"`

	// Owner is the member that is assigned the partition.
	Owner *Owner `json:"owner,omitempty"`

	idleFor     time.Duration // UnmovedSeconds without the time in which its member worked off another backlog
	onlyAborted bool
}

// Owner is a member of a group.
type Owner struct {
	MemberID   string `json:"member_id"`
	InstanceID string `json:"instance_id,omitempty"`
	ClientID   string `json:"client_id"`
	Host       string `json:"host"`
}

// pointer returns a pointer to a known value, or nil.
func pointer[T any](o lag.Optional[T]) *T {
	if v, known := o.Get(); known {
		return new(v)
	}
	return nil
}

// groups adds the findings on groups.
func (r *reporter) groups() {
	for i := range r.view.Groups {
		g := &r.view.Groups[i]
		if !selected(r.Groups, g.Name) {
			continue
		}
		for t := range g.AllTopics {
			if selected(r.Topics, t.Topic) {
				r.addEntries(g, t, t.Partitions)
				r.addEntries(g, t, t.Uncommitted)
			}
		}
		r.pendingOf(g)
		r.sharesOf(g)
	}
	order := Kinds()
	slices.SortStableFunc(r.report.Groups, func(a, b Group) int {
		return cmp.Or(cmp.Compare(slices.Index(order, a.Kind), slices.Index(order, b.Kind)),
			cmp.Compare(a.Group, b.Group), cmp.Compare(a.Topic, b.Topic))
	})
}

// addEntries adds one entry for each kind among the rows of a group on a topic.
func (r *reporter) addEntries(g *lag.GroupView, t *lag.GroupTopicView, rows []lag.GroupPartitionView) {
	log := r.topics[t.Topic]
	if log == nil || len(rows) == 0 {
		return
	}
	byKind := make(map[Kind]*Group)
	var causes map[*lag.GroupPartitionView]*condition.Condition
	for i := range rows {
		row := &rows[i]
		kind := r.kindOf(g, t, row, history.Partition(log, row.Partition))
		if kind == "" {
			continue
		}
		if kind.healthy() && !r.showsHealthy(row.WaitingFor) { // most rows, and never reported
			continue
		}
		if kind == KindBlocked && r.named[groupOn{g.Name, t.Topic}] { // the blocker's entry already lists the group
			continue
		}
		if causes == nil {
			causes = r.causesOf(g, t)
		}
		f := byKind[kind]
		if f == nil {
			f = newGroup(g, t.Topic, kind)
			f.topic, f.uncommitted = t, g.ReadUncommitted || r.readsUncommitted(g.Name, t)
			byKind[kind] = f
		}
		if c := causes[row]; c != nil && Kind(c.Kind.Name) == kind {
			f.cause, f.HeldBack = c, c.Holds()
		}
		r.addRow(f, t, row)
	}
	for _, kind := range Kinds() {
		if f := byKind[kind]; f != nil && r.worthReporting(f) {
			r.explainGroup(f)
			r.report.Groups = append(r.report.Groups, *f)
		}
	}
}

// causesOf returns the condition behind the state of each partition. These kinds have the names
// of the states. A blocked group is one condition for all partitions with that state.
func (r *reporter) causesOf(g *lag.GroupView, t *lag.GroupTopicView) map[*lag.GroupPartitionView]*condition.Condition {
	causes, subject := make(map[*lag.GroupPartitionView]*condition.Condition), condition.Subject{Group: g.Name, Topic: t.Topic}
	for _, kind := range []*condition.Kind{condition.Stopped, condition.Lost, condition.Ahead} {
		if c := r.judged.Find(kind, subject); c != nil && !c.Excused {
			for _, row := range c.Rows {
				causes[row] = c
			}
		}
	}
	for i := range t.Partitions {
		if row := &t.Partitions[i]; row.State == lag.StateBlocked {
			causes[row] = r.judged.Find(condition.Blocked, subject)
		}
	}
	return causes
}

// newGroup returns an entry without partitions.
func newGroup(g *lag.GroupView, topic string, kind Kind) *Group {
	return &Group{
		Group: g.Name, Topic: topic, Kind: kind, Type: g.Type, State: g.State, Members: pointer(g.Members),
		Partitions: []GroupPartition{}, Meaning: []string{}, Remedy: []string{}, view: g,
	}
}

// worthReporting filters entries. Healthy groups appear only if they were selected.
func (r *reporter) worthReporting(f *Group) bool {
	switch {
	case r.ofProducers():
		return false // blocking transactions have their own entries
	case f.Type == lag.ShareGroup && f.Kind.healthy():
		return false // the group's entry of KindShare has the coordinator's lag
	case f.Kind.healthy(), f.Kind == KindShare:
		return r.showsHealthy(f.waited())
	}
	return true
}

// showsHealthy reports whether a healthy group is listed, given how long its records have waited. A report
// on a topic lists only the readers that could be taken for stopped.
func (r *reporter) showsHealthy(waited time.Duration) bool {
	looksStopped := len(r.Topics) > 0 && waited >= r.StillAfter
	return len(r.Groups) > 0 || looksStopped
}

// kindOf returns a row's state, or a remark that refines it; empty if unknown.
func (r *reporter) kindOf(g *lag.GroupView, t *lag.GroupTopicView, row *lag.GroupPartitionView, p *lag.PartitionView) Kind {
	if row.State == "" || p == nil {
		return ""
	}
	behind, _ := row.LSOLag.Get()
	lagHasOtherCause := p.Below || g.CommitsLastRecord
	switch state := row.State; {
	case t.Left && row.HasUnread, t.Left && state == lag.StateInactive:
		return KindUnassigned
	case state == lag.StateAhead, state == lag.StateLost, state == lag.StateBlocked:
	case beyond(row, p), Kind(state).healthy() && history.MayHaveLost(row):
		return KindUndetermined // the classifier has yet to confirm the state
	case state == lag.StateStopped && row.WaitingFor < r.StillAfter:
		// Only a tracker with a shorter StillAfter than the report's gets here.
		if r.Watch.pace(g.Name, t.Topic, row) > 0 {
			return KindConsuming
		}
		return KindUndetermined
	case state == lag.StateConsuming && r.isSlow(g, t, row, p):
		return KindSlow
	case state == lag.StateCaughtUp && row.OnlyAborted:
		return KindEndMarkers
	case state == lag.StateCaughtUp && behind > 0 && !lagHasOtherCause:
		return KindEndMarkers
	}
	return Kind(row.State)
}

// isSlow reports whether a group's next record is older than its usual delay explains.
func (r *reporter) isSlow(g *lag.GroupView, t *lag.GroupTopicView, row *lag.GroupPartitionView, p *lag.PartitionView) bool {
	late, _ := r.lagFor(g.Name, t, row).Get()
	return late >= r.StillAfter+usualDelay(g, p)
}

// usualDelay is how long a record normally waits for its producer's commit and then
// for the group's.
func usualDelay(g *lag.GroupView, p *lag.PartitionView) time.Duration {
	commit, _ := g.CommitInterval.Get()
	transaction, _ := p.UsualTransaction.Get()
	return commit + transaction
}

// beyond reports whether a committed offset is above the high watermark in this sweep.
func beyond(row *lag.GroupPartitionView, p *lag.PartitionView) bool {
	committed, known := row.Committed.Get()
	hwm, hwmKnown := p.HighWatermark.Get()
	return known && hwmKnown && committed > hwm
}

// lagFor returns the time lag at the group's isolation level.
func (r *reporter) lagFor(group string, t *lag.GroupTopicView, row *lag.GroupPartitionView) lag.Optional[time.Duration] {
	if r.readsUncommitted(group, t) {
		return row.HWMLagFor
	}
	return row.LSOLagFor
}

// waiting lists the groups that have nothing to read because a partition is held.
func (r *reporter) waiting(topic string, p *lag.PartitionView) []string {
	if r.blocked == nil {
		r.blocked = make(map[condition.Subject][]string)
		for i := range r.view.Groups {
			if g := &r.view.Groups[i]; selected(r.Groups, g.Name) {
				r.indexBlocked(g)
			}
		}
	}
	return r.blocked[condition.OfPartition(topic, p.Number)]
}

func (r *reporter) indexBlocked(g *lag.GroupView) {
	for t := range g.AllTopics {
		for i := range t.Partitions {
			if row := &t.Partitions[i]; row.State == lag.StateBlocked {
				partition := condition.OfPartition(t.Topic, row.Partition)
				r.blocked[partition] = append(r.blocked[partition], g.Name)
			}
		}
	}
}

// addRow adds a partition to an entry.
func (r *reporter) addRow(f *Group, t *lag.GroupTopicView, row *lag.GroupPartitionView) {
	p := GroupPartition{
		Partition: row.Partition, Committed: pointer(row.Committed), LSOLag: pointer(row.LSOLag), HWMLag: pointer(row.HWMLag),
		Readable: pointer(row.Readable), UnmovedSeconds: row.WaitingFor.Seconds(), idleFor: row.IdleFor(), onlyAborted: row.OnlyAborted,
	}
	if f.Kind == KindUnassigned {
		p.UnmovedSeconds += row.UnassignedFor.Seconds()
	}
	if lost, known := row.Lost.Get(); known && lost > 0 {
		p.Lost = &lost
	}
	if ahead, known := row.Ahead.Get(); known && ahead > 0 {
		p.Ahead = &ahead
	}
	if m := row.Owner; m != nil {
		p.Owner = &Owner{MemberID: m.ID, InstanceID: m.InstanceID, ClientID: m.ClientID, Host: m.Host}
	}
	if len(f.Partitions) == 0 {
		f.LSOLag, f.HWMLag = new(lag.Count), new(lag.Count)
	}
	f.LSOLag, f.HWMLag = sum(f.LSOLag, p.LSOLag), sum(f.HWMLag, p.HWMLag)
	if late, known := r.lagFor(f.Group, t, row).Get(); known {
		if f.LagSeconds == nil || late.Seconds() > *f.LagSeconds {
			f.LagSeconds = new(late.Seconds())
		}
	}
	f.pace += r.Watch.pace(f.Group, t.Topic, row)
	f.Partitions = append(f.Partitions, p)
	switch f.Kind {
	case KindSlow:
		log := r.partition(t.Topic, row.Partition)
		transactional := log.Below || log.BelowFor > 0
		if transactional && !f.uncommitted && !row.RecordSeen {
			f.mayBeAborted = true
		}
	case KindUndetermined:
		f.beyond = f.beyond || beyond(row, r.partition(t.Topic, row.Partition))
		f.overtaken = f.overtaken || history.MayHaveLost(row)
		// An idle partition without a committed offset is harmless.
		idle := !row.Committed.IsKnown() && !row.HasUnread
		observed := row.WaitingFor
		if idle {
			observed = r.watched()
		}
		f.doubtful = f.doubtful || !idle || observed < r.StillAfter
		f.waiting = f.waiting || observed < r.StillAfter
	case KindUnassigned:
		for _, kind := range []*condition.Kind{condition.Stopped, condition.MayBeStopped} {
			f.doubtful = f.doubtful || r.judged.Find(kind, f.subject()) != nil
			f.HeldBack = f.HeldBack || r.judged.Holds(kind, f.subject())
		}
	case KindInactive, KindLost:
		// A group that the user selected by name is expected to run.
		expectedToRun := len(r.Groups) > 0
		missesRecords := row.HasUnread || f.Kind == KindLost
		if expectedToRun && missesRecords {
			f.doubtful = true
		}
	}
}

// sum returns a + b, or nil if either is nil.
func sum(a, b *lag.Count) *lag.Count {
	if a == nil || b == nil {
		return nil
	}
	s := *a + *b
	return &s
}

// pendingOf adds a group's offset commits in open transactions.
func (r *reporter) pendingOf(g *lag.GroupView) {
	byTopic := make(map[string]*Group)
	for _, c := range g.Pending {
		if r.ofProducers() || !selected(r.Topics, c.Topic) || !r.isPending(g, c) {
			continue
		}
		f := byTopic[c.Topic]
		if f == nil {
			f = newGroup(g, c.Topic, KindPending)
			f.HeldBack, byTopic[c.Topic] = true, f
		}
		f.Partitions = append(f.Partitions, GroupPartition{Partition: c.Partition, PendingSeconds: c.For.Seconds()})
	}
	for _, topic := range slices.Sorted(keys(byTopic)) {
		f := byTopic[topic]
		r.explainPending(f)
		r.report.Groups = append(r.report.Groups, *f)
	}
}

// isPending reports whether a transactional offset commit has been pending for too
// long.
func (r *reporter) isPending(g *lag.GroupView, c lag.PendingCommit) bool {
	subject := condition.OfPartition(c.Topic, c.Partition)
	subject.Group = g.Name
	return r.judged.Holds(condition.PendingCommit, subject)
}

// pendingAmong lists the entry's partitions that have a pending offset commit.
func (r *reporter) pendingAmong(f *Group) []string {
	var list []string
	for _, c := range f.view.Pending {
		samePartition := func(p GroupPartition) bool { return p.Partition == c.Partition }
		if c.Topic == f.Topic && r.isPending(f.view, c) && slices.ContainsFunc(f.Partitions, samePartition) {
			list = append(list, fmt.Sprintf("%s-%d", name(c.Topic), c.Partition))
		}
	}
	return list
}

// offsetsBlocker names the group's partition of __consumer_offsets and, if known, the
// transaction that blocks it.
func (r *reporter) offsetsBlocker(group string) (partition, transaction string) {
	number := r.offsetsPartitionOf(group)
	log := r.partition(offsetsTopic, number)
	if log == nil {
		return "its partition of " + offsetsTopic, ""
	}
	if b := log.Blocker; b != nil && identified(b) {
		t := newTransaction(b)
		transaction = t.subject(nil)
	}
	return fmt.Sprintf("%s-%d", offsetsTopic, number), transaction
}

// identified reports whether a blocker has a transactional ID or a producer ID to name it by.
func identified(b *lag.Blocker) bool { return b.TransactionalID != "" || b.Producer.IsKnown() }

// sharesOf adds a share group's lag as its coordinator reports it.
func (r *reporter) sharesOf(g *lag.GroupView) {
	byTopic := make(map[string]*Group)
	for _, s := range g.Shares {
		lagging, known := s.Lag.Get()
		if !known || !selected(r.Topics, s.Topic) {
			continue
		}
		f := byTopic[s.Topic]
		if f == nil {
			f = newGroup(g, s.Topic, KindShare)
			f.HWMLag = new(lag.Count)
			byTopic[s.Topic] = f
		}
		*f.HWMLag += lagging
		f.Partitions = append(f.Partitions, GroupPartition{Partition: s.Partition, HWMLag: &lagging})
	}
	for _, topic := range slices.Sorted(keys(byTopic)) {
		if f := byTopic[topic]; r.worthReporting(f) {
			r.explainGroup(f)
			r.report.Groups = append(r.report.Groups, *f)
		}
	}
}

// longest returns the maximum of a value in seconds over the entry's partitions.
func (f *Group) longest(of func(*GroupPartition) float64) time.Duration {
	greatest := 0.0
	for i := range f.Partitions {
		greatest = max(greatest, of(&f.Partitions[i]))
	}
	return time.Duration(greatest * float64(time.Second))
}

// unread returns the lag at the group's isolation level and names its upper offset.
func (f *Group) unread() (behind *lag.Count, end string) {
	if f.uncommitted {
		return f.HWMLag, "the high watermark"
	}
	return f.LSOLag, "the last stable offset"
}

// readable returns that lag without the markers and aborted records that fetches have found in it.
func (f *Group) readable() *lag.Count {
	if f.uncommitted {
		return f.HWMLag
	}
	total := new(lag.Count)
	for i := range f.Partitions {
		total = sum(total, cmp.Or(f.Partitions[i].Readable, f.Partitions[i].LSOLag))
	}
	return total
}

// hasReadable reports whether the readable lag is known and above zero.
func (f *Group) hasReadable() bool {
	behind := f.readable()
	return behind != nil && *behind > 0
}

// mayBeOutOfRange reports whether a committed offset is outside the log, which is not yet confirmed.
func (f *Group) mayBeOutOfRange() bool { return f.beyond || f.overtaken }

// part returns the entry with only some of its partitions, for their names and times. It returns nil if none
// is wanted.
func (f *Group) part(wanted func(GroupPartition) bool) *Group {
	if !slices.ContainsFunc(f.Partitions, wanted) {
		return nil
	}
	others := func(p GroupPartition) bool { return !wanted(p) }
	return &Group{Group: f.Group, Topic: f.Topic, Partitions: slices.DeleteFunc(slices.Clone(f.Partitions), others)}
}

// subject returns the subject of the conditions on the entry's group and topic.
func (f *Group) subject() condition.Subject { return condition.Subject{Group: f.Group, Topic: f.Topic} }

// names lists the entry's partitions for a sentence.
func (f *Group) names() string {
	list := make([]string, len(f.Partitions))
	for i, p := range f.Partitions {
		list[i] = fmt.Sprintf("%s-%d", name(f.Topic), p.Partition)
	}
	return enumerate(list)
}
