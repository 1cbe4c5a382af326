package diagnose

import (
	"cmp"
	"math"
	"slices"
	"strconv"

	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// This file lists the conditions, alerts and forecasts that belong to the selection.

// stallConfirmed reports whether a partition has been blocked for long enough to have a condition.
func (r *reporter) stallConfirmed(topic string, partition int32) bool {
	subject := condition.OfPartition(topic, partition)
	return r.judged.Holds(condition.Stalled, subject) || r.judged.Holds(condition.Completing, subject)
}

// conditions lists the conditions of the selection. It runs after the entries are added.
func (r *reporter) conditions() {
	entries := make(map[condition.Subject]bool)
	for _, t := range r.report.Transactions {
		for _, p := range t.Partitions {
			entries[condition.OfPartition(p.Topic, p.Partition)] = true
			for _, group := range p.Groups {
				entries[condition.Subject{Group: group, Topic: p.Topic}] = true
			}
		}
	}
	described := make(map[*condition.Condition]bool)
	groups := make(map[condition.Subject]*Group) // the first entry of each
	for i := range r.report.Groups {
		if g := &r.report.Groups[i]; g.HeldBack {
			subject := g.subject()
			entries[subject], described[g.cause] = true, true
			groups[subject] = cmp.Or(groups[subject], g)
		}
	}
	if !r.Narrowed() {
		r.report.Conditions = slices.Grow(r.report.Conditions, 2*len(entries)) // a stall often has a deadline too
	}
	for i := range r.judged.All {
		c := &r.judged.All[i]
		subject := c.Subject
		if c.Kind.Level == condition.GroupPartition {
			subject.Partition = ""
		}
		repeatsFault := c.Affects != outage.SomePartitions
		if !c.Holds() || repeatsFault || !r.concerns(c, entries[subject]) {
			continue
		}
		// An entry says more than the conditions of a transaction, and lag is a consequence of it.
		lagging := c.Kind == condition.LagOffsets || c.Kind == condition.LagSeconds
		stopped := c.Kind == condition.Stopped || c.Kind == condition.MayBeStopped
		ofTransaction := c.Kind.OfTransaction || c.Kind.Level == condition.GroupPartition
		entrySaysMore := ofTransaction || stopped || lagging
		covered := entrySaysMore && entries[subject]
		out := newCondition(c, described[c] || covered)
		r.advise(&out, c)
		if g := groups[subject]; g != nil && lagging {
			g.meaning("As a result, %s.", out.Headline)
		}
		r.report.Conditions = append(r.report.Conditions, out)
	}
}

// concerns reports whether a condition belongs to the selection. listed means that its
// subject has an entry.
func (r *reporter) concerns(c *condition.Condition, listed bool) bool {
	switch {
	case c.Kind == condition.OutageUnchecked:
		return len(r.doubtsBehind(c)) > 0
	case c.Kind.OfProof():
		return r.dependsOnProof(c.Kind)
	case c.Kind.OfEndedHangs():
		return len(r.endedBehind(c)) > 0
	case c.Kind == condition.Unavailable:
		return r.report.KafkaFault != nil
	case c.Kind.Level == condition.Partition:
		return listed
	case c.Kind.Level == condition.Broker:
		return !r.Narrowed()
	case c.Kind.Level == condition.Application:
		return !r.Narrowed() || r.namesFailing(c.Application, c.Failed) || r.failsOnSelectedTopic(c.Kind, c.Subject, c.Failed)
	}
	waitsForListed := listed && c.Kind.OfTransaction
	return waitsForListed || r.selected.HasGroupOn(c.Group, c.Topic)
}

// alerts lists the alerts of the selection.
func (r *reporter) alerts() {
	for i := range r.decided.All {
		a := &r.decided.All[i]
		cannotFire := a.State == alert.Superseded && !a.Forwarded()
		if cannotFire || !r.selects(a) {
			continue
		}
		if a.State != alert.Ended {
			r.alerting = append(r.alerting, a)
		}
		if r.Unending { // nothing fires for a single diagnosis
			r.report.Alerts = append(r.report.Alerts, newAlert(a))
		}
	}
}

// selects reports whether an alert belongs to the selection.
func (r *reporter) selects(a *alert.Alert) bool {
	switch {
	case !r.Narrowed():
		return true
	case a.Kind.OfProof():
		return r.dependsOnProof(a.Kind)
	case a.Kind == condition.Unavailable:
		return r.report.KafkaFault != nil
	case r.namesFailing(a.Application(), a.Failed), a.Transaction != nil && slices.Contains(r.TransactionalIDs, a.Transaction.TransactionalID):
		return true
	case a.Kind.Level == condition.Application:
		return r.failsOnSelectedTopic(a.Kind, a.Subject, a.Failed)
	case a.Kind.Level == condition.Partition && a.Transaction != nil && r.ofSelectedGroup(a.Transaction.TransactionalID):
		return true
	case a.Kind.Level != condition.Partition:
		return r.selected.HasGroupOn(a.Group, a.Topic)
	}
	partition, _ := strconv.ParseInt(a.Partition, 10, 32) // a condition wrote this number
	return r.selected.HasWholeTopic(a.Topic) || r.reads(a.Topic, int32(partition))
}

// forecasts lists the outlook of the selected groups, and of those that a selected producer blocks.
func (r *reporter) forecasts() {
	listed := make(map[groupOn]bool)
	for _, c := range r.report.Conditions {
		listed[groupOn{c.Group, c.Topic}] = true
	}
	for _, f := range r.judged.Forecasts.All {
		if f.Behind && (r.selected.HasGroupOn(f.Group, f.Topic) || listed[groupOn{f.Group, f.Topic}]) {
			r.report.Forecasts = append(r.report.Forecasts, newForecast(f, r.view.Retention[f.Topic]))
		}
	}
	never := new(math.Inf(1))
	slices.SortStableFunc(r.report.Forecasts, func(a, b Forecast) int {
		return cmp.Compare(*cmp.Or(a.RetentionHeadroomSeconds, never), *cmp.Or(b.RetentionHeadroomSeconds, never))
	})
}

// storesSelectedOffsets reports whether a partition of __consumer_offsets stores the offsets of
// a selected group, or pending offsets for a selected topic.
func (r *reporter) storesSelectedOffsets(topic string, partition int32) bool {
	if topic != offsetsTopic {
		return false
	}
	storesHere := func(group string) bool { return r.offsetsPartitionOf(group) == partition }
	if slices.ContainsFunc(r.Groups, storesHere) || slices.ContainsFunc(r.selected.groups, func(g *lag.GroupView) bool { return storesHere(g.Name) }) {
		return true
	}
	return len(r.selected.wholeTopics) > 0 && slices.ContainsFunc(r.view.Groups, func(g lag.GroupView) bool {
		return storesHere(g.Name) && slices.ContainsFunc(g.Pending, func(c lag.PendingCommit) bool { return r.selected.HasWholeTopic(c.Topic) })
	})
}
