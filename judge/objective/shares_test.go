package objective

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

var someDay = time.Date(2027, time.January, 1, 0, 0, 0, 0, time.UTC)

// sharing returns a view of a share group whose lag has only new records, or else no record at its position.
func sharing(start, end lag.Offset, behind lag.Count, records bool) *lag.View {
	view := healthy(1, 1)
	p, g := &view.Topics[0].Partitions[0], &view.Groups[0]
	p.LastStable, p.HighWatermark = lag.KnownInt(end), lag.KnownInt(end)
	g.Type, g.Running, g.ShareTopics, g.Topics = lag.ShareGroup, true, g.Topics, nil
	g.Shares = []lag.ShareView{{Topic: "orders", SharePartition: lag.SharePartition{Start: lag.KnownInt(start), Lag: lag.KnownInt(behind)}}}
	row := &g.ShareTopics[0].Partitions[0]
	row.Committed, row.LSOLag = lag.KnownInt(end-lag.Offset(behind)), lag.KnownInt(behind)
	if records {
		row.State, row.HasUnread, row.RecordSeen, row.LSOLagFor = lag.StateConsuming, true, true, lag.KnownInt(time.Second)
	}
	return view
}

// Ten records arrive in each period. The lag is always 5, but the start offset trails by some periods.
func TestABusyShareGroupIsJudgedByItsStartOffset(t *testing.T) {
	for trails, want := range map[lag.Offset]string{
		2:  "group-0000 met=9m50s unknown=10s",
		15: "group-0000 unknown=10m0s",
	} {
		w := &watch{NewLedger(oneMinute), someDay}
		var got string
		for n := range lag.Offset(61) {
			end := 1000 + 10*n
			got = w.see(sharing(end-10*trails, end, 5, true), period)
		}
		expect(t, got, want)
		if n := len(w.followed["group-0000"].shares[lag.TopicPartition{Topic: "orders", Partition: 0}].ends); n > endsPerAge+1 {
			t.Errorf("%d ends", n)
		}
	}
}

func TestAnIdleShareGroupHasItsObjectivesAgeForNewRecords(t *testing.T) {
	w := &watch{NewLedger(oneMinute), someDay}
	w.see(sharing(0, 100, 0, false), time.Hour+period)
	expect(t, w.see(sharing(0, 101, 1, true), time.Minute), "group-0000 met=1h1m0s")
	expect(t, w.see(sharing(0, 101, 1, true), period), "group-0000 met=1h1m0s unknown=10s")
}

// The lag is 10 released records, but the position is at the start of an aborted transaction.
func TestANewExporterDoubtsAShareGroupsLag(t *testing.T) {
	for o, want := range map[condition.Objective]string{
		{Age: 26 * time.Hour}: "group-0000 unknown=1m0s",
		{Offsets: 5}:          "group-0000 unknown=1m0s",
		{Offsets: 50}:         "group-0000 met=1m0s",
	} {
		w := &watch{NewLedger(func(string) (condition.Objective, bool) { return o, true }), someDay}
		expect(t, w.see(sharing(0, 100, 10, false), time.Minute+period), want)
	}
}
