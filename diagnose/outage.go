package diagnose

import (
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// KafkaFault is an outage of Kafka for which applications wait (docs/concepts/paging.md).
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

// describeOutage adds to the summary and the notes who waits, if no broker responds. After an outage, it
// adds whether exactly-once held.
func (r *reporter) describeOutage() {
	out, outages := r.report, &r.view.Outages
	switch checks := r.view.OutageChecks; {
	case outages.Unreachable() && outages.Fault != nil:
		if waiting := alert.FaultText(outages).Waiting; waiting != "" {
			out.Summary += ". " + strings.TrimSuffix(waiting, ".")
			out.Notes = append(out.Notes, waiting)
		}
	case outages.Fault == nil && len(checks) > 0:
		last := checks[len(checks)-1]
		if last.Result() == lag.OutageChecking && r.Narrowed() && r.firstConnected(last.PendingTopics) == "" {
			return // the check waits only for other topics
		}
		result := "exactly-once after the last outage: " + string(last.Result())
		out.Summary += "; " + result
		meaning := checkResults[last.Result()]
		if last.Result() == lag.OutageChecking && last.Open > 0 {
			waits := "waits for an open transaction to end in " + text.Count(last.Open, "partition")
			out.Summary += ", which " + waits
			meaning = "The check for lost transaction markers " + waits + "."
		}
		out.Notes = append(out.Notes, Title(result)+". "+meaning)
	}
}

// checkResults explains each result of the check after an outage.
var checkResults = map[lag.OutageResult]string{
	lag.OutageIntact:    "Every transaction got the right marker.",
	lag.OutageDamaged:   "Some records got the wrong transaction marker.",
	lag.OutageUnchecked: "Some transactions may have lost their markers.",
	lag.OutageChecking:  "The check for lost transaction markers has not finished.",
}
