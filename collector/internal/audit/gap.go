package audit

import (
	"github.com/lso-exporter/lso-exporter/lag"
)

// gapOf returns why a check lacks data. denied is the gap for a missing ACL.
func gapOf(kind lag.MissKind, denied lag.Gap) lag.Gap {
	switch kind {
	case lag.MissUnauthorized:
		return denied
	case lag.MissAPIMissing:
		return lag.GapAPIMissing
	case lag.MissUnreachable, lag.MissTLS, lag.MissAuthentication, lag.MissTimeout, lag.MissSuspended, lag.MissWrongCluster, lag.MissWrongBroker:
		return lag.GapUnreachable
	case lag.MissDeadline, lag.MissThrottled:
		return lag.GapBudget
	case lag.MissLeaderChanged, lag.MissNoLeader:
		return lag.GapNoLeader
	}
	return lag.GapError
}
