package restore

import (
	"context"

	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// loadBackup indexes the selected transactions in their destinations.
func (r *run) loadBackup(ctx context.Context) (err error) {
	r.saved, err = r.selection(r.cluster.ID)
	if err != nil {
		return err
	}
	for _, s := range r.saved {
		if err := r.add(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

// add loads a transaction's records, and checks its origin and its offset commits.
func (r *run) add(ctx context.Context, s *saved) error {
	d, err := r.destinationFor(ctx, s.destination())
	if err != nil {
		return err
	}
	r.plan.Transactions = append(r.plan.Transactions, s.Item)
	if err := d.load(ctx, r.cluster.Source, r.writer, s, r.Request); err != nil {
		return err
	}
	if s.Topic == offsetsTopic {
		return s.explainOffsets()
	}
	if err := s.checkOrigin(ctx, r.cluster, r.plan, r.Kept); err != nil {
		return err
	}
	s.notReprocessed = r.NotReprocessed[s.backup]
	offsets, err := s.completeOffsets(ctx, r.cluster, r.offsetsOf(s.backup), r.Kept)
	if err != nil {
		return err
	}
	return s.checkOffsets(ctx, r.cluster, offsets, r.Request)
}

// destinationFor returns a partition's destination, which it adds if necessary.
func (r *run) destinationFor(ctx context.Context, tp logread.TopicPartition) (*destination, error) {
	if d := r.byPartition[tp]; d != nil {
		return d, nil
	}
	d, err := newDestination(ctx, r.cluster, tp)
	if err != nil {
		return nil, err
	}
	d.memory = r.memory
	r.byPartition[tp] = d
	if !internal(tp.Topic) {
		r.destinations = append(r.destinations, d)
	}
	return d, nil
}

// readDestinations reads each log to its end. The ledger then supplies what Kafka has deleted from it.
func (r *run) readDestinations(ctx context.Context) (err error) {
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
			r.recallMarker(d, s)
		}
		r.recallCopies(d)
	}
	return nil
}

// assumePlannedMarkers ends the transactions whose markers the caller will write first.
func (r *run) assumePlannedMarkers() {
	for producer, marker := range r.Planned {
		if d := r.byPartition[producer.Partition]; d != nil {
			d.end(producer.ID, marker)
		}
	}
}
