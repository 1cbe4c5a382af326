package evidence

import (
	"fmt"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// observations are the inputs of the decision on the open records of one epoch.
type observations struct {
	proof.Epoch
	// leaderChanged reports that the partition's leader epoch has risen since the first of them.
	leaderChanged bool
	// unread reports that a read failed or stopped early, so a short history shows no compaction.
	unread bool
	// elsewhere, if set, looks for a transaction's marker in its other partitions.
	elsewhere *elsewhere

	// facts are the observations that support the decision.
	facts []fact
	// owners are the transactions that can have written the records, if the decision has found them.
	owners []transaction
	// allOwners reports that the history lacks none of them.
	allOwners bool
}

// fact is a sentence that is formatted only if it is shown.
type fact struct {
	format string
	values []any
}

func (o *observations) note(format string, a ...any) {
	o.facts = append(o.facts, fact{format, a})
}

// elsewhere searches a subject's other partitions.
type elsewhere struct {
	partition logread.TopicPartition // the subject's own
	// later are the transactions after the subject's marker, which its history leaves out. They have
	// written none of its records, but can have written a marker in another partition.
	later []transaction
	// markerIn returns a marker in a partition that has t's marker epoch and directly follows
	// records of t's data epoch, or nil.
	markerIn func(tp logread.TopicPartition, t transaction) (*proof.Marker, error)
}

// instant prints a time in milliseconds.
type instant int64

func (ms instant) String() string { return time.UnixMilli(int64(ms)).UTC().Format(time.RFC3339) }

// partitionList prints the first few partitions.
type partitionList []logread.TopicPartition

func (list partitionList) String() string {
	const most = 5
	var names []string
	for _, tp := range list {
		names = append(names, tp.String())
	}
	return text.List(names, most, fmt.Sprintf("%d more", len(names)-most))
}
