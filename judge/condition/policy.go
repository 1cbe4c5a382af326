package condition

import (
	"cmp"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/defaults"
)

// Policy holds the operator's settings. The zero value of each field selects its default.
type Policy struct {
	// HeldAfter is the age from which an open transaction is a condition.
	HeldAfter time.Duration
	// StillAfter is how long a group may have records to read without committing.
	StillAfter time.Duration
	// CommitsLastRecord comes from lag.Policy. A view has the effect, but does not say whether the
	// behaviour was configured or learned.
	CommitsLastRecord func(group string) bool
	// StoppedAlertsAfter is how long a group may be stopped before it alerts.
	StoppedAlertsAfter time.Duration
	// GroupSeen is how long records may wait for a group without members before it is abandoned.
	GroupSeen time.Duration

	// Thresholds holds the least time for which a condition must hold to alert, by Kind.Setting.
	Thresholds map[string]time.Duration
	// Lowered holds the thresholds that the operator lowered, by Kind.Setting. Learned cadence
	// does not extend them. A declared transaction duration is more specific, and takes precedence.
	Lowered map[string]time.Duration
	// OnlyTransactions means that no group pages, so none stands for its producer.
	OnlyTransactions bool
	// Exempt reports whether a filter hides a group, or the group may leave for good. A view shows both for
	// the groups that Kafka still has. Default: none.
	Exempt func(group string) bool
	// Objective returns a group's lag objective. Default: no limits.
	Objective func(group string) Objective
}

// Objective is the lag that a group may have on a topic. A limit of 0 is none.
type Objective struct {
	Offsets int64
	Age     time.Duration
	// Name is the objective as configured.
	Name string
	// Configured means that the operator wrote the objective, so cadence does not extend it.
	Configured bool
	// Rest has the default objective's limit where this objective has none. It may be zero.
	Rest DefaultLimit
}

// DefaultLimit is one limit of the default objective, with the name of that objective.
type DefaultLimit struct {
	Offsets int64
	Age     time.Duration
	Name    string
}

// DefaultThresholds holds the defaults of Policy.Thresholds. It must not be modified.
var DefaultThresholds = defaults.Thresholds

func (p Policy) withDefaults() Policy {
	p.HeldAfter = cmp.Or(p.HeldAfter, defaults.LookUpAfter)
	p.StillAfter = cmp.Or(p.StillAfter, defaults.StillAfter)
	if p.Thresholds == nil { // otherwise the operator may have chosen 0
		p.StoppedAlertsAfter = cmp.Or(p.StoppedAlertsAfter, defaults.Thresholds["alerts.group_stopped"])
		p.GroupSeen = cmp.Or(p.GroupSeen, defaults.GroupSeen)
		p.Thresholds = DefaultThresholds
	}
	if p.CommitsLastRecord == nil {
		p.CommitsLastRecord = func(string) bool { return false }
	}
	if p.Exempt == nil {
		p.Exempt = func(string) bool { return false }
	}
	if p.Objective == nil {
		p.Objective = func(string) Objective { return Objective{} }
	}
	return p
}
