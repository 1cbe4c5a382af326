package condition

import (
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/lag"
)

// copyingFor is how long a rewrite or a restore may take before its records alert. Between its
// ABORT marker and its commit, they are undelivered too.
const copyingFor = time.Minute

// Undelivered holds while committed records of a partition are aborted and have no copies.
var Undelivered = &Kind{
	Name: "undelivered", Alert: "KafkaTransactionUndelivered", Level: Partition, Critical: true, Timing: WallTime,
	Summary:  "has committed records that were aborted",
	Impact:   "Their producer was told that they are committed, but read_committed consumers have skipped them.",
	NextStep: "Deliver them with lso-exporter repair before Kafka deletes them.",
	Meaning:  "Committed records of a hanging transaction got an ABORT marker, and have no committed copies.",
	Runbook:  "undelivered-records",
	finder: stateless(func(s *evaluation) {
		for subject, ends := range s.endedWith(lag.HangUndelivered) {
			c := Condition{Subject: subject, Episode: EpisodeOf(ends[0])}
			if allAnnounced(ends) {
				c.delay(delay.Repair, copyingFor)
			}
			var details []string
			for _, e := range ends {
				c.For = max(c.For, s.Ended.Sub(e.Since))
				details = append(details, describeUndelivered(e, s.Ended))
			}
			c.Detail = firstOf(details)
			s.put(c)
		}
	}),
}

// EpisodeOf returns the episode of Undelivered while a hang is the oldest behind it.
func EpisodeOf(e lag.EndedHang) string { return offset(e.Start) }

// allAnnounced reports whether a coordinator lists the records of every hang, as it does during a repair.
func allAnnounced(ends []lag.EndedHang) bool {
	return !slices.ContainsFunc(ends, func(e lag.EndedHang) bool { return !e.Announced })
}

// Exposed holds after aborted records of a hanging transaction got a COMMIT marker.
var Exposed = &Kind{
	Name: "exposed", Alert: "KafkaTransactionExposed", Level: Partition, Event: true,
	Summary:  "has aborted records that were committed",
	Impact:   "read_committed consumers receive records that their producer had withdrawn. Nothing can hide them again.",
	NextStep: "List the records, and correct their effects in the consumers.",
	Meaning:  "Aborted records of a hanging transaction got a COMMIT marker in the last 10 minutes.",
	Runbook:  "exposed-records",
	finder:   endedEvent(func(e lag.EndedHang) string { return "They are the " + recordsOf(e) + "." }, lag.HangExposed),
}

// Deleted holds after Kafka has deleted committed records that were never delivered. It has the
// alert of Undelivered, so that one loss pages once.
var Deleted = &Kind{
	Name: "undelivered_deleted", Alert: Undelivered.Alert, Level: Partition, Critical: true, Event: true,
	Summary:  "has lost committed records",
	Impact:   "Their producer was told that they are committed, but Kafka deleted them before read_committed consumers received them.",
	NextStep: "If a repair has delivered them, a restore could duplicate them. Otherwise have the application produce them again. If a backup has them, restore only this partition instead, with --include deleted, --source-topic and --source-partition.",
	Meaning:  "Compaction or retention has deleted undelivered records of a hanging transaction in the last 10 minutes.",
	Runbook:  Undelivered.Runbook,
	finder:   endedEvent(func(e lag.EndedHang) string { return "Kafka has deleted the undelivered " + recordsOf(e) + "." }, lag.HangDeleted),
}

// endedEvent returns the finder of an event: a hang has got one of some final results.
func endedEvent(describe func(lag.EndedHang) string, results ...lag.HangResult) func() func(*evaluation) {
	return stateless(func(s *evaluation) {
		for subject, ends := range s.endedWith(results...) {
			c := Condition{Subject: subject, For: EventLasts}
			var details []string
			for _, e := range ends {
				c.For = min(c.For, s.Ended.Sub(e.Since))
				details = append(details, describe(e))
			}
			c.Detail = firstOf(details)
			s.put(c)
		}
	})
}

// endedIn returns the hangs of a partition that have one of some results, oldest first.
func endedIn(view *lag.View, subject Subject, results ...lag.HangResult) (ends []lag.EndedHang) {
	for _, e := range view.EndedHangs {
		if slices.Contains(results, e.Result) && e.Topic == subject.Topic && OfPartition(e.Topic, e.Partition) == subject {
			ends = append(ends, e)
		}
	}
	return ends
}

// endedWith yields the partitions with hangs that have a result.
func (s *evaluation) endedWith(results ...lag.HangResult) iter.Seq2[Subject, []lag.EndedHang] {
	return func(yield func(Subject, []lag.EndedHang) bool) {
		var last Subject // the list is sorted
		for _, e := range s.EndedHangs {
			subject := OfPartition(e.Topic, e.Partition)
			if !slices.Contains(results, e.Result) || subject == last {
				continue
			}
			last = subject
			if !yield(subject, endedIn(s.View, subject, results...)) {
				return
			}
		}
	}
}

// firstOf joins the details on a partition's first few transactions.
func firstOf(details []string) string {
	const most = 3
	if len(details) > most {
		details = append(details[:most], fmt.Sprintf("Further transactions in the partition: %d.", len(details)-most))
	}
	return strings.Join(details, " ")
}

func producerOf(e lag.EndedHang) string {
	if e.TransactionalID == "" {
		return fmt.Sprint("producer ", e.ProducerID)
	}
	return "transactional ID " + labelText(e.TransactionalID)
}

func recordsOf(e lag.EndedHang) string {
	return fmt.Sprintf("records of %s at offsets %d to %d", producerOf(e), e.First, e.Last)
}

func describeUndelivered(e lag.EndedHang, now time.Time) string {
	detail := fmt.Sprintf("Undelivered records of %s: %d, at offsets %d to %d.", producerOf(e), e.Records, e.First, e.Last)
	switch d, doubted := e.Doubt.Get(); {
	case e.OnlyDoubtful():
		detail = fmt.Sprintf("The %s were aborted together with committed records, and their outcome is unknown (%s).", recordsOf(e), d.Reason)
	case doubted:
		detail += fmt.Sprintf(" Those at offsets %d to %d may be committed too (%s).", d.First, d.Last, d.Reason)
	}
	if e.MayBeReprocessed {
		detail += " Their offset commits are not proven committed, so the application may have produced them again."
	}
	detail += " " + describeRemains(e.Remains, now)
	if e.Copying {
		detail += " Their copies are in an open transaction, so a repair is running or was interrupted."
	}
	return detail
}

// describeRemains says how long Kafka keeps undelivered records.
func describeRemains(known lag.Optional[lag.Remains], now time.Time) string {
	r, read := known.Get()
	unless := ""
	if r.SizeLimited {
		unless = ", unless the partition reaches retention.bytes earlier"
	}
	switch {
	case !read:
		return "How long Kafka keeps them is unknown without the DescribeConfigs ACL on the topic."
	case r.Compacted:
		return "Compaction can delete them at any time."
	case r.Until.IsZero():
		return "Kafka keeps them without a time limit" + unless + "."
	case !r.Until.After(now):
		return "They are older than retention.ms, so Kafka can delete them at any time."
	}
	return "Kafka keeps them at least until " + r.Until.UTC().Format("2006-01-02 15:04 UTC") + unless + "."
}
