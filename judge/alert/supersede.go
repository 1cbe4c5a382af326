package alert

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/delay"
)

// supersededBy lists, for a kind, the kinds whose alerts say the same about a subject more exactly.
var supersededBy = map[*condition.Kind][]*condition.Kind{
	condition.Stalled: {condition.NearTimeout, condition.Hanging, condition.Ownerless, condition.Overdue},

	// A producer that commits nothing also aborts and times out.
	condition.TimedOut: {condition.NotCommitting},
	condition.Aborting: {condition.NotCommitting},

	// The deadline has passed for a group that has lost records.
	condition.RetentionImminent: {condition.Lost, condition.Skipped},
	condition.RetentionNear:     {condition.Lost, condition.Skipped, condition.RetentionImminent},

	// A group that has stopped or lost records also lags. Lag is reported once, as time.
	condition.MayBeStopped: {condition.Stopped, condition.Lost},
	condition.LagSeconds:   {condition.Stopped, condition.Lost, condition.MayBeStopped},
	condition.LagOffsets:   {condition.Stopped, condition.Lost, condition.MayBeStopped, condition.LagSeconds},
	condition.FallingBehind: {
		condition.Stopped, condition.MayBeStopped, condition.Skipped, condition.RetentionImminent, condition.RetentionNear, condition.LagSeconds, condition.LagOffsets,
	},
}

// SupersededBy returns the names of the alerts that keep the alert of a kind from beginning.
func SupersededBy(k *condition.Kind) (names []string) {
	for _, other := range supersededBy[k] {
		names = append(names, other.Alert)
	}
	return names
}

// supersede keeps alerts from beginning while a more specific alert is due. An alert that is already
// due continues, because its end would tell on-call that the problem is over. In both cases the alert
// takes the more specific advice, because the advice for a stall can lose the records of a hang.
func (t *Tracker) supersede(alerts []Alert) {
	due := make(map[Key]*Alert)
	for i := range alerts {
		if a := &alerts[i]; a.State == Due || a.State == incomplete {
			due[a.Key] = a
		}
	}
	for i := range alerts {
		a := &alerts[i]
		others := supersededBy[a.Kind]
		at := slices.IndexFunc(others, func(k *condition.Kind) bool { return due[Key{k.Alert, a.Subject}].standsFor(a) })
		if a.State == Ended || at < 0 {
			continue
		}
		specific := due[Key{others[at].Alert, a.Subject}]
		a.Step, a.longStep, a.Command = specific.Step, specific.longStep, specific.Command
		// The rules can withhold a page by a remembered limit. If they send it, Alertmanager inhibits the ticket.
		pageMayBeWithheld := specific.Handover.AsksForLimit()
		ticketIsCertain := a.Kind == condition.MayBeStopped && a.Handover.Unlearned == ""
		lastResort := ticketIsCertain && pageMayBeWithheld
		if !t.was(a.Key, Due) && !lastResort {
			a.yield(delay.MoreSpecific)
		}
	}
}

// standsFor reports whether a due alert, which may be nil, can supersede another. It cannot if the rules may
// withhold it for a reason that does not excuse the other one.
//
// For example, a remembered pause may delay the page on a stop in an exporter's first three days, so the
// ticket on a lag objective that the operator wrote begins beside it. And a loss that is older than the
// exporter may be only markers, so it holds back no alert on records that can still be saved.
func (a *Alert) standsFor(other *Alert) bool {
	switch {
	case a == nil:
		return false
	case len(a.Handover.Gaps) > 0: // they may be cleared, while other records can still be saved
		return !other.leavesTime
	case a.Handover.Pause.Key != "":
		return !other.ownObjective
	}
	return true
}

// imminent is how soon a page must be due for a ticket on the same problem to wait for it.
const imminent = 2 * time.Minute

// awaitStops keeps a ticket pending while the page on its group's stop is imminent. A busy group
// exceeds its lag objective as soon as it stops, and would get a ticket just before its page.
func (t *Tracker) awaitStops(alerts []Alert) {
	stopping := make(map[condition.Subject]bool)
	for i := range alerts {
		if a := &alerts[i]; a.Kind == condition.Stopped && a.State == Pending && a.DueIn() <= imminent {
			stopping[a.Subject] = true
		}
	}
	for i := range alerts {
		a := &alerts[i]
		begins := a.State == Due && !t.was(a.Key, Due)
		if begins && stopping[a.Subject] && slices.Contains(supersededBy[a.Kind], condition.Stopped) {
			a.delay(delay.PageImminent, a.For+imminent)
		}
	}
}

// withholdRepeats keeps the next transaction of a producer that only times out from paging again.
// The page on that producer stays open until it commits. A hang is another problem, and still pages.
func (t *Tracker) withholdRepeats(alerts []Alert, conditions *condition.Set) {
	for i := range alerts {
		a := &alerts[i]
		if a.Kind != condition.Stalled && a.Kind != condition.NearTimeout {
			continue
		}
		begun := a.State == Ended || t.was(a.Key, Due)
		if !begun && conditions.KeepsTimingOut(a.Transaction.Cause, a.Topic) {
			a.withhold(delay.KeepsTimingOut)
		}
	}
}
