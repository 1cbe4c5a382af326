package history

import (
	"regexp"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Deletion says whether Kafka has deleted records that a subject has not committed since.
type Deletion uint8

// The deletions.
const (
	NothingDeleted Deletion = iota
	// DeletionSeen: the first of those records was deleted during this history.
	DeletionSeen
	// DeletedEarlier: the first view of some partition already showed it.
	DeletedEarlier
)

// DeletedFor returns the time since the first view with the present Deletion.
func (s *Subject) DeletedFor() time.Duration { return (s.now - s.deletedAt).Duration() }

// recordDeletion applies a view. It must follow recordSkips.
func (s *Subject) recordDeletion(view *lag.View) {
	found, mayHaveLost := NothingDeleted, false
	for i := range s.TopicView.Partitions {
		row := &s.TopicView.Partitions[i]
		mayHaveLost = mayHaveLost || !measured(row)
		if !measured(row) || s.GapOf(row).Contents < PerhapsMarkers {
			continue
		}
		mayHaveLost = true
		if row.LostRecord {
			found = max(found, DeletionSeen)
		}
		if _, seenBefore := s.previous.offset(row.Partition); !seenBefore {
			found = DeletedEarlier
		}
	}
	switch {
	case !mayHaveLost, found != NothingDeleted && s.deletesOnPurpose(view):
		s.Deletion = NothingDeleted
	case s.Deletion == NothingDeleted:
		s.Deletion, s.deletedAt = found, s.now
	}
}

// purgedTopic matches the topics whose records Kafka Streams deletes once it has committed them.
var purgedTopic = regexp.MustCompile(`(?i)(-repartition|-subscription-(registration|response)(-\d+)?-topic)$`)

// deletesOnPurpose reports whether only compaction, or the group's own Streams application, removes the
// topic's records.
func (s *Subject) deletesOnPurpose(view *lag.View) bool {
	if retention := view.Retention[s.Topic]; retention.Read && !retention.Deletes {
		return true
	}
	return strings.HasPrefix(s.Topic, s.Group) && purgedTopic.MatchString(s.Topic)
}

const (
	// purgeDelay is how soon after a commit a deletion up to that offset counts as the application's purge.
	// Later, it is more likely the retention of an idle topic.
	purgeDelay = time.Hour
	// purgeMemory is how long an application counts as one that purges. It spans a daily purge. An operator's
	// DeleteRecords can look the same, and must not excuse losses for good.
	purgeMemory = 25 * time.Hour
)

// mayPurge reports whether the application may delete what it has committed.
func (s *Subject) mayPurge(p *reader) bool {
	if p.rate == 0 || s.GroupView.Ephemeral {
		return true // no commit was seen, or the group is not worth the doubt
	}
	return s.purgedAt > 0 && (s.now-s.purgedAt).Duration() < purgeMemory
}
