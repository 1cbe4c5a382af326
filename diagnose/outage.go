package diagnose

import (
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/alert"
	"github.com/lso-exporter/lso-exporter/internal/lag/outage"
	"github.com/lso-exporter/lso-exporter/lag"
)

// KafkaFault is an outage of Kafka for which applications wait (docs/concepts/kafka-faults.md).
type KafkaFault struct {
	// MissingBrokers have a replica, and are down.
	MissingBrokers []int32                `json:"missing_brokers,omitempty"`
	Partitions     []UnavailablePartition `json:"partitions"`
	// Groups and Applications wait for those partitions.
	Groups       []string `json:"groups,omitempty"`
	Applications []string `json:"applications,omitempty"`
	// Deadline is when the next waiting transaction with a long timeout is aborted.
	Deadline time.Time `json:"deadline,omitzero"`
}

// UnavailablePartition is a partition that Kafka does not serve.
type UnavailablePartition struct {
	Topic string `json:"topic"`
	// Partition is absent if ACLs hide the topic.
	Partition *int32 `json:"partition,omitempty"`
	// Availability is no_leader, too_few_replicas or unknown.
	Availability string `json:"availability"`
	// Replicas and InSync are broker IDs. MinInSync is min.insync.replicas, if that was read.
	Replicas  []int32 `json:"replicas,omitempty"`
	InSync    []int32 `json:"in_sync_replicas,omitempty"`
	MinInSync int     `json:"min_in_sync_replicas,omitempty"`
}

func newKafkaFault(outages *outage.Set) *KafkaFault {
	f := outages.Reported()
	out := &KafkaFault{MissingBrokers: outages.MissingBrokers(), Groups: f.Groups, Applications: f.Applications, Deadline: f.Deadline}
	for _, i := range f.Partitions {
		p := UnavailablePartition{Topic: i.Topic, Availability: string(i.Availability), Replicas: i.Replicas, InSync: i.InSync, MinInSync: i.MinInSync}
		if i.Partition != outage.AnyPartition {
			p.Partition = new(i.Partition)
		}
		out.Partitions = append(out.Partitions, p)
	}
	return out
}

// describeOutage continues a summary. If no broker responds, it adds who waits. After an outage, it
// adds whether exactly-once held.
func describeOutage(view *lag.View) string {
	switch checks := view.OutageChecks; {
	case view.Outages.Unreachable() && view.Outages.Fault != nil:
		return strings.TrimSuffix(". "+alert.FaultText(&view.Outages).Waiting, ".")
	case view.Outages.Fault == nil && len(checks) > 0:
		return "; exactly-once after the last outage: " + describeCheck(checks[len(checks)-1])
	}
	return ""
}

// describeCheck says what an unfinished check waits for.
func describeCheck(check lag.OutageCheck) string {
	text := string(check.Result())
	if check.Result() == lag.OutageChecking && check.Open > 0 {
		text += ", which waits for an open transaction to end in " + count(check.Open, "partition")
	}
	return text
}
