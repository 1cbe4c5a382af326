package collector

import (
	"github.com/lso-exporter/lso-exporter/collector/internal/availability"
	"github.com/lso-exporter/lso-exporter/collector/internal/epochs"
	"github.com/lso-exporter/lso-exporter/collector/internal/groups"
	"github.com/lso-exporter/lso-exporter/collector/internal/metadata"
	"github.com/lso-exporter/lso-exporter/collector/internal/offsets"
	"github.com/lso-exporter/lso-exporter/collector/internal/records"
	"github.com/lso-exporter/lso-exporter/collector/internal/txn"
	"github.com/lso-exporter/lso-exporter/lag"
)

// advisor selects the lookups of a sweep. *tracker.Tracker implements it.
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

	watchlist    *metadata.Watchlist
	availability availability.Reader
	epochs       epochs.Reader
}

// A handover is the state of readers that must outlast a reload, because Kafka cannot tell it again.
type handover struct {
	clusterID string
	log       records.Position
	claims    groups.Claims
	writers   txn.Writers
	watchlist metadata.Watchlist
}

func (r *readers) handover() handover {
	return handover{r.clusterID, r.tail.Position.Clone(), r.groups.Claims(), r.ids.Writers(), *r.watchlist}
}

// newReaders returns readers that have only the state of a handover, and only if that is of the same cluster.
func newReaders(o *Options, clusterID string, from handover) *readers {
	if from.clusterID != clusterID {
		from = handover{}
	}
	ids := txn.NewScope(o.TransactionalIDs)
	var members *groups.Scope
	switch {
	case o.Auto != nil:
		members, ids = o.Auto.members(), txn.NewScope(o.Auto.TransactionalIDs)
	case o.Assigned != nil:
		members = o.assignedMembers()
	}
	watchlist := &from.watchlist
	r := &readers{
		clusterID: clusterID,
		watchlist: watchlist,
		offsets:   offsets.NewReader(offsets.Options{LogEnd: o.enabled(Offsets), OnReadGap: o.Observer.ReadGap}),
		groups:    groups.NewReader(groups.Options{Filter: o.Groups, Shard: o.Shard, ShardKey: o.ShardKey, Names: o.GroupNames, Scope: members, Probe: o.ACLProbeGroup, Watched: watchlist.Has}),
		blockers:  txn.NewReader(txn.Options{LookUpAfter: o.LookUpAfter, ExternalAuthorization: o.ExternalAuthorization}),
		ids:       ids,
		counter:   &txn.Counter{Interval: o.CensusPeriod, Application: o.Application, Scope: ids, ProbePrefix: o.ACLProbeID},
		records:   &records.Reader{},
		tail:      records.NewTail(records.TailOptions{Application: o.Application, Optional: o.OptionalTransactionLog, Topics: o.LogTopics}, from.log),
	}
	r.groups.Inherit(from.claims)
	r.ids.Inherit(from.writers)
	return r
}
