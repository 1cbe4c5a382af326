package grouplag

import (
	"fmt"
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

// TestPendingCommits checks how long a group has had a pending commit. Activity
// in the group's __consumer_offsets partition distinguishes one pending commit
// from the next.
func TestPendingCommits(t *testing.T) {
	pending := func(partitions ...int32) lag.Optional[[]lag.TopicPartitions] {
		if len(partitions) == 0 {
			return lag.Known[[]lag.TopicPartitions](nil)
		}
		return lag.Known([]lag.TopicPartitions{{Topic: "t", Partitions: partitions}})
	}
	unknown := lag.Optional[[]lag.TopicPartitions]{}
	type pendingReading struct {
		seconds  float64
		lso, hwm lag.Offset // of __consumer_offsets-3
		pending  lag.Optional[[]lag.TopicPartitions]
		want     string
	}
	for _, c := range []struct {
		reason   string
		readings []pendingReading
	}{
		{"one that stays", []pendingReading{
			{0, 700, 702, pending(0), "[{t 0 0s}]"},
			{10, 700, 900, pending(0), "[{t 0 10s}]"},
			{20, 700, 900, pending(0), "[{t 0 20s}]"},
			{30, 900, 900, pending(), "[]"},
			{40, 900, 903, pending(0), "[{t 0 0s}]"},
		}},
		{"a partition without any commit", []pendingReading{
			{0, 700, 702, pending(0, 1), "[{t 0 0s} {t 1 0s}]"},
			{10, 700, 702, pending(1), "[{t 1 10s}]"},
		}},
		{"an exactly-once pipeline has a new pending commit in every sweep", []pendingReading{
			{0, 700, 702, pending(0), "[{t 0 0s}]"},
			{10, 710, 712, pending(0), "[{t 0 0s}]"},
			{20, 720, 722, pending(0), "[{t 0 0s}]"},
		}},
		{"other groups' transactions in the same partition end, this one does not", []pendingReading{
			{0, 700, 720, pending(0), "[{t 0 0s}]"},
			{10, 710, 760, pending(0), "[{t 0 10s}]"},
		}},
		{"an unresponsive coordinator gives no evidence", []pendingReading{
			{0, 700, 702, pending(0), "[{t 0 0s}]"},
			{10, 700, 702, unknown, "[]"},
			{20, 700, 702, pending(0), "[{t 0 20s}]"},
		}},
		{"__consumer_offsets is unread in the first sweep", []pendingReading{
			{0, lagtest.None, lagtest.None, pending(0), "[{t 0 0s}]"},
			{10, 700, 702, pending(0), "[{t 0 10s}]"},
			{20, 710, 712, pending(0), "[{t 0 0s}]"},
		}},
	} {
		t.Run(c.reason, func(t *testing.T) {
			tracker := New()
			for _, s := range c.readings {
				g := lagtest.Committed(5)
				g.OffsetsPartition, g.Pending = lag.Known(int32(3)), s.pending
				topics := []lag.Topic{lagtest.Named(outage.OffsetsTopic, 1, lagtest.Read(s.seconds, 3, 0, s.lso, s.hwm, s.hwm)), lagtest.Named("t", 2, lagtest.Read(s.seconds, 0, 0, 9, 9, 9))}
				if got := fmt.Sprint(observe(tracker, lagtest.Sample(s.seconds, topics, g)).Groups[0].Pending); got != s.want {
					t.Errorf("after %v s: %s, want %s", s.seconds, got, s.want)
				}
			}
		})
	}
}
