package api

import (
	"cmp"
	"slices"
	"sync"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/judge/forecast"
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Group is a group on one topic. A group without committed offsets has no topic.
type Group struct {
	Group          string         `json:"group"`
	Topic          string         `json:"topic,omitempty"`
	State          lag.GroupState `json:"state,omitempty"`
	Members        *int           `json:"members,omitempty"`
	LSOLag         *lag.Count     `json:"lso_lag,omitempty"`
	HWMLag         *lag.Count     `json:"hwm_lag,omitempty"`
	LSOLagSeconds  *float64       `json:"lso_lag_seconds,omitempty"`
	HWMLagSeconds  *float64       `json:"hwm_lag_seconds,omitempty"`
	CommitInterval *float64       `json:"commit_interval_seconds,omitempty"`
	// Declared means that CommitInterval comes from the configuration.
	Declared bool `json:"commit_interval_declared,omitempty"`

	// Application and Team are those of the group's entry in applications. RelievedBy is the group whose turn it is instead.
	Application string `json:"application,omitempty"`
	Team        string `json:"team,omitempty"`
	RelievedBy  string `json:"relieved_by,omitempty"`

	// Backlog is the work that more replicas could do. The other fields are the report's forecast.
	Backlog           *lag.Count `json:"backlog,omitempty"`
	RetentionHeadroom *float64   `json:"retention_headroom_seconds,omitempty"`
	NoHeadroom        string     `json:"no_headroom_reason,omitempty"`
	SizeHeadroom      *float64   `json:"size_headroom_estimate_seconds,omitempty"`
	CatchUp           *float64   `json:"catch_up_seconds,omitempty"`
}

// urgency orders the states; higher is worse.
var urgency = map[lag.GroupState]int{
	lag.StateLost: 6, lag.StateAhead: 5, lag.StateStopped: 4, lag.StateBlocked: 3, lag.StateUndetermined: 2,
	lag.StateConsuming: 1, lag.StateCaughtUp: 1, lag.StateInactive: -1,
}

var groupOrders = orders[Group]{
	"group":                      by(func(g Group) string { return g.Group }),
	"topic":                      by(func(g Group) string { return g.Topic }),
	"state":                      by(func(g Group) int { return urgency[g.State] }),
	"members":                    byKnown(func(g Group) *int { return g.Members }),
	"lso_lag":                    byKnown(func(g Group) *lag.Count { return g.LSOLag }),
	"hwm_lag":                    byKnown(func(g Group) *lag.Count { return g.HWMLag }),
	"hwm_lag_seconds":            byKnown(func(g Group) *float64 { return g.HWMLagSeconds }),
	"backlog":                    byKnown(func(g Group) *lag.Count { return g.Backlog }),
	"retention_headroom_seconds": byKnown(func(g Group) *float64 { return g.RetentionHeadroom }),
	"catch_up_seconds":           byKnown(func(g Group) *float64 { return g.CatchUp }),
}

// Groups lists each group on each of its topics.
func (s Snapshot) Groups(q Query) (*Page[Group], error) { return s.groups(q, s.selectedGroups()) }

// IsPair reports whether a selection is one group and one topic, which is what an autoscaler asks for.
func IsPair(s diagnose.Selection) bool {
	return len(s.Groups) == 1 && len(s.Topics) == 1 && len(s.TransactionalIDs)+len(s.Applications)+len(s.Teams) == 0
}

// groupsOrPair is Groups, except that a pair gives at most its own row. Autoscalers read the first item,
// and must not get the backlog of another group or topic while that row is missing.
func (s Snapshot) groupsOrPair(q Query) (*Page[Group], error) {
	named := s.Selection
	if !IsPair(named) {
		return s.Groups(q)
	}
	return s.groups(q, func(group, topic string) bool { return group == named.Groups[0] && topic == named.Topics[0] })
}

func (s Snapshot) groups(q Query, selected func(group, topic string) bool) (*Page[Group], error) {
	var items []Group
	forecasts, states := s.forecasts(), sync.OnceValue(s.Report.GroupStates)
	for _, g := range s.View.Groups {
		topics := slices.Concat(g.Topics, g.ShareTopics, g.UncommittedTopics)
		if len(topics) == 0 {
			topics = []lag.GroupTopicView{{}}
		}
		for _, t := range topics {
			f := forecasts[history.Key{Group: g.Name, Topic: t.Topic}]
			if selected(g.Name, t.Topic) && (q.finds(g.Name, t.Topic, t.State.String(), g.Application) || q.finds(printedState(states(), g.Name, &t, f))) {
				items = append(items, Group{
					Group: g.Name, Topic: t.Topic, State: t.State, Members: g.Members.Pointer(), LSOLag: t.LSOLag.Pointer(), HWMLag: t.HWMLag.Pointer(),
					LSOLagSeconds: seconds(t.LSOLagFor), HWMLagSeconds: seconds(t.HWMLagFor), CommitInterval: seconds(g.CommitInterval), Declared: g.Rhythm.Declared,
					Application: g.Application, Team: diagnose.TeamOf(s.View, &g), RelievedBy: t.RelievedBy,
					Backlog: forecast.Backlog(s.View, &g, &t).Pointer(), CatchUp: f.CatchUpSeconds,
					RetentionHeadroom: f.RetentionHeadroomSeconds, NoHeadroom: f.NoHeadroom, SizeHeadroom: f.SizeHeadroomSeconds,
				})
			}
		}
	}
	slices.SortStableFunc(items, func(a, b Group) int { return cmp.Or(groupOrders["state"](b, a), groupOrders["hwm_lag"](b, a)) })
	return paged(items, q, groupOrders)
}

// printedState returns a group's state on a topic in the words of the status page.
func printedState(states diagnose.GroupStates, group string, t *lag.GroupTopicView, f diagnose.Forecast) string {
	_, description := states.Of(group, t.Topic, t.State, f.CatchUpSeconds != nil, t.RelievedBy)
	return Words(description)
}

// forecasts indexes the report's forecasts.
func (s Snapshot) forecasts() map[history.Key]diagnose.Forecast {
	index := make(map[history.Key]diagnose.Forecast)
	for _, f := range s.Report.Forecasts {
		index[history.Key{Group: f.Group, Topic: f.Topic}] = f
	}
	return index
}

// headroom returns the least retention headroom of the groups that a transaction blocks.
func headroom(forecasts map[history.Key]diagnose.Forecast, partitions []diagnose.HeldPartition) (least *float64) {
	for _, p := range partitions {
		for _, group := range p.Groups {
			if left := forecasts[history.Key{Group: group, Topic: p.Topic}].RetentionHeadroomSeconds; left != nil && (least == nil || *left < *least) {
				least = left
			}
		}
	}
	return least
}
