// Package producer follows the applications whose transactions hold partitions. It learns how long their
// transactions usually last, and finds those that time out without the transaction log.
package producer

import (
	"cmp"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/internal/table"
	"github.com/lso-exporter/lso-exporter/lag/verdict"
)

// Tracker follows the producers of all partitions.
type Tracker struct {
	settings *lag.Settings
	verdicts *verdict.Tracker

	topics       table.Table[relevance, partition]
	applications map[string]*applicationTracker

	matched  map[string]string        // transactional ID → application, in this sweep
	declared map[string]time.Duration // transactional ID → configured duration, in this sweep
}

// relevance is the state of one topic.
type relevance struct {
	leftover bool // lag.TopicView.Leftover in the last view
}

// partition is the state of one partition.
type partition struct {
	last   lastRead
	holder *holder
	ending endingTracker
	// flowed is the time since the last holder in which the LSO moved without a stall.
	flowed time.Duration
	// ordinary means that the last view had an ongoing transaction here, within its usual duration.
	ordinary bool
}

// New returns a tracker without state.
func New(settings *lag.Settings, verdicts *verdict.Tracker) *Tracker {
	return &Tracker{
		settings: settings, verdicts: verdicts, applications: make(map[string]*applicationTracker),
		matched: make(map[string]string), declared: make(map[string]time.Duration),
	}
}

// Observe fills in View.Fetched, and the application of each partition. It removes the blockers that do
// not concern this exporter.
func (t *Tracker) Observe(view *lag.View, s *lag.Sample) {
	t.topics.Follow(s)
	for i := range view.Topics {
		topic, tracked := &view.Topics[i], t.topics.Topic(view.Topics[i].Name)
		for j := range topic.Partitions {
			m, p, sampled := &tracked.Partitions[j], &topic.Partitions[j], &s.Topics[i].Partitions[j]
			ongoing := p.Blocker != nil && p.Blocker.Verdict == lag.OngoingTransaction
			if tracked.State.leftover || t.filtersOut(p.Blocker) {
				p.Blocker = nil
			}
			if lso, known := p.LastStable.Get(); known {
				view.Fetched = append(view.Fetched, m.observeEnding(topic.Name, sampled, lso, view.Period)...)
				m.last.lso, m.last.below = p.LastStable, p.Below
				m.last.lookedUp = p.Below && t.verdicts.LookedUp(topic.Name, p.Number)
				t.observeHolder(m, p, sampled.LastStable.Within.Answered, &view.Outages)
			}
			m.last.hwm = cmp.Or(p.HighWatermark, m.last.hwm)
			m.ordinary = ongoing && p.UsualTransaction.IsKnown() && !p.Held(t.settings.Policy.HeldAfter)
		}
	}
	for name := range s.Undescribed() {
		if tracked := t.topics.Topic(name); tracked != nil && t.topics.Missing(tracked) {
			forgetDeadlines(tracked.Partitions)
		}
	}
}

// filtersOut reports whether the filter on transactional IDs rejects a blocker, which may be nil.
func (t *Tracker) filtersOut(b *lag.Blocker) bool {
	return b != nil && b.TransactionalID != "" && !t.settings.TellsTransaction(b.TransactionalID)
}

// forgetDeadlines applies a missing ACL. A timeout in the meantime would be dated at the grant.
func forgetDeadlines(partitions []partition) {
	for i := range partitions {
		if h := partitions[i].holder; h != nil {
			h.deadline = time.Time{}
		}
	}
}

// Settle ends a sweep. It takes the finished view, which shows the aborts and the leftover topics.
func (t *Tracker) Settle(view *lag.View) {
	t.settleApplications(view)
	for i := range view.Topics {
		t.topics.Topic(view.Topics[i].Name).State.leftover = view.Topics[i].Leftover
	}
	t.matched = make(map[string]string)
	clear(t.declared)
}

// WantProducers reports whether the producers of a stalled partition should be described again.
// That is needless while its coordinator explains the stall as an ordinary transaction.
func (t *Tracker) WantProducers(topic string, number int32) bool {
	m := t.topics.Topic(topic).Partition(number)
	return m == nil || !m.ordinary
}
