package offsets

import (
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// startLasts is how long a log start offset is recalled, in intervals. It spans a turn that fails.
const startLasts = 2 * lag.SlowCycle

// recallStarts gives the partitions of a slow leader the log start offsets of an earlier sweep, if this one had
// no time for them. No group has a state without that offset, and a slow broker has no time for all that a state
// needs. One leader never lowers the offset, so an earlier one can only delay the discovery of a loss.
func (p *Pass) recallStarts(earlier *topology.Topology) {
	if earlier == nil {
		return
	}
	oldest := p.caller.Now().Add(-startLasts * p.caller.Pool.Interval())
	for _, slow := range p.caller.SlowBrokers() {
		for i, topic := range p.topo.All() {
			q := &p.topo.Partitions[i]
			if q.Leader != slow.ID || q.LogStart.OK() || !p.selected.Has(i) {
				continue
			}
			j, existed := earlier.Index(topic.Name, q.Number)
			if !existed || earlier.TopicAt(j).ID != topic.ID {
				continue
			}
			before := &earlier.Partitions[j]
			if before.LogStart.OK() && topology.TermOf(before) == topology.TermOf(q) && before.LogStart.Within.Answered.After(oldest) {
				q.LogStart, q.StartRecalled = before.LogStart, true
			}
		}
	}
}
