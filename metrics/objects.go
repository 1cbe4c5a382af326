package metrics

import (
	"fmt"
	"iter"
	"slices"
	"strconv"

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

func (o *objects) addTopic(t *lag.TopicView) {
	o.note("topic", t.Name)
	if o.rollup.hasTopicTotals(t.Name) {
		o.topics = append(o.topics, labelled[*lag.TopicView]{t, o.labels(o.topic(t.Name))})
	}
	o.partitionCount += len(t.Partitions)
	for i := range t.Partitions {
		ascending("partitions", t.Partitions, i, func(p *lag.PartitionView) int32 { return p.Number })
		p := &t.Partitions[i]
		if o.showsPartition(t.Name, p) {
			o.addPartition(t.Name, p)
		} else if usual, _ := p.UsualTransaction.Get(); usual > condition.Brief && !o.rollup.scoped {
			// A long usual duration explains a held LSO, so the compact profile keeps it. A brief one does not.
			o.cadenced = append(o.cadenced, o.withLabels(t.Name, p))
		}
	}
	if o.rollup.wholeTopics[t.Name] {
		o.nameDeniedLookup(t)
	}
}

func (o *objects) addPartition(topic string, p *lag.PartitionView) {
	l := o.withLabels(topic, p)
	o.partitions = append(o.partitions, l)
	if p.Blocker != nil && o.namesBlocker(topic, p) {
		o.named = append(o.named, l)
	}
	if p.UsualTransaction.IsKnown() {
		o.cadenced = append(o.cadenced, l)
	}
}

func (o *objects) withLabels(topic string, p *lag.PartitionView) labelled[*lag.PartitionView] {
	return labelled[*lag.PartitionView]{p, o.labels(o.partition(p.Number), o.topic(topic))}
}

func (o *objects) addGroup(g *lag.GroupView) {
	group := o.pair("group", g.Name)
	o.note("group", g.Name)
	o.note("protocol_type", g.ProtocolType)
	o.groups = append(o.groups, labelled[*lag.GroupView]{g, o.labels(group)})
	for i := range g.Topics {
		ascending("topics of a group", g.Topics, i, func(t *lag.GroupTopicView) string { return t.Topic })
		t := &g.Topics[i]
		l := labelled[*lag.GroupTopicView]{t, o.labels(group, o.topic(t.Topic))}
		o.backlogged = append(o.backlogged, labelled[groupOnTopic]{groupOnTopic{g, t}, l.labels})
		if o.rollup.hasGroupTotals(g.Name, t.Topic) {
			o.groupTopics = append(o.groupTopics, l)
		}
		if !o.rollup.replacesGroup(g.Name, t.Topic) {
			o.fullRows = append(o.fullRows, o.rowsOf(l))
		} else if o.groupInTrouble(g, t) {
			o.troubledRows = append(o.troubledRows, o.rowsOf(l))
		}
	}
	for i, p := range g.Pending {
		ascendingPartitions("pending commits", g.Pending, i, func(p *lag.PendingCommit) (string, int32) { return p.Topic, p.Partition })
		if !o.rollup.replacesGroup(g.Name, p.Topic) || o.commitInTrouble(g.Name, p) {
			o.pending = append(o.pending, labelled[*lag.PendingCommit]{&g.Pending[i], o.labels(group, o.partition(p.Partition), o.pair("topic", p.Topic))})
		}
	}
	for i, p := range g.Shares {
		ascendingPartitions("share partitions", g.Shares, i, func(p *lag.ShareView) (string, int32) { return p.Topic, p.Partition })
		o.shares = append(o.shares, labelled[*lag.ShareView]{&g.Shares[i], o.labels(group, o.partition(p.Partition), o.pair("topic", p.Topic))})
	}
}

// A rowRun is some partitions of a group's topic, with the labels of that topic.
type rowRun = labelled[[]lag.GroupPartitionView]

// rowsOf returns all partitions of a group's topic.
func (o *objects) rowsOf(t labelled[*lag.GroupTopicView]) rowRun {
	rows := t.object.Partitions
	for i := range rows {
		ascending("partitions of a group", rows, i, func(p *lag.GroupPartitionView) int32 { return p.Partition })
		o.partition(rows[i].Partition) // so that concurrent scrapes only read the labels
	}
	return rowRun{rows, t.labels}
}

// partitionsOf yields the partitions of runs. They are the most numerous objects, so they
// share one list of labels, which is valid until the next of them.
func (o *objects) partitionsOf(runs []rowRun) iter.Seq[labelled[*lag.GroupPartitionView]] {
	return func(yield func(labelled[*lag.GroupPartitionView]) bool) {
		var labels []*label
		for _, run := range runs {
			at := slices.IndexFunc(run.labels, func(l *label) bool { return l.name > "partition" }) // "topic" at the latest
			labels = slices.Insert(append(labels[:0], run.labels...), at, nil)
			for i := range run.object {
				p := &run.object[i]
				labels[at] = o.partition(p.Partition)
				if !yield(labelled[*lag.GroupPartitionView]{p, labels}) {
					return
				}
			}
		}
	}
}

// topic returns the shared label of a topic. Scrapes are concurrent and must not call it.
func (o *objects) topic(name string) *label {
	if o.topicLabels[name] == nil {
		o.topicLabels[name] = o.pair("topic", name)
	}
	return o.topicLabels[name]
}

// usualPartitions are the labels of the first partition numbers.
var usualPartitions = func() (labels [256]*label) {
	for n := range labels {
		labels[n] = newLabel("partition", strconv.Itoa(n))
	}
	return labels
}()

// partition returns the shared label of a partition number.
func (o *objects) partition(n int32) *label {
	if n >= 0 && int(n) < len(usualPartitions) {
		return usualPartitions[n]
	}
	l := o.numbers[n]
	if l == nil {
		l = o.number("partition", n)
		o.numbers[n] = l
	}
	return l
}

// ascending panics unless the key of list[i] is above that of list[i-1]. A duplicate
// object would produce a duplicate series, and Prometheus rejects such a scrape.
func ascending[T any, K int32 | lag.BrokerID | string](what string, list []T, i int, key func(*T) K) {
	if i > 0 && key(&list[i-1]) >= key(&list[i]) {
		panic(fmt.Sprintf("metrics: %s of a view are not in order: %v before %v", what, key(&list[i-1]), key(&list[i])))
	}
}

// ascendingPartitions is ascending for a list that is ordered by topic and partition.
func ascendingPartitions[T any](what string, list []T, i int, key func(*T) (topic string, partition int32)) {
	if i == 0 {
		return
	}
	topicBefore, numberBefore := key(&list[i-1])
	if topic, number := key(&list[i]); topicBefore > topic || topicBefore == topic && numberBefore >= number {
		panic(fmt.Sprintf("metrics: %s of a view are not in order: %s-%d before %s-%d", what, topicBefore, numberBefore, topic, number))
	}
}

// note counts a name that LabelValue alters.
func (o *objects) note(label, name string) {
	if _, altered := LabelValue(name); altered {
		o.altered[label]++
	}
}

// noteCut records how many series of a metric exceed its limit, if any do.
func (o *objects) noteCut(metric string, excess int) {
	if excess > 0 {
		o.cut[metric] += excess
	}
}

// labels returns the common labels followed by pairs, which must be sorted by name.
func (o *objects) labels(pairs ...*label) []*label {
	all := slices.Concat(o.base, pairs)
	sortPairs(all)
	return all
}

func (o *objects) number(name string, value int32) *label {
	return o.pair(name, strconv.FormatInt(int64(value), 10))
}

func (o *objects) pair(name, value string) *label {
	shown, _ := LabelValue(value)
	return newLabel(name, shown)
}
