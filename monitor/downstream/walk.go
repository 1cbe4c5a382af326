// Package downstream follows a stall along an exactly-once pipeline.
//
// Such an application writes its output and its offset commits under one producer ID. That
// links its group to its output topics, and committed offsets link those to the next groups.
// The reads are bounded and serve one-off commands only.
//
// A group's output is not found if it commits outside transactions, as Flink and plain consumers do, or if its
// producer has been idle for producer.id.expiration.ms. The search also needs the Read ACL on __consumer_offsets
// and on the output. Each such group is a [Gap].
package downstream

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// maxGroups limits the groups whose output is looked for.
const maxGroups = 100

// Root is a group that a transaction blocks.
type Root struct {
	Group, Topic string
	Partition    int32
	Cause        condition.Cause
	For          time.Duration
}

// Link says that a producer commits a group's offsets and writes to a topic.
type Link struct {
	Group, Topic string
	Producer     int64
}

// Path leads from a blocked group to another group. It has no links for that group itself.
type Path struct {
	Root  Root
	Links []Link
	Group string
}

// Starved is a group that reads the last topic of a path.
type Starved struct {
	Path
	// Stopped means that nothing is written to that topic. Otherwise only a part is missing.
	Stopped bool
}

// Gap is a group whose output is unknown.
type Gap struct {
	Path
	Reason string
}

// Result is what lies downstream of all blocked groups, nearest first.
type Result struct {
	Starved []Starved
	Gaps    []Gap
}

// Outputs finds what groups write.
type Outputs interface {
	// Of returns a group's links to topics that are consumed, and why there may be more.
	Of(group string) (links []Link, gap string)
	// WrittenSince reports whether anything was appended to a topic since a time.
	WrittenSince(topic string, since time.Time) bool
}

// Roots returns the blocked groups, each with its oldest stall.
func Roots(result judge.Result) (roots []Root) {
	view, judged := result.View, result.Conditions
	for i := range view.Groups {
		g, oldest := &view.Groups[i], Root{}
		for _, t := range g.Topics {
			if !judged.Holds(condition.Blocked, condition.Subject{Group: g.Name, Topic: t.Topic}) {
				continue
			}
			for _, row := range t.Partitions {
				if stall := judged.Find(condition.Stalled, condition.OfPartition(t.Topic, row.Partition)); row.Waits && stall != nil && stall.For >= oldest.For {
					oldest = Root{g.Name, t.Topic, row.Partition, stall.Cause, stall.For}
				}
			}
		}
		if oldest.Group != "" {
			oldest.For = max(oldest.For, blockerAge(view, oldest.Topic, oldest.Partition))
			roots = append(roots, oldest)
		}
	}
	return roots
}

// blockerAge returns the age of a partition's blocker, which can exceed the observed stall.
func blockerAge(view *lag.View, topic string, partition int32) time.Duration {
	if t := view.Topic(topic); t != nil {
		if p := t.Partition(partition); p != nil && p.Blocker != nil {
			return p.Blocker.Age
		}
	}
	return 0
}

// readers returns the groups that run on each topic.
func readers(view *lag.View) map[string][]string {
	groups := make(map[string][]string)
	for i := range view.Groups {
		g := &view.Groups[i]
		for t := range g.AllTopics {
			// A starved job without members does not commit either, but it has read everything.
			if !g.Abandoned || !slices.ContainsFunc(t.Partitions, func(row lag.GroupPartitionView) bool { return row.HasUnread }) {
				groups[t.Topic] = append(groups[t.Topic], g.Name)
			}
		}
	}
	return groups
}

// Walk returns what lies downstream of some blocked groups. It follows each group once per
// root, which ends cycles such as the repartition topics of Kafka Streams.
func Walk(view *lag.View, roots []Root, outputs Outputs) (r Result) {
	readersOf, looked := readers(view), make(map[string]bool)
	for _, root := range roots {
		followed := map[string]bool{root.Group: true}
		for queue := []Path{{Root: root, Group: root.Group}}; len(queue) > 0; queue = queue[1:] {
			at := queue[0]
			if !looked[at.Group] && len(looked) == maxGroups {
				r.Gaps = append(r.Gaps, Gap{at, "the limit of groups to follow was reached"})
				continue
			}
			looked[at.Group] = true
			links, gap := outputs.Of(at.Group)
			if gap != "" {
				r.Gaps = append(r.Gaps, Gap{at, gap})
			}
			for _, link := range links {
				// Each stage needs some time to work off what it had.
				stopped := !outputs.WrittenSince(link.Topic, view.Ended.Add(-root.For/2))
				for _, group := range readersOf[link.Topic] {
					if !followed[group] {
						next := Path{root, append(slices.Clip(at.Links), link), group}
						followed[group], queue = true, append(queue, next)
						r.Starved = append(r.Starved, Starved{next, stopped})
					}
				}
			}
		}
	}
	return r
}
