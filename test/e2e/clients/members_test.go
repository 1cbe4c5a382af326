package clients

import (
	"fmt"
	"maps"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/kit"
)

const (
	teamTopic      = "payments"
	teamPartitions = 6
)

// teamClients are the client IDs of a team. Two members share one, as the threads of a process can.
var teamClients = []string{"alone", "twin", "twin"}

// startTeams starts a group of several members for each protocol, and returns their names. They never
// poll, so each partition keeps its own lag. The first partition has an open transaction.
func startTeams(c *cluster) (groups []string) {
	c.t.Helper()
	c.createTopics(teamPartitions, teamTopic)
	writer := c.client()
	for p := range int32(teamPartitions) {
		c.produce(writer, teamTopic, p, 1+1<<p) // every set of partitions has another sum
	}
	c.transaction("payer", teamTopic, 0, 3)
	protocols := map[string][]kgo.Opt{"team-classic": nil}
	if c.offers("group.version") {
		protocols["team-consumer"] = []kgo.Opt{kgo.ServerSideBalancer()}
	}
	for group, protocol := range protocols {
		for p := range int32(teamPartitions) {
			c.commit(group, teamTopic, p, 1)
		}
		for _, id := range teamClients {
			c.client(append(protocol, kgo.ClientID(id), kgo.ConsumerGroup(group), kgo.ConsumeTopics(teamTopic),
				kgo.Balancers(kgo.RangeBalancer()), kgo.DisableAutoCommit(), kgo.HeartbeatInterval(200*time.Millisecond))...)
		}
		groups = append(groups, group)
	}
	return groups
}

// awaitTeams waits until every member has its share of the partitions.
func awaitTeams(e *exporter, groups []string) {
	e.cluster.t.Helper()
	kit.Await(e.cluster.t, patience, 200*time.Millisecond, func() string {
		e.sweep()
		for _, group := range groups {
			alone := e.show("kafka_group_member_partitions", "group", group, "client_id", "alone")
			twins := e.show("kafka_group_member_partitions", "group", group, "client_id", "twin")
			if alone != "2" || twins != "4" {
				return fmt.Sprintf("the members of %s have %s and %s partitions", group, alone, twins)
			}
		}
		return ""
	})
}

// sameMembers compares the members' metrics with the sums of the tool's rows. The tool lacks the last stable
// offset, so that comes from the exporter.
func sameMembers(t *testing.T, printed map[string][]row, e *exporter, groups []string) {
	number := func(text string) float64 {
		n, err := strconv.ParseFloat(text, 64)
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	for _, group := range groups {
		want, got := make(map[string]float64), make(map[string]float64)
		for _, r := range printed[group] {
			of := fmt.Sprint(" of ", r["CLIENT-ID"], " at ", strings.TrimPrefix(r["HOST"], "/"), " on ", r["TOPIC"])
			stable := number(e.show("kafka_partition_last_stable_offset", "topic", r["TOPIC"], "partition", r["PARTITION"]))
			want["partitions"+of]++
			want["hwm_lag"+of] += number(r["LAG"])
			want["lso_lag"+of] += max(0, stable-number(r["CURRENT-OFFSET"]))
		}
		for _, metric := range []string{"partitions", "hwm_lag", "lso_lag"} {
			for _, m := range e.page["kafka_group_member_"+metric] {
				if label(m, "group") == group {
					got[fmt.Sprint(metric, " of ", label(m, "client_id"), " at ", label(m, "member_host"), " on ", label(m, "topic"))] = m.GetGauge().GetValue()
				}
			}
		}
		if len(want) == 0 || !maps.Equal(got, want) {
			t.Errorf("%s: the exporter has %v, and kafka-consumer-groups.sh %v", group, got, want)
		}
		t.Logf("%s: %v", group, got)
	}
}
