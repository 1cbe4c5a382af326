package diagnose

import (
	"cmp"
	"slices"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// A problem is one finding of the text: everything that is wrong with one transaction, or with one
// application and its group. Its most urgent entry comes first.
//
// Problems are built only from a report's JSON fields, because "diagnose --exporter" prints a decoded report.
type problem []entry

// An entry is a Transaction, a Group or a Condition in the form that the text prints.
type entry struct {
	// owner is the name of the application or the group. It is empty if there is none.
	owner    string
	priority priority
	// transaction is nil unless the entry describes one.
	transaction *Transaction
	// symptom means that the entry's advice adds nothing to that of any other entry on its application.
	symptom bool

	headline, runbook        string
	details, steps, commands []string
}

// priority orders the entries of the text. A higher value comes first.
type priority int

const (
	remark        priority = iota // it does not affect the status
	ticket                        // its alert is a warning
	mayPage                       // its alert is critical, and not due
	paging                        // its alert is critical, and due
	recordsAtRisk                 // records are lost, or can be if nobody acts
)

var (
	// risksToRecords are the kinds with the priority recordsAtRisk.
	risksToRecords = []*condition.Kind{
		condition.Hanging, condition.Ownerless, condition.Overdue, condition.NearTimeout, condition.Undelivered, condition.Deleted,
		condition.Lost, condition.Skipped, condition.RetentionImminent,
	}
	// symptoms are the kinds that one failing producer causes together. Each advises checking the application.
	symptoms = []*condition.Kind{condition.NotCommitting, condition.TimedOut, condition.Aborting}
)

// isAny reports whether a condition has one of some kinds.
func (c *Condition) isAny(kinds []*condition.Kind) bool {
	return slices.ContainsFunc(kinds, func(k *condition.Kind) bool { return k.Name == c.Condition })
}

func (t *Transaction) entry() entry {
	return entry{
		owner: identity.Of(t.Application, t.TransactionalID), transaction: t,
		headline: t.title(), details: t.Meaning, steps: t.Remedy, commands: t.Commands, runbook: t.Runbook,
	}
}

func (f *Group) entry() entry {
	return entry{owner: f.Group, headline: f.Headline, details: f.Meaning, steps: f.Remedy, commands: f.Commands, runbook: f.Runbook}
}

func (c *Condition) entry() entry {
	owner := cmp.Or(c.Group, c.Application)
	if c.isAny(symptoms) && c.Topic != "" { // unrelated producers share the application
		owner += " " + c.Topic
	}
	return entry{
		owner: owner, symptom: c.isAny(symptoms),
		headline: c.Headline, details: c.Meaning, steps: []string{c.NextStep}, commands: c.Commands, runbook: c.Runbook,
	}
}

// problems returns the confirmed findings apart from the Kafka fault, the most urgent first.
func (r *Report) problems() (list []problem) {
	entries := r.heldEntries()
	slices.SortStableFunc(entries, func(a, b entry) int { return cmp.Compare(b.priority, a.priority) })
	producerOf := make(map[string]string) // by group, if the page on its stop names its application
	for _, a := range r.Alerts {
		if a.Name == condition.Stopped.Alert && a.Application != "" {
			producerOf[a.Group] = a.Application
		}
	}
	index := make(map[string]int) // of each owner's first problem
	hasTransaction := make(map[string]bool)
	for _, e := range entries {
		owner := cmp.Or(producerOf[e.owner], e.owner)
		switch i, found := index[owner]; {
		case owner == "", e.transaction != nil && hasTransaction[owner]:
			list = append(list, problem{e})
		case found:
			list[i] = append(list[i], e)
		default:
			index[owner] = len(list)
			list = append(list, problem{e})
		}
		if e.transaction != nil {
			hasTransaction[owner] = true
		}
	}
	return list
}

// heldEntries returns the entries that belong to a problem, with their priorities. A transaction or a group
// has the highest priority of the conditions that it explains.
func (r *Report) heldEntries() (entries []entry) {
	var unexplained []entry
	explained := make(map[condition.Subject]priority)
	priorityOf := r.priorities()
	for i := range r.Conditions {
		c := &r.Conditions[i]
		switch subject := subjectOf(c.Group, c.Topic, c.Partition, c.Application); {
		case c.Explained:
			explained[subject] = max(explained[subject], priorityOf(c))
		case !c.OfKafka():
			e := c.entry()
			e.priority = priorityOf(c)
			unexplained = append(unexplained, e)
		}
	}
	for i := range r.Transactions {
		if t := &r.Transactions[i]; t.HeldBack {
			e := t.entry()
			for _, p := range t.Partitions {
				e.priority = max(e.priority, explained[condition.OfPartition(p.Topic, p.Partition)])
			}
			if t.Outcome != "" { // a lookup can find a lost marker for which no condition holds
				e.priority = recordsAtRisk
			}
			entries = append(entries, e)
		}
	}
	inProblem := r.groupsInProblems()
	for i := range r.Groups {
		if g := &r.Groups[i]; inProblem(g) {
			e := g.entry()
			e.priority = remark
			if g.HeldBack {
				e.priority = explained[g.subject()]
			}
			entries = append(entries, e)
		}
	}
	return append(entries, unexplained...)
}

// groupsInProblems returns the test for whether an entry on a group belongs to a problem. Beside the
// confirmed entries, those do that add advice to a condition on their topic, as "slow" does to a lag.
func (r *Report) groupsInProblems() func(*Group) bool {
	affected := make(map[groupOn]bool)
	for _, c := range r.unexplained() {
		affected[groupOn{c.Group, c.Topic}] = true
	}
	addsAdvice := func(g *Group) bool { return len(g.Remedy) > 0 && affected[groupOn{g.Group, g.Topic}] }
	return func(g *Group) bool { return g.HeldBack || addsAdvice(g) }
}

// priorities returns the function that ranks the report's conditions.
func (r *Report) priorities() func(*Condition) priority {
	type key struct {
		alert string
		condition.Subject
	}
	due := make(map[key]bool)
	for _, a := range r.Alerts {
		if a.Due() {
			due[key{a.Name, subjectOf(a.Group, a.Topic, a.Partition, a.Application)}] = true
		}
	}
	pages := slices.DeleteFunc(condition.Kinds(), func(k *condition.Kind) bool { return !k.Critical })
	return func(c *Condition) priority {
		switch {
		case c.isAny(risksToRecords):
			return recordsAtRisk
		case !c.isAny(pages):
			return ticket
		case due[key{c.Alert, subjectOf(c.Group, c.Topic, c.Partition, c.Application)}]:
			return paging
		}
		return mayPage
	}
}

// subjectOf returns the group and topic, the partition or the application that some JSON fields name.
func subjectOf(group, topic string, partition *int32, application string) condition.Subject {
	switch {
	case group != "":
		return condition.Subject{Group: group, Topic: topic}
	case partition != nil:
		return condition.OfPartition(topic, *partition)
	}
	return condition.Subject{Application: application, Topic: topic}
}
