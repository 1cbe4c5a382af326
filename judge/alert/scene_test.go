package alert

import (
	"fmt"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
)

const sweepInterval = 10 * time.Second

var origin = time.Date(2026, 1, 1, 10, 0, 0, 0, time.UTC)

// A scene is the group billing on the two partitions of orders, and a transaction on sessions-0. Its
// views come from real trackers, except for that transaction.
type scene struct {
	now time.Duration

	end, committed [2]lag.Offset
	members        int
	protocol       string
	retention      time.Duration // of orders; 0 for unknown
	arrivals       []time.Duration

	// blocker has held sessions-0 at offset 7 since began. It is nil if nothing does.
	blocker     *lag.Blocker
	application string
	began       time.Duration

	// The faults of a sweep.
	failed, ordersOffline, sessionsOffline, groupMissing, incomplete bool

	// amend changes each view, if it is set.
	amend func(*lag.View)

	policy     condition.Policy
	views      *tracker.Tracker
	conditions *condition.Tracker
	alerts     *Tracker
	set        *Set
}

var options = Options{
	Address: "10.0.0.9:10308", Connection: []string{"--bootstrap-server=kafka:9092"}, KeepFiring: 5 * time.Minute, ReadsOutcomes: true,
	Pod: "billing-0", InPod: func(m lag.Member) bool { return m.Host == "/10.0.0.9" },
}

func newScene() *scene {
	s := &scene{members: 1, protocol: "consumer", views: tracker.New(lag.Settings{Period: sweepInterval}), alerts: NewTracker(options)}
	s.policy.Objective = func(string) condition.Objective {
		return condition.Objective{Offsets: 100_000, Age: 10 * time.Minute, Name: "the objective"}
	}
	s.conditions = condition.NewTracker(s.policy)
	return s
}

// working returns a scene in which the exporter has learned that the group is prompt.
func working() *scene {
	s := newScene()
	s.run(20*time.Minute, s.catchUp)
	return s
}

func (s *scene) catchUp() { s.committed = s.end }

// run sweeps for a time. Before each sweep, every partition of orders gets ten records and then the steps run.
func (s *scene) run(length time.Duration, steps ...func()) {
	for end := s.now + length; s.now < end; {
		s.now += sweepInterval
		s.arrivals = append(s.arrivals, s.now)
		s.end[0], s.end[1] = s.end[0]+10, s.end[1]+10
		for _, step := range steps {
			step()
		}
		view := s.view()
		if s.amend != nil {
			s.amend(view)
		}
		s.set = s.alerts.Decide(view, s.conditions.Judge(view))
	}
}

// open begins a transaction of an application. timeout is 0 for none.
func (s *scene) open(application string, verdict lag.Verdict, timeout time.Duration) {
	s.application, s.began = application, s.now
	s.blocker = &lag.Blocker{
		Verdict: verdict, Reason: lag.ReasonNone, TransactionalID: application + "-0-27", Coordinator: 1, AgeSource: lag.AgeByCoordinator,
		Producer: lag.Known(lag.Producer{ID: 13, Epoch: 2, Start: lag.KnownInt[lag.Offset](7)}),
	}
	if timeout > 0 {
		s.blocker.Timeout, s.blocker.Deadline = lag.KnownInt(timeout), lag.Known(origin.Add(s.now+timeout))
	}
}

func (s *scene) view() *lag.View {
	at := origin.Add(s.now)
	if s.failed {
		return &lag.View{Started: at, Ended: at, Period: sweepInterval, Failure: "no broker reachable"}
	}
	view := s.views.Observe(s.sample(at))
	held := lag.PartitionView{LastStable: lag.KnownInt[lag.Offset](9), HighWatermark: lag.KnownInt[lag.Offset](9)}
	switch {
	case s.sessionsOffline:
		held = lag.PartitionView{}
	case s.blocker != nil:
		blocker := *s.blocker
		blocker.Age = s.now - s.began
		held.LastStable, held.Below, held.StalledFor, held.Blocker, held.Application = lag.KnownInt[lag.Offset](7), true, blocker.Age, &blocker, s.application
	}
	view.Topics = append(view.Topics, lag.TopicView{Name: "sessions", Partitions: []lag.PartitionView{held}})
	if s.incomplete || s.ordersOffline || s.sessionsOffline {
		view.Missed = append(view.Missed, lag.Miss{Kind: lag.MissTimeout})
	}
	return view
}

func (s *scene) sample(at time.Time) lag.Sample {
	read := func(o lag.Offset) lag.Reading {
		return lag.Reading{Offset: o, Within: &lag.Window{Sent: at, Answered: at}}
	}
	topic, commits, assigned := lag.Topic{Name: "orders", ID: lag.TopicID{1}}, lag.TopicCommits{Topic: "orders"}, lag.TopicAssignment{Topic: "orders"}
	retention := lag.Retention{Read: s.retention > 0, Deletes: true, Time: lag.KnownInt(s.retention), Stamps: make(map[int32][]lag.Stamp)}
	for n := range int32(len(s.end)) {
		end, next := read(s.end[n]), s.committed[n]
		p := lag.Partition{Number: n, LogStart: read(0), HighWatermark: end, LastStable: end, LogEnd: end}
		if s.ordersOffline {
			p = lag.Partition{Number: n, Leader: lag.NoBroker}
		}
		topic.Partitions = append(topic.Partitions, p)
		commits.Partitions = append(commits.Partitions, lag.Commit{Partition: n, Offset: lag.KnownInt(next)})
		assigned.Partitions = append(assigned.Partitions, lag.AssignedPartition{Partition: n})
		if next < s.end[n] {
			retention.Stamps[n] = []lag.Stamp{{Offset: next, Timestamp: lag.KnownInt(origin.Add(s.arrivals[next/10]).UnixMilli())}}
		}
	}
	g := lag.Group{Name: "billing", ProtocolType: s.protocol, Members: lag.KnownInt(s.members), CommitsRead: true, Commits: []lag.TopicCommits{commits}}
	g.Assignment = lag.Known([]lag.TopicAssignment{})
	if s.members > 0 {
		g.MemberList, g.Assignment = []lag.Member{{ID: "m", ClientID: "worker", Host: "/10.0.0.9"}}, lag.Known([]lag.TopicAssignment{assigned})
	}
	sample := lag.Sample{Started: at, Ended: at, Cluster: lag.Known(lag.Cluster{}), Topics: []lag.Topic{topic}, Retention: map[string]lag.Retention{"orders": retention}}
	if !s.groupMissing {
		sample.Groups = []lag.Group{g}
	}
	if s.incomplete {
		sample.Missed = []lag.Miss{{Kind: lag.MissNoCoordinator}}
	}
	for _, f := range s.views.WantFetches(&sample) {
		records, p := lag.Count(s.end[f.Partition]-f.From), &topic.Partitions[f.Partition]
		p.Fetches = append(p.Fetches, lag.Fetch{From: f.From, Until: s.end[f.Partition], Committed: records, All: records})
	}
	return sample
}

// sessions returns the topic of a scene's transaction.
func sessions(v *lag.View) *lag.TopicView { return &v.Topics[1] }

// states lists the alerts of the last sweep, most urgent first.
func (s *scene) states() string {
	var all []string
	for _, a := range s.set.All {
		all = append(all, fmt.Sprint(strings.TrimPrefix(a.Name, "Kafka"), " ", a.State))
	}
	return strings.Join(all, ", ")
}

// find returns the alert of a kind, or the zero value.
func (s *scene) find(k *condition.Kind) Alert {
	for _, a := range s.set.All {
		if a.Name == k.Alert {
			return a
		}
	}
	return Alert{}
}
