package evidence

import (
	"context"

	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// Decide determines the outcome of each suspect's doubtful records, as Gather would have while they
// were open.
func Decide(ctx context.Context, cluster *logread.Cluster, suspects []*Stretch) {
	if len(suspects) == 0 {
		return
	}
	var producers []int64
	for _, s := range suspects {
		producers = append(producers, s.Producer.ProducerID)
	}
	owners, _ := findOwners(ctx, cluster, producers) // without an owner, the log is searched by producer ID
	shared := &session{cluster: cluster, markers: make(markerCache)}
	var inquiries []*inquiry
	for _, s := range suspects {
		if owner := owners[s.Producer.ProducerID]; owner != nil {
			s.TransactionalID = owner.ID
		}
		q := &inquiry{Subject: &s.Subject, session: shared, log: s.log, records: s.doubtful, ending: s.Marker}
		q.boundHistory(ctx)
		inquiries = append(inquiries, q)
	}
	concludeAll(ctx, cluster, inquiries)
	for _, s := range suspects {
		if s.Marker.Type == logread.Abort {
			s.AddUnmarkedOffsets(ctx, cluster)
		}
	}
}
