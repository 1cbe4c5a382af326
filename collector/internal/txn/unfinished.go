package txn

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Unfinished describes the scope's transactions that are open or lack a marker. A sweep needs them only
// during a broker fault, in which a transaction can wait without holding any readable partition.
func (s *Scope) Unfinished(ctx context.Context, round *broker.Round, topo *topology.Topology) (found []lag.Transaction) {
	coverage := newCoverage(round.Caller(broker.Lookup), topo)
	req := s.listRequest()
	req.StateFilters = []string{string(lag.Ongoing), string(lag.PrepareCommit), string(lag.PrepareAbort)}
	ids := make(map[int32][]string)
	coverage.list(ctx, []kmsg.ListTransactionsRequest{*req}, func(coordinator int32, t kmsg.ListTransactionsResponseTransactionState) {
		if s.Contains(t.TransactionalID) {
			ids[coordinator] = append(ids[coordinator], t.TransactionalID)
			found = append(found, lag.Transaction{ID: t.TransactionalID, Producer: lag.ProducerID(t.ProducerID), Coordinator: lag.BrokerID(coordinator)})
		}
	})
	slices.SortFunc(found, compareTransactions)
	describeTransactions(ctx, coverage, ids, found)
	return found
}
