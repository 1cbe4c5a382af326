package condition

import (
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
)

const (
	sweepInterval = 10 * time.Second
	alertAfter    = 5 * time.Minute
	never         = time.Duration(-1)
	minute, hour  = time.Minute, time.Hour
)

var (
	origin = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	reader = Subject{Group: "g", Topic: "t"}
)

// consumer is group g on topic t, with a real tracker of views. Its behaviour sets the fields
// before each sweep.
type consumer struct {
	*partition // the first one
	partitions []*partition
	now        time.Duration
	members    int
	kind       lag.GroupType
	topicID    byte
	retention  lag.Retention
	backdated  time.Duration // how much older the timestamps are than the records
	deleted    bool          // the group does not exist
	denied     bool          // the exporter lacks the Read ACL
	view       *lag.View     // of the last sweep
}

// partition is a log in which every offset is a record, and the group's place in it.
type partition struct {
	start, committed, end lag.Offset
	owner                 int // the index of a member, or nobody
	offline, noCommit     bool
	arrivals              []time.Duration // by offset
}

const nobody = -1

// on returns a partition, and creates it if necessary.
func (c *consumer) on(number int) *partition {
	for len(c.partitions) <= number {
		c.partitions = append(c.partitions, &partition{})
	}
	return c.partitions[number]
}

func (c *consumer) every(period time.Duration) bool { return c.now%period == 0 }

// catchUp commits everything.
func (p *partition) catchUp() { p.committed = p.end }

// read commits up to n more records.
func (p *partition) read(n lag.Offset) { p.committed = min(p.end, p.committed+n) }

// runs is a job that has a member for two minutes of each period.
func (c *consumer) runs(period time.Duration) {
	c.members = 0
	if c.now%period < 2*time.Minute {
		c.members = 1
		c.catchUp()
	}
}

// sample returns what a sweep reads.
func (c *consumer) sample(tracker *tracker.Tracker) lag.Sample {
	at := origin.Add(c.now)
	read := func(o lag.Offset) lag.Reading {
		return lag.Reading{Offset: o, Within: &lag.Window{Sent: at, Answered: at}}
	}
	topic, retention := lag.Topic{Name: "t", ID: lag.TopicID{1, c.topicID}}, c.retention
	retention.Stamps = make(map[int32][]lag.Stamp)
	for i, p := range c.partitions {
		for len(p.arrivals) < int(p.end) {
			p.arrivals = append(p.arrivals, c.now)
		}
		sampled := lag.Partition{Number: int32(i), LogStart: read(p.start), HighWatermark: read(p.end), LastStable: read(p.end), LogEnd: read(p.end)}
		if p.offline {
			sampled = lag.Partition{Number: int32(i), Leader: lag.NoBroker}
		}
		topic.Partitions = append(topic.Partitions, sampled)
		if next := max(p.start, p.committed); next < p.end {
			retention.Stamps[int32(i)] = []lag.Stamp{{Offset: next, Timestamp: lag.KnownInt(origin.Add(p.arrivals[next] - c.backdated).UnixMilli())}}
		}
	}
	s := lag.Sample{Started: at, Ended: at, Cluster: lag.Known(lag.Cluster{}), Topics: []lag.Topic{topic}, Retention: map[string]lag.Retention{"t": retention}}
	if !c.deleted {
		s.Groups = []lag.Group{c.group()}
	}
	for _, f := range tracker.WantFetches(&s) {
		end, sampled := c.partitions[f.Partition].end, &topic.Partitions[f.Partition]
		fetch := lag.Fetch{From: f.From, Until: end, Committed: lag.Count(end - f.From), All: lag.Count(end - f.From)}
		if c.denied {
			fetch = lag.Fetch{From: f.From, Until: f.From, Failed: lag.MissUnauthorized}
		}
		sampled.Fetches = append(sampled.Fetches, fetch)
	}
	for _, want := range tracker.SearchDates(&s)(&s) {
		sampled := &topic.Partitions[want.Partition]
		sampled.Datings = append(sampled.Datings, c.partitions[want.Partition].date(want.Timestamp))
	}
	return s
}

// date returns the first record that arrived at a time or later.
func (p *partition) date(asked time.Time) lag.Dating {
	i, _ := slices.BinarySearch(p.arrivals, asked.Sub(origin))
	if i = max(i, int(p.start)); i < int(p.end) {
		return lag.Dating{Asked: asked, Offset: lag.KnownInt(lag.Offset(i)), Dated: origin.Add(p.arrivals[i])}
	}
	return lag.Dating{Asked: asked}
}

func (c *consumer) group() lag.Group {
	g := lag.Group{Name: "g", Type: c.kind, ProtocolType: "consumer", Members: lag.KnownInt(c.members)}
	for i := range c.members {
		g.MemberList = append(g.MemberList, lag.Member{ClientID: fmt.Sprint("pod-", i), Host: fmt.Sprint("/10.0.0.", i)})
	}
	commits, shares, assigned := lag.TopicCommits{Topic: "t"}, lag.TopicShares{Topic: "t"}, lag.TopicAssignment{Topic: "t"}
	for i, p := range c.partitions {
		if !p.noCommit {
			commits.Partitions = append(commits.Partitions, lag.Commit{Partition: int32(i), Offset: lag.KnownInt(p.committed)})
			shares.Partitions = append(shares.Partitions, lag.SharePartition{Partition: int32(i), Start: lag.KnownInt(p.committed)})
		}
		if p.owner != nobody && p.owner < c.members {
			assigned.Partitions = append(assigned.Partitions, lag.AssignedPartition{Partition: int32(i), Member: p.owner})
		}
	}
	g.Assignment = lag.Known(slices.DeleteFunc([]lag.TopicAssignment{assigned}, func(a lag.TopicAssignment) bool { return a.Partitions == nil }))
	if c.kind == lag.ShareGroup {
		g.Shares = lag.Known([]lag.TopicShares{shares})
	} else {
		g.CommitsRead = true
		g.Commits = slices.DeleteFunc([]lag.TopicCommits{commits}, func(t lag.TopicCommits) bool { return t.Partitions == nil })
	}
	return g
}

// run is a consumer's behaviour for some time, and the exporter's configuration.
type run struct {
	length    time.Duration
	settings  lag.Policy
	objective Objective
	behave    func(*consumer)
	coverage  lag.Coverage
}

// each passes the judgement of each sweep to a function, and returns the last one.
func (r run) each(see func(now time.Duration, set *Set)) (set *Set) {
	views := tracker.New(lag.Settings{Period: sweepInterval, Policy: r.settings})
	conditions := NewTracker(Policy{StoppedAlertsAfter: alertAfter, CommitsLastRecord: r.settings.CommitsLastRecord,
		GroupSeen: 24 * hour, Objective: func(string) Objective { return r.objective }})
	c := &consumer{members: 1}
	for c.partition = c.on(0); c.now <= r.length; c.now += sweepInterval {
		r.behave(c)
		sample := c.sample(views)
		sample.Coverage = r.coverage
		c.view = views.Observe(sample)
		set = conditions.Judge(c.view)
		see(c.now, set)
	}
	return set
}

func (r run) last() *Set { return r.each(func(time.Duration, *Set) {}) }

// due reports whether rules without a memory would alert.
func due(set *Set, k *Kind) bool {
	c := set.Find(k, reader)
	return c != nil && c.Due()
}

// spans are the times in which something held, in whole minutes.
type spans [][2]int

func (s *spans) add(now time.Duration) {
	if minute, n := int(now/time.Minute), len(*s); n > 0 && (*s)[n-1][1] >= minute-1 {
		(*s)[n-1][1] = minute
	} else {
		*s = append(*s, [2]int{minute, minute})
	}
}
