package metrics

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
)

// A group's partitions share their labels. Each must still get its own number, at its place
// among the names.
func TestLabelsOfGroupPartitions(t *testing.T) {
	topic := lag.GroupTopicView{Topic: "t"}
	for _, n := range []int32{0, 255, 256, 70_000} {
		topic.Partitions = append(topic.Partitions, lag.GroupPartitionView{Partition: n, Committed: offset(lag.Offset(n) + 1)})
	}
	view := aView()
	view.Groups = []lag.GroupView{{Name: "g", Topics: []lag.GroupTopicView{topic}}}
	for name, labels := range map[string]string{
		"cluster": `cluster="c",group="g",partition="%d",topic="t"`,
		"kafka":   `group="g",kafka="c",partition="%d",topic="t"`,
		"region":  `group="g",partition="%d",region="c",topic="t"`,
		"zone":    `group="g",partition="%d",topic="t",zone="c"`,
	} {
		e := at(0, Options{Cluster: "c", ClusterLabel: name})
		e.Publish(judged(view))
		want := ""
		for _, p := range topic.Partitions {
			want += fmt.Sprintf("kafka_group_partition_committed_offset{"+labels+"} %d\n", p.Partition, p.Partition+1)
		}
		if page := text(t, e); !strings.Contains(page, want) {
			t.Errorf("%s: want\n%sin\n%s", name, want, ofKafka(page))
		}
	}
}

// Stopped partitions are stored in runs, which must not include the ones between them.
func TestStatesOfScatteredPartitions(t *testing.T) {
	topic, want := lag.GroupTopicView{Topic: "t", State: lag.StateStopped}, ""
	for n, stopped := range []bool{false, true, true, false, true, false} {
		row := lag.GroupPartitionView{Partition: int32(n), State: lag.StateConsuming}
		if stopped {
			row.State = lag.StateStopped
			want += fmt.Sprintf(`kafka_group_partition_state{group="g",partition="%d",state="stopped",topic="t"} 1`+"\n", n)
		}
		topic.Partitions = append(topic.Partitions, row)
	}
	view := aView()
	view.Groups = []lag.GroupView{{Name: "g", Topics: []lag.GroupTopicView{topic}}}
	e := at(0, Options{})
	e.Publish(judged(view))
	if page := text(t, e); !strings.Contains(page, want) || strings.Count(page, "kafka_group_partition_state{") != 3 {
		t.Errorf("want only\n%sin\n%s", want, ofKafka(page))
	}
}
