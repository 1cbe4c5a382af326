package repair

import (
	"context"
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/restore"
)

// decideOnReprocessed handles the committed records that the previews skip, because the application
// may have processed their input again. With --commit they are delivered, and otherwise they are
// unresolved. A statement on exact offsets is already part of the previews.
func (r *Repairer) decideOnReprocessed(ctx context.Context, cluster *logread.Cluster, plan *Plan) error {
	req := plan.request
	if req.AcceptLoss || req.Save {
		return nil
	}
	var items []*Item
	var records []Unresolved
	for _, i := range plan.Transactions {
		if !i.previewed() || len(i.Restore.MayBeReprocessed) == 0 {
			continue
		}
		if i.Restore.OffsetsUnread {
			plan.warn("%s", restore.WhyOffsetsAreUnread)
		}
		u := req.unresolvedIn(i.aborted)
		u.Outcome, u.MayBeReprocessed = lag.OutcomeCommitted, true
		items = append(items, i)
		records = append(records, u.at(i.Restore.MayBeReprocessed, i.aborted.Parts)...)
	}
	// The choice for an open transaction applies to no ended one.
	forOpen := slices.ContainsFunc(plan.Transactions, func(i *Item) bool { return i.aborted == nil })
	asksForCopies := req.Marker == logread.Commit && !req.statesRange() && !forOpen
	if !asksForCopies || len(items) == 0 {
		plan.list(records)
		return nil
	}
	if len(items) > 1 && len(decisionsOn(records)) > 1 {
		return ErrSeveral
	}
	for _, i := range items {
		i.notReprocessed = i.Restore.MayBeReprocessed
	}
	r.previewRewrites(ctx, cluster, plan)
	return nil
}

// addTo adds the item's records to a restore.
func (i *Item) addTo(req *restore.Request, records *backup.Transaction) {
	if req.NotReprocessed == nil {
		req.NotReprocessed = make(map[*backup.Transaction]ledger.Spans)
	}
	records.Offsets = records.With(i.open.OpenOffsets) // an earlier backup can lack some that the plan has found
	req.Transactions = append(req.Transactions, records)
	req.NotReprocessed[records] = i.notReprocessed
}
