package guess

import (
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/activity"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// SelfAssigned reports whether the group runs without members, as Flink does.
func (g *Guesser) SelfAssigned() bool {
	neverHadMembers := g.result.ProtocolType == ""
	return !g.result.Ephemeral && (neverHadMembers || g.tracked.seen.CommitsWithoutMembers)
}

// Attendance returns the attendance of a topic whose readership and expectation are set.
func (g *Guesser) Attendance(t *lag.GroupTopicView) lag.Attendance {
	neverHadMembers := g.result.ProtocolType == ""
	switch usual := t.Expectation.Usual; {
	case g.result.Ephemeral:
		return lag.Attended
	case t.Readership != lag.ReadershipAssigned:
		return lag.Unattended
	case !g.result.Empty():
		return lag.Attended
	case !g.SelfAssigned():
		return lag.Unattended
	case usual <= cadence.ShortWait, neverHadMembers && usual <= activity.RareJob:
		return lag.Attended
	}
	return lag.PerhapsAttended
}
