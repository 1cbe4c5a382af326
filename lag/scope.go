package lag

import (
	"fmt"
	"iter"
	"strconv"
	"strings"
)

// WatchReason is why a scoped exporter reports a partition.
type WatchReason string

// The reasons, in order of precedence.
const (
	// WatchMember: the partition is assigned to a member of the scope.
	WatchMember WatchReason = "member"
	// WatchGroup: a named group, of which no member is recognized, consumes it. Or the scope's group has
	// committed offsets there, and no member is assigned the topic. Or it has vacated the partition.
	WatchGroup WatchReason = "group"
	// WatchTopic: the partition's topic is named.
	WatchTopic WatchReason = "topic"
	// WatchTransactionalID: a named transactional ID has written to it.
	WatchTransactionalID WatchReason = "transactional_id"
)

// A Watch is a part of one topic that a scope selects for one reason. Without
// partitions, it stands for an idle member, or for a name that selects nothing yet.
type Watch struct {
	Reason WatchReason
	// Why is the reason in words. It names the group, if any.
	Why        string
	Topic      string
	Partitions []int32 // sorted
	// Of is the number of partitions that the topic has.
	Of int
	// WholeGroup names the group, if Partitions are all on which it has an offset or an assignment,
	// and none is assigned to a member of the scope.
	WholeGroup string
	// VacatedBy names a group that has recently lost its offsets and its members on Partitions, although they
	// have not left the scope.
	VacatedBy string
}

// What names the partitions, as in "orders 0-2,5".
func (w Watch) What() string {
	if len(w.Partitions) == 0 {
		return "no partition"
	}
	var ranges []string
	for first, i := 0, 0; i < len(w.Partitions); i++ {
		if i+1 < len(w.Partitions) && w.Partitions[i+1] == w.Partitions[i]+1 {
			continue
		}
		text := strconv.Itoa(int(w.Partitions[first]))
		if i > first {
			text += fmt.Sprint("-", w.Partitions[i])
		}
		ranges, first = append(ranges, text), i+1
	}
	return w.Topic + " " + strings.Join(ranges, ",")
}

// String describes the watch in one line.
func (w Watch) String() string { return w.What() + ": " + w.Why }

// CountByReason yields every reason with the number of its partitions. A partition with
// several reasons counts under the first.
func CountByReason(watches []Watch) iter.Seq2[WatchReason, int] {
	type partition struct {
		topic  string
		number int32
	}
	return func(yield func(WatchReason, int) bool) {
		counted := make(map[partition]bool)
		for _, reason := range []WatchReason{WatchMember, WatchGroup, WatchTopic, WatchTransactionalID} {
			before := len(counted)
			for _, w := range watches {
				for _, n := range w.Partitions {
					if w.Reason == reason {
						counted[partition{w.Topic, n}] = true
					}
				}
			}
			if !yield(reason, len(counted)-before) {
				return
			}
		}
	}
}
