package metrics

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/shard"
	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/objective"
	"github.com/lso-exporter/lso-exporter/lag"
)

// objects holds the parts of one judged view that have samples, each with its labels. A metric's
// declaration names the list that it reads. Scrapes are concurrent, so nothing may change after
// objectsOf has returned.
type objects struct {
	judge.Result
	labeller
	clusterObjects
	topicObjects
	groupObjects

	shownConditions []*condition.Condition
	shownAlerts     []*alert.Alert
	accounts        []labelled[*objective.Account]

	rollup rollup
	shard  shard.Shard
	// cut counts the series that a limit omits, by metric.
	cut map[string]int
}

// clusterObjects belong to no topic or group.
type clusterObjects struct {
	views      []labelled[*lag.View]    // the one view
	clusters   []labelled[*lag.Cluster] // empty if it is unknown, or belongs to another shard
	brokers    []labelled[*lag.Broker]
	checks     []labelled[*lag.Check]
	idCounts   []labelled[*lag.IDCount]
	completing []labelled[*lag.Completion]
}

// objectsOf lists the objects of a view. It panics if the view holds one twice.
func objectsOf(judged judge.Result, options *Options, applications *applicationLabels) *objects {
	view := judged.View
	o := &objects{
		Result: judged, labeller: newLabeller(options, len(view.Topics)),
		rollup: rollupOf(view, options), shard: options.Shard, cut: make(map[string]int),
	}
	o.reserve(view)

	// These steps read only the result, so their order does not matter.
	o.addCluster(view)
	o.addChecks(view.Audit)
	o.addTransactions(view, applications)
	o.addTopics(view.Topics)
	o.addGroups(view.Groups, options.MemberLag)
	o.addConditions()
	o.addAlerts()
	o.addAccounts()

	// These steps read the lists of topics and groups. The limit must follow the states, which it
	// cuts, and precede the blockers, so that no partition has a blocker without its offsets.
	o.addGroupStates()
	if o.rollup.compact && !options.Scoped { // a scope keeps all partitions of its members
		o.limitCompact()
	}
	o.addBlockers()
	if options.KafkaExporter {
		o.addKafkaExporterObjects(view)
	}
	return o
}

// addCluster lists the view itself, and the cluster with its brokers.
func (o *objects) addCluster(view *lag.View) {
	o.views = []labelled[*lag.View]{{view, o.commonLabels}}
	c, known := view.Cluster.Get()
	if !known || !o.shard.OwnsCluster() {
		return
	}
	o.clusters = []labelled[*lag.Cluster]{{&c, o.commonLabels}}
	for i := range c.Brokers {
		ascending("brokers", c.Brokers, i, func(b *lag.Broker) lag.BrokerID { return b.ID })
		o.brokers = append(o.brokers, labelled[*lag.Broker]{&c.Brokers[i], o.labels(o.number("broker", int32(c.Brokers[i].ID)))})
	}
}

// reserve sizes the longest lists. Growing them would allocate five times as much.
func (o *objects) reserve(view *lag.View) {
	groupTopics := 0
	for i := range view.Groups {
		groupTopics += len(view.Groups[i].Topics)
	}
	o.groupTopicsWithTotals = slices.Grow(o.groupTopicsWithTotals, groupTopics)
	o.withBacklog = slices.Grow(o.withBacklog, groupTopics)
	if o.rollup.compact {
		return
	}
	o.partitions = slices.Grow(o.partitions, view.PartitionCount())
}

// countCut records how many series of a metric exceed its limit, if any do.
func (o *objects) countCut(metric string, excess int) {
	if excess > 0 {
		o.cut[metric] += excess
	}
}
