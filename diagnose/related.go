package diagnose

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// This file finds the producers that belong into a report on some groups or topics.
//
// A producer that is known to fail only on other topics is omitted, even if it shares its application
// name with a producer of the selection. An ID that last held a partition of a selected topic always
// counts, because its transactions can fail before they reach that topic. If no aborted transaction
// shows the topics, the application that last held such a partition counts.

// ofSelectedGroup reports whether an alert on a selected group refers to a transactional ID. That is usually
// the group's own producer, which writes to other topics than the group reads.
//
// A report on a stopped group needs that transaction, because a restart can lose its records.
func (r *reporter) ofSelectedGroup(id string) bool {
	if len(r.Groups)+len(r.selected.declared) == 0 || id == "" {
		return false
	}
	if r.relatedIDs == nil {
		r.relatedIDs = make(map[string]bool)
		for i := range r.decided.All {
			if a := &r.decided.All[i]; a.State != alert.Ended && r.selected.namesGroupOn(a.Group, a.Topic) {
				r.relatedIDs[a.RelatedID] = true
			}
		}
	}
	return r.relatedIDs[id]
}

// namesFailing reports whether the selection names a failing application, or one of its failing IDs.
func (s Selection) namesFailing(application string, failed condition.FailedIDs) bool {
	return slices.Contains(s.Applications, application) || failed.HasAny(s.TransactionalIDs)
}

// mayName reports whether a transactional ID is named. An unknown ID may be any named one.
func (s Selection) mayName(id string) bool {
	return slices.Contains(s.TransactionalIDs, id) || id == "" && len(s.TransactionalIDs) > 0
}

// namesHolder reports whether a partition's blocking transaction may be that of a named producer.
func (s Selection) namesHolder(p *lag.PartitionView) bool {
	return s.mayName(p.Blocker.TransactionalID) || slices.Contains(s.Applications, p.Application)
}

// failsOnSelectedTopic reports whether an application has a condition of a kind, and writes to a topic of the
// selection. Between two of its transactions, nothing else shows there.
func (r *reporter) failsOnSelectedTopic(kind *condition.Kind, subject condition.Subject, failed condition.FailedIDs) bool {
	application, topics := subject.Application, r.selected.wholeTopics
	if !kind.Event { // a past timeout keeps nothing from a reader
		topics = slices.Concat(topics, r.topicsOfGroups())
	}
	lastHeld := func(p lag.PartitionView) bool { return p.Application == application }
	if c := r.judged.Find(kind, subject); c != nil && c.Cause.TransactionalID != "" {
		// Unnamed producers share an application, but are unrelated.
		lastHeld = func(p lag.PartitionView) bool {
			return p.HolderName() == identity.Of(application, c.Cause.TransactionalID)
		}
	}
	return slices.ContainsFunc(topics, func(name string) bool {
		if name == subject.Topic || r.judged.KeepsAbortingOn(application, name) && !failed.OnlyElsewhere(name, "") {
			return true
		}
		topic := r.view.Topic(name)
		return topic != nil && slices.ContainsFunc(topic.Partitions, func(p lag.PartitionView) bool {
			return lastHeld(p) && !failed.OnlyElsewhere(name, p.HolderID)
		})
	})
}

// namesForeignID reports whether a condition names a transactional ID that fails only outside the selection.
// An application has one condition, however many of its IDs fail.
func (r *reporter) namesForeignID(c *condition.Condition) bool {
	if !r.Narrowed() || r.namesFailing(c.Application, c.Failed) {
		return false
	}
	return !r.failsOnSelectedTopic(c.Kind, c.Subject, c.Failed.Only(c.Cause.TransactionalID))
}

// mayBeAmong reports whether a transaction may be that of a failing producer.
func (t *Transaction) mayBeAmong(failed condition.FailedIDs) bool {
	if _, found := failed[t.TransactionalID]; found {
		return true
	}
	return slices.ContainsFunc(t.Partitions, func(p HeldPartition) bool { return !failed.OnlyElsewhere(p.Topic, t.TransactionalID) })
}

// topicsOfGroups returns the selected topics that the named groups read.
func (r *reporter) topicsOfGroups() (topics []string) {
	for _, g := range r.selected.groups {
		for t := range g.AllTopics {
			if !t.Left && r.selected.namesGroupOn(g.Name, t.Topic) {
				topics = append(topics, t.Topic)
			}
		}
		for _, t := range r.missingOffsets(g) {
			if r.selected.namesGroupOn(g.Name, t.Topic) {
				topics = append(topics, t.Topic)
			}
		}
	}
	return topics
}
