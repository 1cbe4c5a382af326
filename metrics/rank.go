package metrics

import (
	"slices"
	"strconv"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A rank says how much a series matters. A sample limit omits the last rank first.
type rank int

const (
	// essential are alerts, totals, and all else that the default rules read. They are never omitted.
	// An incident adds such series, so a scrape can exceed the limit.
	essential rank = iota
	// ruleInput is the detail on trouble that plain rules and an operator's own rules read.
	// The dashboards' tables of stalls read it too.
	ruleInput
	// partOfTotal is what a sidecar exports in place of a healthy group's totals.
	// Without it, a sum over sidecars is too low.
	partOfTotal
	// statistics are the histograms of the transaction log.
	statistics
	// troubledDetail is the offsets and lags of the partitions that have a problem.
	troubledDetail
	// healthyDetail is the series of all other partitions, also those of share groups and under kafka_exporter's
	// names. Most have a total for each topic that stays, but the lag of a share group has none.
	healthyDetail
	// memberDetail is the lag of consumer instances, which no rule reads.
	memberDetail
	rankCount
)

// A subject is the label values that say what a sample is about.
type subject struct{ group, topic, partition string }

func subjectOf(labels []*label) (s subject) {
	for _, l := range labels {
		switch l.name {
		case "group", "consumergroup":
			s.group = l.value
		case "topic":
			s.topic = l.value
		case "partition":
			s.partition = l.value
		}
	}
	return s
}

// subjectNamed returns the subject of a group on a topic, or of the topic if the group is empty.
func subjectNamed(group, topic string) (s subject) {
	s.group, _ = LabelValue(group)
	s.topic, _ = LabelValue(topic)
	return s
}

// valueOf returns the value of a label that a sample must have.
func valueOf(labels []*label, name string) string {
	return labels[slices.IndexFunc(labels, func(l *label) bool { return l.name == name })].value
}

// A ranking knows enough of a view to rank its samples by their labels.
type ranking struct {
	scoped bool
	// troubled has partitions, their topics, and groups on topics.
	troubled map[subject]bool
	// stalled has the partitions on which a plain rule may alert. It does not know what is usual there.
	stalled map[subject]bool
	// divided has the groups on topics of which other sidecars may have the other partitions.
	divided map[subject]bool
}

func rankingOf(o *objects) *ranking {
	view := o.View
	r := &ranking{scoped: o.rollup.scoped, troubled: make(map[subject]bool), stalled: make(map[subject]bool), divided: make(map[subject]bool)}
	for i := range view.Topics {
		r.addTopic(o, &view.Topics[i])
	}
	for i := range view.Groups {
		r.addGroup(o, &view.Groups[i])
	}
	return r
}

func (r *ranking) addTopic(o *objects, t *lag.TopicView) {
	topic := subjectNamed("", t.Name)
	for i := range t.Partitions {
		p := &t.Partitions[i]
		partition := subject{topic: topic.topic, partition: strconv.Itoa(int(p.Number))}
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
			r.troubled[subjectNamed(g.Name, t.Topic)] = true
		}
		if !o.rollup.seesWholeGroup(g.Name, t.Topic) {
			r.divided[subjectNamed(g.Name, t.Topic)] = true
		}
	}
	for _, p := range g.Pending {
		if o.commitInTrouble(g.Name, p) {
			r.troubled[subjectNamed(g.Name, p.Topic)] = true
		}
	}
}

// classifier returns the function that gives each sample of a metric its bundle.
func (r *ranking) classifier(s *source) func([]*label) bundleID {
	switch s.Name {
	case "kafka_alert_seconds", "kafka_fault_unseen_info":
		return bundleEssential
	case "kafka_condition_seconds":
		return bundleCondition
	case blockingTransactionInfo:
		return r.bundleBlocker
	case "kafka_partition_lso_stalled_seconds":
		return r.bundleStall
	case "kafka_group_partition_state", "kafka_group_unread_offsets", "kafka_group_unread_seconds":
		return r.bundlePartOfTotal
	case "kafka_group_partition_lso_lag_seconds":
		if r.scoped {
			return r.bundlePartOfTotal
		}
	}
	switch {
	case slices.Contains(s.Labels, clientIDLabel):
		return bundleMembers
	case !slices.Contains(s.Labels, "partition"):
		return bundleEssential
	case s.Collector == "groups":
		return r.bundleGroupPartition
	case s.kafkaExporter: // its dashboards add a topic's partitions
		return r.bundleWholeTopic
	}
	return r.bundlePartition
}

func bundleEssential([]*label) bundleID { return bundleID{rank: essential} }

// bundleMembers bundles all instances of a group on a topic, so that none seems to be the furthest behind
// only because another is omitted.
func bundleMembers(labels []*label) bundleID {
	return bundleID{rank: memberDetail, subject: subjectOf(labels)}
}

func bundleCondition(labels []*label) bundleID {
	return bundleID{ruleInput, valueOf(labels, "condition"), subjectOf(labels)}
}

func (r *ranking) bundleBlocker(labels []*label) bundleID {
	if slices.Contains(deniedReasons, lag.Reason(valueOf(labels, "reason"))) {
		return bundleID{rank: essential}
	}
	return r.bundleStall(labels)
}

func (r *ranking) bundleStall(labels []*label) bundleID {
	if at := subjectOf(labels); r.stalled[at] {
		return bundleID{ruleInput, "partition", at}
	}
	return r.bundlePartition(labels)
}

// bundlePartition gives a partition in trouble its own bundle. A topic's healthy partitions share one.
func (r *ranking) bundlePartition(labels []*label) bundleID {
	at := subjectOf(labels)
	if r.troubled[at] {
		return bundleID{troubledDetail, "partition", at}
	}
	return bundleID{rank: healthyDetail, subject: subject{topic: at.topic}}
}

// bundleWholeTopic bundles all partitions of a topic, or of a group on it, so that no sum is too low.
func (r *ranking) bundleWholeTopic(labels []*label) bundleID {
	at := subjectOf(labels)
	at.partition = ""
	if r.troubled[at] {
		return bundleID{rank: troubledDetail, subject: at}
	}
	return bundleID{rank: healthyDetail, subject: at}
}

func (r *ranking) bundleGroupPartition(labels []*label) bundleID {
	id := r.bundleWholeTopic(labels)
	if r.divided[id.subject] {
		return r.bundlePartOfTotal(labels)
	}
	return id
}

func (r *ranking) bundlePartOfTotal(labels []*label) bundleID {
	at := subjectOf(labels)
	if at.partition == "" {
		return bundleID{rank: essential}
	}
	at.partition = ""
	if r.troubled[at] {
		return bundleID{rank: ruleInput, subject: at}
	}
	return bundleID{rank: partOfTotal, subject: at}
}
