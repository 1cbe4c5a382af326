package forecast

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	// memory is how long a subject that the views no longer show is kept.
	memory = time.Hour
	// pause is for how long a group that was already far behind keeps its heading after it
	// was seen to stop. It may be restarting, or have a commit interval that is not learned yet.
	pause = 5 * time.Minute
	// maxSkips limits Forecast.Skips.
	maxSkips = 200
)

// Tracker makes the forecasts of one cluster's consecutive views. The zero value is ready.
// It is not safe for concurrent use.
type Tracker struct {
	first    time.Time
	cluster  string
	subjects map[Subject]*subject
}

// subject is the state of a group on a topic.
type subject struct {
	id   lag.TopicID
	seen time.Time
	// By partition number. Only a group that is behind has trends, and growths only with
	// retention.bytes.
	positions []position
	trends    []trend
	growths   map[int32]*growth

	deleted, reset lag.Count
	skips          []Skip // only appended to, because sets share it
}

// Observe applies the next view and returns its forecasts.
func (t *Tracker) Observe(view *lag.View) *Set {
	if cluster, known := view.Cluster.Get(); t.subjects == nil || known && cluster.ID != t.cluster {
		*t = Tracker{first: view.Ended, cluster: cluster.ID, subjects: make(map[Subject]*subject)}
	}
	set := &Set{index: make(map[Subject]*Forecast)}
	var f Forecast
	for i := range view.Groups {
		g := &view.Groups[i]
		for j := range g.Topics {
			topic := topicOf(view, g.Topics[j].Topic)
			if topic == nil {
				continue
			}
			f = Forecast{Subject: Subject{g.Name, topic.Name}, GroupView: g, TopicView: &g.Topics[j]}
			o := observation{view: view, topic: topic, retention: view.Retention[topic.Name], now: view.Ended.Sub(t.first), subject: t.subject(f.Subject, topic.ID)}
			set.Skips = append(set.Skips, o.apply(&f)...)
			if f.Behind || len(f.Skips) > 0 {
				set.index[f.Subject] = new(f)
				set.All = append(set.All, set.index[f.Subject])
			}
		}
	}
	maps.DeleteFunc(t.subjects, func(_ Subject, s *subject) bool { return view.Ended.Sub(s.seen) > memory })
	return set
}

// subject returns a subject's state. A re-created topic keeps only the counters.
func (t *Tracker) subject(key Subject, id lag.TopicID) *subject {
	s := t.subjects[key]
	if s == nil {
		s = &subject{}
		t.subjects[key] = s
	}
	if id != (lag.TopicID{}) && id != s.id {
		s.id, s.positions, s.trends, s.growths, s.skips = id, nil, nil, nil, nil
	}
	return s
}

// grown returns a list with at least n elements, and no spare capacity.
func grown[T any](list []T, n int) []T {
	if len(list) >= n {
		return list
	}
	return append(make([]T, 0, n), list...)[:n]
}

// An observation is one subject in one view.
type observation struct {
	*subject
	view      *lag.View
	topic     *lag.TopicView
	retention lag.Retention
	now       time.Duration         // since the tracker's first view
	size      lag.Optional[float64] // in bytes per offset, once it was needed
	lagging   bool                  // some partition does not catch up
}

// apply fills in a forecast and returns the new skips.
func (o *observation) apply(f *Forecast) (skips []Skip) {
	rows, interval, complete := f.TopicView.Partitions, value(f.GroupView.CommitInterval), true
	o.seen = o.view.Ended
	if len(rows) > 0 {
		o.positions = grown(o.positions, int(rows[len(rows)-1].Partition)+1)
	}
	at := pace{
		now: 1 + uint32(max(0, o.now)/time.Second), period: o.view.Period.Seconds(), interval: interval.Seconds(),
		ordered: !o.view.Coverage.Scoped && !slices.Contains(o.view.Coverage.Disabled, "offsets"),
		purges:  strings.HasSuffix(f.Topic, "-repartition") && strings.HasPrefix(f.Topic, f.Group), // Kafka Streams
	}
	for i := range rows {
		row, p := &rows[i], partitionOf(o.topic, rows[i].Partition)
		if p == nil || row.State == "" || !row.HWMLag.IsKnown() {
			complete = false
			continue
		}
		before, rewound := len(skips), value(row.Committed) < o.positions[row.Partition].committed
		from, deleted, reset := o.positions[row.Partition].observe(row, value(p.LogStart), &at)
		// Without the policy "delete", only compaction can have removed them.
		if deleted > from && (o.retention.Deletes || !o.retention.Read) {
			skips = append(skips, Skip{o.view.Ended, f.Group, f.Topic, row.Partition, Deleted, from, deleted})
			o.deleted += lag.Count(deleted - from)
			if reset {
				skips = append(skips, Skip{o.view.Ended, f.Group, f.Topic, row.Partition, Reset, deleted, value(row.Committed)})
				o.reset += lag.Count(value(row.Committed) - deleted)
			}
		}
		o.follow(f, row, interval+value(p.UsualTransaction), rewound || len(skips) > before)
	}
	o.skips = append(o.skips, skips...)
	o.skips = o.skips[max(0, len(o.skips)-maxSkips):]
	f.Deleted, f.Reset, f.Skips = o.deleted, o.reset, o.skips
	o.conclude(f, complete)
	return skips
}

// follow adds a partition to the forecast, if the group is behind on it.
func (o *observation) follow(f *Forecast, row *lag.GroupPartitionView, cycle time.Duration, jumped bool) {
	isBehind := behind(row)
	if !isBehind && (int(row.Partition) >= len(o.trends) || !o.trends[row.Partition].followed) {
		return
	}
	o.trends = grown(o.trends, len(o.positions))
	t, r := &o.trends[row.Partition], rhythmOf(o.view.Period, cycle)
	recordAge, aged := age(row).Get()
	now := reading{ticksOf(o.now), uint32(value(row.Committed)), minima{saturated(value(row.HWMLag) + value(row.Lost)), ticksOf(recordAge)}}
	switch {
	case !isBehind && (!row.HasUnread || aged && now.age <= 2*r.period || !drained(t.from, t.last, r)):
		*t = trend{} // a group that catches up was followed to the end
		return
	case !t.followed:
		*t = newTrend(now)
	case stuck(row):
		t.restart(now)
		t.previous, t.window, t.rises = minima{}, minima{}, 0 // a stop is not slowness
	case jumped:
		t.restart(now)
	}
	if aged || stuck(row) {
		t.observe(now, r)
	}
	p := Partition{Row: row, Heading: Stuck}
	if isBehind {
		o.setDeadlines(f, &p, r)
	}
	switch {
	case !stuck(row):
		t.moving = t.heading(now.at, r)
		p.Heading, p.CatchUp, p.FallingFor = t.moving, t.catchUp(now.at, r), t.fallingFor(now.at, r)
	case row.State == lag.StateStopped && row.WaitingFor < min(pauseOf(&p, t.moving), recordAge/2, o.now-3*o.view.Period):
		p.Heading = t.moving
	}
	o.add(f, &p)
}

// pauseOf returns for how long a stopped group keeps its heading. One that was not catching up
// may use only a part of its time left. That cannot apply to a replay, which starts with none.
func pauseOf(p *Partition, heading Heading) time.Duration {
	if left, known := lower(lower(lag.Optional[time.Duration]{}, p.ByTime), p.BySize).Get(); known && heading >= Holding {
		return min(pause, left/3)
	}
	return pause
}

func (o *observation) setDeadlines(f *Forecast, p *Partition, r rhythm) {
	var why Reason
	if p.ByTime, why = byTime(o.view, &o.retention, p.Row); why != "" {
		f.NoHeadroom = why
	}
	// Log directories hold only the local part of a tiered topic.
	limit, limited := o.retention.Bytes.Get()
	if !limited || !o.retention.Read || !o.retention.Deletes || o.retention.Tiered || len(o.view.Storage.LogDirs) == 0 {
		return
	}
	if !o.size.IsKnown() {
		o.size = lag.Known(bytesPerOffset(o.view, o.topic))
	}
	if o.growths == nil {
		o.growths = make(map[int32]*growth)
	}
	number := p.Row.Partition
	now := end{ticksOf(o.now), value(partitionOf(o.topic, number).HighWatermark)}
	if o.growths[number] == nil {
		o.growths[number] = &growth{now, now}
	}
	p.BySize = bySize(limit, value(o.size), o.growths[number].observe(now, r), p.Row)
}

// add includes a partition in the values of the topic.
func (o *observation) add(f *Forecast, p *Partition) {
	f.Behind, f.Waiting = true, f.Waiting || p.Row.State == lag.StateStopped || p.Row.State == lag.StateBlocked
	f.Headroom, f.SizeHeadroom = lower(f.Headroom, p.ByTime), lower(f.SizeHeadroom, p.BySize)
	f.CatchUp, o.lagging = lag.Known(max(value(f.CatchUp), value(p.CatchUp))), o.lagging || !p.CatchUp.IsKnown()
	halfUsed := func(d lag.Optional[Deadline]) bool { return d.IsKnown() && value(d).Left <= value(d).Of/2 }
	if p.FallingFor > 0 || halfUsed(p.ByTime) || halfUsed(p.BySize) {
		f.Notable = append(f.Notable, *p)
	}
}

// conclude removes the values that lack a partition, because they would be too optimistic.
func (o *observation) conclude(f *Forecast, complete bool) {
	var unknown lag.Optional[time.Duration]
	switch {
	case !f.Behind && complete:
		o.trends, o.growths = nil, nil
	case f.Behind && !complete:
		f.NoHeadroom, f.SizeHeadroom = Incomplete, unknown
	}
	if f.NoHeadroom != "" {
		f.Headroom = unknown
	}
	if o.lagging || !complete {
		f.CatchUp = unknown
	}
}
