package diagnose

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Selection has the names that a user asks about. Without any, it is the whole cluster.
type Selection struct {
	Groups, Topics, TransactionalIDs []string
	// Applications selects producers, and the groups of a declared application. Teams selects their applications.
	Applications, Teams []string

	// ApplicationOf returns a group's declared application, or "". The default knows only the groups of the view,
	// but an outage or a past incident can involve others.
	ApplicationOf func(group string) string
}

// Narrowed reports whether the selection is only a part of the cluster.
func (s Selection) Narrowed() bool { return len(s.Groups)+len(s.Topics) > 0 || s.ofProducers() }

// ofProducers reports whether the selection names a producer.
func (s Selection) ofProducers() bool {
	return len(s.TransactionalIDs)+len(s.Applications)+len(s.Teams) > 0
}

// Selected is what a Selection means in one view. Reports, the API and the status page all ask it.
//
// Suppose that the group mailer reads emails and sms, and writes to sent. The names mailer and sent select
// the whole group and the whole topic. The names mailer and emails select only mailer's work on emails,
// and neither its work on sms nor the other readers of emails.
//
// So every name adds its subject. The one exception is a group that is named with topics that it reads.
// A declared application names each of its groups in full.
type Selected struct {
	// named includes the applications of the teams.
	named Selection
	// declared has those of the applications that have groups.
	declared map[string]bool
	// possible has every name that their groups can have, or is nil if that is not known.
	possible []string
	// groups are the named groups that the view has.
	groups []*lag.GroupView
	// pairs holds the named topics of each named group that reads some.
	pairs map[string][]string
	// wholeTopics are the named topics that no named group reads.
	wholeTopics []string
}

// In returns the meaning of a selection in a view.
func (s Selection) In(view *lag.View) Selected {
	selected := Selected{named: s.withTeamsIn(view), declared: make(map[string]bool), pairs: make(map[string][]string)}
	if s.ApplicationOf == nil {
		selected.named.ApplicationOf = view.ApplicationOfGroup
	}
	for _, name := range selected.named.Applications {
		if a := view.Application(name); a != nil && a.HasGroups {
			selected.declared[name] = true
		}
	}
	paired := make(map[string]bool)
	for i := range view.Groups {
		switch g := &view.Groups[i]; {
		case selected.declared[g.Application] && !awaitsFirstTurn(view, g):
			selected.groups = append(selected.groups, g)
		case slices.Contains(s.Groups, g.Name):
			selected.groups = append(selected.groups, g)
			for _, topic := range inputsOf(g) {
				if slices.Contains(s.Topics, topic) {
					selected.pairs[g.Name], paired[topic] = append(selected.pairs[g.Name], topic), true
				}
			}
		}
	}
	selected.wholeTopics = slices.DeleteFunc(slices.Clone(s.Topics), func(topic string) bool { return paired[topic] })
	return selected
}

// withTeamsIn adds the applications of the teams.
func (s Selection) withTeamsIn(view *lag.View) Selection {
	s.Applications = slices.Clip(s.Applications)
	for _, a := range view.Applications {
		if slices.ContainsFunc(s.Teams, func(team string) bool { return hasTeam(a, team) }) {
			s.Applications = slicesx.AppendNew(s.Applications, a.Name)
		}
	}
	return s
}

// hasTeam is false for an empty name, as from an unset variable.
func hasTeam(a lag.Application, team string) bool { return team != "" && a.Team == team }

// awaitsFirstTurn reports whether a group that takes turns has neither members nor offsets. It is then no
// different from one that does not exist yet.
func awaitsFirstTurn(view *lag.View, g *lag.GroupView) bool {
	return view.Application(g.Application).TakeTurns && g.Empty() && g.OffsetsRead() && len(g.Topics)+len(g.Shares) == 0
}

// HasApplication reports whether an application is selected, by its name or by its team's.
func (s Selected) HasApplication(name string) bool {
	return name != "" && slices.Contains(s.named.Applications, name)
}

// HasID reports whether a transactional ID is selected by its own name.
func (s Selected) HasID(id string) bool {
	return id != "" && slices.Contains(s.named.TransactionalIDs, id)
}

// NamesGroup reports whether a group is selected by its own name or by its application's.
func (s Selected) NamesGroup(group string) bool {
	return slices.Contains(s.named.Groups, group) || len(s.declared) > 0 && group != "" && s.declared[s.named.ApplicationOf(group)]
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
	return s.NamesGroup(group) && allows(s.pairs[group], topic)
}

// limitDeclared records the names that the groups of the declared applications can have, if all are known.
func (s *Selected) limitDeclared(possibleGroups func(application string) []string) {
	var all []string
	for application := range s.declared {
		names := possibleGroups(application)
		if len(names) == 0 {
			return
		}
		all = append(all, names...)
	}
	s.possible = all
}

// NeededGroups returns the groups on whose data the result depends, or nil if that may be any group.
func (s Selected) NeededGroups() []string {
	if len(s.wholeTopics) > 0 || len(s.declared) > 0 && s.possible == nil {
		return nil
	}
	return slices.Concat(s.named.Groups, s.possible)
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
