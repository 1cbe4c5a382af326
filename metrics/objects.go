package metrics

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/shard"
	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// objects holds the parts of a view that have samples, each with its labels.
type objects struct {
	views        []labelled[*lag.View]
	clusters     []labelled[*lag.Cluster]
	brokers      []labelled[*lag.Broker]
	checks       []labelled[*lag.Check]
	idCounts     []labelled[*lag.IDCount]
	completing   []labelled[*lag.Completion]
	topics       []labelled[*lag.TopicView] // those with totals
	partitions   []labelled[*lag.PartitionView]
	cadenced     []labelled[*lag.PartitionView] // with a usual transaction duration
	blocked      []labelled[*lag.PartitionView] // held by a transaction
	named        []labelled[*lag.PartitionView] // those whose blocker is named
	groups       []labelled[*lag.GroupView]
	groupTopics  []labelled[*lag.GroupTopicView] // those with totals
	fullRows     []rowRun                        // the partitions that have every series
	troubledRows []rowRun                        // those that the compact profile shows beside a total
	backlogged   []labelled[groupOnTopic]        // with committed offsets, or of a share group
	pending      []labelled[*lag.PendingCommit]
	shares       []labelled[*lag.ShareView]
	members      []labelled[*memberTotal]

	statedTopics []labelled[*lag.GroupTopicView] // with a state, but without committed offsets
	statedRows   []rowRun                        // the partitions whose state is shown

	// These are set only for kafka_exporter's metrics.
	compatiblePartitions []labelled[*lag.PartitionView]
	compatibleRows       []rowRun

	conditions *condition.Set
	exported   []*condition.Condition
	decided    *alert.Set
	alerts     []*alert.Alert // those that have series
	rollup     rollup
	shard      shard.Shard

	// altered counts the altered values by label.
	altered map[string]int
	// cut counts the series that a limit omits, by metric.
	cut map[string]int

	topicLabels    map[string]*label
	numbers        map[int32]*label // the labels of partitions beyond usualPartitions
	partitionCount int              // including those that the compact profile omits
	base           []*label         // cluster, where configured
}

// objectsOf lists the objects of a view. It panics if the view holds one twice.
func objectsOf(judged judge.Result, options *Options, applications *applicationLabels) *objects {
	view := judged.View
	o := &objects{cut: make(map[string]int), altered: make(map[string]int), topicLabels: make(map[string]*label, len(view.Topics)), numbers: make(map[int32]*label)}
	if options.Cluster != "" {
		o.base = []*label{o.pair(options.ClusterLabel, options.Cluster)}
	}
	o.conditions = judged.Conditions
	o.rollup = rollupOf(view, options)
	o.shard = options.Shard
	o.views = []labelled[*lag.View]{{view, o.base}}
	if c, ok := view.Cluster.Get(); ok && options.Shard.OwnsCluster() {
		o.clusters = append(o.clusters, labelled[*lag.Cluster]{&c, o.base})
		for i := range c.Brokers {
			ascending("brokers", c.Brokers, i, func(b *lag.Broker) lag.BrokerID { return b.ID })
			o.brokers = append(o.brokers, labelled[*lag.Broker]{&c.Brokers[i], o.labels(o.number("broker", int32(c.Brokers[i].ID)))})
		}
	}
	o.reserve(view)
	for i := range view.Topics {
		ascending("topics", view.Topics, i, func(t *lag.TopicView) string { return t.Name })
		if options.Shard.Owns(view.Topics[i].Name) {
			o.addTopic(&view.Topics[i])
		}
	}
	for i := range view.Groups {
		ascending("groups", view.Groups, i, func(g *lag.GroupView) string { return g.Name })
		o.addGroup(&view.Groups[i])
		if options.MemberLag {
			o.addMembers(&view.Groups[i])
		}
	}
	o.setGroupStates()
	if o.rollup.compact && !options.Scoped { // a scope keeps all partitions of its members
		o.limitCompact()
	}
	if options.KafkaExporter {
		o.setCompatible(view)
	}
	o.setChecks(view.Audit)
	o.setTransactions(view, applications)
	o.setBlocked()
	o.setConditions()
	o.setAlerts(judged.Alerts)
	return o
}

// reserve sizes the longest lists. Growing them would allocate five times as much.
func (o *objects) reserve(view *lag.View) {
	groupTopics := 0
	for i := range view.Groups {
		groupTopics += len(view.Groups[i].Topics)
	}
	o.groupTopics = slices.Grow(o.groupTopics, groupTopics)
	o.backlogged = slices.Grow(o.backlogged, groupTopics)
	if o.rollup.compact {
		return
	}
	partitions := 0
	for i := range view.Topics {
		partitions += len(view.Topics[i].Partitions)
	}
	o.partitions = slices.Grow(o.partitions, partitions)
}

// noteCut records how many series of a metric exceed its limit, if any do.
func (o *objects) noteCut(metric string, excess int) {
	if excess > 0 {
		o.cut[metric] += excess
	}
}
