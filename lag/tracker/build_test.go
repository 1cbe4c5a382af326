package tracker

import (
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// start is when the histories of the tests begin.
var start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// at returns the window of a response that arrived some seconds after start.
func at(seconds float64) *lag.Window {
	t := start.Add(time.Duration(seconds * float64(time.Second)))
	return &lag.Window{Sent: t, Answered: t}
}

// none stands for an offset that was not read.
const none = -1

// four returns a partition whose offsets were read at the given time. The value
// none means not read.
func four(seconds float64, number int32, logStart, lso, hwm, leo lag.Offset) lag.Partition {
	reading := func(o lag.Offset) lag.Reading {
		if o == none {
			return lag.Reading{}
		}
		return lag.Reading{Offset: o, Within: at(seconds)}
	}
	return lag.Partition{
		Number: number, Leader: 1, Replicas: 3, InSync: 3,
		LogStart: reading(logStart), LastStable: reading(lso), HighWatermark: reading(hwm), LogEnd: reading(leo),
	}
}

// sampled returns the sample of a sweep that ended at some time.
func sampled(seconds float64, topics []lag.Topic, groups ...lag.Group) lag.Sample {
	w := at(seconds)
	return lag.Sample{Started: w.Sent, Ended: w.Answered, Cluster: lag.Known(lag.Cluster{ID: "c", Brokers: []lag.Broker{{ID: 1}, {ID: 2}, {ID: 3}}}), Topics: topics, Groups: groups}
}

// topic returns a topic named t with an id made of one byte.
func topic(id byte, partitions ...lag.Partition) []lag.Topic {
	return []lag.Topic{named("t", id, partitions...)}
}

// named returns a topic with an id made of one byte.
func named(name string, id byte, partitions ...lag.Partition) lag.Topic {
	return lag.Topic{Name: name, ID: lag.TopicID{15: id}, Partitions: partitions}
}

// committed returns a described group g without assignments. It has committed
// offsets on partitions 0, 1, … of topic t. The value none means no committed
// offset.
func committed(offsets ...lag.Offset) lag.Group {
	return groupOf(lag.TopicCommits{Topic: "t", Partitions: commits(offsets...)})
}

// groupOf returns a described group named g without assignments.
func groupOf(topics ...lag.TopicCommits) lag.Group {
	return lag.Group{
		Name: "g", Type: lag.Classic, ProtocolType: "consumer", State: "Empty",
		Members: lag.KnownInt(0), Assignment: lag.Known[[]lag.TopicAssignment](nil), CommitsRead: true, Commits: topics,
	}
}

// commits returns committed offsets for partitions 0, 1, …. The value none
// means no committed offset.
func commits(offsets ...lag.Offset) []lag.Commit {
	var list []lag.Commit
	for i, o := range offsets {
		if o != none {
			list = append(list, lag.Commit{Partition: int32(i), Offset: lag.KnownInt(o)})
		}
	}
	return list
}

// assignedTo assigns partition 0 of the given topics to the member with the
// given index.
func assignedTo(member int, topics ...string) lag.Optional[[]lag.TopicAssignment] {
	var list []lag.TopicAssignment
	for _, name := range topics {
		list = append(list, lag.TopicAssignment{Topic: name, Partitions: []lag.AssignedPartition{{Partition: 0, Member: member}}})
	}
	return lag.Known(list)
}
