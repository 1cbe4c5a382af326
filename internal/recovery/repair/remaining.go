package repair

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/recovery/evidence"
)

// FindRemaining adds to a plan what a selection by topic leaves of its transactions. The error means
// that the list may be incomplete.
func (r *Repairer) FindRemaining(ctx context.Context, plan *Plan) error {
	if len(plan.request.Topics) == 0 || len(plan.Transactions) == 0 {
		return nil
	}
	cluster, err := r.Source.Connect(ctx)
	if err != nil {
		return err
	}
	survey, err := evidence.Find(ctx, cluster, evidence.AllPartitions(cluster))
	if err != nil {
		return err
	}
	for _, o := range survey.Open {
		sameProducer := func(i *Item) bool { return i.ProducerID == o.Producer.ProducerID }
		planned := func(i *Item) bool { return sameProducer(i) && i.open.Partition == o.Partition }
		if o.MayHang() && slices.ContainsFunc(plan.Transactions, sameProducer) && !slices.ContainsFunc(plan.Transactions, planned) {
			plan.Remaining = append(plan.Remaining, Remaining{o.Partition.Topic, o.Partition.Number, o.Producer.CurrentTxnStartOffset, o.Producer.ProducerID})
		}
	}
	return cmp.Or(survey.Unread...)
}

// RemainingText warns of the hangs outside the selection. It is empty if there are none.
func (p *Plan) RemainingText() string {
	if len(p.Remaining) == 0 {
		return ""
	}
	var out strings.Builder
	var selection []string
	for _, r := range p.Remaining {
		fmt.Fprintf(&out, "Still hanging outside the selection: %s-%d at offset %d.\n", r.Topic, r.Partition, r.StartOffset)
		selection = appendNew(selection, fmt.Sprint("--producer-id=", r.ProducerID))
	}
	fmt.Fprintf(&out, "WARNING: The producer's next transaction there can lose or expose records. To repair the whole transaction, select only %s\n", strings.Join(selection, " "))
	return out.String()
}
