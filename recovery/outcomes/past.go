package outcomes

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/pastlog"
)

// Examine checks the transactions that ended before the exporter's start, and span some elections. The
// next Attach starts the reads.
func (f *Finder) Examine(elections []pastlog.Election, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, e := range elections {
		c := &check{kind: ofPastOutage, rest: new(e.Window), dueSince: now}
		c.absence = absence{place: place{e.ClusterID, e.TopicID, e.TopicPartition}, since: now, lastRead: e.Since}
		if e.Handover {
			c.kind = ofPastHandover
		}
		f.outages.elections = append(f.outages.elections, c)
	}
}

// ofPast reports whether a check covers only transactions that had ended before a view could show them.
func (k checkKind) ofPast() bool { return k == ofPastOutage || k == ofPastHandover }

// notePast adds the topics of the unfinished checks to a view's PastLog.
func (all *outages) notePast(past *lag.PastLog) {
	for _, c := range all.elections {
		if c.kind.ofPast() {
			past.PendingTopics = append(past.PendingTopics, c.place.Topic)
		}
	}
	slices.Sort(past.PendingTopics)
	past.PendingTopics = slices.Compact(past.PendingTopics)
}
