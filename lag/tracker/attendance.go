package tracker

import (
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// attendance returns the attendance of a topic whose readership and expectation are set.
func (c *classifier) attendance(t *lag.GroupTopicView) lag.Attendance {
	neverHadMembers := c.group.ProtocolType == ""
	switch usual := t.Expectation.Usual; {
	case c.ephemeral:
		return lag.Attended
	case t.Readership != lag.ReadershipAssigned:
		return lag.Unattended
	case !c.result.Empty():
		return lag.Attended
	case !c.selfAssigned():
		return lag.Unattended
	case usual <= cadence.ShortWait, neverHadMembers && usual <= rareJob:
		return lag.Attended
	}
	return lag.PerhapsAttended
}
