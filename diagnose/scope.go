package diagnose

import (
	"cmp"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/lag"
)

var (
	scopeAwaitsTransaction = omission{"nothing_selected", "no partition was read, because the scope's transactional IDs have had no open transaction; " +
		"to find one that already hangs, name their topics with --topic, or in the topics.include of a sidecar"}
	groupBeyondScope = omission{"filtered", "this exporter watches only a part of group %s; run the command without --exporter%s"}
	topicBeyondScope = omission{"filtered", "this exporter watches only %d of the %d partitions of topic %s; run the command without --exporter"}
	idBeyondScope    = omission{"filtered", "transactional ID %s may write to partitions that this exporter does not watch; run the command without --exporter"}
)

// checkScopeHasPartitions reports a scope that has no partition until one of its transactional IDs
// opens a transaction.
func (r *reporter) checkScopeHasPartitions() {
	watches, _ := r.view.Scope.Get()
	if r.report.Cluster.Partitions == 0 && slices.ContainsFunc(watches, func(w lag.Watch) bool { return w.Reason == lag.WatchTransactionalID }) {
		r.omit(scopeAwaitsTransaction.of(string(lag.SelectScope)))
	}
}

// checkScopeCoversSelection reports the selected groups, topics and transactional IDs of which a scoped
// exporter watches only a part. A report on them is never healthy.
func (r *reporter) checkScopeCoversSelection() {
	watches, scoped := r.view.Scope.Get()
	if !scoped {
		return
	}
	for _, g := range r.selected.groups {
		if partlyWatched(g, watches) {
			r.omit(groupBeyondScope.of("group "+g.Name, quote.Name(g.Name), otherSidecars(g)))
		}
	}
	for _, topic := range r.Topics {
		if watched, of := watchedPartitions(watches, topic); watched < of {
			r.omit(topicBeyondScope.of("topic "+topic, watched, of, quote.Name(topic)))
		}
	}
	for _, id := range r.TransactionalIDs {
		if r.idOutsideScope(id) {
			r.omit(idBeyondScope.of("transactional ID "+id, quote.Name(id)))
		}
	}
}

// idOutsideScope reports whether the exporter has a scope that does not follow a transactional ID.
func (r *reporter) idOutsideScope(id string) bool {
	return r.view.Scope.IsKnown() && (r.ScopeIDs == nil || !r.ScopeIDs.MatchString(id))
}

// partlyWatched reports whether a group may have partitions outside the scope.
func partlyWatched(g *lag.GroupView, watches []lag.Watch) bool {
	if len(g.MemberList) > 0 {
		return slices.ContainsFunc(g.MemberList, func(m lag.Member) bool { return m.OutOfScope })
	}
	// The scope may keep the partitions of a member that has left.
	return slices.ContainsFunc(watches, func(w lag.Watch) bool {
		partOfTopic := w.Reason == lag.WatchMember && len(w.Partitions) < w.Of
		return partOfTopic && slices.ContainsFunc(slices.Concat(g.Topics, g.ShareTopics), func(t lag.GroupTopicView) bool { return t.Topic == w.Topic })
	})
}

// otherSidecars continues a sentence with the members whose sidecars watch the rest of a group.
func otherSidecars(g *lag.GroupView) string {
	const membersNamed = 3
	var members []string
	for _, m := range g.MemberList {
		if m.OutOfScope {
			members = slicesx.AppendNew(members, quote.Name(cmp.Or(m.InstanceID, strings.TrimPrefix(m.Host, "/"))))
		}
	}
	switch {
	case len(members) == 0:
		return ""
	case len(members) == 1:
		return ", or ask the sidecar of " + members[0]
	case len(members) > membersNamed:
		members = append(members[:membersNamed], "and the others")
	}
	return ", or ask the sidecars of " + strings.Join(members, ", ")
}

// watchedPartitions counts the watched partitions of a topic, and all of them. Both are 0 if
// no watch names it.
func watchedPartitions(watches []lag.Watch, topic string) (watched, of int) {
	numbers := make(map[int32]bool)
	for _, w := range watches {
		if w.Topic != topic {
			continue
		}
		of = w.Of
		for _, n := range w.Partitions {
			numbers[n] = true
		}
	}
	return len(numbers), of
}
