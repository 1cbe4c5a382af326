package web

import (
	"cmp"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/web/api"
)

// stateCell is the state in a row of the groups table. Class selects its colour. Turn is the group whose turn it is
// instead, or empty.
type stateCell struct{ Class, Text, Turn string }

// StateOf returns the state of a row.
func (p *page) StateOf(g api.Group) stateCell {
	state, description := p.groupStates().Of(g.Group, g.Topic, g.State, g.CatchUp != nil, g.RelievedBy)
	return stateCell{state.String(), cmp.Or(description, "–"), g.RelievedBy}
}

// groupsNotice says that a view, which may be nil, lacks groups. It is empty if none is missing.
func groupsNotice(view *lag.View) string {
	switch {
	case view == nil:
		return "The groups could not be read. Their state is unknown."
	case slices.ContainsFunc(view.Missed, hidesGroups) && !slices.Contains(view.Coverage.Disabled, "groups"):
		return "Some or all groups could not be read in the last sweep. They are missing here, or have no values."
	}
	return ""
}

// hidesGroups reports whether a collection error can hide a group or its committed offsets.
func hidesGroups(m lag.Miss) bool {
	switch m.API {
	case lag.APIListGroups, lag.APIOffsetFetch, lag.APIDescribeGroups, lag.APIConsumerGroupDescribe, lag.APIStreamsGroupDescribe:
		return true
	case lag.APIShareGroupDescribe, lag.APIDescribeShareGroupOffsets:
		return m.Kind != lag.MissAPIMissing
	}
	return m.Resource.Type == lag.ResourceGroup || m.Resource.Type == lag.ResourceBroker && m.API == ""
}
