package alerting

import (
	"fmt"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// retaining is a cluster whose topic gets 100 records per minute and keeps them for some
// minutes. At minute 0 it ends at offset 10,000. The group billing reads it.
func retaining(retention float64, committed, logStart course, state string) *cluster {
	end := growing(10_000, 100)
	appended := func(offset float64) float64 { return (offset - 10_000) / 100 }
	c := clusterOf(blue, []partition{{topic: "orders", lso: end, hwm: end}}, group{name: "billing", topic: "orders", members: steady(1), state: inState(state)})
	c.amend = func(m float64, v *lag.View) {
		position := max(committed(m), logStart(m))
		v.Topics[0].Partitions[0].LogStart = sample[lag.Offset](logStart, m, 1)
		row := &v.Groups[0].Topics[0].Partitions[0]
		row.Committed, row.Lost = sample[lag.Offset](committed, m, 1), lag.Known(lag.Count(position-committed(m)))
		row.LSOLag, row.LSOLagFor = lag.Known(lag.Count(end(m)-position)), lag.Known(minutes(m-appended(position)))
		row.HWMLag, row.HWMLagFor, row.RecordSeen = row.LSOLag, row.LSOLagFor, true
		stamp := lag.Stamp{Asked: 1, Offset: lag.Offset(position), Timestamp: lag.Known(at(appended(position)).UnixMilli())}
		v.Retention = map[string]lag.Retention{"orders": {
			Read: true, Deletes: true, Time: lag.Known(time.Duration(retention) * time.Minute), Stamps: map[int32][]lag.Stamp{0: {stamp}},
		}}
	}
	return c
}

// lenient keeps the lag objectives out of a story.
var lenient = []string{"ALERTS_GROUP_LAG=.* 100000 10h"}

// massStopAtTwo is a cluster in which ten groups stop at minute 2.
func massStopAtTwo() *cluster {
	c := clusterOf(blue, nil)
	for i := range massStop {
		c.groups = append(c.groups, group{name: fmt.Sprint("app-", i), topic: "orders", members: steady(1), state: stateUntil("consuming", 2, "stopped")})
	}
	return c
}

// losingOffsets is a cluster whose group billing expires at minute 2.
func losingOffsets() *cluster {
	c := retaining(10_000, growing(10_000, 100), steady(0), "consuming")
	read := c.amend
	c.amend = func(m float64, v *lag.View) {
		read(m, v)
		if m >= 2 {
			v.Groups = nil
		}
	}
	return c
}

// omitting is a cluster whose group billing has no members, and never commits on partition 1.
func omitting() *cluster {
	c := clusterOf(blue, nil, group{name: "billing", topic: "orders", members: steady(0), state: inState("consuming")})
	c.amend = func(m float64, v *lag.View) {
		v.Groups[0].Topics[0].Uncommitted = []lag.GroupPartitionView{{Partition: 1, State: lag.StateUndetermined, RecordSeen: true, WaitingFor: minutes(m)}}
	}
	return c
}

var forecastStories = []story{
	{
		name: "retention nears the next record of a stopped group", minutes: 13, settings: lenient,
		exporters: []*exporter{watched(retaining(30, steady(9000), steady(0), "stopped"))},
		firing:    []firing{{"KafkaGroupStopped", billing(), 5, 13}, {"KafkaGroupRetentionNear", billing(), 5, 13}, {"KafkaGroupRetentionImminent", billing(), 10, 13}},
	},
	{
		name: "a replay from the start of the log is safe", minutes: 8, settings: lenient,
		exporters: []*exporter{watched(retaining(100, growing(0, 1000), steady(0), "consuming"))},
	},
	{
		name: "deletion overtakes a group, which jumps to the end", minutes: 20, settings: lenient,
		exporters: []*exporter{watched(retaining(10_000, growing(9000, 50).until(2.5, growing(10_000, 100)), steady(0).until(2, steady(9500)), "consuming"))},
		firing:    []firing{{"KafkaGroupSkippedRecords", billing(), 3, 17}},
	},
	{
		name: "a group reads nine records in ten", minutes: 23, settings: lenient,
		exporters: []*exporter{watched(retaining(10_000, growing(9800, 90), steady(0), "consuming"))},
		firing:    []firing{{"KafkaGroupFallingBehind", billing(), 20, 23}},
	},
	{
		name: "a constant lag is not falling behind", minutes: 23, settings: lenient,
		exporters: []*exporter{watched(retaining(10_000, growing(9000, 100), steady(0), "consuming"))},
	},
	{
		name: "committed offsets expire", minutes: 19, exporters: []*exporter{watched(losingOffsets())},
		firing: []firing{{"KafkaGroupOffsetsRemoved", billing(), 3, 17}},
	},
	{
		name: "a group without members omits a partition", minutes: 8, exporters: []*exporter{watched(omitting())},
		firing: []firing{{"KafkaGroupPartitionsUnread", billing(), 7, 8}},
	},
	{
		name: "ten groups stop together", minutes: 8, exporters: []*exporter{watched(massStopAtTwo())},
		firing: func() (all []firing) {
			for _, g := range massStopAtTwo().groups {
				all = append(all, firing{"KafkaGroupStopped", of("group", g.name, "topic", "orders"), 7, 8})
			}
			return append(all, firing{"KafkaGroupMassStop", of(), 7, 8})
		}(),
	},
}
