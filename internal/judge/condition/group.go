package condition

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/history"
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
	return row.HasUnread && (value(row.LSOLag) > 1 || row.RecordSeen || row.State == lag.StateStopped)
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

// inState returns a test for rows.
func inState(state lag.GroupState) func(*lag.GroupPartitionView) bool {
	return func(row *lag.GroupPartitionView) bool { return row.State == state }
}

// ofRows returns a condition of some partitions of a subject.
func ofRows(h *history.Subject, affected []*lag.GroupPartitionView) Condition {
	return Condition{Subject: Subject{Group: h.Group, Topic: h.Topic}, Rows: affected, Detail: owners(h.GroupView, affected)}
}

// TooEarly is the allowance of a condition whose cause may be an ordinary pause. It continues an alert
// that is firing, but starts no alert.
const TooEarly = "too-early"

// continueAlert records a condition of some partitions that keeps an alert firing, but begins none.
func (s *evaluation) continueAlert(h *history.Subject, undecided []*lag.GroupPartitionView) {
	if len(undecided) > 0 {
		c := ofRows(h, undecided)
		c.Allowance, c.Excused, c.DueAfter = TooEarly, true, Never
		s.put(c)
	}
}

// hint names the likely cause.
func (c *Condition) hint(cause string) {
	c.Hint = cause
	c.Detail = strings.TrimSpace(cause + " " + c.Detail)
}

// episodeOf returns a partition and its committed offset. A wait for the first commit is an episode too.
func episodeOf(row *lag.GroupPartitionView) string {
	if committed, known := row.Committed.Get(); known {
		return strconv.Itoa(int(row.Partition)) + "@" + offset(committed)
	}
	return strconv.Itoa(int(row.Partition)) + "@none"
}

// A detail is a label value, which some Prometheus services limit. The client IDs of Kafka
// Streams have about 100 characters.
const (
	maxPartitions = 10
	maxMembers    = 1
)

// owners names a group's affected partitions and the members that they are assigned to.
func owners(g *lag.GroupView, affected []*lag.GroupPartitionView) string {
	var numbers, members, sentences []string
	var previous *lag.Member
	for _, row := range affected {
		if len(numbers) <= maxPartitions {
			numbers = append(numbers, strconv.Itoa(int(row.Partition)))
		}
		if m := row.Owner; m != nil && m != previous && len(members) <= maxMembers {
			member := text(m.ClientID) + " at " + text(strings.TrimPrefix(m.Host, "/"))
			if m.InstanceID != "" { // Kafka keeps a static member's first address
				member = text(m.ClientID) + " (instance " + text(m.InstanceID) + ")"
			}
			if !slices.Contains(members, member) {
				members = append(members, member)
			}
		}
		previous = row.Owner
	}
	if len(numbers) > 0 {
		sentences = append(sentences, "It concerns "+plural(len(numbers), "partition")+" "+enumerate(numbers, maxPartitions)+".")
	}
	if len(members) > 0 {
		sentences = append(sentences, "Assigned to "+enumerate(members, maxMembers)+".")
	}
	if n, known := g.Members.Get(); known {
		sentences = append(sentences, "The group has "+strconv.Itoa(n)+" "+plural(n, "member")+".")
	}
	return strings.Join(sentences, " ")
}

func plural(n int, noun string) string {
	if n == 1 {
		return noun
	}
	return noun + "s"
}

func enumerate(items []string, limit int) string {
	if len(items) > limit {
		return strings.Join(items[:limit], ", ") + " and more"
	}
	return strings.Join(items, ", ")
}

// roughly formats a duration in whole minutes, so that a detail does not change in every sweep.
func roughly(d time.Duration) string { return strings.TrimSuffix(d.Round(time.Minute).String(), "0s") }
