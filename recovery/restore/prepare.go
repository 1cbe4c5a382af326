package restore

import (
	"context"

	"github.com/lso-exporter/lso-exporter/recovery/ledger"
)

// prepare reads the backup and the destinations.
func (r *run) prepare(ctx context.Context) (err error) {
	r.saved, err = r.selection(r.cluster.ID)
	if err != nil {
		return err
	}
	for _, s := range r.saved {
		if err := r.add(ctx, s); err != nil {
			return err
		}
	}
	r.ledger, err = ledger.Read(ctx, r.cluster)
	if err != nil {
		return err
	}
	for _, d := range r.destinations {
		d.start()
		if err := d.catchUp(ctx, r.ledger); err != nil {
			return err
		}
		for _, s := range d.saved {
			if s.local && s.fate == stillOpen && !d.keepsMarkerOf(s) {
				s.fate = markerLost
			}
			r.applyReceipts(d, s)
			if s.fate == markerLost && s.has(undecided) {
				s.note("Records that are both deleted and of unknown outcome need both --include deleted and --include unknown.")
			}
		}
		r.recall(d)
	}
	return nil
}

func (r *run) add(ctx context.Context, s *saved) (err error) {
	tp := s.destination()
	d := r.byPartition[tp]
	if d == nil {
		d, err = newDestination(ctx, r.cluster, tp)
		if err != nil {
			return err
		}
		d.memory = r.memory
		r.byPartition[tp] = d
		if !internal(tp.Topic) {
			r.destinations = append(r.destinations, d)
		}
	}
	r.plan.Transactions = append(r.plan.Transactions, s.Item)
	if err := d.load(ctx, r.cluster.Source, r.writer, s, r.Request); err != nil {
		return err
	}
	if s.Topic == offsetsTopic {
		return s.explainOffsets()
	}
	if err := s.checkOrigin(ctx, r.cluster, r.plan, d.config, r.Kept); err != nil {
		return err
	}
	s.notReprocessed = r.NotReprocessed[s.backup]
	offsets, err := s.completeOffsets(ctx, r.cluster, r.offsetsOf(s.backup), r.Kept)
	if err != nil {
		return err
	}
	return s.checkOffsets(ctx, r.cluster, offsets, r.Request)
}
