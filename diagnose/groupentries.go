package diagnose

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// groups adds the findings on groups.
func (r *reporter) groups() {
	for i := range r.view.Groups {
		g := &r.view.Groups[i]
		for t := range g.AllTopics {
			if r.selected.HasGroupOn(g.Name, t.Topic) {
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

// countGroups counts the groups that have a wanted entry.
func (r *reporter) countGroups(wanted func(*Group) bool) int {
	groups := make(map[string]bool)
	for i := range r.report.Groups {
		if g := &r.report.Groups[i]; wanted(g) {
			groups[g.Group] = true
		}
	}
	return len(groups)
}

// addEntries adds one entry for each kind among the rows of a group on a topic.
func (r *reporter) addEntries(g *lag.GroupView, t *lag.GroupTopicView, rows []lag.GroupPartitionView) {
	log := r.view.Topic(t.Topic)
	if log == nil || len(rows) == 0 {
		return
	}
	byKind := make(map[Kind]*Group)
	var causes map[*lag.GroupPartitionView]*condition.Condition
	for i := range rows {
		row := &rows[i]
		kind := r.kindOf(g, t, row, log.Partition(row.Partition))
		if kind == "" {
			continue
		}
		if kind.healthy() && !r.showsHealthy(g.Name, row.WaitingFor) { // most rows, and never reported
			continue
		}
		if r.listedAsBlocked(g.Name, t.Topic, row, kind) {
			continue
		}
		if causes == nil {
			causes = r.causesOf(g, t)
		}
		f := byKind[kind]
		if f == nil {
			f = r.newGroup(g, t.Topic, kind)
			f.topic, f.uncommitted = t, g.ReadUncommitted || r.readsUncommitted(g.Name, t)
			f.RelievedBy = t.RelievedBy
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
			if holder := r.view.Group(f.RelievedBy); f.Kind == KindIdle && holder != nil && holder.Empty() {
				f.Headline += ", which has no members"
			}
			r.report.Groups = append(r.report.Groups, *f)
		}
	}
}

// listedAsBlocked reports whether a transaction's entry already says all about a row.
func (r *reporter) listedAsBlocked(group, topic string, row *lag.GroupPartitionView, kind Kind) bool {
	if !r.named[groupOn{group, topic}] {
		return false
	}
	if row.Committed.IsKnown() {
		return kind == KindBlocked
	}
	return slices.Contains(r.waiting(topic, r.partition(topic, row.Partition)), group)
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

// worthReporting filters entries. Healthy groups appear only if they were selected.
func (r *reporter) worthReporting(f *Group) bool {
	switch {
	case f.Type == lag.ShareGroup && f.Kind.healthy():
		return false // the group's entry of KindShare has the coordinator's lag
	case f.Kind.healthy(), f.Kind == KindShare:
		return r.showsHealthy(f.Group, f.waited())
	}
	return true
}

// showsHealthy reports whether a healthy group is listed, given how long its records have waited. A report
// on a topic lists only the readers that could be taken for stopped.
func (r *reporter) showsHealthy(group string, waited time.Duration) bool {
	looksStopped := len(r.Topics) > 0 && waited >= r.StillAfter
	return r.selected.NamesGroup(group) || looksStopped
}

// addRow adds a partition to an entry.
func (r *reporter) addRow(f *Group, t *lag.GroupTopicView, row *lag.GroupPartitionView) {
	p := GroupPartition{
		Partition: row.Partition, Committed: row.Committed.Pointer(), LSOLag: row.LSOLag.Pointer(), HWMLag: row.HWMLag.Pointer(),
		Readable: row.Readable.Pointer(), UnmovedSeconds: row.WaitingFor.Seconds(), idleFor: row.IdleFor(), onlyAborted: row.OnlyAborted,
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
		f.waiting = f.waiting || observed < r.StillAfter || r.excusedUntil(f.Group, t.Topic) > 0
	case KindUnassigned:
		for _, kind := range []*condition.Kind{condition.Stopped, condition.MayBeStopped} {
			f.doubtful = f.doubtful || r.judged.Find(kind, f.subject()) != nil
			f.HeldBack = f.HeldBack || r.judged.Holds(kind, f.subject())
		}
	case KindInactive, KindLost:
		// A group that the user selected by name is expected to run.
		expectedToRun := r.selected.NamesGroup(f.Group)
		missesRecords := row.HasUnread || f.Kind == KindLost
		if expectedToRun && missesRecords {
			f.doubtful = true
		}
	}
}

// sharesOf adds a share group's lag as its coordinator reports it.
func (r *reporter) sharesOf(g *lag.GroupView) {
	byTopic := make(map[string]*Group)
	for _, s := range g.Shares {
		lagging, known := s.Lag.Get()
		if !known || !r.selected.HasGroupOn(g.Name, s.Topic) {
			continue
		}
		f := byTopic[s.Topic]
		if f == nil {
			f = r.newGroup(g, s.Topic, KindShare)
			f.HWMLag = new(lag.Count)
			byTopic[s.Topic] = f
		}
		*f.HWMLag += lagging
		f.Partitions = append(f.Partitions, GroupPartition{Partition: s.Partition, HWMLag: &lagging})
	}
	for _, topic := range slices.Sorted(maps.Keys(byTopic)) {
		if f := byTopic[topic]; r.worthReporting(f) {
			r.explainGroup(f)
			r.report.Groups = append(r.report.Groups, *f)
		}
	}
}
