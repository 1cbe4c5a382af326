package offsets

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// version is a partition's committed offset at one log position. A commit
// record or a marker sets it, and a tombstone makes it nil.
type version struct {
	from   kafka.Offset
	commit *Commit
}

// pendingCommit is an offset of a transaction that has not ended.
type pendingCommit struct {
	producer kafka.ProducerID
	commit   Commit
}

// Slot holds a group's commits for one partition, in log order. The latest
// becomes visible when the high watermark passes it. Until then, readers see an
// earlier one.
type Slot struct {
	versions []version
	pending  []pendingCommit
}

// Latest returns the committed offset as of the log end offset, or nil.
func (s *Slot) Latest() *Commit {
	if len(s.versions) == 0 {
		return nil
	}
	return s.versions[len(s.versions)-1].commit
}

// Pending returns the number of commits in open transactions.
func (s *Slot) Pending() int { return len(s.pending) }

// Exists reports whether there is anything to delete.
func (s *Slot) Exists() bool { return s != nil && (s.Latest() != nil || len(s.pending) > 0) }

// Visible returns the committed offset as of the high watermark.
func (s *Slot) Visible(hwm kafka.Offset) *Commit {
	for _, v := range slices.Backward(s.versions) {
		if v.from < hwm {
			return v.commit
		}
	}
	return nil
}

// forget drops versions that are no longer visible.
func (s *Slot) forget(hwm kafka.Offset) {
	for len(s.versions) > 1 && s.versions[1].from < hwm {
		s.versions = s.versions[1:]
	}
	if len(s.versions) == 1 && s.versions[0].commit == nil && s.versions[0].from < hwm {
		s.versions = nil
	}
}

// Belongs reports whether any commit in the slot has this topic ID or no topic
// ID.
func (s *Slot) Belongs(id kafka.TopicID) bool {
	is := func(c *Commit) bool { return c.TopicID == kafka.TopicID{} || c.TopicID == id }
	return s.Latest() != nil && is(s.Latest()) ||
		slices.ContainsFunc(s.pending, func(p pendingCommit) bool { return is(&p.commit) })
}
