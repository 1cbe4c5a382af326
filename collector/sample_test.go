package collector

import (
	"fmt"
	"slices"
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
)

// partition returns a sample's partition, failing the test if there is none.
func partition(t *testing.T, s lag.Sample, topic string, number int) *lag.Partition {
	t.Helper()
	i := slices.IndexFunc(s.Topics, func(t lag.Topic) bool { return t.Name == topic })
	if i < 0 || number >= len(s.Topics[i].Partitions) {
		t.Fatalf("the sample has no partition %s-%d", topic, number)
	}
	return &s.Topics[i].Partitions[number]
}

// showOffsets renders a partition's readings: log start, last stable, high
// watermark, log end; - for those that were not read.
func showOffsets(p *lag.Partition) string {
	text := ""
	for _, r := range []lag.Reading{p.LogStart, p.LastStable, p.HighWatermark, p.LogEnd} {
		if text != "" {
			text += " "
		}
		if r.OK() {
			text += fmt.Sprint(r.Offset)
		} else {
			text += "-"
		}
	}
	return text
}

// groupNamed returns a sample's group; nil if there is none.
func groupNamed(s lag.Sample, name string) *lag.Group {
	i := slices.IndexFunc(s.Groups, func(g lag.Group) bool { return g.Name == name })
	if i < 0 {
		return nil
	}
	return &s.Groups[i]
}

// missed renders a sample's collection errors, without details.
func missed(s lag.Sample) string {
	var list []string
	for _, m := range s.Missed {
		list = append(list, fmt.Sprintf("%s: %s %d", m.Subject, m.Kind, m.Count))
	}
	return fmt.Sprint(list)
}
