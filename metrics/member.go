package metrics

import (
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/sorted"
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// clientIDLabel is the only label of a member that a client chooses.
const clientIDLabel = "client_id"

// memberLabels have no member ID, because that changes with every join.
var memberLabels = []string{"group", "topic", clientIDLabel, "member_host"}

// ofMember declares a metric of each consumer instance on each of its topics.
func ofMember(m Metric, samples func(*memberTotal, emit)) source {
	m.Type, m.Collector, m.Sparse = Gauge, "groups", "with groups.member_lag"
	s := declare(m, memberLabels, nil, func(o *objects) []labelled[*memberTotal] { return o.members }, samples)
	s.everyScope = true
	return s
}

var memberSources = []source{
	ofMember(Metric{
		Name: "kafka_group_member_lso_lag", Unit: "offsets",
		Meaning: "Sum of kafka_group_partition_lso_lag over the partitions of the members with this client ID and host. Absent if a partition could not be read, or if none has a committed offset.",
	}, func(m *memberTotal, add emit) {
		m.emitSum(func(p *lag.GroupPartitionView) lag.OptionalInt[lag.Count] { return p.LSOLag }, add)
	}),

	ofMember(Metric{
		Name: "kafka_group_member_hwm_lag", Unit: "offsets",
		Meaning: "Sum of kafka_group_partition_hwm_lag over the partitions of the members with this client ID and host. Absent if a partition could not be read, or if none has a committed offset.",
	}, func(m *memberTotal, add emit) {
		m.emitSum(func(p *lag.GroupPartitionView) lag.OptionalInt[lag.Count] { return p.HWMLag }, add)
	}),

	ofMember(Metric{
		Name: "kafka_group_member_partitions", Unit: "partitions",
		Meaning: "Partitions of the topic that are assigned to the members with this client ID and host. Absent while the group's assignment is unknown.",
	}, func(m *memberTotal, add emit) { add(float64(m.assigned)) }),
}

// An instance stands for the members of a group that have equal labels, such as the threads of one process.
type instance struct{ clientID, host string }

// A memberTotal is an instance's part of one topic.
type memberTotal struct {
	instance
	assigned int
	rows     []*lag.GroupPartitionView // the assigned partitions with a committed offset
}

// add includes an assigned partition. As in a topic's total, one without a committed offset has no lag.
func (m *memberTotal) add(partition int32, committed []lag.GroupPartitionView) {
	m.assigned++
	if row := history.Row(committed, partition); row != nil {
		m.rows = append(m.rows, row)
	}
}

// emitSum emits the sum of one lag, unless a part is unknown. A partial sum would look like a drop in lag.
func (m *memberTotal) emitSum(of func(*lag.GroupPartitionView) lag.OptionalInt[lag.Count], add emit) {
	var total lag.Count
	for _, row := range m.rows {
		part, isKnown := of(row).Get()
		if !isKnown {
			return
		}
		total += part
	}
	if len(m.rows) > 0 {
		add(float64(total))
	}
}

// addMembers lists the totals of a group's instances.
func (o *objects) addMembers(g *lag.GroupView) {
	if g.Type == lag.ShareGroup {
		return // its members read the same partitions, so none has a lag of its own
	}
	group := o.pair("group", g.Name)
	for _, t := range g.Assignment.OrZero() {
		for _, m := range o.memberTotals(g, t) {
			o.countIfAltered(clientIDLabel, m.clientID)
			labels := o.labels(group, o.topic(t.Topic), o.pair(clientIDLabel, m.clientID), o.pair("member_host", m.host))
			o.members = append(o.members, labelled[*memberTotal]{m, labels})
		}
	}
}

// memberTotals divides a topic's assigned partitions among instances, in the order of their first partitions.
func (o *objects) memberTotals(g *lag.GroupView, t lag.TopicAssignment) (totals []*memberTotal) {
	rows := rowsOn(g, t.Topic)
	byInstance := make(map[instance]*memberTotal)
	for _, p := range t.Partitions {
		if p.Member < 0 {
			continue // it moves between members
		}
		member := &g.MemberList[p.Member]
		if o.rollup.scoped && !member.Recognized {
			continue
		}
		owner := instance{member.ClientID, strings.TrimPrefix(member.Host, "/")}
		total := byInstance[owner]
		if total == nil {
			total = &memberTotal{instance: owner}
			byInstance[owner] = total
			totals = append(totals, total)
		}
		total.add(p.Partition, rows)
	}
	return totals
}

// rowsOn returns a group's partitions of a topic that have a committed offset.
func rowsOn(g *lag.GroupView, topic string) []lag.GroupPartitionView {
	if t := sorted.Find(g.Topics, topic, func(t *lag.GroupTopicView) string { return t.Topic }); t != nil {
		return t.Partitions
	}
	return nil
}
