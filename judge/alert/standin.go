package alert

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// readers holds the declared groups that read a topic now, by the first and the last word of their names.
type readers map[readerKey][]*lag.GroupView

type readerKey struct{ topic, first, last string }

func readerKeys(group, topic string) [2]readerKey {
	first, last := identity.Ends(group)
	return [...]readerKey{{topic: topic, first: first}, {topic: topic, last: last}}
}

// indexReaders covers only the topics on which some group has a condition.
func (w *writer) indexReaders() readers {
	index, wanted := make(readers), make(map[string]bool)
	for i := range w.conditions.All {
		if c := &w.conditions.All[i]; c.Group != "" {
			wanted[c.Topic] = true
		}
	}
	for i := range w.view.Groups {
		g := &w.view.Groups[i]
		if !g.Declared || !g.Running {
			continue
		}
		for t := range g.AllTopics {
			if wanted[t.Topic] && !t.Left && slices.ContainsFunc(t.Partitions, keepsReading) {
				for _, key := range readerKeys(g.Name, t.Topic) {
					index[key] = append(index[key], g)
				}
			}
		}
	}
	return index
}

func keepsReading(row lag.GroupPartitionView) bool {
	return works(&row) || row.State == lag.StateBlocked
}

// standIn returns the name of a group that may do the work of a group without members on a topic, or "". One
// declaration covers both, and their names are similar. That changes only the advice: whoever starts the old
// group beside the new one processes every record twice.
func (w *writer) standIn(g *lag.GroupView, topic string) string {
	if g == nil || !g.Declared || !g.Empty() {
		return ""
	}
	if w.readers == nil {
		w.readers = w.indexReaders()
	}
	for _, key := range readerKeys(g.Name, topic) {
		for _, other := range w.readers[key] {
			if other.Name != g.Name && w.declaredTogether(g, other) {
				return other.Name
			}
		}
	}
	return ""
}

func (w *writer) declaredTogether(g, other *lag.GroupView) bool {
	if g.Application != "" {
		return g.Application == other.Application
	}
	return w.DeclaredTogether != nil && w.DeclaredTogether(g.Name, other.Name)
}
