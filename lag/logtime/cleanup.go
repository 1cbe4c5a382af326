package logtime

import "github.com/lso-exporter/lso-exporter/lag"

// Trim drops the history that no group needs. An incomplete sweep may lack
// groups, so it keeps what any group needed in the last sweeps. A lasting error then
// delays the cleanup but does not stop it.
func (t *Tracker) Trim(view *lag.View) {
	postponed := !view.Complete() && t.topics.Sweep()-t.trimmedIn < historyGrace
	if postponed || !view.Cluster.IsKnown() {
		return
	}
	defer func() { t.trimmedIn = t.topics.Sweep() }()
	for _, topic := range t.topics.All() {
		for i := range topic.Partitions {
			switch m := &topic.Partitions[i]; {
			case m.history == nil:
			case m.neededIn > t.trimmedIn:
				m.history.forgetBelow(m.needed)
			case t.topics.Sweep()-m.neededIn > historyRetentionSweeps:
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
