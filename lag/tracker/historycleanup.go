package tracker

import "github.com/lso-exporter/lso-exporter/lag"

// dropHistories drops the history that no group needs. An incomplete sweep may lack
// groups, so it keeps what any group needed in the last sweeps. A lasting error then
// delays the cleanup but does not stop it.
func (t *Tracker) dropHistories(view *lag.View) {
	postponed := !view.Complete() && t.sweeps-t.trimmedIn < historyGrace
	if postponed || !view.Cluster.IsKnown() {
		return
	}
	defer func() { t.trimmedIn = t.sweeps }()
	for _, topic := range t.topics {
		for i := range topic.partitions {
			switch m := &topic.partitions[i]; {
			case m.history == nil:
			case m.neededIn > t.trimmedIn:
				m.history.forgetBelow(m.needed)
			case t.sweeps-m.neededIn > historyRetentionSweeps:
				m.history = nil
			}
		}
	}
}

// historyGrace is the number of incomplete sweeps between two cleanups.
const historyGrace = 30

// historyRetentionSweeps is how many sweeps a history is kept after the partition's last
// committed offset disappears.
const historyRetentionSweeps = 1000
