package evidence

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// Subject is a producer's open records in one partition.
type Subject struct {
	Partition logread.TopicPartition
	Producer  logread.Producer
	// TransactionalID is empty if unknown. Gather sets it if the evidence has it.
	TransactionalID string
	// RecordEpochs are the epochs of the records, ascending. Gather reads them if nil.
	RecordEpochs []int16
	// Kept is proof from earlier. Gather uses what it has on these records.
	Kept *proof.Set
	// Limits bound the reads. The zero value reads as far as necessary.
	Limits Limits

	Result
	// Proof is the evidence behind the result, or nil if there is none.
	Proof *proof.Proof
	// Offsets is set by AddOffsets.
	proof.Offsets
	// Deleted reports that retention has deleted all the records.
	Deleted bool
	// Err is the failure that made the outcome unknown, if another attempt may succeed.
	Err error

	trace        Trace
	reach        Reach
	markedInTurn bool
	presumedLive bool // a sweep did not find it hanging
}

// Limits bound the cost of the evidence. Zero means no limit.
type Limits struct {
	// Scan limits each scan of a partition.
	Scan logread.Budget
	// States limits the records of __transaction_state that one scan holds in memory.
	States int
}

// Bounded are the limits of serve and diagnose. A scan covers more than two segments of
// __transaction_state, and the records take about 4 MiB.
var Bounded = Limits{Scan: 256 << 20, States: 30_000}

// Budget returns a new budget for one scan.
func (l Limits) Budget() *logread.Budget { return new(cmp.Or(l.Scan, math.MaxInt64)) }

// Key identifies the subject's proof.
func (s *Subject) Key() proof.Key {
	return proof.Key{Topic: s.Partition.Topic, Partition: s.Partition.Number, ProducerID: s.Producer.ProducerID, StartOffset: s.Producer.CurrentTxnStartOffset}
}

func (s *Subject) note(format string, a ...any) { s.Facts = append(s.Facts, fmt.Sprintf(format, a...)) }

// fail records a read that failed or stopped early, and so left the outcome unknown. A
// missing ACL and a read limit are lasting.
func (s *Subject) fail(err error) {
	text := strings.TrimSuffix(err.Error(), ".")
	s.Incomplete = true
	switch {
	case errors.Is(err, logread.ErrNoAccess):
		s.Reason = lag.OutcomeNotAuthorized
		s.note("The evidence could not be read: %s.", text)
	case errors.Is(err, logread.ErrBudget):
		s.Reason = lag.OutcomeStoppedEarly
		s.note("The reads stopped early: %s. The repair command has no such limit.", text)
	case errors.Is(err, context.DeadlineExceeded):
		s.Reason, s.Err = lag.OutcomeStoppedEarly, err
		s.note("The reads stopped early: %s. The repair command has no overall time limit.", text)
	default:
		s.Reason, s.Err = lag.OutcomeReadFailed, err
		s.note("The evidence could not be read: %s.", text)
	}
}
