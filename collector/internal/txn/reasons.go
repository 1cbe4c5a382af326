package txn

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
)

// leaderReason returns why a verdict is unknown after a partition leader's failure.
func leaderReason(kind lag.MissKind) lag.Reason {
	switch kind {
	case lag.MissUnauthorized:
		return lag.ReasonNoReadOnTopic
	case lag.MissLeaderChanged, lag.MissTopicGone, lag.MissNoLeader, lag.MissOffsetNotAvailable:
		return lag.ReasonLeaderChanged
	}
	return commonReason(kind, lag.ReasonLeaderUnreachable)
}

// coordinatorReason returns why a verdict is unknown after a coordinator's failure.
func coordinatorReason(kind lag.MissKind) lag.Reason {
	switch kind {
	case lag.MissUnauthorized:
		return lag.ReasonNoDescribeOnTransactionalID
	case lag.MissNoCoordinator:
		return lag.ReasonCoordinatorUnavailable
	}
	return commonReason(kind, lag.ReasonCoordinatorUnreachable)
}

// codeReason is coordinatorReason for an error code.
func codeReason(code int16) lag.Reason {
	if code == kerr.CoordinatorLoadInProgress.Code {
		return lag.ReasonCoordinatorLoading
	}
	return coordinatorReason(kafka.KindOfCode(code))
}

func commonReason(kind lag.MissKind, unreachable lag.Reason) lag.Reason {
	switch kind {
	case lag.MissUnreachable, lag.MissTLS, lag.MissAuthentication, lag.MissTimeout, lag.MissSuspended, lag.MissWrongCluster, lag.MissWrongBroker:
		return unreachable
	case lag.MissAPIMissing:
		return lag.ReasonAPIMissing
	case lag.MissDeadline, lag.MissThrottled:
		return lag.ReasonBudget
	}
	return lag.ReasonError
}

// sendAll is broker.SendAll, except that a timeout on a live broker counts as a lack
// of time: such a broker is not unreachable.
func sendAll[R kmsg.Response](ctx context.Context, c broker.Caller, requests broker.Requests, apply func(R, broker.Origin)) map[int32]lag.MissKind {
	failures := broker.SendAll(ctx, c, requests, apply)
	for id, kind := range failures {
		if kind == lag.MissTimeout && c.Usable(id) {
			failures[id] = lag.MissDeadline
		}
	}
	return failures
}
