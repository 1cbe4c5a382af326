package incident

import (
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// homes finds the incident of each alert that becomes due in one view, and of each stop that begins.
type homes struct {
	*History
	view *lag.View
	// newest has the newest incident with each trait. It is made when it is first needed.
	newest map[trait]*Incident
	// begun are the incidents that consist of alerts, and that have started or resumed with this view.
	begun []*Incident
}

// A trait is something by which an alert finds its incident. Only the fields of its sort are set.
type trait struct {
	sort
	name      string // of a group, an application, a transaction or a broker
	topic     string
	partition int32
	alert     string
}

type sort int

const (
	stallOnTopic       sort = iota // a transaction that holds a partition of a topic
	stallOfApplication             // an application whose transaction holds a partition
	endedStall                     // a transaction
	ofHang                         // a partition whose hang has ended recently
	ofFault                        // any Kafka fault
	ofSkip                         // a group on a topic
	ofRemoval                      // a group on a topic

	// Only incidents that consist of alerts have these traits.
	groupOnTopic
	groupWithAlert
	ofApplication
	ofPlace // a topic, a broker or the cluster
)

// of returns the incident of an alert: that of its cause, or else one that consists of alerts.
func (s *homes) of(a *alert.Alert) *Incident {
	if i := s.ongoingCause(a); i != nil {
		return i
	}
	s.index()
	if i := s.cause(a); i != nil {
		return i
	}
	return s.ownIncident(a)
}

// ongoingCause returns the open incident of the stall or the fault that an alert is about, or nil.
func (h *History) ongoingCause(a *alert.Alert) *Incident {
	if a.Kind == condition.Unavailable {
		return h.fault
	}
	if ofHeldPartition(a) {
		return h.holderOf(partitionOf(a))
	}
	return nil
}

func ofHeldPartition(a *alert.Alert) bool {
	return a.Kind.Level == condition.Partition && a.Kind.OfTransaction
}

func (h *History) holderOf(at Partition) *Incident {
	if held := h.held[at]; held != nil {
		return held.Incident
	}
	return nil
}

// cause returns the incident of which an alert reports a consequence, or nil.
func (s *homes) cause(a *alert.Alert) *Incident {
	switch {
	case a.Kind == condition.Blocked:
		return s.newest[trait{sort: stallOnTopic, name: a.Transaction.TransactionalID, topic: a.Topic}]
	case a.Name == condition.Stopped.Alert && a.Application() != "": // the page stands for its producer's stall
		return s.newest[trait{sort: stallOfApplication, name: a.Application()}]
	case a.Kind == condition.PendingCommit:
		if t := s.view.Topic(outage.OffsetsTopic); t != nil && len(t.Partitions) > 0 {
			return s.holderOf(Partition{t.Name, int32(lag.CoordinatorPartition(a.Group, len(t.Partitions)))})
		}
	case a.Kind == condition.TimedOut:
		return s.stallThatTimedOut(a)
	case a.Kind == condition.Skipped, a.Kind == condition.OffsetsMoved:
		return s.newest[trait{sort: ofSkip, name: a.Group, topic: a.Topic}]
	case a.Kind == condition.OffsetsRemoved:
		return s.newest[trait{sort: ofRemoval, name: a.Group, topic: a.Topic}]
	case a.Kind == condition.OutageUnchecked:
		return s.newest[trait{sort: ofFault}]
	case a.Kind == condition.Unavailable:
		if i := s.newest[trait{sort: ofFault}]; i.lastedUntil(a.Since) {
			return i
		}
	case a.Kind.OfEndedHangs():
		return s.newest[trait{sort: ofHang, topic: a.Topic, partition: partitionOf(a).Partition}]
	}
	return nil
}

// stallThatTimedOut returns the incident of a transaction that ended with the timeout of an alert, or nil.
func (s *homes) stallThatTimedOut(a *alert.Alert) (stall *Incident) {
	const sweepsApart = 2 // the end of the stall and the timeout are read by different requests
	for id := range a.Failed {
		i := s.newest[trait{sort: endedStall, name: id}]
		if i.lastedUntil(a.Since.Add(-sweepsApart*s.view.Period)) && (stall == nil || i.ID > stall.ID) {
			stall = i
		}
	}
	return stall
}

// index fills newest, once. Its cost is linear in the history, and a view without a new alert or a stop does
// not pay it.
func (s *homes) index() {
	if s.newest != nil {
		return
	}
	s.newest = make(map[trait]*Incident)
	recentHangs := make(map[hangKey]bool)
	for _, e := range s.view.EndedHangs {
		recentHangs[hangKey{e.Topic, e.Partition, e.Start}] = true
	}
	for _, i := range s.all() {
		for key := range i.hangs {
			if recentHangs[key] {
				s.newest[trait{sort: ofHang, topic: key.Topic, partition: key.Partition}] = i
			}
		}
		switch {
		case i.own != nil:
			for _, t := range i.own.traits {
				s.newest[t] = i
			}
		case i.Outage != nil:
			s.newest[trait{sort: ofFault}] = i
		case i.Removed != nil:
			s.newest[trait{sort: ofRemoval, name: i.Removed.Group, topic: i.Removed.Topic}] = i
		case len(i.Skipped) > 0:
			s.newest[trait{sort: ofSkip, name: i.Skipped[0].Group, topic: i.Skipped[0].Topic}] = i
		case i.End.IsZero():
			s.newest[trait{sort: stallOfApplication, name: i.application}] = i
		default:
			s.newest[trait{sort: endedStall, name: i.TransactionalID}] = i
		}
	}
	for at, held := range s.held {
		t := trait{sort: stallOnTopic, name: held.TransactionalID, topic: at.Topic}
		if other := s.newest[t]; other == nil || held.ID > other.ID {
			s.newest[t] = held.Incident
		}
	}
}
