package diagnose

import (
	"fmt"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Abort has the commands that abort a hanging or ownerless transaction in one
// partition with Kafka's own tools. They lose data unless the transaction's
// Outcome is aborted.
type Abort struct {
	// Command needs Kafka 3.0 or later. OlderCommand is for earlier brokers, which
	// cannot find a transaction by its start offset.
	Command      string `json:"command"`
	OlderCommand string `json:"older_command"`
	// SaveCommand prints the records, including those of other producers.
	SaveCommand string `json:"save_command"`
	// Discards describes the records that read_committed consumers will never see.
	Discards string `json:"discards"`
}

// aborts returns the aborts to show to an operator: those of the first few
// partitions, and none if the transaction was committed.
func (t *Transaction) aborts() []*Abort {
	var aborts []*Abort
	for _, p := range t.Partitions[:min(len(t.Partitions), maxPartitions)] {
		if p.Abort != nil && t.Outcome != lag.OutcomeCommitted {
			aborts = append(aborts, p.Abort)
		}
	}
	return aborts
}

// abortOf returns nil unless the blocker is hanging or ownerless and its
// producer is known.
func (r *reporter) abortOf(b *lag.Blocker, p *HeldPartition) *Abort {
	producer, known := b.Producer.Get()
	if !known || p.StartOffset == nil || !b.Verdict.NeedsRepair() {
		return nil
	}
	abort := r.tool("kafka-transactions.sh") + " abort " + p.flags()
	from := max(*p.StartOffset, p.LastStableOffset) // retention may have passed the start
	discards := fmt.Sprintf("every record of producer %d in %s from offset %d on", producer.ID, p.name(), from)
	switch e := r.evidence[b]; {
	case e.Committed:
		discards += ", including records acknowledged as committed"
	case e.Outcome() == lag.OutcomeUnknown:
		discards += ", even if it was acknowledged as committed"
	}
	return &Abort{
		Command: fmt.Sprintf("%s --start-offset %d", abort, *p.StartOffset),
		OlderCommand: fmt.Sprintf("%s --producer-id %d --producer-epoch %d --coordinator-epoch %d",
			abort, producer.ID, producer.Epoch, max(0, producer.CoordinatorEpoch)),
		// The console consumer of older releases does not accept --command-config.
		SaveCommand: fmt.Sprintf("kafka-console-consumer.sh --bootstrap-server %s%s %s --offset %d --max-messages %d --timeout-ms 10000 --isolation-level read_uncommitted %s",
			shell(r.Bootstrap), r.clientConfig("--consumer.config"), p.flags(), from, max(1, p.HighWatermark-from), formatter(p.Topic)),
		Discards: discards,
	}
}

// tool starts the command line of one of Kafka's admin tools.
func (r *reporter) tool(script string) string {
	return script + " --bootstrap-server " + shell(r.Bootstrap) + r.clientConfig("--command-config")
}

// clientConfig returns a flag that passes the client properties, if there are any.
func (r *reporter) clientConfig(flag string) string {
	if r.CommandConfig == "" {
		return ""
	}
	return " " + option(flag, r.CommandConfig)
}

// flags select the partition in a command line.
func (p *HeldPartition) flags() string {
	return fmt.Sprintf("%s --partition %d", option("--topic", p.Topic), p.Partition)
}

// formatter returns the console consumer's output flags for a topic.
func formatter(topic string) string {
	if topic == offsetsTopic {
		return "--formatter org.apache.kafka.tools.consumer.OffsetsMessageFormatter"
	}
	return "--property print.offset=true --property print.key=true"
}
