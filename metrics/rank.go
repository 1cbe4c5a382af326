package metrics

import (
	"slices"
	"strconv"

	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A rank says how much a series matters. A sample limit omits the last rank first.
// docs/guides/scaling.md states this order.
type rank int

const (
	// essential are alerts, totals, and all else that the default rules read. They are never omitted.
	essential rank = iota
	// ruleInput is the detail on trouble that plain rules, or rules with their own thresholds, read.
	ruleInput
	// partOfTotal is what a sidecar exports in place of a healthy group's totals.
	partOfTotal
	// statistics are the histograms of the transaction log.
	statistics
	troubledDetail
	healthyDetail
	rankCount
)

// A place is the label values that say what a sample is about.
type place struct{ group, topic, partition string }

func placeOf(labels []*label) (p place) {
	for _, l := range labels {
		switch l.name {
		case "group", "consumergroup":
			p.group = l.value
		case "topic":
			p.topic = l.value
		case "partition":
			p.partition = l.value
		}
	}
	return p
}

// placeNamed returns the place of a group on a topic, or of the topic if the group is empty.
func placeNamed(group, topic string) (p place) {
	p.group, _ = LabelValue(group)
	p.topic, _ = LabelValue(topic)
	return p
}

// valueOf returns the value of a label that a sample must have.
func valueOf(labels []*label, name string) string {
	return labels[slices.IndexFunc(labels, func(l *label) bool { return l.name == name })].value
}

// A ranking knows enough of a view to rank its samples by their labels.
type ranking struct {
	scoped bool
	// troubled has partitions, their topics, and groups on topics.
	troubled map[place]bool
	// stalled has the partitions on which a plain rule may alert. It does not know what is usual there.
	stalled map[place]bool
	// divided has the groups on topics of which other sidecars may have the other partitions.
	divided map[place]bool
}

func rankingOf(view *lag.View, o *objects) *ranking {
	r := &ranking{scoped: o.summary.scoped, troubled: make(map[place]bool), stalled: make(map[place]bool), divided: make(map[place]bool)}
	for i := range view.Topics {
		r.addTopic(o, &view.Topics[i])
	}
	for i := range view.Groups {
		r.addGroup(o, &view.Groups[i])
	}
	return r
}

func (r *ranking) addTopic(o *objects, t *lag.TopicView) {
	topic := placeNamed("", t.Name)
	for i := range t.Partitions {
		p := &t.Partitions[i]
		partition := place{topic: topic.topic, partition: strconv.Itoa(int(p.Number))}
		stuck := o.transactionInTrouble(t.Name, p)
		if stuck || o.replicasInTrouble(p) {
			r.troubled[partition] = true
			r.troubled[topic] = true
		}
		if stuck || p.StalledFor >= condition.Brief {
			r.stalled[partition] = true
		}
	}
}

func (r *ranking) addGroup(o *objects, g *lag.GroupView) {
	for t := range g.AllTopics {
		if o.groupInTrouble(g, t) {
			r.troubled[placeNamed(g.Name, t.Topic)] = true
		}
		if !o.summary.seesGroup(g.Name, t.Topic) {
			r.divided[placeNamed(g.Name, t.Topic)] = true
		}
	}
	for _, p := range g.Pending {
		if o.commitInTrouble(g.Name, p) {
			r.troubled[placeNamed(g.Name, p.Topic)] = true
		}
	}
}

// classifier returns the function that gives each sample of a metric its bundle.
func (r *ranking) classifier(s *source) func([]*label) bundleID {
	switch s.Name {
	case "kafka_alert_seconds", "kafka_fault_unseen_info":
		return ofEssential
	case "kafka_condition_seconds":
		return ofCondition
	case blockingTransactionInfo:
		return r.ofBlocker
	case "kafka_partition_lso_stalled_seconds":
		return r.ofStall
	case "kafka_group_partition_state", "kafka_group_unread_offsets", "kafka_group_unread_seconds":
		return r.ofPartOfTotal
	case "kafka_group_partition_lso_lag_seconds":
		if r.scoped {
			return r.ofPartOfTotal
		}
	}
	switch {
	case !slices.Contains(s.Labels, "partition"):
		return ofEssential
	case s.Collector == "groups":
		return r.ofGroupPartition
	case s.kafkaExporter: // its dashboards add a topic's partitions
		return r.ofWholeTopic
	}
	return r.ofPartition
}

func ofEssential([]*label) bundleID { return bundleID{rank: essential} }

func ofCondition(labels []*label) bundleID {
	return bundleID{ruleInput, valueOf(labels, "condition"), placeOf(labels)}
}

func (r *ranking) ofBlocker(labels []*label) bundleID {
	if slices.Contains(deniedReasons, lag.Reason(valueOf(labels, "reason"))) {
		return bundleID{rank: essential}
	}
	return r.ofStall(labels)
}

func (r *ranking) ofStall(labels []*label) bundleID {
	if at := placeOf(labels); r.stalled[at] {
		return bundleID{ruleInput, "partition", at}
	}
	return r.ofPartition(labels)
}

// ofPartition gives a partition in trouble its own bundle. A topic's healthy partitions share one.
func (r *ranking) ofPartition(labels []*label) bundleID {
	at := placeOf(labels)
	if r.troubled[at] {
		return bundleID{troubledDetail, "partition", at}
	}
	return bundleID{rank: healthyDetail, place: place{topic: at.topic}}
}

// ofWholeTopic bundles all partitions of a topic, or of a group on it, so that no sum is too low.
func (r *ranking) ofWholeTopic(labels []*label) bundleID {
	at := placeOf(labels)
	at.partition = ""
	if r.troubled[at] {
		return bundleID{rank: troubledDetail, place: at}
	}
	return bundleID{rank: healthyDetail, place: at}
}

func (r *ranking) ofGroupPartition(labels []*label) bundleID {
	id := r.ofWholeTopic(labels)
	if r.divided[id.place] {
		return r.ofPartOfTotal(labels)
	}
	return id
}

func (r *ranking) ofPartOfTotal(labels []*label) bundleID {
	at := placeOf(labels)
	if at.partition == "" {
		return bundleID{rank: essential}
	}
	at.partition = ""
	if r.troubled[at] {
		return bundleID{rank: ruleInput, place: at}
	}
	return bundleID{rank: partOfTotal, place: at}
}
