// Package lagtest builds the samples of tests. Times are in seconds after Start.
package lagtest

import (
	"fmt"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Start is when the histories of the tests begin.
var Start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// Tick is the usual time between two sweeps.
const Tick = 10 * time.Second

// At returns the window of a response that arrived some seconds after Start.
func At(seconds float64) *lag.Window {
	t := Start.Add(Seconds(seconds))
	return &lag.Window{Sent: t, Answered: t}
}

// None stands for an offset that was not read.
const None = -1

// Read returns a partition whose offsets were read at the given time. The value
// None means not read.
func Read(seconds float64, number int32, logStart, lso, hwm, leo lag.Offset) lag.Partition {
	reading := func(o lag.Offset) lag.Reading {
		if o == None {
			return lag.Reading{}
		}
		return lag.Reading{Offset: o, Within: At(seconds)}
	}
	return lag.Partition{
		Number: number, Leader: 1, Replicas: 3, InSync: 3,
		LogStart: reading(logStart), LastStable: reading(lso), HighWatermark: reading(hwm), LogEnd: reading(leo),
	}
}

// Sample returns the sample of a sweep that ended at some time.
func Sample(seconds float64, topics []lag.Topic, groups ...lag.Group) lag.Sample {
	w := At(seconds)
	return lag.Sample{Started: w.Sent, Ended: w.Answered, Cluster: lag.Known(lag.Cluster{ID: "c", Brokers: []lag.Broker{{ID: 1}, {ID: 2}, {ID: 3}}}), Topics: topics, Groups: groups}
}

// Topic returns a topic named t with an id made of one byte.
func Topic(id byte, partitions ...lag.Partition) []lag.Topic {
	return []lag.Topic{Named("t", id, partitions...)}
}

// Named returns a topic with an id made of one byte.
func Named(name string, id byte, partitions ...lag.Partition) lag.Topic {
	return lag.Topic{Name: name, ID: lag.TopicID{15: id}, Partitions: partitions}
}

// Committed returns a described group g without assignments. It has committed
// offsets on partitions 0, 1, … of topic t. The value None means no committed
// offset.
func Committed(offsets ...lag.Offset) lag.Group {
	return GroupOf(lag.TopicCommits{Topic: "t", Partitions: Commits(offsets...)})
}

// GroupOf returns a described group named g without assignments.
func GroupOf(topics ...lag.TopicCommits) lag.Group {
	return lag.Group{
		Name: "g", Type: lag.Classic, ProtocolType: "consumer", State: "Empty",
		Members: lag.KnownInt(0), Assignment: lag.Known[[]lag.TopicAssignment](nil), CommitsRead: true, Commits: topics,
	}
}

// Commits returns committed offsets for partitions 0, 1, …. The value None
// means no committed offset.
func Commits(offsets ...lag.Offset) []lag.Commit {
	var list []lag.Commit
	for i, o := range offsets {
		if o != None {
			list = append(list, lag.Commit{Partition: int32(i), Offset: lag.KnownInt(o)})
		}
	}
	return list
}

// AssignedTo assigns partition 0 of the given topics to the member with the
// given index.
func AssignedTo(member int, topics ...string) lag.Optional[[]lag.TopicAssignment] {
	var list []lag.TopicAssignment
	for _, name := range topics {
		list = append(list, lag.TopicAssignment{Topic: name, Partitions: []lag.AssignedPartition{{Partition: 0, Member: member}}})
	}
	return lag.Known(list)
}

// Seconds returns a duration.
func Seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

// Show returns a value as text, or "-" if it is unknown.
func Show[T lag.Int](o lag.OptionalInt[T]) string {
	if v, ok := o.Get(); ok {
		return fmt.Sprint(v)
	}
	return "-"
}

// WithOneMember returns a group whose member is assigned partition 0.
func WithOneMember(offsets ...lag.Offset) lag.Group {
	g := Committed(offsets...)
	g.State, g.Members, g.MemberList, g.Assignment = "Stable", lag.KnownInt(1), []lag.Member{{ID: "m"}}, AssignedTo(0, "t")
	return g
}

// ShowOffsets renders a partition's offsets, - for unknown ones.
func ShowOffsets(p lag.PartitionView) string {
	text := ""
	for _, o := range []lag.OptionalInt[lag.Offset]{p.LogStart, p.LastStable, p.HighWatermark, p.LogEnd} {
		text += Show(o) + " "
	}
	return text + "unstable " + Show(p.Unstable()) + " unreplicated " + Show(p.Unreplicated())
}

// TrueLog is the ground truth for one partition: each offset's append time and
// record timestamp.
type TrueLog struct {
	First    lag.Offset // the log start
	Appended []time.Time
	Dated    []time.Time
}

// Append appends n records at the given time, with timestamps from a clock that
// runs ahead.
func (l *TrueLog) Append(at time.Time, n int, ahead time.Duration) {
	for range n {
		l.Appended = append(l.Appended, at)
		l.Dated = append(l.Dated, at.Add(ahead).Truncate(time.Millisecond))
	}
}

// End is the log end offset.
func (l *TrueLog) End() lag.Offset { return lag.Offset(len(l.Appended)) }

// Find behaves like ListOffsets by timestamp. It returns the first
// offset whose record is not older than the timestamp.
func (l *TrueLog) Find(timestamp time.Time) lag.Dating {
	d := lag.Dating{Asked: timestamp}
	for o := l.First; o < l.End(); o++ {
		if !l.Dated[o].Before(timestamp) {
			d.Offset, d.Dated = lag.KnownInt(o), l.Dated[o]
			break
		}
	}
	return d
}
