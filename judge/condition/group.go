package condition

import (
	"strconv"

	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// ofEachSubject returns the finder that judges each group on each topic that it has not left.
func ofEachSubject(find func(*evaluation, *history.Subject)) func() func(*evaluation) {
	return stateless(func(s *evaluation) {
		for _, h := range s.history.Subjects {
			if !h.TopicView.Left {
				find(s, h)
			}
		}
	})
}

// unread reports whether a partition has a record for the group. A transaction marker takes
// an offset, so a lag of 1 counts only if the record was seen.
func unread(row *lag.GroupPartitionView) bool {
	moreThanMarker := row.LSOLag.OrZero() > 1 || history.HasRecord(row)
	return row.HasUnread && moreThanMarker
}

// rows returns the partitions of a group's topic that pass a test.
func rows(t *lag.GroupTopicView, test func(*lag.GroupPartitionView) bool) (passed []*lag.GroupPartitionView) {
	for row := range t.AllPartitions {
		if test(row) {
			passed = append(passed, row)
		}
	}
	return passed
}

// ofRows returns a condition of some partitions of a subject.
func ofRows(h *history.Subject, affected []*lag.GroupPartitionView) Condition {
	return Condition{
		Group: h.Group, Topic: h.Topic, Rows: affected,
		Detail: owners(h.GroupView, affected), LockedOutBy: NameMembers(h.LockedOutBy()),
	}
}

// continueAlert records a condition of some partitions that keeps an alert firing, but begins none.
func (s *evaluation) continueAlert(h *history.Subject, undecided []*lag.GroupPartitionView) {
	if len(undecided) > 0 {
		c := ofRows(h, undecided)
		c.Excused = true
		c.tooEarly()
		s.put(c)
	}
}

// episodeOf returns a partition and its committed offset. A wait for the first commit is an episode too.
func episodeOf(row *lag.GroupPartitionView) string {
	if committed, known := row.Committed.Get(); known {
		return strconv.Itoa(int(row.Partition)) + "@" + offset(committed)
	}
	return strconv.Itoa(int(row.Partition)) + "@none"
}
