package collector

import (
	"github.com/lso-exporter/lso-exporter/collector/internal/availability"
	"github.com/lso-exporter/lso-exporter/collector/internal/groups"
	"github.com/lso-exporter/lso-exporter/collector/internal/offsets"
	"github.com/lso-exporter/lso-exporter/collector/internal/records"
	"github.com/lso-exporter/lso-exporter/collector/internal/txn"
	"github.com/lso-exporter/lso-exporter/lag"
)

// advisor selects the lookups of a sweep. *lag.Tracker implements it.
type advisor interface {
	SearchDates(*lag.Sample) func(*lag.Sample) []lag.WantedDate
	WantFetches(*lag.Sample) []lag.WantedFetch
	WantEndings(*lag.Sample) []lag.WantedEnding
	WantConfirmations(*lag.Sample) []lag.WantedConfirmation
}

// readers holds the readers whose state belongs to one cluster.
type readers struct {
	clusterID string

	offsets  *offsets.Reader
	groups   *groups.Reader
	blockers *txn.Reader
	ids      *txn.Scope
	counter  *txn.Counter
	records  *records.Reader
	tail     *records.Tail

	availability availability.Reader
}

// A logPosition is how far the transaction log of a cluster has been read.
type logPosition struct {
	clusterID string
	records.Position
}

func (r *readers) logPosition() logPosition { return logPosition{r.clusterID, r.tail.Position.Clone()} }

// newReaders returns readers without state, except that the tail continues from a position in the same cluster.
func newReaders(o *Options, clusterID string, from logPosition) *readers {
	if from.clusterID != clusterID {
		from = logPosition{}
	}
	ids := txn.NewScope(o.TransactionalIDs)
	var members *groups.Scope
	switch {
	case o.Auto != nil:
		members, ids = o.Auto.members(), txn.NewScope(o.Auto.TransactionalIDs)
	case o.Assigned != nil:
		members = o.assignedMembers()
	}
	return &readers{
		clusterID: clusterID,
		offsets:   offsets.NewReader(offsets.Options{LogEnd: o.enabled(Offsets), OnReadGap: o.Observer.ReadGap}),
		groups:    groups.NewReader(groups.Options{Filter: o.Groups, Shard: o.Shard, Names: o.GroupNames, Scope: members, Probe: o.ACLProbeGroup}),
		blockers:  txn.NewReader(txn.Options{LookUpAfter: o.LookUpAfter, ExternalAuthorization: o.ExternalAuthorization}),
		ids:       ids,
		counter:   &txn.Counter{Interval: o.CensusPeriod, Application: o.Application, Scope: ids, ProbePrefix: o.ACLProbeID},
		records:   &records.Reader{},
		tail:      records.NewTail(records.TailOptions{Application: o.Application, Optional: o.OptionalTransactionLog}, from.Position),
	}
}
