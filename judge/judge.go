// Package judge decides what is wrong in a cluster, and which alerts are due. A [Judge] turns each
// view into one [Result]. Metrics, reports and pages only present that result.
//
// The work is done in two steps, each in a package below this one: condition finds what is wrong,
// and alert makes alerts of that. Beside them, objective counts for how long each group has met its
// objective. None of them uses a clock, a goroutine or I/O. README.md has their terms.
package judge

import (
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/objective"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Options configure a Judge. The zero value has the default of each setting.
type Options struct {
	Conditions condition.Policy
	Alerts     alert.Options
	Objectives objective.Policy
}

// A Result is one view with everything that was decided about it. Presenters share it between
// goroutines, so they must not modify it.
type Result struct {
	View       *lag.View
	Conditions *condition.Set
	Alerts     *alert.Set
	Objectives []objective.Account // by group
}

// A Judge judges the consecutive views of one cluster. It is not safe for concurrent use.
type Judge struct {
	conditions *condition.Tracker
	alerts     *alert.Tracker
	objectives *objective.Ledger
}

// New returns a judge that has seen no view.
func New(o Options) *Judge {
	return &Judge{condition.NewTracker(o.Conditions), alert.NewTracker(o.Alerts), objective.NewLedger(o.Objectives)}
}

// Next judges the view of the next sweep. Each view must be passed once, and in order, because a
// result also depends on the earlier views.
func (j *Judge) Next(view *lag.View) Result {
	conditions := j.conditions.Judge(view)
	return Result{View: view, Conditions: conditions, Alerts: j.alerts.Decide(view, conditions), Objectives: j.objectives.Count(view)}
}

// Reconfigure replaces the options from the next view on, and keeps what the judge has learned.
func (j *Judge) Reconfigure(o Options) {
	j.conditions.Reconfigure(o.Conditions)
	j.alerts.Reconfigure(o.Alerts)
	j.objectives.Reconfigure(o.Objectives)
}
