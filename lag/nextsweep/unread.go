package nextsweep

import (
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/groupstate"
)

// unread is a group's position below the high watermark of a sample.
type unread struct {
	topic     *lag.Topic
	partition *lag.Partition
	wait      groupstate.Wait
	view      lag.PartitionView // the partition's offsets only

	committed, position lag.Offset
	readership          lag.Readership
	readUncommitted     bool
	live                bool       // the group has members or was recently active
	limits              lag.Limits // for an early Fetch
}

// locate sets the offsets and reports whether they are known and something is unread.
func (u *unread) locate(p *lag.Partition, committed lag.Offset) bool {
	if p == nil || !u.view.SetOffsets(p) || !u.view.ReadableRangeKnown() {
		return false
	}
	u.partition, u.committed, u.position = p, committed, max(committed, u.view.LogStart.OrZero())
	return u.position < u.view.HighWatermark.OrZero()
}

// A reader is a group on one topic.
type reader struct {
	groupstate.Reader
	limits lag.Limits // see lag.Policy.FetchEarly
}

// readers returns the groups that read each topic, as far as they pass a test.
func (p *Planner) readers(s *lag.Sample, test func(topic string, r *reader) bool) map[string][]reader {
	readers, groups := make(map[string][]reader), p.shares.Preview(s)
	var r reader
	for i := range groups {
		if !groups[i].CommitsRead {
			continue
		}
		r.limits = p.settings.Policy.FetchEarly(groups[i].Name)
		for topic, state := range p.groups.Readers(s, &groups[i]) {
			if r.Reader = state; test(topic, &r) {
				readers[topic] = append(readers[topic], r)
			}
		}
	}
	return readers
}

// eachUnread calls f for each committed offset of some readers below the high watermark, starting with
// the live groups. f must not keep its argument.
//
// It visits one topic after the other. The groups of a topic share the state of its partitions,
// and loading that from memory is most of the cost.
func (p *Planner) eachUnread(s *lag.Sample, readers map[string][]reader, f func(*unread)) {
	for _, live := range []bool{true, false} {
		u := &unread{live: live}
		for i := range s.Topics {
			ofTopic := readers[s.Topics[i].Name]
			for j := range ofTopic {
				if ofTopic[j].Live == live {
					p.eachUnreadOn(s, &s.Topics[i], &ofTopic[j], u, f)
				}
			}
		}
	}
}

// eachUnreadOn is eachUnread for one group on one topic.
func (p *Planner) eachUnreadOn(s *lag.Sample, topic *lag.Topic, r *reader, u *unread, f func(*unread)) {
	readership, readUncommitted := r.Reads(s, topic)
	u.topic, u.readership, u.limits = topic, readership, lag.Limits{}
	if !p.records.DeniesRead(topic) {
		u.limits = r.earlyLimits(topic)
	}
	for _, c := range r.Commits {
		if committed, known := c.Offset.Get(); known && u.locate(topic.Partition(c.Partition), committed+r.Shift) {
			u.wait = p.groups.Wait(s, &r.Reader, topic, c.Partition, u.committed)
			u.readUncommitted = readUncommitted || committed > u.view.LastStable.OrZero()
			f(u)
		}
	}
}

// eachUncommitted calls f for each partition without a committed offset on which records have arrived.
func (p *Planner) eachUncommitted(s *lag.Sample, f func(*unread)) {
	for i := range s.Groups {
		for _, backlog := range p.groups.Backlogs(s, s.Groups[i].Name) {
			u := unread{topic: s.Topic(backlog.Topic), wait: backlog.Wait, live: true}
			if u.topic == nil || !u.locate(u.topic.Partition(backlog.Partition), backlog.From) {
				continue
			}
			if p.settings.Policy.FetchEarly(s.Groups[i].Name) != (lag.Limits{}) && !p.records.DeniesRead(u.topic) {
				u.limits = lag.Limits{Offsets: 1} // such a partition has no lag to compare with the limits
			}
			f(&u)
		}
	}
}
