package groupstate

import "github.com/lso-exporter/lso-exporter/lag"

// markLeftovers sets TopicView.Leftover.
//
// For example, billing stopped reading refunds last week. Its sidecar watches that topic, because the
// listener may just have died. But another team's transaction there must not page billing's team.
func (t *Tracker) markLeftovers(view *lag.View) {
	used := make(map[string]bool)
	for _, w := range view.Scope.OrZero() {
		used[w.Topic] = used[w.Topic] || w.Reason != lag.WatchGroup
	}
	for i := range view.Topics {
		topic := &view.Topics[i]
		inUse, watched := used[topic.Name]
		topic.Leftover = watched && !inUse && t.leftBeforeStart(view, topic.Name)
	}
}

// leftBeforeStart reports whether some group of a view has left a topic, and none was seen reading it.
func (t *Tracker) leftBeforeStart(view *lag.View, topic string) (left bool) {
	for i := range view.Groups {
		m := t.groups[view.Groups[i].Name]
		if m != nil && m.hasMemberOn(topic) {
			return false
		}
		commits := m.commitsOn(topic)
		if commits == nil {
			continue
		}
		if commits.witnessed() || !commits.readership.Left() {
			return false
		}
		left = true
	}
	return left
}
