package evidence

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// Aborts is what the coordinators' log shows of the aborted transactions in one partition and one period.
type Aborts struct {
	// Since is the start of the period.
	Since time.Time
	// Longest is the longest time from the start of one of them to its decision.
	Longest time.Duration
	// MayEndOlderHang means that the marker of one can have ended a transaction that hung before the period.
	MayEndOlderHang bool
}

// An Election is a change of a partition's leader, with the transactions that were open during it.
type Election struct {
	Window
	// Handover means that the leader epoch rose by one. Losing and regaining a leader raises it twice, so this
	// election has lost a marker only if it was unclean.
	Handover bool
}

// ErrElectionDeleted means that Kafka has deleted the records around an election that can lie in the period.
var ErrElectionDeleted = errors.New("retention has deleted the records from before a leader election")

// Elections returns the elections of a partition that its aborted transactions can span, newest first. It
// fetches no record unless an election lies in the period, or MayEndOlderHang is set. The list is valid with
// ErrElectionDeleted too.
//
// The leader's index shows the transactions whose ABORT marker follows an election. It lacks one that has lost
// its ABORT marker, so the window of an outage also reaches back by the longest aborted transaction.
func (a Aborts) Elections(ctx context.Context, log *logread.Partition) (found []Election, err error) {
	// Markers have a broker's timestamp, so none of the period precedes this offset.
	first, err := log.OffsetAt(ctx, a.Since.UnixMilli()-maxSkewMs)
	if err != nil {
		return nil, err
	}
	for epoch := log.LeaderEpoch(); epoch > 0; {
		previous := log.EpochBefore(ctx, epoch)
		inPeriod := previous.Offset > first
		retained, periodCut := previous.Offset > log.LogStart, log.LogStart > 0 && first <= log.LogStart
		switch {
		case previous.Err != nil:
			return found, previous.Err
		case !retained && periodCut && !IsRepartitionTopic(log.Topic): // Kafka Streams deletes only what it has read
			return found, fmt.Errorf("%s: %w", log, ErrElectionDeleted)
		case !retained, !inPeriod && !a.MayEndOlderHang:
			return found, nil
		}
		e := Election{Handover: previous.Epoch == epoch-1}
		if e.Window, err = WindowOver(ctx, log, max(previous.Offset, first), previous.Offset-1); err != nil {
			return nil, err
		}
		if inPeriod && !e.Handover {
			start, err := startBefore(ctx, log, previous.Offset, epoch, a.Longest+maxSkewMs*time.Millisecond)
			if err != nil && !errors.Is(err, logread.ErrBudget) { // the window still has every aborted transaction
				return nil, err
			}
			e.From = min(e.From, start)
		}
		switch {
		case !e.Empty():
			found = append(found, e)
		case !inPeriod:
			return found, nil // what spans an earlier election would span this one too
		}
		epoch = min(previous.Epoch, epoch-1)
	}
	return found, nil
}
