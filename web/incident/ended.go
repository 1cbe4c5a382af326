package incident

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Records is what became of a hang's records in one partition, if its marker was not simply right.
type Records struct {
	hangKey
	Result      lag.HangResult `json:"result"`
	FirstOffset lag.Offset     `json:"first_offset"`
	LastOffset  lag.Offset     `json:"last_offset"`
	Count       lag.Count      `json:"count,omitempty"`

	transactionalID string
}

// hangKey identifies a transaction in a partition.
type hangKey struct {
	Topic       string     `json:"topic"`
	Partition   int32      `json:"partition"`
	StartOffset lag.Offset `json:"start_offset"`
}

// bySeverity orders the results that become an incident's ending, worst first.
var bySeverity = []lag.HangResult{
	lag.HangUndelivered, lag.HangDeleted, lag.HangExposed, lag.HangAccepted, lag.HangUnproven, lag.HangOffsetsAborted, lag.HangDelivered, lag.HangNotNeeded,
}

// results are those of the ended hangs in the last view.
type results map[hangKey]lag.HangResult

// update applies the ended hangs of the next view, and returns those with a new result.
func (r *results) update(ends []lag.EndedHang) (changed []Records) {
	before := *r
	*r = make(results)
	for _, e := range ends {
		key := hangKey{e.Topic, e.Partition, e.Start}
		(*r)[key] = e.Result
		if before[key] != e.Result && slices.Contains(bySeverity, e.Result) {
			changed = append(changed, Records{key, e.Result, e.First, e.Last, e.Records, e.TransactionalID})
		}
	}
	return changed
}

// endingOf returns the ending of an incident with records. It is not good until all its markers are checked.
func (r results) endingOf(i *Incident) Ending {
	worst := worstResult(i.Records)
	for key := range i.hangs {
		if r[key] == lag.HangUnchecked && (worst == lag.HangDelivered || worst == lag.HangNotNeeded) {
			return Unknown
		}
	}
	return Ending(worst)
}

// withRecords adds or replaces an entry. It returns a new list, because callers hold the old one.
func withRecords(list []Records, entry Records) []Records {
	return append(slices.DeleteFunc(slices.Clone(list), func(r Records) bool { return r.hangKey == entry.hangKey }), entry)
}

// worstResult requires at least one entry.
func worstResult(list []Records) lag.HangResult {
	return slices.MinFunc(list, func(a, b Records) int { return slices.Index(bySeverity, a.Result) - slices.Index(bySeverity, b.Result) }).Result
}
