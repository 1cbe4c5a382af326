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
	id        lag.TopicID
	seen      time.Time
	positions []position       // like GroupTopicView.Partitions
	trends    map[int32]*trend // of the partitions on which it is behind

	deleted, reset lag.Count
	skips          []Skip // only appended to, because sets share it
}

// Observe applies the next view and returns its forecasts.
func (t *Tracker) Observe(view *lag.View) *Set {
	if cluster, known := view.Cluster.Get(); t.subjects == nil || known && cluster.ID != t.cluster {
		*t = Tracker{first: view.Ended, cluster: cluster.ID, subjects: make(map[Subject]*subject)}
	}
	set := &Set{index: make(map[Subject]*Forecast)}
	for i := range view.Groups {
		g := &view.Groups[i]
		for j := range g.Topics {
			topic := topicOf(view, g.Topics[j].Topic)
			if topic == nil {
				continue
			}
			f := Forecast{Subject: Subject{g.Name, topic.Name}, GroupView: g, TopicView: &g.Topics[j]}
			o := observation{view: view, topic: topic, retention: view.Retention[topic.Name], now: view.Ended.Sub(t.first), subject: t.subject(f.Subject, topic.ID)}
			set.Skips = append(set.Skips, o.apply(&f)...)
			if len(f.Behind)+len(f.Skips) > 0 {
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
		s.id, s.positions, s.trends, s.skips = id, nil, nil, nil
	}
	return s
}

// align makes the positions match some rows, keeping existing entries.
func (s *subject) align(rows []lag.GroupPartitionView) {
	same := len(rows) == len(s.positions)
	for i := 0; same && i < len(rows); i++ {
		same = rows[i].Partition == s.positions[i].number
	}
	if same {
		return
	}
	aligned := make([]position, len(rows))
	for i := range rows {
		aligned[i].number = rows[i].Partition
		if j, found := slices.BinarySearchFunc(s.positions, rows[i].Partition, func(p position, n int32) int { return int(p.number) - int(n) }); found {
			aligned[i] = s.positions[j]
		}
	}
	s.positions, s.trends = aligned, nil
}

// An observation is one subject in one view.
type observation struct {
	*subject
	view      *lag.View
	topic     *lag.TopicView
	retention lag.Retention
	now       time.Duration // since the tracker's first view
	size      lag.Optional[float64]
}

// apply fills in a forecast and returns the new skips.
func (o *observation) apply(f *Forecast) (skips []Skip) {
	rows, interval, complete := f.TopicView.Partitions, value(f.GroupView.CommitInterval), true
	o.seen = o.view.Ended
	o.align(rows)
	at := pace{
		now: uint32(max(0, o.now) / time.Second), period: o.view.Period.Seconds(), interval: interval.Seconds(),
		ordered: !o.view.Coverage.Scoped && !slices.Contains(o.view.Coverage.Disabled, "offsets"),
		purges:  strings.HasSuffix(f.Topic, "-repartition") && strings.HasPrefix(f.Topic, f.Group), // Kafka Streams
	}
	for i := range rows {
		row, p := &rows[i], partitionOf(o.topic, rows[i].Partition)
		if p == nil || row.State == "" || !row.HWMLag.IsKnown() {
			complete = false
			continue
		}
		before, rewound := len(skips), value(row.Committed) < o.positions[i].committed
		from, deleted, reset := o.positions[i].observe(row, value(p.LogStart), &at)
		// Without the policy "delete", only compaction can have removed them.
		if deleted > from && (o.retention.Deletes || !o.retention.Read) {
			skips = append(skips, Skip{o.view.Ended, f.Group, f.Topic, row.Partition, Deleted, from, deleted})
			o.deleted += lag.Count(deleted - from)
			if reset {
				skips = append(skips, Skip{o.view.Ended, f.Group, f.Topic, row.Partition, Reset, deleted, value(row.Committed)})
				o.reset += lag.Count(value(row.Committed) - deleted)
			}
		}
		o.follow(f, row, rhythm{o.view.Period, interval + value(p.UsualTransaction)}, rewound || len(skips) > before)
	}
	o.skips = append(o.skips, skips...)
	o.skips = o.skips[max(0, len(o.skips)-maxSkips):]
	f.Deleted, f.Reset, f.Skips = o.deleted, o.reset, o.skips
	f.sum(complete)
	return skips
}

// follow adds a partition to the forecast, if the group is behind on it.
func (o *observation) follow(f *Forecast, row *lag.GroupPartitionView, r rhythm, jumped bool) {
	t, isBehind := o.trends[row.Partition], behind(row)
	recordAge, aged := age(row).Get()
	now := reading{o.now, value(row.Committed), value(row.HWMLag) + value(row.Lost), recordAge}
	// A group that catches up is followed to the end.
	if !isBehind && (t == nil || !row.HasUnread || aged && (recordAge <= 2*r.period || !t.catchUp(o.now, r).IsKnown())) {
		delete(o.trends, row.Partition)
		return
	}
	if t == nil {
		if t = newTrend(now); o.trends == nil {
			o.trends = make(map[int32]*trend)
		}
		o.trends[row.Partition] = t
	}
	if jumped || stuck(row) {
		t.restart(now)
	}
	if aged || stuck(row) {
		t.observe(now, r)
	}
	p := Partition{Row: row, Heading: Stuck}
	switch {
	case !stuck(row):
		t.moving = t.heading(o.now, r)
		p.Heading, p.CatchUp, p.FallingFor = t.moving, t.catchUp(o.now, r), t.fallingFor(o.now, r)
	case row.State == lag.StateStopped && row.WaitingFor < min(pause, recordAge/2, o.now-3*r.period):
		p.Heading = t.moving
	}
	if isBehind {
		o.setDeadlines(f, &p, t.produceRate(now))
	}
	f.Behind = append(f.Behind, p)
}

func (o *observation) setDeadlines(f *Forecast, p *Partition, produceRate float64) {
	var why Reason
	if p.ByTime, why = byTime(o.view, &o.retention, p.Row); why != "" {
		f.NoHeadroom = why
	}
	// Log directories hold only the local part of a tiered topic.
	if limit, limited := o.retention.Bytes.Get(); limited && o.retention.Read && o.retention.Deletes && !o.retention.Tiered {
		if !o.size.IsKnown() {
			o.size = lag.Known(bytesPerOffset(o.view, o.topic))
		}
		p.BySize = bySize(limit, value(o.size), produceRate, p.Row)
	}
}

// sum sets the values of the topic. One that lacks a partition would be too optimistic.
func (f *Forecast) sum(complete bool) {
	if len(f.Behind) == 0 {
		return
	}
	if !complete {
		f.NoHeadroom = Incomplete
		return
	}
	var longest time.Duration
	draining := true
	for i := range f.Behind {
		p := &f.Behind[i]
		if f.NoHeadroom == "" {
			f.Headroom = lower(f.Headroom, p.ByTime)
		}
		f.SizeHeadroom = lower(f.SizeHeadroom, p.BySize)
		longest, draining = max(longest, value(p.CatchUp)), draining && p.CatchUp.IsKnown()
	}
	if draining {
		f.CatchUp = lag.Known(longest)
	}
}
