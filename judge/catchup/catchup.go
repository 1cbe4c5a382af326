// Package catchup decides whether groups have caught up, for the command wait.
//
// Suppose that orders-0 ends at offset 100 when the wait begins, and that the greatest lag allowed is one
// minute. The group must commit the records below 100. Two minutes later, the LSO is 160, and one minute
// earlier it was 130. The group must then commit the records below 130. Package lag says which offsets
// hold no record for the group, and so need no commit.
//
// The views must come from conclusive sweeps, and from a tracker with [lag.Policy.FetchEarly] and
// [lag.Policy.ReadsWholeLog]. Each must have read its end offsets after its committed offsets.
package catchup

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// A Goal says what to wait for.
type Goal struct {
	Groups       []string
	Applications []Application
	// Topics limit each group that reads some of them. Each must be read by one of the groups.
	Topics []string
	// MaxLag is how long a record may have been readable without a commit, if it was written during the wait.
	MaxLag time.Duration
	// MinMembers is how many members each group must have.
	MinMembers int
}

// A Watch follows the groups of a goal through consecutive views. It is not safe for concurrent use.
type Watch struct {
	goal  Goal
	began time.Time

	// groups has every group that was awaited or may be later, and awaited counts those of the last view.
	groups     map[string]*group
	awaited    int
	partitions map[lag.TopicPartition]*ends
	// topicIDs has the first ID of each topic. A re-created topic has another, and has lost its records.
	topicIDs map[string]lag.TopicID
	// unfetchable holds the topics without the Read ACL. Few sweeps repeat a denied Fetch.
	unfetchable map[string]bool
	// membersRead has the last sweep that showed the members of all groups, for each application that takes turns.
	membersRead map[string]time.Time
}

// NewWatch returns a watch that has seen no view. began is the start of the wait.
func NewWatch(goal Goal, began time.Time) *Watch {
	return &Watch{
		goal: goal, began: began, groups: make(map[string]*group), membersRead: make(map[string]time.Time),
		partitions: make(map[lag.TopicPartition]*ends), topicIDs: make(map[string]lag.TopicID), unfetchable: make(map[string]bool),
	}
}

// follow returns the state of a group, which it creates if necessary.
func (w *Watch) follow(name string) *group {
	if w.groups[name] == nil {
		w.groups[name] = newGroup(name)
	}
	return w.groups[name]
}

// choose returns the sorted groups that have to catch up in a view, and the applications for which that is not known.
func (w *Watch) choose(view *lag.View) (awaited []string, undecided []Undecided) {
	for _, name := range w.goal.Groups {
		w.follow(name)
		awaited = append(awaited, name)
	}
	for _, a := range w.goal.Applications {
		groups, doubt := w.awaitedOf(a, view)
		awaited = append(awaited, groups...)
		if doubt != "" {
			undecided = append(undecided, Undecided{Application: a.Name, Reason: doubt})
		}
	}
	return distinct(awaited), undecided
}

// drains reports whether the groups must have read everything at the same moment. One may write what another
// reads, so a group that has nothing to read now can get more for as long as any other has not finished.
func (w *Watch) drains() bool { return w.goal.MaxLag == 0 && w.awaited > 1 }

// Next applies the view of the next sweep.
func (w *Watch) Next(view *lag.View) *Report {
	w.observe(view)
	awaited, undecided := w.choose(view)
	w.awaited = len(awaited)
	cluster, _ := view.Cluster.Get()
	report := &Report{
		Format: format, Status: CaughtUp, ClusterID: cluster.ID, Groups: []Group{}, Undecided: undecided,
		WaitedSeconds: view.Ended.Sub(w.began).Seconds(), MaxLagSeconds: w.goal.MaxLag.Seconds(), MinMembers: w.goal.MinMembers,
	}
	unread := distinct(w.goal.Topics)
	read := make(map[string]bool)
	for _, name := range slices.Sorted(maps.Keys(w.groups)) {
		g := w.groups[name]
		found := w.judgeGroup(g, view) // its turn may come, and its history then counts
		if _, counts := slices.BinarySearch(awaited, name); !counts {
			continue
		}
		found.Application = g.application
		report.Groups = append(report.Groups, found)
		report.Status = min(report.Status, found.Status)
		maps.Copy(read, g.topics)
	}
	if len(undecided) > 0 { // any of their groups may read the named topics
		report.Status = min(report.Status, Unknown)
		return report
	}
	report.UnreadTopics = slices.DeleteFunc(unread, func(topic string) bool { return read[topic] })
	if len(report.UnreadTopics) > 0 {
		report.Status = min(report.Status, Unknown)
		report.readTopics = slices.Sorted(maps.Keys(read))
	}
	return report
}

// observe records the ends of a view's partitions, and its denials.
func (w *Watch) observe(view *lag.View) {
	for _, e := range view.Elections {
		w.checkTruncation(lag.TopicPartition{Topic: e.Topic, Partition: e.Partition}, e.Kept)
	}
	for i := range view.Topics {
		topic := &view.Topics[i]
		w.topicIDs[topic.Name] = cmp.Or(w.topicIDs[topic.Name], topic.ID)
		for j := range topic.Partitions {
			p := &topic.Partitions[j]
			if !wasRead(p) {
				continue
			}
			key := lag.TopicPartition{Topic: topic.Name, Partition: p.Number}
			w.checkTruncation(key, logEnd(p))
			if w.partitions[key] == nil {
				w.partitions[key] = newEnds(p)
			}
			w.partitions[key].observe(p, view, w.goal.MaxLag)
		}
	}
	for _, m := range view.Missed {
		if m.API == lag.APIFetch && m.Kind == lag.MissUnauthorized {
			w.unfetchable[m.Resource.Name] = true
		}
	}
}

// checkTruncation applies the news that a partition has none of its earlier records from an offset on.
//
// A clean election removes only records above the HWM. No consumer could read those, and a producer with
// acks=all sends them again.
func (w *Watch) checkTruncation(key lag.TopicPartition, kept lag.Offset) {
	e := w.partitions[key]
	if e == nil || kept >= e.latest().highWatermark {
		return
	}
	for _, g := range w.groups {
		if g.reached[key] < e.latest().highWatermark {
			g.truncated[key] = true
		}
	}
}

func wasRead(p *lag.PartitionView) bool {
	return p.CurrentLogStart().IsKnown() && p.LastStable.IsKnown()
}

func distinct(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }
