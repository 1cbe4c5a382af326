package condition

import (
	"slices"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
)

func TestEachPartitionListsItsOwnUndeliveredRecords(t *testing.T) {
	hang := func(topic string, partition int32, id string, result lag.HangResult) lag.EndedHang {
		return lag.EndedHang{Topic: topic, Partition: partition, TransactionalID: id, ProducerID: 13, Start: 7, Result: result}
	}
	view := &lag.View{EndedHangs: slices.Concat(
		[]lag.EndedHang{hang("a", 0, "sink-0", lag.HangDelivered), hang("a", 0, "sink-1", lag.HangUndelivered), hang("a", 1, "", lag.HangUndelivered)},
		slices.Repeat([]lag.EndedHang{hang("b", 0, "sink-2", lag.HangUndelivered)}, 3),
		slices.Repeat([]lag.EndedHang{hang("b", 1, "sink-3", lag.HangUndelivered)}, 5),
		[]lag.EndedHang{hang("c", 0, "sink-4", lag.HangDelivered)},
	)}
	want := []struct {
		producer string
		listed   int
		ending   string
	}{
		{"transactional ID sink-1", 1, "on the topic."},
		{"producer 13", 1, "on the topic."},
		{"transactional ID sink-2", 3, "on the topic."},
		{"transactional ID sink-3", 3, "Further transactions in the partition: 2."},
	}
	found := NewTracker(Policy{}).Judge(view).All
	if len(found) != len(want) {
		t.Fatalf("%d conditions, want %d", len(found), len(want))
	}
	for i, c := range found {
		if w := want[i]; !c.Due() || strings.Count(c.Detail, w.producer) != w.listed || !strings.HasSuffix(c.Detail, w.ending) {
			t.Errorf("%+v: %s, want %+v", c.Subject, c.Detail, w)
		}
	}
}

func TestAnUncheckedMarkerAlertsAfterItsRetries(t *testing.T) {
	hangs := []lag.EndedHang{{Topic: "out", Start: 7, Result: lag.HangUnchecked, Since: origin, Failure: "timeout"}}
	tracker := NewTracker(Policy{})
	if c := tracker.Judge(&lag.View{Ended: origin.Add(retriedAfter - 1), EndedHangs: hangs}).Find(Unchecked, out); c != nil {
		t.Errorf("too early: %+v", c)
	}
	c := tracker.Judge(&lag.View{Ended: origin.Add(retriedAfter), EndedHangs: hangs}).Find(Unchecked, out)
	if c == nil || !c.Due() || c.Detail != "It began at offset 7. The last error: timeout." {
		t.Errorf("got %+v", c)
	}
}

func TestHowLongKafkaKeepsUndeliveredRecords(t *testing.T) {
	for want, remains := range map[string]lag.Remains{
		"Compaction can delete them at any time.":                                                                     {Compacted: true, Until: origin.Add(hour)},
		"Kafka keeps them without a time limit.":                                                                      {},
		"They are older than retention.ms, so Kafka can delete them at any time.":                                     {Until: origin},
		"Kafka keeps them at least until 2026-01-01 01:00 UTC, unless the partition reaches retention.bytes earlier.": {Until: origin.Add(hour), SizeLimited: true},
	} {
		if got := describeRemains(lag.Known(remains), origin); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
