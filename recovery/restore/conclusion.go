package restore

import (
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// This file lists the entries from which package result concludes. A restore knows only the partitions
// and offset commits in its backup, so it never claims that a transaction is complete.

// Conclude decides on a plan, and sets its Partitions.
func (p *Plan) Conclude(duty result.Duty) result.Conclusion {
	c := result.Conclude(duty, p.Partitions)
	p.Partitions = c.Entries
	return c
}

// entries needs the numbers of count.
func (r *run) entries() (all []result.Entry) {
	listOnce := func(e result.Entry) {
		if !slices.ContainsFunc(all, func(old result.Entry) bool { return old.Includes(e.Place) }) {
			all = append(all, e)
		}
	}
	for _, s := range r.saved {
		if s.Topic != offsetsTopic {
			all = append(all, r.entry(s))
		}
		for _, e := range s.offsetCommits {
			listOnce(e)
		}
	}
	for _, t := range r.Transactions {
		listOnce(result.Entry{Place: placeOf(t), State: result.Unchecked})
	}
	return all
}

func placeOf(t *backup.Transaction) result.Place {
	return result.In(t.TopicPartition()).Of(t.ProducerID).At(t.StartOffset)
}

func (r *run) entry(s *saved) result.Entry {
	d := r.byPartition[s.destination()]
	unsettled := func(rec *record) bool { return r.reason(d, rec).Settlement() != Settled }
	e := result.Entry{Place: placeOf(s.backup)}
	switch reason, settlement := s.LeastSettled(); {
	case settlement != Settled:
		e.State, e.Required = reason.state(), true
		e.Detail = fmt.Sprintf("the restore may be incomplete: %d records for %s were skipped as %s; the plan says how to decide on them", s.Skipped[reason], s.destination(), reason)
	case s.fate == markedCommit && s.has(withdrawn):
		e.State, e.Detail = result.Exposed, fmt.Sprintf("aborted records of %s got a COMMIT marker: correct their effects in the application", e.Place)
	case slices.ContainsFunc(s.records, func(rec *record) bool { return rec.selected && unsettled(rec) }):
		e.State = result.Ready
	case slices.ContainsFunc(s.records, unsettled):
		e.State, e.Detail = result.Undecided, fmt.Sprintf("--from or --to leaves out records of %s", e.Place)
	case s.backup.LogStartOffset > s.StartOffset:
		e.State, e.Detail = result.Purged, fmt.Sprintf("the backup lacks the first records of %s", e.Place)
	case s.Records > 0 && s.Topic == s.SourceTopic: // copies in another topic do not reach these consumers
		e.State = result.Delivered
	default:
		e.State = result.Settled
	}
	if e.State == result.Undecided {
		e.Doubt = result.LeftInBackup
	}
	return e
}

// state returns the state of records that are skipped for an unsettled reason.
func (r Reason) state() result.State {
	switch r {
	case Unknown, Reprocessed, Repartitioned:
		return result.Undecided
	case Deleted, Recreated:
		return result.Purged
	case Unverified:
		return result.Unchecked
	case Open, Unrepaired:
		return result.Open
	}
	return result.Refused
}
