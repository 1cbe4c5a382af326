package oracle

import (
	"strings"
	"time"
)

// topic is one incarnation of a topic, from its creation to its deletion.
type topic struct {
	name             string
	created, deleted window
	partitions       []*partition
}

// Truth is the model of a cluster: the values that each quantity may have had at each time.
type Truth struct {
	brokerSet *brokerSet
	topics    map[string][]*topic // incarnations, oldest first
	groups    map[string]*group
	commits   map[commitKey]*commitLog
}

// incarnations returns the incarnations of a topic that may be visible within [s, e]. A
// deleted topic stays visible until the deletion has propagated.
func (t *Truth) incarnations(name string, s, e moment) []*topic {
	var out []*topic
	for _, incarnation := range t.topics[name] {
		if incarnation.created.early <= e && s <= incarnation.deleted.late.add(t.brokerSet.slack()) {
			out = append(out, incarnation)
		}
	}
	return out
}

// certainTopic returns the incarnation that all brokers knew throughout [s, e], or nil.
func (t *Truth) certainTopic(name string, s, e moment) *topic {
	for _, incarnation := range t.topics[name] {
		if incarnation.created.late.add(t.brokerSet.slack()) < s && e < incarnation.deleted.early {
			return incarnation
		}
	}
	return nil
}

// recreated reports whether the topic may have been re-created within [s, e].
func (t *Truth) recreated(name string, s, e moment) bool {
	incarnations := t.topics[name]
	for i := 1; i < len(incarnations); i++ {
		if incarnations[i].created.early <= e && s <= incarnations[i].created.late.add(t.brokerSet.slack()) {
			return true
		}
	}
	return false
}

// partitions returns the incarnations of a partition that may be visible within [s, e].
func (t *Truth) partitions(name string, index int32, s, e moment) []*partition {
	var out []*partition
	for _, incarnation := range t.incarnations(name, s, e) {
		if int(index) < len(incarnation.partitions) && incarnation.partitions[index].created.early <= e {
			out = append(out, incarnation.partitions[index])
		}
	}
	return out
}

// leaderExcused reports whether an outage or an election may have made the partition
// unreadable within [s, e].
func (t *Truth) leaderExcused(p *partition, s, e moment) bool {
	for _, w := range p.elections {
		if w.early <= e && s <= w.late.add(t.brokerSet.slack()) {
			return true
		}
	}
	return t.brokerSet.excused(leadersWithin(p.leaders, s, e), func(b int32, o outage) bool { return t.brokerSet.survives(p, b, o) }, s, e)
}

// groupExcused reports whether a group may have been unreadable within [s, e]. A broker
// lists no groups while loading any group (COORDINATOR_LOAD_IN_PROGRESS).
func (t *Truth) groupExcused(g *group, s, e moment) bool {
	failsOver := len(t.brokerSet.brokers) > 1 && !t.brokerSet.timing.FixedCoordinators
	return t.brokerSet.excused(leadersWithin(g.leaderHistory, s, e), func(int32, outage) bool { return failsOver }, s, e) || (failsOver && t.brokerSet.mayLoadGroups(s, e))
}

// Below bounds how long between two moments the last stable offset of a
// partition was below its high watermark. It is zero for a topic that the
// record does not know.
func (t *Truth) Below(topic string, partition int32, from, to time.Time) (least, most time.Duration) {
	incarnations := t.topics[topic]
	if len(incarnations) == 0 || int(partition) >= len(incarnations[len(incarnations)-1].partitions) {
		return 0, 0
	}
	lo, hi := incarnations[len(incarnations)-1].partitions[partition].below(momentOf(from), momentOf(to))
	return time.Duration(lo), time.Duration(hi)
}

// internal reports whether a topic is one of Kafka's own, whose content is not
// recorded.
func internal(topic string) bool { return strings.HasPrefix(topic, "__") }
