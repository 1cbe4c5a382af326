package restore

import (
	"github.com/twmb/franz-go/pkg/kmsg"
)

// explainOffsets lists the saved offset commits, which only a group's own commit or
// Kafka's tool can set again.
func (i *Item) explainOffsets() {
	i.note("If these offsets were committed but then aborted, the group processes some records again. To prevent that, stop the group, check that it has not passed the offset, " +
		"and run kafka-consumer-groups.sh --reset-offsets --group GROUP --topic TOPIC:PARTITION --to-offset OFFSET --execute.")
	for _, c := range i.candidates {
		var key kmsg.OffsetCommitKey
		var value kmsg.OffsetCommitValue
		if key.ReadFrom(c.Key) == nil && key.Version <= 1 && value.ReadFrom(c.Value) == nil {
			i.note("Group %q, topic %q, partition %d: offset %d (%s).", key.Group, key.Topic, key.Partition, value.Offset, c.Outcome)
		}
	}
}
