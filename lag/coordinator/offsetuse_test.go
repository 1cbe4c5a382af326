package coordinator

import (
	"fmt"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

func commitsOfOffsets(at time.Duration, ids ...string) lag.Sample {
	s := lag.Sample{Ended: lagtest.At(at.Seconds()).Answered}
	for _, id := range ids {
		s.TransactionRecords = append(s.TransactionRecords, lag.TransactionRecord{ID: id, State: lag.PrepareCommit, CommitsOffsets: true})
	}
	return s
}

func TestTheUseOfOffsetsOnlyGrowsUntilItExpires(t *testing.T) {
	tracker, open := New(), commitsOfOffsets(0)
	open.Transactions = &lag.Transactions{Found: []lag.Transaction{{ID: "x", Topics: []lag.TopicPartitions{{Topic: outage.OffsetsTopic}}}}}
	views := []*lag.View{
		observe(tracker, commitsOfOffsets(0, "other")), observe(tracker, open), observe(tracker, commitsOfOffsets(0, "x")), observe(tracker, open),
		observe(tracker, commitsOfOffsets(lag.OffsetUseLasts)),
	}
	for i, want := range []lag.OffsetUse{lag.NoOffsetsSeen, lag.OffsetsSent, lag.OffsetsCommitted, lag.OffsetsCommitted, lag.NoOffsetsSeen} {
		if got := views[i].OffsetUseOf("x"); got != want {
			t.Errorf("view %d has the use %d, want %d", i, got, want)
		}
	}
}

func TestIDsThatAreUsedOnceDoNotDisplaceOneInUse(t *testing.T) {
	tracker := New()
	for sweep := range 20 {
		ids := []string{"steady"}
		for n := range lag.MaxOffsetUses / 7 {
			ids = append(ids, fmt.Sprint(sweep, "-", n))
		}
		view := observe(tracker, commitsOfOffsets(time.Duration(sweep)*lagtest.Tick, ids...))
		if len(view.OffsetUses) > lag.MaxOffsetUses || view.OffsetUseOf("steady") != lag.OffsetsCommitted {
			t.Fatalf("sweep %d has %d IDs, and the use %d", sweep, len(view.OffsetUses), view.OffsetUseOf("steady"))
		}
	}
}
