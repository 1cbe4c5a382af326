package repair

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// A Range names records whose transaction may have ended.
type Range struct {
	logread.TopicPartition
	First int64
	// Last is inclusive. Without it, the range is the transaction that starts at First.
	Last lag.OptionalInt[int64]
}

// rangeSyntax allows 18 digits, so that arithmetic on an offset cannot overflow.
var rangeSyntax = regexp.MustCompile(`^([^:,\s]+):(\d{1,9}):(\d{1,18})(?:-(\d{1,18}))?$`)

// ParseRange parses TOPIC:PARTITION:FIRST or TOPIC:PARTITION:FIRST-LAST.
func ParseRange(text string) (Range, error) {
	parts := rangeSyntax.FindStringSubmatch(text)
	if parts == nil {
		return Range{}, errors.New("must be TOPIC:PARTITION:FIRST-LAST or TOPIC:PARTITION:START, for example orders:3:100-199; repeat the flag for several ranges")
	}
	number := func(digits string) int64 {
		n, _ := strconv.ParseInt(digits, 10, 64) // the syntax has checked them
		return n
	}
	r := Range{TopicPartition: logread.TopicPartition{Topic: parts[1], Number: int32(number(parts[2]))}, First: number(parts[3])}
	if parts[4] == "" {
		return r, nil
	}
	if number(parts[4]) < r.First {
		return Range{}, errors.New("the last offset must not be below the first")
	}
	r.Last = lag.KnownInt(number(parts[4]))
	return r, nil
}

// String describes the range in a sentence.
func (r Range) String() string {
	if last, bounded := r.Last.Get(); bounded {
		return fmt.Sprintf("%s at offsets %d to %d", r.TopicPartition, r.First, last)
	}
	return fmt.Sprintf("%s at offset %d", r.TopicPartition, r.First)
}

func (r Range) place() result.Place {
	if r.bounded() {
		return result.In(r.TopicPartition)
	}
	return result.In(r.TopicPartition).At(r.First)
}

func (r Range) bounded() bool { return r.Last.IsKnown() }

// names reports whether the range is the transaction with a start offset.
func (r Range) names(tp logread.TopicPartition, start int64) bool {
	return !r.bounded() && r.TopicPartition == tp && r.First == start
}

// ranges returns Ranges, and the one that StartOffset stands for.
func (req Request) ranges() []Range {
	start, given := req.StartOffset.Get()
	if !given {
		return req.Ranges
	}
	return append(slices.Clip(req.Ranges), Range{TopicPartition: logread.TopicPartition{Topic: req.Topics[0], Number: req.Partition.OrZero()}, First: start})
}

// namesStart reports whether one of Ranges is the transaction with a start offset.
func (req Request) namesStart(tp logread.TopicPartition, start int64) bool {
	return slices.ContainsFunc(req.Ranges, func(r Range) bool { return r.names(tp, start) })
}

// checksEnded reports whether the request says where to look for transactions that have ended.
func (req Request) checksEnded() bool { return len(req.ranges()) > 0 || !req.Since.IsZero() }

// statesRange reports whether the operator states the outcome of some offsets. The request then selects
// nothing else, because a marker would also end the records beyond them.
func (req Request) statesRange() bool {
	return req.Marker != "" && slices.ContainsFunc(req.Ranges, Range.bounded)
}

// decidesOnRange reports whether the operator states the outcome of some offsets, or gives them up.
// Such a decision must not spread to the producer's other records.
func (req Request) decidesOnRange() bool {
	return req.statesRange() || (req.AcceptLoss && slices.ContainsFunc(req.Ranges, Range.bounded))
}

// onlyRanges reports whether the ranges are the whole selection.
func (req Request) onlyRanges() bool {
	return req.decidesOnRange() || (len(req.Ranges) > 0 && req.selectors() == 0)
}

// selectors counts the topics and producers to which the request is limited.
func (req Request) selectors() int {
	return len(req.Topics) + len(req.TransactionalIDs) + len(req.ProducerIDs)
}

func (req Request) wantsPartition(tp logread.TopicPartition) bool {
	if number, one := req.Partition.Get(); one && number != tp.Number {
		return false
	}
	return len(req.Topics) == 0 || slices.Contains(req.Topics, tp.Topic)
}

// reaches reports whether an open transaction can have records in the selected ranges.
func (req Request) reaches(o *evidence.Open) bool {
	start := o.Producer.CurrentTxnStartOffset
	return !req.onlyRanges() || slices.ContainsFunc(req.Ranges, func(r Range) bool {
		if last, bounded := r.Last.Get(); bounded {
			return r.TopicPartition == o.Partition && start <= last
		}
		return r.names(o.Partition, start)
	})
}
