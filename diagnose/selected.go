package diagnose

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Selection has the names that a user asks about. Without any, it is the whole cluster.
type Selection struct{ Groups, Topics, TransactionalIDs, Applications []string }

// Narrowed reports whether the selection is only a part of the cluster.
func (s Selection) Narrowed() bool { return len(s.Groups)+len(s.Topics) > 0 || s.ofProducers() }

// ofProducers reports whether the selection names a producer.
func (s Selection) ofProducers() bool { return len(s.TransactionalIDs)+len(s.Applications) > 0 }

// Selected is what a Selection means in one view. Reports, the API and the status page all ask it.
//
// Suppose that the group mailer reads emails and sms, and writes to sent. The names mailer and sent select
// the whole group and the whole topic. The names mailer and emails select only mailer's work on emails,
// and neither its work on sms nor the other readers of emails.
//
// So every name adds its subject. The one exception is a group that is named with topics that it reads.
type Selected struct {
	named Selection
	// groups are the named groups that the view has.
	groups []*lag.GroupView
	// pairs holds the named topics of each named group that reads some.
	pairs map[string][]string
	// wholeTopics are the named topics that no named group reads.
	wholeTopics []string
}

// In returns the meaning of a selection in a view.
func (s Selection) In(view *lag.View) Selected {
	var groups []*lag.GroupView
	pairs := make(map[string][]string)
	paired := make(map[string]bool)
	for i := range view.Groups {
		if g := &view.Groups[i]; slices.Contains(s.Groups, g.Name) {
			groups = append(groups, g)
			for _, topic := range inputsOf(g) {
				if slices.Contains(s.Topics, topic) {
					pairs[g.Name], paired[topic] = append(pairs[g.Name], topic), true
				}
			}
		}
	}
	whole := slices.DeleteFunc(slices.Clone(s.Topics), func(topic string) bool { return paired[topic] })
	return Selected{named: s, groups: groups, pairs: pairs, wholeTopics: whole}
}

// inputsOf returns the topics that a group reads. Old offsets on a topic that it has left do not count.
func inputsOf(g *lag.GroupView) []string {
	topics := slices.Clone(g.MissingOffsets)
	for t := range g.AllTopics {
		if !t.Left {
			topics = append(topics, t.Topic)
		}
	}
	return topics
}

// HasGroupOn reports whether a group's work on a topic is selected, by the group's name or by the topic's.
func (s Selected) HasGroupOn(group, topic string) bool {
	return s.HasWholeTopic(topic) || s.namesGroupOn(group, topic)
}

// HasWholeTopic reports whether a topic is selected with all its partitions and readers.
func (s Selected) HasWholeTopic(topic string) bool {
	return !s.named.Narrowed() || slices.Contains(s.wholeTopics, topic)
}

// namesGroupOn reports whether a group's work on a topic is selected by the group's name.
func (s Selected) namesGroupOn(group, topic string) bool {
	return slices.Contains(s.named.Groups, group) && allows(s.pairs[group], topic)
}

// NeededGroups returns the groups on whose data the result depends, or nil if that may be any group.
func (s Selected) NeededGroups() []string {
	if len(s.wholeTopics) > 0 {
		return nil
	}
	return s.named.Groups
}

// NeededTopics returns the topics on whose data the result depends, or nil if that may be any topic.
func (s Selected) NeededTopics() []string {
	hasWholeGroup := slices.ContainsFunc(s.named.Groups, func(group string) bool { return s.pairs[group] == nil })
	if hasWholeGroup || s.named.ofProducers() {
		return nil
	}
	return s.named.Topics
}

// elsewhere reports whether a resource is a topic or group on which the result does not depend.
func (s Selected) elsewhere(r lag.Resource) bool {
	switch r.Type {
	case lag.ResourceTopic:
		return !allows(s.NeededTopics(), r.Name)
	case lag.ResourceGroup:
		return !allows(s.NeededGroups(), r.Name)
	}
	return false
}

// allows reports whether a limit has a name. An empty limit has all names.
func allows(limit []string, name string) bool { return len(limit) == 0 || slices.Contains(limit, name) }
