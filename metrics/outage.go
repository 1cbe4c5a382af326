package metrics

import (
	"maps"
	"slices"
	"strconv"

	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// duringFault says when the metrics of a Kafka fault have samples.
const duringFault = "while applications wait for Kafka"

// ofFault declares a metric of a Kafka fault. The rules and the dashboard join what several sidecars know.
func ofFault(m Metric, samples func(*outage.Set, emit), labels ...string) source {
	m.Sparse = duringFault
	return ofConditions(m, func(o *objects, add emit) {
		for _, v := range o.views {
			if outages := &v.object.Outages; outages.Fault != nil {
				samples(outages, add)
			}
		}
	}, labels...)
}

var outageSources = []source{
	ofConditions(Metric{
		Name:    "kafka_fault_missing_broker_info",
		Meaning: "Always 1. The broker has a replica and is down or stays silent, or no broker responds.",
		Sparse:  duringFault + ", or while a silent broker is suspected",
	}, func(o *objects, add emit) {
		for _, v := range o.views {
			if s := &v.object.Outages; s.Fault != nil || (s.SeenSilent() && s.Suspected()) {
				for _, id := range s.MissingBrokers() {
					add(1, strconv.Itoa(int(id)))
				}
			}
		}
	}, "broker"),

	ofFault(Metric{
		Name: "kafka_fault_partitions", Unit: "partitions",
		Meaning: "Partitions that Kafka does not serve, in the topics for which applications wait. The reason is no_leader, too_few_replicas or unknown.",
	}, func(s *outage.Set, add emit) {
		counts := make(map[[2]string]float64)
		for _, i := range s.Fault.Partitions {
			if i.Partition != outage.AnyPartition {
				counts[[2]string{i.Topic, string(i.Availability)}]++
			}
		}
		for _, labels := range slices.SortedFunc(maps.Keys(counts), func(a, b [2]string) int { return slices.Compare(a[:], b[:]) }) {
			add(counts[labels], labels[:]...)
		}
	}, "topic", "reason"),

	ofFault(Metric{
		Name:    "kafka_fault_waiting_info",
		Meaning: "Always 1. The group or the application's producer waits for Kafka. The label that does not apply is empty.",
	}, func(s *outage.Set, add emit) {
		for _, group := range s.Fault.Groups {
			add(1, group, "")
		}
		for _, application := range s.Fault.Applications {
			add(1, "", application)
		}
	}, "group", "application"),

	ofFault(Metric{
		Name: "kafka_fault_deadline_timestamp_seconds", Unit: "seconds since the epoch",
		Meaning: "Time at which the next waiting transaction times out. Only timeouts of at least 6 minutes count.",
	}, func(s *outage.Set, add emit) {
		if f := s.Fault; !f.Deadline.IsZero() {
			add(float64(f.Deadline.Unix()), f.DeadlineOf)
		}
	}, "application"),

	ofConditions(Metric{
		Name:    "kafka_fault_unseen_info",
		Meaning: "Always 1. A fault has hidden the partition, or the group's work on the topic, since this exporter started. The rules keep its pages open.",
		Sparse:  "after a start during a Kafka fault",
	}, func(o *objects, add emit) {
		for _, v := range o.views {
			for _, unseen := range v.object.Outages.Unseen {
				add(1, unseen.Group, unseen.Topic, "")
			}
			for _, i := range v.object.Outages.Impaired() {
				if i.Inherited && i.Availability == outage.NoLeader {
					add(1, "", i.Topic, strconv.Itoa(int(i.Partition)))
				}
			}
		}
	}, "group", "topic", "partition"),
}
