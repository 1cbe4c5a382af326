// Package objective counts for how long each group has met its lag objective, and who is responsible
// for the rest of the time.
//
// Each view gives a group one [Result], which stands for the time since the previous view. The four
// results of a group therefore add up to the time for which it was followed. No delay of an alert applies.
package objective

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// A Policy returns a group's objective, and whether it is measured. With nil, no group's is.
type Policy func(group string) (o condition.Objective, measured bool)

// An Account is the time that a group has spent with each result.
type Account struct {
	Group string
	Spent [len(Results)]time.Duration // by Result
}

// groupRetention is how long a group is followed after it has disappeared, as a missing ACL can make it do.
// The time of a Kafka outage does not count.
// A deleted group is therefore Unknown for that long, and then loses its series.
const groupRetention = time.Hour

// A Ledger keeps the accounts of one cluster's groups. It is not safe for concurrent use.
type Ledger struct {
	policy   Policy
	followed map[string]*followed
	holds    holds
	last     time.Time // the end of the previous view
}

// followed is the state of one measured group.
type followed struct {
	Account
	objective condition.Objective
	group     *lag.GroupView // in the view that is being counted; nil if that lacks the group
	// topicDenied means that this view lacks one of the group's topics, because of an ACL.
	// Only an assignment shows such a topic. One that no member is assigned goes unnoticed.
	topicDenied bool
	missingFor  time.Duration
	opened      time.Time
	leftovers   leftovers
	shares      shares
}

// NewLedger returns a ledger without accounts.
func NewLedger(policy Policy) *Ledger {
	return &Ledger{policy: policy, followed: make(map[string]*followed), holds: make(holds)}
}

// Reconfigure replaces the policy from the next view on. A group that is still measured keeps its account,
// even if its objective changes.
func (l *Ledger) Reconfigure(policy Policy) {
	l.policy = policy
	if policy == nil {
		clear(l.followed)
		clear(l.holds)
	}
	for name, f := range l.followed {
		var measured bool
		if f.objective, measured = policy(name); !measured {
			delete(l.followed, name)
		}
	}
}

// Count adds the time up to the next view, and returns the accounts, sorted by group.
func (l *Ledger) Count(view *lag.View) []Account {
	if l.policy == nil {
		return nil
	}
	l.follow(view)
	l.holds.expire(view.Ended)
	accounts := make([]Account, 0, len(l.followed))
	for _, f := range l.followed {
		if l.count(view, f) {
			accounts = append(accounts, f.Account)
		}
		f.group, f.topicDenied = nil, false // lets the view go
	}
	maps.DeleteFunc(l.followed, func(_ string, f *followed) bool { return f.missingFor > groupRetention })
	l.last = view.Ended
	slices.SortFunc(accounts, func(a, b Account) int { return strings.Compare(a.Group, b.Group) })
	return accounts
}

// follow finds the measured groups in a view, and opens the accounts of new ones.
func (l *Ledger) follow(view *lag.View) {
	for i := range view.Groups {
		g := &view.Groups[i]
		if f := l.followed[g.Name]; f != nil {
			f.group, f.missingFor = g, 0
		} else if o, measured := l.policy(g.Name); measured {
			l.followed[g.Name] = &followed{
				Group: g.Name, objective: o, group: g, opened: view.Ended,
				leftovers: make(leftovers), shares: make(shares),
			}
		}
	}
	for i := range view.Missed {
		m := &view.Missed[i]
		if f := l.followed[m.Resource.Name]; f != nil && m.Resource.Type == lag.ResourceGroup && m.TopicDenied() {
			f.topicDenied = true
		}
	}
}

// count adds the time since the previous view to an account. It returns false if the group has no partition
// in this exporter's scope. An idle pod's sidecar must not make the group look unknown.
func (l *Ledger) count(view *lag.View, f *followed) (inScope bool) {
	var elapsed time.Duration
	if view.Ended.After(f.opened) {
		elapsed = max(0, view.Ended.Sub(l.last))
	}
	hiddenByOutage := view.Failure != "" || view.Outages.Clock(outage.Group(f.Group)).Paused()
	if f.group == nil && !hiddenByOutage {
		f.missingFor += min(elapsed, view.Lifetime())
	}
	f.leftovers.expire(view.Ended.Add(-f.objective.Age))
	f.shares.expire(view.Ended.Add(-f.objective.Age))
	result, hasPartitions := decision{view, f.group, f.objective, l.holds, f.leftovers, f.shares}.ofGroup()
	if !hasPartitions && view.Coverage.Scoped {
		return false
	}
	if f.topicDenied {
		result = max(result, Unknown)
	}
	if elapsed > view.Lifetime() {
		result = Unknown // nothing was observed in between
	}
	f.Spent[result] += elapsed
	return true
}
