package diagnose

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/lag"
)

var (
	idNotFound = omission{"not_listed", "transactional ID %s not found: %s"}
	idUnseen   = omission{"not_listed", "the exporter has not seen the transactional ID %s; check its spelling, or run the command without --exporter if the ID is new or this exporter cannot list it"}
)

// IDNotFound records that a transactional ID of the report could not be described.
// The report is then not healthy.
func (w *Watch) IDNotFound(id string, cause error) {
	entry := idNotFound.of("transactional ID "+id, quote.Name(id), quote.Printable(cause.Error()))
	entry.Detail = cause.Error()
	w.notFound = append(w.notFound, entry)
}

// NotFound returns a sentence on each selected name that Kafka or the exporter does not list.
func (r *Report) NotFound() (sentences []string) {
	for _, u := range r.NotRead {
		if u.Kind == "not_listed" {
			sentences = append(sentences, u.Sentence)
		}
	}
	return sentences
}

// checkIDsSeen reports the named transactional IDs for whose existence a running exporter has no evidence. A
// single diagnosis asks Kafka instead, and calls IDNotFound.
func (r *reporter) checkIDsSeen() {
	for _, id := range r.TransactionalIDs {
		if r.Unending && !r.idOutsideScope(id) && !r.seesID(id) {
			r.omit(idUnseen.of("transactional ID "+id, quote.Name(id)))
		}
	}
}

// seesID reports whether Kafka has listed a transactional ID, or a partition shows it. The listing can be as
// old as transactions.census_interval. Only shard 0 has one, and a sidecar only for the IDs of its scope.
func (r *reporter) seesID(id string) bool {
	shows := func(p lag.PartitionView) bool {
		return p.HolderID == id || p.Blocker != nil && p.Blocker.TransactionalID == id
	}
	onPartition := func(t lag.TopicView) bool { return slices.ContainsFunc(t.Partitions, shows) }
	return r.view.ListedIDs.Has(id) || id != "" && slices.ContainsFunc(r.view.Topics, onPartition)
}
