package oracle

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// TestProgress checks a group's states and ages against its offsets and the records' append
// times.
func TestProgress(t *testing.T) {
	const state, one = `kafka_group_topic_state{group="g",topic="t",state="undetermined"} 1` + "\n", `{group="g",topic="t",partition="0"}`
	const two = `{group="g",topic="t",partition="1"}`
	for _, tt := range []struct {
		series string // in place of the state, or beside it
		state  bool   // leave the state in
		rule   string
	}{
		{`kafka_group_topic_state{group="g",topic="t",state="consuming"} 1`, false, ""},
		{`kafka_group_topic_state{group="g",topic="t",state="stopped"} 1`, false, ""},
		{`kafka_group_topic_state{group="g",topic="t",state="inactive"} 1`, false, ""},
		{`kafka_group_topic_state{group="g",topic="t",state="caught_up"} 1`, false, "state is caught_up, but records are readable"},
		{`kafka_group_topic_state{group="g",topic="t",state="blocked"} 1`, false, "state is blocked, but no partition is blocked"},
		{`kafka_group_topic_state{group="g",topic="t",state="ahead"} 1`, false, "state is ahead, but no partition is ahead"},
		{`kafka_group_topic_state{group="g",topic="t",state="lost"} 1`, false, "state is lost, but no offsets are lost"},
		{`kafka_group_topic_state{group="g",topic="t",state="asleep"} 1`, false, "unknown group state"},
		{``, false, "a group that can be read lacks a sample"},
		{`kafka_group_partition_readable_lag` + one + ` 6`, true, ""},
		{`kafka_group_partition_readable_lag` + one + ` 7`, true, "more records are readable than offsets"},
		{`kafka_group_partition_hwm_lag_seconds` + one + ` 50`, true, ""},
		{`kafka_group_partition_hwm_lag_seconds` + two + ` 0`, true, ""},
		{`kafka_group_partition_hwm_lag_seconds` + two + ` 3`, true, "age is not 0, but the group has no lag"},
		{`kafka_group_partition_blocked_seconds` + two + ` 0`, true, "group is blocked, but the LSO is not stalled"},
		{`kafka_group_partition_unassigned` + two + ` 1`, true, "unassigned partition is reported for an empty group"},
		{`kafka_group_partition_pending_offset_commit_seconds` + two + ` 0`, true, "pending commit is reported without an open transaction"},
		{`kafka_group_topic_max_hwm_lag_seconds{group="g",topic="t"} 9`, true, "maximum does not match the partitions' values"},
	} {
		scrape := restingScrape
		if !tt.state {
			scrape = edit(t, scrape, state, "")
		}
		found := judgeAt(t, resting(), scrape+tt.series+"\n")
		if (tt.rule == "" && len(found) > 0) || (tt.rule != "" && (len(found) != 1 || found[0].Rule != tt.rule)) {
			t.Errorf("%s: found %v, want %q", tt.series, found, tt.rule)
		}
	}
}

// TestAgeOfUnreadRecords checks the age of a record that was appended 80 seconds before the
// scrape. A record from a gap between sweeps may appear older, but not older than the gap.
func TestAgeOfUnreadRecords(t *testing.T) {
	for _, tt := range []struct {
		reason string
		reads  []float64 // seconds before
		ages   map[float64]bool
	}{
		{"seen", []float64{-85, -78, -76, -74}, map[float64]bool{5: false, 50: false, 75: true, 80: true, 85: true, 120: false}},
		{"in a gap", []float64{-140, -60}, map[float64]bool{5: false, 50: false, 75: true, 120: true, 140: true, 190: false}},
		{"there before", []float64{-60}, map[float64]bool{5: false, 60: true, 80: true, 1000: true}},
	} {
		for age, want := range tt.ages {
			truth, err := Learn(resting())
			if err != nil {
				t.Fatal(err)
			}
			judge := NewJudge(truth)
			for _, second := range tt.reads {
				judge.Judge(Scrape{Exporter: "e", Start: at(second), End: at(second + 0.1), At: at(second + 0.1), Period: 4 * time.Second, Text: []byte(restingScrape)})
			}
			scrape := restingScrape + fmt.Sprintf("kafka_group_partition_hwm_lag_seconds{group=%q,topic=%q,partition=%q} %v\n", "g", "t", "0", age)
			found := judge.Judge(Scrape{Exporter: "e", Start: at(0), End: at(0.1), At: at(0.1), Period: 4 * time.Second, Text: []byte(scrape)})
			wrong := slices.ContainsFunc(found, func(v Violation) bool { return v.Rule == "wrong age of the next unread record" })
			if wrong == want {
				t.Errorf("%s, age %v: found %v", tt.reason, age, found)
			}
		}
	}
}

// The age up to the LSO skips aborted records and markers, and nothing else.
func TestAgeAfterAbortedRecords(t *testing.T) {
	const labels = `{group="g",topic="t",partition="0"} `
	scrape := restingScrape + "kafka_group_partition_hwm_lag_seconds" + labels + "80\nkafka_group_partition_lso_lag_seconds" + labels + "75\n"
	for _, committed := range []bool{false, true} {
		acts := slices.Concat(resting()[:2], []Act{
			did(Append, -80, Act{Topic: "t", Records: 5, Acks: -1, TransactionalID: "x"}),
			did(EndTransaction, -78, Act{TransactionalID: "x", Committed: committed}),
			did(CompleteTransaction, -77, Act{TransactionalID: "x"}),
			did(Append, -75, Act{Topic: "t", Offset: 6, Records: 4, Acks: -1}),
		}, resting()[3:])
		found := judgeAt(t, acts, scrape)
		if refused := slices.ContainsFunc(found, func(v Violation) bool { return v.Rule == "LSO and HWM lag give different ages for the same record" }); refused != committed {
			t.Errorf("committed %t: found %v", committed, found)
		}
	}
}
