package metrics

import "github.com/lso-exporter/lso-exporter/lag"

// transactionSources are the metrics from the coordinators' transaction listings.
var transactionSources = []source{
	declare(Metric{
		Name: "kafka_transactional_ids", Type: Gauge, Unit: "transactional IDs", Collector: "transactions",
		Meaning: "Transactional IDs by state and application, counted every transactions.census_interval. Undeclared applications beyond the limit of 200 count as other. Absent if a coordinator is unavailable or ACLs hide some IDs.",
	}, nil, []string{"state", "application"}, func(o *objects) []labelled[*lag.IDCount] { return o.idCounts },
		func(c *lag.IDCount, add emit) { add(float64(c.Count), string(c.State), c.Application) }),

	declare(Metric{
		Name: "kafka_transactions_max_completing_seconds", Type: Gauge, Unit: "seconds", Collector: "transactions",
		Meaning: "How long the coordinator's oldest transaction has been seen in PrepareCommit or PrepareAbort. Updated every transactions.census_interval, starting at 0.",
		Sparse:  "while the coordinator has such transactions",
	}, []string{"broker"}, nil, func(o *objects) []labelled[*lag.Completion] { return o.completing },
		func(c *lag.Completion, add emit) { add(c.Longest.Seconds()) }),
}

// addTransactions lists the objects of the last census.
func (o *objects) addTransactions(view *lag.View, applications *applicationLabels) {
	counts, _ := view.TransactionalIDs.Get()
	others := make(map[lag.TransactionState]*lag.IDCount)
	for i, c := range counts {
		ascending("counts of transactional ids", counts, i, func(c *lag.IDCount) string { return string(c.State) + "\x00" + c.Application })
		if applications.of(c.Application, view) != otherApplication {
			o.idCounts = append(o.idCounts, labelled[*lag.IDCount]{&counts[i], o.commonLabels})
			o.countIfAltered("application", c.Application)
			continue
		}
		if others[c.State] == nil {
			others[c.State] = &lag.IDCount{State: c.State, Application: otherApplication}
			o.idCounts = append(o.idCounts, labelled[*lag.IDCount]{others[c.State], o.commonLabels})
		}
		others[c.State].Count += c.Count
	}
	for i := range view.Completing {
		c := &view.Completing[i]
		ascending("coordinators", view.Completing, i, func(c *lag.Completion) lag.BrokerID { return c.Broker })
		o.completing = append(o.completing, labelled[*lag.Completion]{c, o.labels(o.number("broker", int32(c.Broker)))})
	}
}
