package tracker

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// topicTracker is the state of one topic.
type topicTracker struct {
	id         lag.TopicID
	seen       uint64             // the last sweep that listed it
	partitions []partitionTracker // by number
	leftover   bool               // see TopicView.Leftover
	// readDenied means that the last Fetch was denied. The Read ACL covers all partitions.
	readDenied bool

	belowSeconds, observedSeconds float64 // see TopicView
}

// observeTopics fills in the view's topics and forgets the topics that are gone.
func (t *Tracker) observeTopics(view *lag.View, s lag.Sample) {
	clear(t.index)
	partitions := 0
	for i := range s.Topics {
		partitions += len(s.Topics[i].Partitions)
	}
	backing := make([]lag.PartitionView, 0, partitions)
	view.Topics = make([]lag.TopicView, 0, len(s.Topics))
	inconsistent, transactions := 0, indexOf(s.Transactions)
	for i := range s.Topics {
		topic := &s.Topics[i]
		tracked := t.trackTopic(topic)
		first := len(backing)
		for j := range topic.Partitions {
			tracked.observeFetches(topic.Partitions[j].Fetches)
			before := tracked.partitions[j].lastRead()
			end, readAt := tracked.partitions[j].highWatermark, tracked.partitions[j].readAt
			p, ok := tracked.partitions[j].observe(&topic.Partitions[j], s.Ended, t.settings.Period)
			if end.IsKnown() && p.HighWatermark.OrZero() > end.OrZero() {
				t.outages.Written(outage.Key{Topic: topic.Name, Partition: p.Number}, readAt)
			}
			if p.LastStable.IsKnown() {
				t.observeEnding(view, topic.Name, &tracked.partitions[j], before, topic.Partitions[j].Ending)
			}
			if !ok {
				inconsistent++
			} else if h := tracked.partitions[j].history; h != nil {
				view.Skewed += h.record(&topic.Partitions[j])
			}
			tracked.partitions[j].classifyBlocker(&p, evidence{
				topic: topic.Name, partition: &topic.Partitions[j], transactions: transactions, brokers: s.Cluster.OrZero().Brokers, sweep: t.sweeps,
			})
			ongoing := p.Blocker != nil && p.Blocker.Verdict == lag.OngoingTransaction
			if tracked.leftover || t.filtersOut(p.Blocker) {
				p.Blocker = nil
			}
			t.observeHolder(&tracked.partitions[j], &p)
			tracked.partitions[j].held = p.Held(t.settings.Policy.HeldAfter)
			tracked.partitions[j].ordinary = ongoing && p.UsualTransaction.IsKnown() && !tracked.partitions[j].held
			backing = append(backing, p)
		}
		tracked.addUpTimes()
		t.index[topic.Name] = len(view.Topics)
		view.Topics = append(view.Topics, lag.TopicView{
			Name: topic.Name, ID: topic.ID, Internal: topic.Internal, Unreadable: topic.Unreadable,
			Partitions: backing[first:len(backing):len(backing)], BelowSeconds: tracked.belowSeconds, ObservedSeconds: tracked.observedSeconds,
		})
	}
	if inconsistent > 0 {
		view.Missed = append(slices.Clip(view.Missed),
			lag.Miss{Kind: lag.MissInconsistent, Subject: string(lag.ResourcePartitions), Resource: lag.Resource{Type: lag.ResourcePartitions}, Count: inconsistent})
	}
	t.handleMissingTopics(s)
}

// filtersOut reports whether the filter on transactional IDs rejects a blocker, which may be nil.
func (t *Tracker) filtersOut(b *lag.Blocker) bool {
	if b == nil || b.TransactionalID == "" {
		return false
	}
	return !t.settings.TellsTransaction(b.TransactionalID)
}

// trackTopic returns a topic's state, with one entry per partition in order. A re-created
// topic gets new state.
func (t *Tracker) trackTopic(topic *lag.Topic) *topicTracker {
	tracked := t.topics[topic.Name]
	if tracked == nil || lag.Recreated(tracked.id, topic.ID) {
		tracked = &topicTracker{}
		t.topics[topic.Name] = tracked
	}
	if topic.ID != (lag.TopicID{}) {
		tracked.id = topic.ID
	}
	if !topic.Unreadable {
		tracked.seen = t.sweeps
		tracked.align(topic.Partitions)
	}
	return tracked
}

// observeFetches applies what the fetches of one partition show about the Read ACL.
func (m *topicTracker) observeFetches(fetches []lag.Fetch) {
	for i := range fetches {
		switch fetches[i].Failed {
		case lag.MissUnauthorized:
			m.readDenied = true
		case "":
			m.readDenied = false
		}
	}
}

// deniesRead reports whether the topic's last Fetch was denied. m may be nil.
func (m *topicTracker) deniesRead() bool { return m != nil && m.readDenied }

// addUpTimes adds what the partitions have observed since the last call. A plain sum would fall if
// a stale Metadata response omitted a partition.
func (m *topicTracker) addUpTimes() {
	var below, observed time.Duration
	for i := range m.partitions {
		p := &m.partitions[i]
		below += p.belowFor - p.addedBelowFor
		observed += p.observedFor - p.addedObservedFor
		p.addedBelowFor, p.addedObservedFor = p.belowFor, p.observedFor
	}
	m.belowSeconds += below.Seconds()
	m.observedSeconds += observed.Seconds()
}

// align makes m.partitions match a sample, keeping existing entries.
func (m *topicTracker) align(partitions []lag.Partition) {
	inStep := len(m.partitions) == len(partitions)
	for i := 0; inStep && i < len(partitions); i++ {
		inStep = m.partitions[i].number == partitions[i].Number
	}
	if inStep {
		return
	}
	aligned := make([]partitionTracker, len(partitions))
	for i, p := range partitions {
		aligned[i].number = p.Number
		j, found := slices.BinarySearchFunc(m.partitions, p.Number,
			func(m partitionTracker, number int32) int { return int(m.number) - int(number) })
		if found {
			aligned[i] = m.partitions[j]
		}
	}
	m.partitions = aligned
}

// topicGrace is for how many incomplete sweeps a missing topic keeps its state. A
// sidecar that fails to read its group has no topics in that sample.
const topicGrace = 100

// handleMissingTopics handles the topics that the sample does not describe. It drops deleted topics
// and ends the observed interval of the topics that may still exist.
func (t *Tracker) handleMissingTopics(s lag.Sample) {
	for name, tracked := range t.topics {
		if tracked.seen == t.sweeps {
			continue
		}
		_, listed := t.index[name]
		omitted := s.Cluster.IsKnown() && !listed
		errorMayHideIt := len(s.Missed) > 0 && t.sweeps-tracked.seen <= topicGrace
		if omitted && !errorMayHideIt {
			delete(t.topics, name)
			continue
		}
		for i := range tracked.partitions {
			m := &tracked.partitions[i]
			m.closeInterval(s.Ended, t.settings.Period)
			if t.undescribed[name] && m.holder != nil {
				m.holder.deadline = time.Time{} // a timeout in the meantime would be dated at the grant
			}
		}
	}
}

// partition returns the state of a partition, or nil.
func (m *topicTracker) partition(number int32) *partitionTracker {
	if m == nil {
		return nil
	}
	if i := int(number); i >= 0 && i < len(m.partitions) && m.partitions[i].number == number {
		return &m.partitions[i]
	}
	i, found := slices.BinarySearchFunc(m.partitions, number,
		func(m partitionTracker, number int32) int { return int(m.number) - int(number) })
	if !found {
		return nil
	}
	return &m.partitions[i]
}
