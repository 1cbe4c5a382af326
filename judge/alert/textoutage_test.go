package alert

import (
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// faultOf returns the outages of a cluster in which a group waits for every degraded partition.
func faultOf(brokers []int32, degraded ...outage.Replication) *outage.Set {
	var tracker outage.Tracker
	tracker.Begin(time.Unix(1, 0), &outage.Reading{
		Brokers: brokers, Degraded: degraded, Coordinators: map[string]int{outage.OffsetsTopic: 1, outage.TransactionTopic: 1},
	})
	tracker.Wait(outage.Group("billing"), tracker.Impaired()...)
	return new(tracker.End())
}

func leaderless(topic string, partition, broker int32) outage.Replication {
	return outage.Replication{Key: outage.Key{Topic: topic, Partition: partition}, Leader: -1, Replicas: []int32{broker}}
}

func TestAFaultNamesItsBrokersAndPartitions(t *testing.T) {
	const restore = "Restore the brokers, and leave the applications as they are."
	outOfSync := outage.Replication{Key: outage.Key{Topic: "prices"}, Leader: 1, Replicas: []int32{1, 2}, InSync: []int32{1}, MinInSync: 2}
	for _, c := range []struct {
		outages               *outage.Set
		brokers, step, detail string
	}{
		{faultOf([]int32{1, 2}, leaderless("orders", 4, 3)), "broker 3 is down", restore, "No leader: orders-4."},
		{
			faultOf([]int32{1}, leaderless("orders", 0, 2), leaderless("orders", 1, 3), outOfSync),
			"brokers 2 and 3 are down", restore, "No leader: orders (2 partitions). Too few in-sync replicas: prices-0.",
		},
		{
			faultOf([]int32{1, 2}, outOfSync), "broker 2 is out of sync",
			restore + " The brokers are listed, so check their disks and the network between them.", "Too few in-sync replicas: prices-0.",
		},
	} {
		want := Text{Title: "Kafka cannot serve its applications: " + c.brokers, Step: c.step, Detail: c.detail, Waiting: "Waiting groups: billing."}
		if got := FaultText(c.outages); got != want {
			t.Errorf("got  %+v\nwant %+v", got, want)
		}
	}
}

func TestTheStepOfAWaitingClientFollowsTheOutage(t *testing.T) {
	outages := faultOf([]int32{1, 2}, leaderless("orders", 0, 3))
	for service, want := range map[outage.Service]string{
		outage.Unserved:   "Kafka cannot serve it: broker 3 is down.",
		outage.Recovering: "Kafka has just recovered",
	} {
		if got := StepDuringOutage(service, outages); !strings.HasPrefix(got, want) {
			t.Errorf("%v: %q, want %q", service, got, want)
		}
	}
}

// A cluster without transactions has no __transaction_state, which looks like a hidden topic.
func TestAnIdleSuspicionDoesNotWeakenAProvenFault(t *testing.T) {
	coordinator := outage.Replication{Key: outage.Key{Topic: outage.OffsetsTopic}, Leader: -1, Replicas: []int32{2, 3}}
	var tracker outage.Tracker
	tracker.Begin(time.Unix(1, 0), &outage.Reading{Brokers: []int32{1}, Degraded: []outage.Replication{coordinator}, Coordinators: map[string]int{outage.OffsetsTopic: 1}})
	tracker.Wait(outage.Group("billing"), tracker.Impairment(coordinator.Key))
	if step := StepDuringOutage(outage.Unserved, new(tracker.End())); !strings.HasPrefix(step, "Kafka cannot serve it") || strings.Contains(step, "ACL") {
		t.Error(step)
	}
}
