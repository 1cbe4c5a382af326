package diagnose

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/alert"
	"github.com/lso-exporter/lso-exporter/internal/judge/condition"
	"github.com/lso-exporter/lso-exporter/internal/judge/outage"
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

// deferToKafka replaces the advice of the entries that Kafka does not serve, and adds the fault if it
// concerns the selection. It runs after the entries are added.
func (r *reporter) deferToKafka() {
	outages, deferred := &r.view.Outages, false
	if !outages.Recent() && outages.Fault == nil {
		return
	}
	for i := range r.report.Transactions {
		t := &r.report.Transactions[i]
		stall := r.judged.Find(condition.Stalled, condition.OfPartition(t.Partitions[0].Topic, t.Partitions[0].Partition))
		if stall != nil && stall.AwaitsKafka && !t.endangered {
			t.Remedy, t.Commands, t.Runbook = r.stepsDuringOutage(stall.Service), nil, runbookOf(condition.Unavailable)
			deferred = true
		}
	}
	for i := range r.report.Groups {
		g := &r.report.Groups[i]
		service := outages.Clock(outage.Group(g.Group)).Service()
		if service != outage.Served && len(g.Remedy) > 0 && g.Kind != KindLost && g.Kind != KindAhead {
			g.Remedy, g.Commands, g.Runbook = r.stepsDuringOutage(service), nil, runbookOf(condition.Unavailable)
			deferred = true
		}
	}
	if outages.Fault != nil && !outages.Unreachable() && (deferred || r.selectsFault(outages.Fault)) {
		r.report.KafkaFault = newKafkaFault(outages)
	}
}

func (r *reporter) stepsDuringOutage(service outage.Service) []string {
	return []string{alert.StepDuringOutage(service, &r.view.Outages)}
}

// selectsFault reports whether a selected group or application waits, or a selected topic is impaired.
func (r *reporter) selectsFault(f *outage.Fault) bool {
	overlap := func(selection, waiting []string) bool {
		return slices.ContainsFunc(selection, func(name string) bool { return slices.Contains(waiting, name) })
	}
	ofTopic := slices.ContainsFunc(f.Partitions, func(i *outage.Impairment) bool { return slices.Contains(r.Topics, i.Topic) })
	return !r.narrowed() || ofTopic || overlap(r.Groups, f.Groups) || overlap(r.Applications, f.Applications)
}

func newKafkaFault(outages *outage.Set) *KafkaFault {
	f := outages.Fault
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

// describeFault gives the fault's condition the text of its alert.
func (r *reporter) describeFault(out *Condition) {
	text := alert.FaultText(&r.view.Outages)
	out.Headline, out.NextStep = text.Title, text.Step
	out.Meaning = []string{text.WholeDetail()}
	out.Commands = []string{r.tool("kafka-topics.sh") + " --describe --under-min-isr-partitions"}
}

// fault returns the condition of the Kafka fault, or nil.
func (r *Report) fault() *Condition {
	if i := slices.IndexFunc(r.Conditions, func(c Condition) bool { return c.Condition == condition.Unavailable.Name }); i >= 0 {
		return &r.Conditions[i]
	}
	return nil
}
