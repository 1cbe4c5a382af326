package repair

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/restore"
)

// byPartition groups items. The rewrites of a partition share one restore, which keeps
// the order of their records. Separately, each could wait for a newer value in the other.
func byPartition(items []*Item) (groups [][]*Item) {
	index := make(map[logread.TopicPartition]int)
	for _, i := range items {
		at, known := index[i.open.Partition]
		if !known {
			at, index[i.open.Partition], groups = len(groups), len(groups), append(groups, nil)
		}
		groups[at] = append(groups[at], i)
	}
	// Offset commits go first, because their marker decides whether output needs copies.
	slices.SortStableFunc(groups, func(a, b []*Item) int { return cmp.Compare(rank(a[0]), rank(b[0])) })
	return groups
}

func rank(i *Item) int {
	if i.Topic == offsetsTopic {
		return 0
	}
	return 1
}

// checkAccess refuses the markers that the principal or the broker cannot write. It only warns if that
// depends on the brokers' release, because a wrong guess would block a repair that works.
func (p *Plan) checkAccess(ctx context.Context, cluster *logread.Cluster) {
	marked := slices.DeleteFunc(p.feasible(), func(i *Item) bool { return i.Action == Save || i.aborted != nil })
	if len(marked) == 0 {
		return
	}
	if cluster.LacksMarkers(ctx, marked[0].open.Partition) {
		for _, i := range marked {
			i.Refusal = errNoMarkerAPI
		}
		return
	}
	if p.request.OtherPrincipal {
		return
	}
	access, _ := cluster.Access(ctx, marked[0].open.Partition) // after an error, the marker's response tells
	p.markerAccess = access.Marker
	switch access.Marker {
	case logread.MarkerDenied:
		for _, i := range marked {
			i.Refusal = ErrMarkerACL
		}
	case logread.MarkerByAlter:
		p.warn("This principal has the Alter ACL on the cluster, but not ClusterAction. Brokers before Kafka 3.8 need ClusterAction for a marker: on those, pass the --credentials of a principal that has it before you stop a producer or apply the plan.")
	}
}

// warnOfAbort names the committed records that stay open where the operator's next step can be Kafka's
// own abort. The steps of a report refer to this warning.
func (p *Plan) warnOfAbort() {
	var places []string
	for _, i := range p.Transactions {
		staysOpen := i.aborted == nil && (i.Action == Save || i.Refusal == ErrNotHanging || i.Refusal == ErrMarkerACL)
		if staysOpen && (i.open.Committed || i.open.Suspect) {
			places = append(places, i.String())
		}
	}
	if len(places) > 0 {
		p.warn("Committed records are open, or appear to be, in %s. Do not abort them with kafka-transactions.sh, which loses them. "+
			"Follow the plan of repair, or else the advice of diagnose with --bootstrap-server.", strings.Join(places, ", "))
	}
}

var errCopied = &Refusal{"copied", "a restore has already delivered copies of these records, so a COMMIT marker would duplicate them: pass --abort, then deliver any others with the command that it prints, or restore them from the backup"}

// checkCopies refuses the operator's COMMIT marker for records that have copies. Earlier
// releases committed the copies of a rewrite first, and its evidence can be gone by now.
func (r *Repairer) checkCopies(ctx context.Context, cluster *logread.Cluster, plan *Plan) {
	for _, i := range plan.feasible() {
		if i.Action != Commit || i.Outcome == lag.OutcomeCommitted || !mayHaveCopies(ctx, cluster) {
			continue
		}
		t, err := i.transaction(ctx, cluster)
		if err != nil {
			continue // saving reports it
		}
		preview, err := r.Restorer.Plan(ctx, restore.Request{Transactions: []*backup.Transaction{t}})
		switch {
		case err == nil && preview.Transactions[0].Skipped[restore.Visible] > 0:
			i.Refusal = errCopied
		case errors.Is(err, restore.ErrMemory), err != nil && i.hasCopiesAfterStart(ctx, cluster):
			i.Refusal = refusalOf(err)
		}
	}
}

// hasCopiesAfterStart reports whether the coordinators list copies of records that can be the item's. It
// stands in for a comparison that has failed, because a commit needs no DescribeConfigs ACL.
func (i *Item) hasCopiesAfterStart(ctx context.Context, cluster *logread.Cluster) bool {
	l, _ := ledger.Read(ctx, cluster) // after an error, it has the coordinators that have responded
	return len(restore.RecordedOn(cluster, l, i.open.Key()).Copied.After(i.StartOffset-1)) > 0
}

// mayHaveCopies reports false if the coordinators list no restore. The records then need no
// comparison, whose memory grows with their number.
func mayHaveCopies(ctx context.Context, cluster *logread.Cluster) bool {
	l, err := ledger.Read(ctx, cluster)
	for _, entry := range l.Producers {
		if entry.Kind == ledger.Restore || entry.Kind == ledger.EarlierRestore {
			return true
		}
	}
	return err != nil
}

// previewRewrites adds the plan of its restore to each rewrite, and refuses those that
// would lose committed records.
func (r *Repairer) previewRewrites(ctx context.Context, cluster *logread.Cluster, plan *Plan) {
	var rewrites []*Item
	req := restore.Request{Abort: func() {}, Partial: plan.request.Rewrite, Planned: make(map[restore.Producer]logread.Marker)}
	for _, i := range plan.feasible() {
		if i.Action.copies() {
			rewrites = append(rewrites, i)
		}
		if !i.Action.copies() || i.Topic == offsetsTopic {
			req.Planned[i.producer()] = i.Action.marker()
		}
	}
	for _, items := range byPartition(rewrites) {
		err := r.preview(ctx, cluster, items, req)
		if excused := plan.request.OtherPrincipal && errors.Is(err, restore.ErrUnauthorized); err != nil && !excused {
			refusal := refusalOf(err)
			for _, i := range items {
				i.Refusal = refusal
			}
		}
	}
}

// preview plans the restore of one partition's rewrites, and returns any obstacle to it.
func (r *Repairer) preview(ctx context.Context, cluster *logread.Cluster, items []*Item, req restore.Request) error {
	for _, i := range items {
		t, err := i.transaction(ctx, cluster)
		if err != nil {
			return err
		}
		i.addTo(&req, t)
	}
	plan, err := r.Restorer.Plan(ctx, req)
	if err != nil {
		return err
	}
	for n, i := range items {
		i.Restore, i.Warnings = plan.Transactions[n], plan.Warnings
	}
	return plan.Obstacle
}
