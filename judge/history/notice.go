package history

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Notice says whether a page on a committed offset below the log start has reported the offsets of a skip.
//
// For example, a group is frozen at offset 100, and pages when the log starts at 400. The operator resets it
// to 400. That commit skips 300 offsets, but is no news.
type Notice uint8

// The notices, from the least evidence.
const (
	// Unreported: no page was due, or the commit may have lost more than that page reported.
	Unreported Notice = iota
	// PerhapsPaged: the gap is older than this history, so an earlier exporter may have paged for it.
	PerhapsPaged
	// Paged: this exporter's page was due.
	Paged
)

// Notice returns whether the skip has been reported before.
func (s Skip) Notice() Notice { return s.notice }

// NotePage records that the page on the gaps of some partitions is due. It covers each gap until the next
// commit, because a gap grows until somebody acts. It does not cover a partition that joins the open page,
// because that sends no notification.
func (s *Subject) NotePage(lost []*lag.GroupPartitionView) {
	if slices.ContainsFunc(lost, func(row *lag.GroupPartitionView) bool { return s.hasPaged(row.Partition, row.Committed.OrZero()) }) {
		return
	}
	if s.paged == nil {
		s.paged = make(map[int32]lag.Offset)
	}
	for _, row := range lost {
		s.paged[row.Partition] = row.Committed.OrZero()
	}
}

func (s *Subject) hasPaged(partition int32, committed lag.Offset) bool {
	at, found := s.paged[partition]
	return found && at == committed
}

// noticeOf returns the notice of the skips that a commit reveals. logStart is the end of their gap.
func (s *Subject) noticeOf(row *lag.GroupPartitionView, last lastKnown, logStart lag.Offset) Notice {
	grewUnseen := logStart != last.committed+lag.Offset(last.lost)
	switch {
	case grewUnseen, !s.continuedAt(row, logStart):
		return Unreported
	case s.hasPaged(row.Partition, last.committed):
		return Paged
	case s.readers[row.Partition].origin == foundBelowLog:
		return PerhapsPaged
	}
	return Unreported
}

// continuedAt reports whether a commit shows that its group lost nothing from the log start on. A commit beyond
// the log start does so only if a member is working off the backlog. Without members it may be a reset, and at
// the end of the log it may follow auto.offset.reset=latest.
func (s *Subject) continuedAt(row *lag.GroupPartitionView, logStart lag.Offset) bool {
	beyond := row.Committed.OrZero() - logStart
	switch {
	case beyond < 0:
		return false
	case beyond == 0, s.GroupView.Type == lag.ShareGroup: // a share group always continues at the log start
		return true
	}
	return row.Owner != nil && !endsAtEnd(row, beyond)
}
