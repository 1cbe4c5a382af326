package alertoracle

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker"
)

// groupProtocol is a value of the client property group.protocol.
type groupProtocol string

const (
	classicProtocol  groupProtocol = "classic"
	consumerProtocol groupProtocol = "consumer"
)

// maxPollInterval is the default of max.poll.interval.ms, after which a member that hangs leaves its group.
const maxPollInterval = 5 * minute

// A service has a listener for each of its topics in each of its pods, as a Spring application does. All
// are members of one group.
type service struct {
	*world
	name      string
	protocol  groupProtocol
	pods      int
	listeners []*group         // one for each topic, with a member in each pod
	idle      map[*member]bool // the members that read nothing
	poisoned  bool             // the next record of the last topic's partition 0 hangs its reader
	joined    int
}

func (w *world) service(name string, protocol groupProtocol, pods int, topics ...*topic) *service {
	s := &service{world: w, name: name, protocol: protocol, pods: pods, idle: make(map[*member]bool)}
	for _, t := range topics {
		listener := t.groupNamed(name)
		s.listeners = append(s.listeners, listener)
		for n := range pods {
			s.join(listener, n)
		}
	}
	w.each(func() {
		for _, listener := range s.listeners {
			for _, m := range listener.members {
				s.poll(listener, m)
			}
		}
	})
	return s
}

func (s *service) poll(listener *group, m *member) {
	if s.protocol == consumerProtocol {
		listener.heartbeat(m) // a background thread sends it, even if the listener hangs
	}
	hangs := s.poisoned && listener == s.last() && slices.Contains(m.partitions, 0)
	if !s.idle[m] && !hangs {
		listener.readAs(m, func(int) int64 { return plenty })
	}
}

// last returns the listener that fails.
func (s *service) last() *group { return s.listeners[len(s.listeners)-1] }

// join starts a listener in a pod.
func (s *service) join(listener *group, n int) *member {
	if s.protocol == consumerProtocol {
		s.joined++
		m := listener.addMember(fmt.Sprint("member-", s.joined), pod(n))
		listener.heartbeat(m)
		return m
	}
	m := listener.addMember("", pod(n)) // the coordinator chooses the ID
	s.rebalance(map[*member]*simbroker.Call{m: s.sendJoin(listener, m)})
	return m
}

// leave ends the first member of a listener.
func (s *service) leave(listener *group) {
	m := listener.members[0]
	if s.protocol == consumerProtocol {
		listener.leave(m)
		return
	}
	send(s.client, &kmsg.LeaveGroupRequest{Version: 2, Group: s.name, MemberID: m.id}, func(r *kmsg.LeaveGroupResponse) int16 { return r.ErrorCode })
	listener.members = listener.members[1:]
	s.rebalance(make(map[*member]*simbroker.Call))
}

func (s *service) sendJoin(listener *group, m *member) *simbroker.Call {
	const arrives = 10 * time.Millisecond
	subscription := (&kmsg.ConsumerMemberMetadata{Topics: []string{listener.input.name}}).AppendTo(nil)
	call, err := s.sim.Send(simbroker.Client{ID: m.clientID}, 1, &kmsg.JoinGroupRequest{
		Version: 3, Group: s.name, MemberID: m.id, SessionTimeoutMillis: 864_000_000, RebalanceTimeoutMillis: int32(hour.Milliseconds()),
		ProtocolType: "consumer", Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription}},
	})
	must(s.t, err)
	s.sim.Advance(arrives)
	return call
}

// rebalance completes a rebalance of the classic protocol. joins has the requests that were already sent.
func (s *service) rebalance(joins map[*member]*simbroker.Call) {
	var members []*member
	for _, listener := range s.listeners {
		for _, m := range listener.members {
			members = append(members, m)
			if joins[m] == nil {
				joins[m] = s.sendJoin(listener, m)
			}
		}
	}
	for i, m := range slices.Clone(members) {
		s.sim.RunUntil(joins[m].Done, time.Second)
		answer, err := joins[m].Answer()
		must(s.t, err)
		joined := answer.(*kmsg.JoinGroupResponse)
		m.id, m.epoch = joined.MemberID, joined.Generation
		if joined.LeaderID == m.id { // the others wait for the leader's assignment
			members[0], members[i] = m, members[0]
		}
	}
	assignments := s.assign()
	for _, m := range members {
		send(s.client, &kmsg.SyncGroupRequest{Version: 3, Group: s.name, MemberID: m.id, Generation: m.epoch, GroupAssignment: assignments},
			func(r *kmsg.SyncGroupResponse) int16 { return r.ErrorCode })
	}
}

// assign divides the partitions of each topic among its listener's members.
func (s *service) assign() (all []kmsg.SyncGroupRequestGroupAssignment) {
	for _, listener := range s.listeners {
		for i, m := range listener.members {
			m.partitions = nil
			for p := i; p < len(listener.at); p += len(listener.members) {
				m.partitions = append(m.partitions, int32(p))
			}
			own := kmsg.ConsumerMemberAssignment{Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: listener.input.name, Partitions: m.partitions}}}
			all = append(all, kmsg.SyncGroupRequestGroupAssignment{MemberID: m.id, MemberAssignment: own.AppendTo(nil)})
		}
	}
	return all
}

// closes ends the last listener in every pod.
func (s *service) closes(at time.Duration) {
	for range s.pods {
		s.once(at, func() { s.leave(s.last()) })
	}
}

// hangs lets a record hang the last listener. After each eviction, the next pod takes that record.
func (s *service) hangs(at time.Duration) {
	evicts, evictions := never, 0
	s.each(func() {
		members := s.last().members
		owner := slices.IndexFunc(members, func(m *member) bool { return slices.Contains(m.partitions, 0) })
		switch {
		case s.now < at, owner < 0, evictions == s.pods:
		case evicts == never:
			evicts = s.now + maxPollInterval
		case s.now == evicts:
			members[0], members[owner] = members[owner], members[0]
			s.leave(s.last())
			evicts = never
			evictions++
		}
		s.poisoned = s.now >= at && evictions < s.pods
	})
}

// pauses keeps the last listener in the group, but it reads nothing.
func (s *service) pauses(at time.Duration) {
	s.once(at, func() {
		for _, m := range s.last().members {
			s.idle[m] = true
		}
	})
}

// rollsOut replaces one pod per minute by a version without the last listener.
func (s *service) rollsOut(at time.Duration) {
	for n := range s.pods {
		s.once(at+time.Duration(n)*minute, func() {
			for _, listener := range s.listeners {
				if listener != s.last() {
					s.join(listener, n)
				}
				s.leave(listener)
			}
		})
	}
}

// recreates ends all pods, and starts a version without the last listener three minutes later.
func (s *service) recreates(at time.Duration) {
	for _, listener := range s.listeners {
		for n := range s.pods {
			s.once(at, func() { s.leave(listener) })
			if listener != s.last() {
				s.once(at+3*minute, func() { s.join(listener, n) })
			}
		}
	}
}

// crashes closes the last listener, which then joins for a moment in each minute and commits nothing.
func (s *service) crashes(at time.Duration) {
	s.closes(at)
	s.each(func() {
		switch since := s.now - at; {
		case since < minute:
		case since%minute == 0:
			s.idle[s.join(s.last(), 0)] = true
		case since%minute == 30*time.Second:
			s.leave(s.last())
		}
	})
}

// deleteOffsets deletes the committed offsets of the last listener's topic.
func (s *service) deleteOffsets() {
	deleted := kmsg.OffsetDeleteRequestTopic{Topic: s.last().input.name}
	for p := range s.last().at {
		deleted.Partitions = append(deleted.Partitions, kmsg.OffsetDeleteRequestTopicPartition{Partition: int32(p)})
	}
	send(s.client, &kmsg.OffsetDeleteRequest{Group: s.name, Topics: []kmsg.OffsetDeleteRequestTopic{deleted}},
		func(r *kmsg.OffsetDeleteResponse) int16 { return max(r.ErrorCode, r.Topics[0].Partitions[0].ErrorCode) })
	s.noteDeletion(func(p *progress) bool { return p.group == s.name && p.topic == deleted.Topic })
}
