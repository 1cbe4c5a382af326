package config

import (
	"cmp"
	"regexp"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/defaults"
)

// applications holds the entries of the setting of that name. The zero value has none.
type applications struct {
	all         []Application
	byName      map[string]*Application
	groups, ids Declarations[claim]
}

// A claim is one pattern of an entry.
type claim struct {
	names       *regexp.Regexp
	application *Application
}

func (c claim) pattern() *regexp.Regexp { return c.names }

// text names the pattern in a warning.
func (c claim) text() string { return c.application.Name + ": " + bare(c.names) }

func newApplications(all []Application) applications {
	if len(all) == 0 {
		return applications{}
	}
	var groups, ids []claim
	byName := make(map[string]*Application, len(all))
	for i := range all {
		a := &all[i]
		byName[a.Name] = a
		if a.Groups != nil {
			groups = append(groups, claim{a.Groups, a})
		}
		if a.TransactionalIDs != nil {
			ids = append(ids, claim{a.TransactionalIDs, a})
		}
	}
	return applications{all, byName, Declare(groups...), Declare(ids...)}
}

// Declared is the one table of what the operator has declared about groups and producers. It joins the entries
// of applications with groups.commit_intervals, transactions.durations, alerts.group_lag and
// alerts.ephemeral_groups, so its users need not know where a value comes from. The first matching entry outranks
// those lists, and a field that it omits falls back to them.
//
// It is safe for concurrent use.
type Declared struct {
	applications applications
	intervals    Cadences
	transactions Transactions
	objectives   Declarations[LagObjective]
	listed       []Objective // see listedObjectives
	ephemeral    ephemeralPatterns
	stillAfter   time.Duration
}

// Declared returns the table of a configuration.
func (c Config) Declared() *Declared {
	return &Declared{
		applications: c.applications, intervals: c.GroupStates.CommitIntervals, transactions: c.Transactions,
		objectives: c.Alerts.GroupLag, listed: listedObjectives(c.Alerts.GroupLag.entries),
		ephemeral: splitEphemeral(c.Alerts.EphemeralGroups), stillAfter: c.GroupStates.StillAfter,
	}
}

// Applications returns the entries in their order. The caller must not modify them.
func (d *Declared) Applications() []Application { return d.applications.all }

// Named returns the entry with a name, or nil.
func (d *Declared) Named(name string) *Application { return d.applications.byName[name] }

// OfGroup returns the entry that applies to a group, or nil.
func (d *Declared) OfGroup(group string) *Application {
	if i := d.applications.groups.Index(group); i >= 0 {
		return d.applications.groups.entries[i].application
	}
	return nil
}

// ApplicationOf returns the application of a transactional ID: the name of the first entry that matches the ID,
// or else the name that transactions.applications derives. An entry with that name applies in both cases.
func (d *Declared) ApplicationOf(id string) string {
	// A cluster can have too many IDs for the cache.
	if matching := d.applications.ids.match(id); len(matching) > 0 {
		return d.applications.ids.entries[matching[0]].application.Name
	}
	return d.transactions.Applications.Of(id)
}

// CommitInterval returns a group's declared commit interval, or 0.
func (d *Declared) CommitInterval(group string) time.Duration {
	if a := d.OfGroup(group); a != nil && a.CommitInterval > 0 {
		return a.CommitInterval
	}
	return d.intervals.Of(group)
}

// FixedStillAfter reports whether groups.still_after applies to a group whatever cadence is learned for it.
// That is so if the operator lowered it and declared no interval for the group. Raising it
// never makes an alert fire earlier.
func (d *Declared) FixedStillAfter(group string) bool {
	return d.stillAfter < defaults.StillAfter && d.CommitInterval(group) == 0
}

// MayReplace reports whether a declared group may be taken for replaced by another one, by their names. One
// pattern of groups.commit_intervals must cover both. An entry leaves nothing to guess: each of its groups must
// run, or they take turns.
func (d *Declared) MayReplace(group, other string) bool {
	return d.OfGroup(group) == nil && d.OfGroup(other) == nil && d.intervals.SameEntry(group, other)
}

// TransactionDuration returns the declared duration of a transactional ID's transactions, or 0. A pattern of
// transactions.durations that matches the ID's derived name still applies after an entry has renamed the ID.
func (d *Declared) TransactionDuration(id string) time.Duration {
	if len(d.applications.all) > 0 { // the name is slow to derive
		if a := d.Named(d.ApplicationOf(id)); a != nil {
			return cmp.Or(a.TransactionDuration, d.transactions.Durations.Of(a.Name), d.transactions.listedDuration(id))
		}
	}
	return d.transactions.listedDuration(id)
}

// ShardKey returns the name by which a group is assigned to a shard. Groups that take turns have the name
// of their entry, because one exporter must see them all.
func (d *Declared) ShardKey(group string) string {
	if a := d.OfGroup(group); a != nil && a.TakeTurns {
		return a.Name
	}
	return group
}
