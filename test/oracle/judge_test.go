package oracle

import (
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
)

var contract = []string{"commits", "high", "lso", "end"}

// watch sweeps a world for three seconds and verifies every scrape.
func watch(t *testing.T, seed uint64, order []string, pause time.Duration, change func(sweep int, now map[int]*reading)) []Violation {
	t.Helper()
	const period, sweeps = 37 * time.Millisecond, 80
	w := newWorld(seed)
	w.run(sweeps*period + 2*time.Second)
	truth, err := Learn(w.rec.Acts())
	if err != nil {
		t.Fatal(err)
	}
	judge := NewJudge(truth)
	r := &reader{w: w, order: order, period: period, pause: pause}
	var found []Violation
	for i := range sweeps {
		var f func(map[int]*reading)
		if change != nil {
			f = func(now map[int]*reading) { change(i, now) }
		}
		found = append(found, judge.Judge(r.sweep(time.Duration(i+1)*period, f))...)
	}
	return found
}

// worlds limits the number of seeds unless long tests are enabled.
func worlds(n uint64) uint64 {
	if os.Getenv("LSO_LONG") == "" {
		return 1
	}
	return n
}

func TestTrueScrapesPass(t *testing.T) {
	for seed := range worlds(8) {
		for _, pause := range []time.Duration{0, 100 * time.Microsecond, time.Millisecond} {
			for i, v := range watch(t, seed, contract, pause, nil) {
				if i == 3 {
					break
				}
				t.Errorf("seed %d, pause %v: %v", seed, pause, v)
			}
		}
	}
}

// TestWrongScrapesAreFound runs faulty exporters on the same worlds. The oracle must report the
// rule that each fault breaks.
func TestWrongScrapesAreFound(t *testing.T) {
	var before map[int]*reading
	tests := []struct {
		name   string
		order  []string
		change func(sweep int, now map[int]*reading)
		rule   string
	}{
		{name: "the high watermark is called the log end offset", rule: "wrong log end offset",
			change: func(_ int, now map[int]*reading) {
				for _, x := range now {
					x.end = x.high
				}
			}},
		{name: "the last stable offset is read first", order: []string{"commits", "lso", "high", "end"}, rule: "wrong last stable offset"},
		{name: "the last stable offset is the high watermark", rule: "wrong last stable offset",
			change: func(_ int, now map[int]*reading) {
				for _, x := range now {
					x.lso, x.stall = x.high, 0
				}
			}},
		{name: "offsets of the sweep before are shown", rule: "wrong high watermark",
			change: func(_ int, now map[int]*reading) {
				for i, x := range now {
					if old := before[i]; old != nil {
						before[i] = x
						c := *old
						now[i] = &c
					}
				}
				before = now
			}},
		{name: "a commit is one too high", rule: "wrong committed offset",
			change: func(_ int, now map[int]*reading) {
				for _, x := range now {
					for g := range x.commits {
						x.commits[g]++
					}
				}
			}},
		{name: "a commit is shown where there is none", rule: "wrong committed offset",
			change: func(_ int, now map[int]*reading) { now[2].commits["b"] = 0 }},
		{name: "a commit is left out", rule: "a group that can be read lacks a sample",
			change: func(sweep int, now map[int]*reading) {
				if sweep > 40 {
					delete(now[0].commits, "a")
				}
			}},
		{name: "a partition is left out", rule: "a partition that can be read lacks a sample",
			change: func(sweep int, now map[int]*reading) { now[1].hidden = sweep == 40 }},
		{name: "the log start is 0 for ever", rule: "wrong log start offset",
			change: func(_ int, now map[int]*reading) { now[0].start = 0 }},
		{name: "an interval below is counted twice", rule: "time below the HWM does not match the previous sweep's offsets",
			change: func(sweep int, now map[int]*reading) {
				for _, x := range now {
					x.below = min(2*x.below, x.observed)
				}
			}},
		{name: "time below on a topic without transactions", rule: "time below though no transaction was open",
			change: func(sweep int, now map[int]*reading) { now[2].below = now[2].observed / 2 }},
		{name: "intervals are not observed", rule: "an interval that was observed is not counted",
			change: func(sweep int, now map[int]*reading) {
				for _, x := range now {
					x.observed = x.below
				}
			}},
		{name: "the stall is counted from the exporter's start", rule: "wrong time since the last stable offset moved",
			change: func(sweep int, now map[int]*reading) {
				for _, x := range now {
					if x.lso < x.high {
						x.stall = x.observed
					}
				}
			}},
		{name: "the stall continues without a transaction", rule: "stall is reported, but the LSO equals the HWM",
			change: func(sweep int, now map[int]*reading) { now[2].stall = time.Second }},
	}
	for _, tt := range matrix.Sample(tests, 3) {
		t.Run(tt.name, func(t *testing.T) {
			order := tt.order
			if order == nil {
				order = contract
			}
			before = nil
			rules := map[string]int{}
			for seed := range worlds(3) {
				for _, v := range watch(t, seed, order, 100*time.Microsecond, tt.change) {
					rules[v.Rule]++
				}
				if rules[tt.rule] > 0 {
					break
				}
			}
			if rules[tt.rule] == 0 {
				t.Errorf("not found: %q; found: %v", tt.rule, rules)
			}
		})
	}
}

// The remaining tests use single scrapes of an idle cluster.

func at(seconds float64) time.Time { return epoch.Add(time.Duration(seconds * float64(time.Second))) }

func did(kind Kind, second float64, a Act) Act {
	a.Kind, a.Sent, a.Answered = kind, at(second), at(second+0.01)
	return a
}

// resting is a cluster of two brokers with a topic of two partitions, 10
// records each, of which the group has committed 4 and 10.
func resting(more ...Act) []Act {
	acts := []Act{
		did(Cluster, -100, Act{Brokers: []int32{1, 2}, Timing: &Timing{Settle: time.Second}}),
		did(CreateTopic, -90, Act{Topic: "t", Replicas: [][]int32{{1, 2}, {2, 1}}}),
	}
	for p := range int32(2) {
		acts = append(acts,
			did(Append, -80, Act{Topic: "t", Partition: p, Records: 10, Acks: -1}),
			did(CommitOffset, -70, Act{Group: "g", Topic: "t", Partition: p, Offset: 4 + 6*int64(p)}))
	}
	return append(acts, more...)
}

// restingScrape is the correct scrape of that cluster.
const restingScrape = `
kafka_partition_log_start_offset{topic="t",partition="0"} 0
kafka_partition_log_start_offset{topic="t",partition="1"} 0
kafka_partition_last_stable_offset{topic="t",partition="0"} 10
kafka_partition_last_stable_offset{topic="t",partition="1"} 10
kafka_partition_high_watermark{topic="t",partition="0"} 10
kafka_partition_high_watermark{topic="t",partition="1"} 10
kafka_partition_log_end_offset{topic="t",partition="0"} 10
kafka_partition_log_end_offset{topic="t",partition="1"} 10
kafka_partition_unstable_offsets{topic="t",partition="0"} 0
kafka_partition_unstable_offsets{topic="t",partition="1"} 0
kafka_partition_lso_below_hwm_seconds_total{topic="t",partition="0"} 0
kafka_partition_lso_below_hwm_seconds_total{topic="t",partition="1"} 0
kafka_partition_observed_seconds_total{topic="t",partition="0"} 0
kafka_partition_observed_seconds_total{topic="t",partition="1"} 0
kafka_partition_lso_stalled_seconds{topic="t",partition="0"} 0
kafka_partition_lso_stalled_seconds{topic="t",partition="1"} 0
kafka_partition_leader{topic="t",partition="0"} 1
kafka_partition_leader{topic="t",partition="1"} 2
kafka_partition_replicas{topic="t",partition="0"} 2
kafka_partition_replicas{topic="t",partition="1"} 2
kafka_partition_in_sync_replicas{topic="t",partition="0"} 2
kafka_partition_in_sync_replicas{topic="t",partition="1"} 2
kafka_group_partition_committed_offset{group="g",topic="t",partition="0"} 4
kafka_group_partition_committed_offset{group="g",topic="t",partition="1"} 10
kafka_group_partition_hwm_lag{group="g",topic="t",partition="0"} 6
kafka_group_partition_hwm_lag{group="g",topic="t",partition="1"} 0
kafka_group_partition_lso_lag{group="g",topic="t",partition="0"} 6
kafka_group_partition_lso_lag{group="g",topic="t",partition="1"} 0
kafka_group_topic_hwm_lag{group="g",topic="t"} 6
kafka_group_topic_lso_lag{group="g",topic="t"} 6
kafka_group_topic_state{group="g",topic="t",state="undetermined"} 1
kafka_group_info{group="g"} 1
kafka_group_state{group="g",state="Empty"} 1
kafka_group_members{group="g"} 0
kafka_group_uncommitted_partitions{group="g"} 0
kafka_group_orphan_commits{group="g"} 0
`

// edit replaces lines of a scrape; an empty replacement deletes the line.
func edit(t *testing.T, scrape string, replace ...string) string {
	t.Helper()
	for i := 0; i < len(replace); i += 2 {
		if !strings.Contains(scrape, replace[i]) {
			t.Fatalf("the scrape has no %q", replace[i])
		}
		scrape = strings.ReplaceAll(scrape, replace[i], replace[i+1])
	}
	return scrape
}

// judgeAt checks one scrape of a sweep at second 0.
func judgeAt(t *testing.T, acts []Act, scrape string) []Violation {
	t.Helper()
	truth, err := Learn(acts)
	if err != nil {
		t.Fatal(err)
	}
	return NewJudge(truth).Judge(Scrape{Exporter: "e", Start: at(0), End: at(0.1), At: at(0.2), Period: time.Second, Text: []byte(scrape)})
}

func TestRestingCluster(t *testing.T) {
	const gone = ""
	withoutPartition1 := func(t *testing.T) string {
		var kept []string
		for line := range strings.Lines(restingScrape) {
			if !strings.Contains(line, `partition="1"`) || strings.Contains(line, "replicas{") {
				kept = append(kept, line)
			}
		}
		return strings.Join(kept, "")
	}
	withoutTopic := func() string {
		var kept []string
		for line := range strings.Lines(restingScrape) {
			if !strings.Contains(line, `topic="t"`) {
				kept = append(kept, line)
			}
		}
		return strings.Join(kept, "")
	}
	tests := []struct {
		name   string
		acts   []Act
		scrape func(t *testing.T) string
		rules  []string // in order of appearance; empty for a correct scrape
	}{
		{name: "all true", scrape: func(*testing.T) string { return restingScrape }},
		{name: "a negative lag", rules: []string{"negative value", "lag does not match the exported offsets", "wrong lag", "sum does not match its terms"},
			scrape: func(t *testing.T) string {
				return edit(t, restingScrape, `hwm_lag{group="g",topic="t",partition="1"} 0`, `hwm_lag{group="g",topic="t",partition="1"} -5`)
			}},
		{name: "a lag of NaN", rules: []string{"value is NaN", "lag does not match the exported offsets", "sum does not match its terms"},
			scrape: func(t *testing.T) string {
				return edit(t, restingScrape, `lso_lag{group="g",topic="t",partition="1"} 0`, `lso_lag{group="g",topic="t",partition="1"} NaN`)
			}},
		{name: "a lag against the log's end though it has no commit", rules: []string{"lag is exported without its offsets", "a lag is shown without a commit", "sum does not match its terms"},
			acts: []Act{did(DeleteOffset, -60, Act{Group: "g", Topic: "t", Partition: 1})},
			scrape: func(t *testing.T) string {
				return edit(t, restingScrape,
					`kafka_group_partition_committed_offset{group="g",topic="t",partition="1"} 10`, gone,
					`kafka_group_partition_lso_lag{group="g",topic="t",partition="1"} 0`, gone,
					`hwm_lag{group="g",topic="t",partition="1"} 0`, `hwm_lag{group="g",topic="t",partition="1"} 10`,
					`uncommitted_partitions{group="g"} 0`, `uncommitted_partitions{group="g"} 1`)
			}},
		{name: "the same without the sample", acts: []Act{did(DeleteOffset, -60, Act{Group: "g", Topic: "t", Partition: 1})},
			scrape: func(t *testing.T) string {
				return edit(t, restingScrape,
					`kafka_group_partition_committed_offset{group="g",topic="t",partition="1"} 10`, gone,
					`kafka_group_partition_lso_lag{group="g",topic="t",partition="1"} 0`, gone,
					`kafka_group_partition_hwm_lag{group="g",topic="t",partition="1"} 0`, gone,
					`uncommitted_partitions{group="g"} 0`, `uncommitted_partitions{group="g"} 1`)
			}},
		{name: "a sum that lacks a part which an outage excuses", rules: []string{"sum is exported although a term is missing", "sum is exported although a term is missing"},
			acts: []Act{did(KillBroker, -1, Act{Broker: 2})}, scrape: withoutPartition1},
		{name: "a part that an outage excuses, without the sum", acts: []Act{did(KillBroker, -1, Act{Broker: 2})},
			scrape: func(t *testing.T) string {
				return edit(t, withoutPartition1(t), `kafka_group_topic_hwm_lag{group="g",topic="t"} 6`, gone, `kafka_group_topic_lso_lag{group="g",topic="t"} 6`, gone)
			}},
		{name: "a part that an election excuses, without the sum", acts: []Act{did(ElectLeader, -0.5, Act{Topic: "t", Partition: 1})},
			scrape: func(t *testing.T) string {
				return edit(t, withoutPartition1(t), `kafka_group_topic_hwm_lag{group="g",topic="t"} 6`, gone, `kafka_group_topic_lso_lag{group="g",topic="t"} 6`, gone) +
					"kafka_group_partition_committed_offset{group=\"g\",topic=\"t\",partition=\"1\"} 10\n"
			}},
		{name: "an election long over excuses nothing", rules: slices.Repeat([]string{"a partition that can be read lacks a sample"}, 9),
			acts: []Act{did(ElectLeader, -50, Act{Topic: "t", Partition: 1})},
			scrape: func(t *testing.T) string {
				return edit(t, withoutPartition1(t), `kafka_group_topic_hwm_lag{group="g",topic="t"} 6`, gone, `kafka_group_topic_lso_lag{group="g",topic="t"} 6`, gone) +
					"kafka_group_partition_committed_offset{group=\"g\",topic=\"t\",partition=\"1\"} 10\n"
			}},
		{name: "an outage costs samples of another broker", rules: slices.Repeat([]string{"a partition that can be read lacks a sample"}, 9),
			acts: []Act{did(KillBroker, -1, Act{Broker: 1}), did(Coordinator, -60, Act{Group: "g", Broker: 1})},
			scrape: func(t *testing.T) string {
				return edit(t, withoutPartition1(t), `kafka_group_topic_hwm_lag{group="g",topic="t"} 6`, gone, `kafka_group_topic_lso_lag{group="g",topic="t"} 6`, gone)
			}},
		{name: "an outage long over excuses nothing", rules: slices.Repeat([]string{"a partition that can be read lacks a sample"}, 9),
			acts: []Act{did(KillBroker, -50, Act{Broker: 2}), did(StartBroker, -30, Act{Broker: 2}), did(Leader, -20, Act{Topic: "t", Partition: 1, Broker: 1}), did(Coordinator, -60, Act{Group: "g", Broker: 2})},
			scrape: func(t *testing.T) string {
				return edit(t, withoutPartition1(t), `kafka_group_topic_hwm_lag{group="g",topic="t"} 6`, gone, `kafka_group_topic_lso_lag{group="g",topic="t"} 6`, gone) +
					"kafka_group_partition_committed_offset{group=\"g\",topic=\"t\",partition=\"1\"} 10\n"
			}},
		{name: "a deleted topic lingers", rules: slices.Repeat([]string{"nonexistent partition is exported"}, 8),
			acts: []Act{did(DeleteTopic, -50, Act{Topic: "t"})},
			scrape: func(t *testing.T) string {
				var kept []string
				for line := range strings.Lines(restingScrape) {
					if strings.Contains(line, `kafka_partition_`) && strings.Contains(line, `partition="1"`) {
						kept = append(kept, line)
					}
				}
				kept = append(kept, `kafka_group_info{group="g"} 1`, "\n", `kafka_group_state{group="g",state="Empty"} 1`, "\n", `kafka_group_members{group="g"} 0`, "\n",
					`kafka_group_uncommitted_partitions{group="g"} 0`, "\n", `kafka_group_orphan_commits{group="g"} 0`, "\n")
				return strings.Join(kept, "")
			}},
		{name: "commits of a deleted topic are called orphans", rules: []string{"orphan commits are reported for existing partitions"},
			acts: []Act{did(DeleteTopic, -50, Act{Topic: "t"})},
			scrape: func(t *testing.T) string {
				return edit(t, withoutTopic(), "orphan_commits{group=\"g\"} 0", "orphan_commits{group=\"g\"} 2")
			}},
		{name: "their coordinator may have been offline",
			acts: []Act{did(KillBroker, -60, Act{Broker: 2}), did(DeleteTopic, -50, Act{Topic: "t"}), did(StartBroker, -40, Act{Broker: 2})},
			scrape: func(t *testing.T) string {
				return edit(t, withoutTopic(), "orphan_commits{group=\"g\"} 0", "orphan_commits{group=\"g\"} 2")
			}},
		{name: "a deleted group lingers", rules: slices.Repeat([]string{"nonexistent group is exported"}, 5),
			acts: []Act{did(DeleteGroup, -50, Act{Group: "g"})},
			scrape: func(t *testing.T) string {
				var kept []string
				for line := range strings.Lines(restingScrape) {
					if !strings.Contains(line, "kafka_group_partition_") && !strings.Contains(line, "kafka_group_topic_") {
						kept = append(kept, line)
					}
				}
				return strings.Join(kept, "")
			}},
		{name: "a group that loses its last member", rules: []string{"state is Empty or Dead, but the group has members", "wrong number of members"},
			acts:   []Act{did(JoinGroup, -50, Act{Group: "g", Member: "m", Topics: []string{"t"}})},
			scrape: func(*testing.T) string { return restingScrape }},
		{name: "two states", rules: []string{"a group has more than one state", "a group has more than one state", "state implies members, but the group is empty"},
			scrape: func(t *testing.T) string {
				return restingScrape + "kafka_group_state{group=\"g\",state=\"Stable\"} 1\n"
			}},
		{name: "a series twice", rules: []string{"duplicate series"},
			scrape: func(t *testing.T) string { return restingScrape + "kafka_group_members{group=\"g\"} 0\n" }},
		{name: "a metric without a rule is accepted",
			scrape: func(t *testing.T) string { return restingScrape + "kafka_partition_colour 3\n" }},
		{name: "log start above the last stable offset", rules: []string{"wrong last stable offset", "wrong log start offset", "offsets are out of order", "difference does not match its operands", "lag does not match the exported offsets", "lag does not match the exported offsets", "lost offsets are not reported"},
			scrape: func(t *testing.T) string {
				return edit(t, restingScrape,
					`log_start_offset{topic="t",partition="0"} 0`, `log_start_offset{topic="t",partition="0"} 5`,
					`last_stable_offset{topic="t",partition="0"} 10`, `last_stable_offset{topic="t",partition="0"} 4`)
			}},
		{name: "ahead at the first observation", rules: []string{"committed offset is reported as ahead after only one sweep"},
			acts: []Act{did(CommitOffset, -50, Act{Group: "g", Topic: "t", Partition: 1, Offset: 15})},
			scrape: func(t *testing.T) string {
				return edit(t, restingScrape, `committed_offset{group="g",topic="t",partition="1"} 10`, `committed_offset{group="g",topic="t",partition="1"} 15`) +
					"kafka_group_partition_ahead_offsets{group=\"g\",topic=\"t\",partition=\"1\"} 5\n"
			}},
		{name: "a refused commit that was not written", acts: []Act{did(CommitOffset, -50, Act{Group: "g", Topic: "t", Partition: 1, Offset: 8, Maybe: true})},
			scrape: func(*testing.T) string { return restingScrape }},
		{name: "a refused commit that was written", acts: []Act{did(CommitOffset, -50, Act{Group: "g", Topic: "t", Partition: 1, Offset: 8, Maybe: true})},
			scrape: committedEight},
		{name: "a refused commit behind which another was written", rules: []string{"wrong committed offset", "wrong lag"},
			acts: []Act{
				did(CommitOffset, -50, Act{Group: "g", Topic: "t", Partition: 1, Offset: 8, Maybe: true}),
				did(CommitOffset, -40, Act{Group: "g", Topic: "t", Partition: 1, Offset: 10}),
			}, scrape: committedEight},
		{name: "lost offsets are not reported", rules: []string{"lost offsets are not reported"},
			acts: []Act{did(DeleteRecords, -50, Act{Topic: "t", Partition: 0, Offset: 9})},
			scrape: func(t *testing.T) string {
				return edit(t, restingScrape, `log_start_offset{topic="t",partition="0"} 0`, `log_start_offset{topic="t",partition="0"} 9`,
					`hwm_lag{group="g",topic="t",partition="0"} 6`, `hwm_lag{group="g",topic="t",partition="0"} 1`,
					`lso_lag{group="g",topic="t",partition="0"} 6`, `lso_lag{group="g",topic="t",partition="0"} 1`,
					`kafka_group_topic_hwm_lag{group="g",topic="t"} 6`, `kafka_group_topic_hwm_lag{group="g",topic="t"} 1`,
					`kafka_group_topic_lso_lag{group="g",topic="t"} 6`, `kafka_group_topic_lso_lag{group="g",topic="t"} 1`)
			}},
		{name: "a log start that goes back", rules: []string{"wrong log start offset"},
			acts:   []Act{did(DeleteRecords, -50, Act{Topic: "t", Partition: 0, Offset: 3}), did(PauseBroker, -40, Act{Broker: 1}), did(ResumeBroker, -39, Act{Broker: 1})},
			scrape: func(*testing.T) string { return restingScrape }},
		{name: "a log start that a kill reverts",
			acts: []Act{did(DeleteRecords, -50, Act{Topic: "t", Partition: 0, Offset: 3}), did(KillBroker, -40, Act{Broker: 1}), did(StartBroker, -30, Act{Broker: 1}),
				did(Leader, -20, Act{Topic: "t", Partition: 0, Broker: 1})},
			scrape: func(*testing.T) string { return restingScrape }},
		{name: "a log start that was seen at the leader, which stays", rules: []string{"wrong log start offset"},
			acts:   []Act{did(LogStart, -50, Act{Topic: "t", Partition: 0, Offset: 3})},
			scrape: func(*testing.T) string { return restingScrape }},
		{name: "a log start that the next leader had not heard of",
			acts: []Act{did(LogStart, -50, Act{Topic: "t", Partition: 0, Offset: 3}), did(StopBroker, -40, Act{Broker: 1}), did(StartBroker, -30, Act{Broker: 1}),
				did(Leader, -20, Act{Topic: "t", Partition: 0, Broker: 1})},
			scrape: func(*testing.T) string { return restingScrape }},
		{name: "a log start that every replica had", rules: []string{"wrong log start offset"},
			acts: []Act{did(DeleteRecords, -50, Act{Topic: "t", Partition: 0, Offset: 3}), did(StopBroker, -40, Act{Broker: 1}), did(StartBroker, -30, Act{Broker: 1}),
				did(Leader, -20, Act{Topic: "t", Partition: 0, Broker: 1})},
			scrape: func(*testing.T) string { return restingScrape }},
		{name: "a log start that may have been moved",
			acts:   []Act{{Kind: DeleteRecords, Sent: at(-50), Topic: "t", Partition: 0, Offset: 3}},
			scrape: func(*testing.T) string { return restingScrape }},
		{name: "a log start that was moved, behind a lower one that may have been",
			acts: []Act{did(DeleteRecords, -50, Act{Topic: "t", Partition: 0, Offset: 3}), {Kind: LogStart, Sent: at(10), Topic: "t", Partition: 0, Offset: 2}},
			scrape: func(t *testing.T) string {
				return edit(t, restingScrape, `log_start_offset{topic="t",partition="0"} 0`, `log_start_offset{topic="t",partition="0"} 3`)
			}},
		{name: "invalid exposition format", rules: []string{"text format parsing error"},
			scrape: func(*testing.T) string { return "kafka_partition_leader{topic=\"t\n" }},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			found := judgeAt(t, resting(tt.acts...), tt.scrape(t))
			var rules []string
			for _, v := range found {
				rules = append(rules, v.Rule)
			}
			slices.Sort(rules)
			want := slices.Clone(tt.rules)
			slices.Sort(want)
			if len(rules) == 1 && len(want) == 1 && strings.Contains(rules[0], want[0]) {
				return
			}
			if !slices.Equal(rules, want) {
				t.Errorf("found %d, want %q:", len(found), want)
				for _, v := range found {
					t.Errorf("  %v", v)
				}
			}
		})
	}
}

// committedEight is the scrape of a group that has committed 8 of partition 1.
func committedEight(t *testing.T) string {
	return edit(t, restingScrape,
		`committed_offset{group="g",topic="t",partition="1"} 10`, `committed_offset{group="g",topic="t",partition="1"} 8`,
		`hwm_lag{group="g",topic="t",partition="1"} 0`, `hwm_lag{group="g",topic="t",partition="1"} 2`,
		`lso_lag{group="g",topic="t",partition="1"} 0`, `lso_lag{group="g",topic="t",partition="1"} 2`,
		`kafka_group_topic_hwm_lag{group="g",topic="t"} 6`, `kafka_group_topic_hwm_lag{group="g",topic="t"} 8`,
		`kafka_group_topic_lso_lag{group="g",topic="t"} 6`, `kafka_group_topic_lso_lag{group="g",topic="t"} 8`)
}

// If coordinators cannot fail over, a group's samples may be missing during its own coordinator's
// outage, and during no other.
func TestFixedCoordinators(t *testing.T) {
	var kept []string
	for line := range strings.Lines(restingScrape) {
		if !strings.Contains(line, "kafka_group_") {
			kept = append(kept, line)
		}
	}
	scrape := strings.Join(kept, "")
	for _, tt := range []struct {
		fixed       bool
		coordinator int32
		want        bool // the group must be there
	}{{true, 2, false}, {true, 1, true}, {false, 2, true}} {
		acts := resting(did(Coordinator, -60, Act{Group: "g", Broker: tt.coordinator}), did(KillBroker, -50, Act{Broker: 2}),
			did(Leader, -30, Act{Topic: "t", Partition: 1, Broker: 1}), did(Coordinator, -30, Act{Group: "g", Broker: 1}))
		acts[0].Timing.FixedCoordinators = tt.fixed
		missing := false
		for _, v := range judgeAt(t, acts, scrape) {
			missing = missing || v.Rule == "a group that can be read lacks a sample"
		}
		if missing != tt.want {
			t.Errorf("fixed %v, coordinator %d: missed %v, want %v", tt.fixed, tt.coordinator, missing, tt.want)
		}
	}
}

// A group may be missing while its coordinator is offline or loads another broker's groups.
// Observing a coordinator that then fails does not identify its successor.
func TestCoordinatorsThatMove(t *testing.T) {
	var kept []string
	for line := range strings.Lines(restingScrape) {
		if !strings.Contains(line, "kafka_group_") {
			kept = append(kept, line)
		}
	}
	observation := func(second float64, broker int32) Act {
		return did(Coordinator, second, Act{Group: "g", Broker: broker})
	}
	for _, tt := range []struct {
		reason string
		acts   []Act
		want   bool // the group must be there
	}{
		{"its coordinator is paused", []Act{observation(-60, 2), did(PauseBroker, -1, Act{Broker: 2})}, false},
		{"another has just been paused", []Act{observation(-60, 1), did(PauseBroker, -1, Act{Broker: 2})}, true},
		{"it loads another broker's groups", []Act{observation(-60, 1), did(KillBroker, -8, Act{Broker: 2})}, false},
		{"it took over long ago", []Act{observation(-60, 1), did(KillBroker, -30, Act{Broker: 2})}, true},
		{"another was back before it had to", []Act{observation(-60, 1), did(PauseBroker, -8, Act{Broker: 2}), did(ResumeBroker, -7, Act{Broker: 2})}, true},
		{"it was seen where it was no more", []Act{
			observation(-60, 1), did(PauseBroker, -50, Act{Broker: 1}), observation(-48, 1), did(ResumeBroker, -30, Act{Broker: 1}),
			did(PauseBroker, -1, Act{Broker: 2})}, false},
		{"it was observed just before it went offline", []Act{
			observation(-50.5, 1), did(PauseBroker, -50, Act{Broker: 1}), did(ResumeBroker, -30, Act{Broker: 1}), did(PauseBroker, -1, Act{Broker: 2})}, false},
		{"it was reported by a broker that had just restarted", []Act{
			observation(-60, 1), did(PauseBroker, -50, Act{Broker: 1}), did(ResumeBroker, -30, Act{Broker: 1}), observation(-29.5, 1),
			did(PauseBroker, -1, Act{Broker: 2})}, false},
		{"it was seen again when all was well", []Act{
			observation(-60, 1), did(PauseBroker, -50, Act{Broker: 1}), did(ResumeBroker, -30, Act{Broker: 1}), observation(-20, 1),
			did(PauseBroker, -1, Act{Broker: 2})}, true},
	} {
		missing := false
		for _, v := range judgeAt(t, resting(tt.acts...), strings.Join(kept, "")) {
			missing = missing || v.Rule == "a group that can be read lacks a sample"
		}
		if missing != tt.want {
			t.Errorf("%s: missed %v, want %v", tt.reason, missing, tt.want)
		}
	}
}

// A new coordinator returns only the commits below its high watermark. That trails the old
// leader's, and stalls while too few replicas are in sync.
func TestCommitThatASuccessorDoesNotShowYet(t *testing.T) {
	scrape := edit(t, restingScrape, `kafka_group_partition_committed_offset{group="g",topic="t",partition="0"} 4`+"\n", "",
		`kafka_group_partition_hwm_lag{group="g",topic="t",partition="0"} 6`+"\n", "", `kafka_group_partition_lso_lag{group="g",topic="t",partition="0"} 6`+"\n", "",
		`kafka_group_topic_hwm_lag{group="g",topic="t"} 6`, `kafka_group_topic_hwm_lag{group="g",topic="t"} 0`,
		`kafka_group_topic_lso_lag{group="g",topic="t"} 6`, `kafka_group_topic_lso_lag{group="g",topic="t"} 0`,
		`kafka_group_uncommitted_partitions{group="g"} 0`, `kafka_group_uncommitted_partitions{group="g"} 1`)
	for _, tt := range []struct {
		reason string
		stop   float64 // when its coordinator was stopped
		want   bool    // the commit must be there
	}{{"at once", -69.9, false}, {"later", -60, true}} {
		acts := resting(did(Coordinator, -80, Act{Group: "g", Broker: 2}), did(StopBroker, tt.stop, Act{Broker: 2}), did(Leader, -20, Act{Topic: "t", Partition: 1, Broker: 1}))
		missing := false
		for _, v := range judgeAt(t, acts, scrape) {
			missing = missing || strings.Contains(v.Rule, "commit") || strings.Contains(v.Rule, "a term is missing") || strings.Contains(v.Rule, "is exported without")
		}
		if missing != tt.want {
			t.Errorf("%s: missed %v, want %v", tt.reason, missing, tt.want)
		}
	}
}

// Between two recorded log start offsets, a log may have started at any batch.
func TestLogStartUnderRetention(t *testing.T) {
	truth, err := Learn(resting(did(Retention, -79, Act{Topic: "t"}), did(Append, -75, Act{Topic: "t", Partition: 0, Offset: 10, Records: 5, Acks: -1}),
		did(Append, -74, Act{Topic: "t", Partition: 0, Offset: 15, Records: 5, Acks: -1}),
		Act{Kind: LogStart, Sent: at(-50), Answered: at(-40), Topic: "t", Partition: 0, Offset: 15}))
	if err != nil {
		t.Fatal(err)
	}
	start := &truth.topics["t"][0].partitions[0].start
	for _, tt := range []struct {
		value, second int64
		want          bool
	}{{0, -60, true}, {10, -60, true}, {15, -60, false}, {20, -60, false}, {0, -45, true}, {10, -45, true}, {12, -45, false}, {15, -45, true},
		{10, -30, false}, {15, -30, true}, {20, -30, true}} {
		m := momentOf(at(float64(tt.second)))
		if got := start.holds(tt.value, m, m); got != tt.want {
			t.Errorf("%d at second %d: %v, want %v", tt.value, tt.second, got, tt.want)
		}
	}
}

// A recreated topic keeps old committed offsets if their coordinator was offline at the deletion.
// Its counters restart at 0, however long it had no samples.
func TestRecreatedTopic(t *testing.T) {
	recreated := []Act{did(DeleteTopic, -40, Act{Topic: "t"}), did(CreateTopic, -30, Act{Topic: "t", Replicas: [][]int32{{1, 2}, {2, 1}}})}
	away := []Act{did(KillBroker, -45, Act{Broker: 2}), did(Leader, -20, Act{Topic: "t", Partition: 1, Broker: 1})}
	for _, tt := range []struct {
		reason string
		acts   []Act
		want   bool // the commit may be there
	}{{"all have heard", recreated, false}, {"a broker was away", append(away, recreated...), true}} {
		truth, err := Learn(resting(tt.acts...))
		if err != nil {
			t.Fatal(err)
		}
		values, none := truth.commits[commitKey{"g", partitionKey{"t", 1, 0}}].values(momentOf(at(0)), momentOf(at(0.1)))
		if got := len(values) > 0; got != tt.want || !none {
			t.Errorf("%s: commits %v, none %v", tt.reason, values, none)
		}
	}
	truth, err := Learn(resting(recreated...))
	if err != nil {
		t.Fatal(err)
	}
	judge := NewJudge(truth)
	falls := false
	for _, sc := range []struct {
		second float64
		text   string
	}{{-50, observed + `{topic="t",partition="0"} 9` + "\n"}, {-35, ""}, {-26, ""}, {-10, observed + `{topic="t",partition="0"} 1` + "\n"}, {-5, observed + `{topic="t",partition="0"} 0` + "\n"}} {
		for _, v := range judge.Judge(Scrape{Exporter: "e", Start: at(sc.second), End: at(sc.second + 0.1), At: at(sc.second + 0.1), Period: time.Second, Text: []byte("# TYPE " + observed + " counter\n" + sc.text)}) {
			if v.Rule == "counter decreased" {
				falls = true
				if sc.second != -5 {
					t.Errorf("at %v: %v", sc.second, v)
				}
			}
		}
	}
	if !falls {
		t.Error("a counter that falls within one life of its topic was not found")
	}
}

// A replica that returns after an open transaction's first records were deleted may become leader
// without knowing that transaction.
func TestForgottenTransaction(t *testing.T) {
	open := []Act{
		did(Append, -50, Act{Topic: "t", Partition: 0, Offset: 10, Records: 5, Acks: -1, TransactionalID: "producer 7"}),
		did(Append, -49, Act{Topic: "t", Partition: 0, Offset: 15, Records: 5, Acks: -1}),
	}
	deleted := did(DeleteRecords, -45, Act{Topic: "t", Partition: 0, Offset: 15})
	for _, tt := range []struct {
		reason string
		acts   []Act
		want   bool // the last stable offset may be the high watermark
	}{
		{"known everywhere", []Act{deleted}, false},
		{"back before", []Act{did(StopBroker, -60, Act{Broker: 2}), did(StartBroker, -55, Act{Broker: 2}), deleted}, false},
		{"back afterwards", []Act{did(StopBroker, -60, Act{Broker: 2}), deleted, did(StartBroker, -40, Act{Broker: 2})}, true},
		{"back, and nothing deleted", []Act{did(StopBroker, -60, Act{Broker: 2}), did(StartBroker, -40, Act{Broker: 2})}, false},
		{"back, and less deleted", []Act{did(StopBroker, -60, Act{Broker: 2}), did(DeleteRecords, -45, Act{Topic: "t", Partition: 0, Offset: 10}), did(StartBroker, -40, Act{Broker: 2})}, false},
	} {
		truth, err := Learn(resting(append(open, tt.acts...)...))
		if err != nil {
			t.Fatal(err)
		}
		if got := truth.topics["t"][0].partitions[0].allowsLSO(20, 20, momentOf(at(0)), momentOf(at(0.1))); got != tt.want {
			t.Errorf("%s: %v, want %v", tt.reason, got, tt.want)
		}
	}
}

// A blocker must be a recorded transaction that holds the last stable offset, and at least as old
// as the stall.
func TestBlockers(t *testing.T) {
	acts := resting(
		did(Append, -50, Act{Topic: "t", Partition: 0, Offset: 10, Records: 5, Acks: -1, TransactionalID: "producer 7"}),
		did(Append, -40, Act{Topic: "t", Partition: 0, Offset: 15, Records: 5, Acks: -1, TransactionalID: "producer 8"}))
	scrape := edit(t, restingScrape,
		`high_watermark{topic="t",partition="0"} 10`, `high_watermark{topic="t",partition="0"} 20`,
		`log_end_offset{topic="t",partition="0"} 10`, `log_end_offset{topic="t",partition="0"} 20`,
		`unstable_offsets{topic="t",partition="0"} 0`, `unstable_offsets{topic="t",partition="0"} 10`,
		`hwm_lag{group="g",topic="t",partition="0"} 6`, `hwm_lag{group="g",topic="t",partition="0"} 16`,
		`kafka_group_topic_hwm_lag{group="g",topic="t"} 6`, `kafka_group_topic_hwm_lag{group="g",topic="t"} 16`)
	for _, tt := range []struct{ series, rule string }{
		{`kafka_partition_blocking_transaction_info{topic="t",partition="0",producer_id="7"} 1`, ""},
		{`kafka_partition_blocking_transaction_info{topic="t",partition="0",producer_id=""} 1`, ""},
		{`kafka_partition_blocking_transaction_info{topic="t",partition="0",producer_id="8"} 1`, "the blocker is not the transaction that holds the last stable offset"},
		{`kafka_partition_blocking_transaction_info{topic="t",partition="1",producer_id=""} 1`, "blocker is exported, but the LSO is not below the HWM"},
		{`kafka_partition_open_transactions{topic="t",partition="0"} 2`, ""},
		{`kafka_partition_open_transactions{topic="t",partition="0"} 3`, "more transactions are open than were begun"},
		{`kafka_partition_blocking_transaction_age_seconds{topic="t",partition="1"} 3`, "blocker is exported, but the LSO is not below the HWM"},
	} {
		found := judgeAt(t, acts, scrape+tt.series+"\n")
		if (tt.rule == "" && len(found) > 0) || (tt.rule != "" && (len(found) != 1 || found[0].Rule != tt.rule)) {
			t.Errorf("%s: found %v, want %q", tt.series, found, tt.rule)
		}
	}
}

// A verdict must agree with the coordinator's state in the record.
func TestVerdicts(t *testing.T) {
	begin := did(BeginTransaction, -60, Act{TransactionalID: "producer 7", Timeout: 30 * time.Second})
	batch := did(Append, -50, Act{Topic: "t", Partition: 0, Offset: 10, Records: 5, Acks: -1, TransactionalID: "producer 7"})
	stray := batch
	stray.Unregistered = true
	end := did(EndTransaction, -40, Act{TransactionalID: "producer 7", Committed: true})
	young := did(Append, -4, Act{Topic: "t", Partition: 0, Offset: 10, Records: 5, Acks: -1, TransactionalID: "producer 7"})
	long := did(BeginTransaction, -60, Act{TransactionalID: "producer 7", Timeout: time.Hour})
	lost := did(LostMarker, -38, Act{TransactionalID: "producer 7", Topic: "t", Partition: 0})
	complete := did(CompleteTransaction, -39, Act{TransactionalID: "producer 7"})
	scrape := edit(t, restingScrape,
		`high_watermark{topic="t",partition="0"} 10`, `high_watermark{topic="t",partition="0"} 15`,
		`log_end_offset{topic="t",partition="0"} 10`, `log_end_offset{topic="t",partition="0"} 15`,
		`unstable_offsets{topic="t",partition="0"} 0`, `unstable_offsets{topic="t",partition="0"} 5`,
		`hwm_lag{group="g",topic="t",partition="0"} 6`, `hwm_lag{group="g",topic="t",partition="0"} 11`,
		`kafka_group_topic_hwm_lag{group="g",topic="t"} 6`, `kafka_group_topic_hwm_lag{group="g",topic="t"} 11`)
	const hasEnded, tooEarly = "ended transaction is reported as open", "a transaction is called overdue too early"
	for _, tt := range []struct {
		reason   string
		acts     []Act
		verifier string
		rule     string
	}{
		{"an open one is ongoing", []Act{long, batch}, "ongoing", ""},
		{"an open one is not hanging", []Act{long, batch}, "hanging", "an open transaction is called hanging"},
		{"an open one is not completing", []Act{long, batch}, "completing", "an open transaction is called completing"},
		{"a coordinator may have forgotten it", []Act{long, batch}, "ownerless", ""},
		{"one may not know", []Act{long, batch}, "unknown", ""},
		{"an open one past its timeout is overdue", []Act{begin, batch}, "overdue", ""},
		{"an open one is not overdue before its timeout", []Act{long, batch}, "overdue", tooEarly},
		{"nor right after it", []Act{did(BeginTransaction, -60, Act{TransactionalID: "producer 7", Timeout: 2 * time.Second}), young}, "overdue", tooEarly},
		{"an ended one may be completing", []Act{long, batch, end}, "completing", ""},
		{"one that was lost may hang", []Act{long, batch, end, complete, lost}, "hanging", ""},
		{"and is not ongoing", []Act{long, batch, end, complete, lost}, "ongoing", hasEnded},
		{"a stray one may hang", []Act{long, stray}, "hanging", ""},
		{"and is not ongoing", []Act{long, stray}, "ongoing", hasEnded},
	} {
		t.Run(tt.reason, func(t *testing.T) {
			found := judgeAt(t, resting(tt.acts...), scrape+fmt.Sprintf("kafka_partition_blocking_transaction_info{topic=\"t\",partition=\"0\",producer_id=\"7\",verdict=%q} 1\n", tt.verifier))
			if (tt.rule == "" && len(found) > 0) || (tt.rule != "" && (len(found) != 1 || found[0].Rule != tt.rule)) {
				t.Errorf("found %v, want %q", found, tt.rule)
			}
		})
	}
	const off = "deadline is not the start plus the timeout"
	for _, tt := range []struct {
		verifier string
		deadline float64 // seconds from the scrape's epoch
		rule     string
	}{
		{"ongoing", 3550, ""},
		{"ongoing", 3549, off},
		{"ongoing", 3602, off},
		{"unknown", 3550, "a deadline of a transaction that is unknown"},
	} {
		found := judgeAt(t, resting(long, batch), scrape+fmt.Sprintf("kafka_partition_blocking_transaction_info{topic=\"t\",partition=\"0\",producer_id=\"7\",verdict=%q} 1\n"+
			"kafka_partition_blocking_transaction_deadline_timestamp_seconds{topic=\"t\",partition=\"0\"} %v\n", tt.verifier, float64(at(tt.deadline).UnixMilli())/1000))
		if (tt.rule == "" && len(found) > 0) || (tt.rule != "" && (len(found) != 1 || found[0].Rule != tt.rule)) {
			t.Errorf("%s with a deadline at %v: found %v, want %q", tt.verifier, tt.deadline, found, tt.rule)
		}
	}
}

// After three periods without a completed sweep, a scrape must have no Kafka metrics.
func TestExpiredView(t *testing.T) {
	truth, err := Learn(resting())
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		age  float64
		want bool
	}{{2.9, false}, {3.1, true}} {
		sc := Scrape{Exporter: fmt.Sprint(tt.age), Start: at(0), End: at(0.1), At: at(0.1 + tt.age), Period: time.Second, Text: []byte(restingScrape)}
		if found := NewJudge(truth).Judge(sc); (len(found) > 0) != tt.want {
			t.Errorf("%v s after the sweep: %v", tt.age, found)
		}
	}
}

// If a scrape has no per-partition group series, its sums are checked against the record.
func TestAggregatesWithoutPartitionSeries(t *testing.T) {
	var kept []string
	for line := range strings.Lines(restingScrape) {
		if !strings.Contains(line, "kafka_group_partition_") {
			kept = append(kept, line)
		}
	}
	scrape := strings.Join(kept, "")
	truth, err := Learn(resting())
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		scrape string
		want   int
	}{
		{scrape, 0},
		{edit(t, scrape, `topic_hwm_lag{group="g",topic="t"} 6`, `topic_hwm_lag{group="g",topic="t"} 7`), 1},
	} {
		judge := NewJudge(truth)
		judge.Without = map[string]bool{committed: true, hwmLag: true, lsoLag: true}
		found := judge.Judge(Scrape{Exporter: "e", Start: at(0), End: at(0.1), At: at(0.1), Period: time.Second, Text: []byte(tt.scrape)})
		if len(found) != tt.want {
			t.Errorf("found %v, want %d", found, tt.want)
		}
	}
}

// A record survives encoding and decoding.
func TestRecordRoundTrip(t *testing.T) {
	acts := resting(Act{Kind: EndTransaction, Sent: at(1), TransactionalID: "x", Committed: true}, did(JoinGroup, 1, Act{Group: "g", Member: "m", Topics: []string{"t"}}))
	var b strings.Builder
	if err := Encode(&b, acts); err != nil {
		t.Fatal(err)
	}
	back, err := Decode(strings.NewReader(b.String()))
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(back, acts) {
		t.Errorf("read back %v, want %v", back, acts)
	}
	if _, err := Decode(strings.NewReader("{}\nnonsense\n")); err == nil || !strings.Contains(err.Error(), "line 2") {
		t.Errorf("error %v does not name line 2", err)
	}
}

// A contradictory record is rejected.
func TestContradictions(t *testing.T) {
	for name, act := range map[string]Act{
		"batches that overlap":      did(Append, 0, Act{Topic: "t", Offset: 5, Records: 3}),
		"an unknown topic":          did(Append, 0, Act{Topic: "u", Records: 3}),
		"an unknown partition":      did(Append, 0, Act{Topic: "t", Partition: 2, Records: 3}),
		"an unknown kind":           did("paint", 0, Act{}),
		"a deletion without effect": did(DeleteTopic, 0, Act{Topic: "u"}),
	} {
		if _, err := Learn(resting(act)); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

// A leader that was paused until it was replaced may acknowledge a batch that is lost. A shorter
// pause loses nothing.
func TestOutOfDateLeader(t *testing.T) {
	for _, tt := range []struct {
		name    string
		paused  float64
		acks    int16
		refused bool
	}{
		{"out of date", -60, 1, false},
		{"out of date, and replicated", -60, -1, true},
		{"still the leader", -42, 1, true},
	} {
		waited := did(Append, -41, Act{Topic: "t", Offset: 12, Records: 3, Acks: tt.acks})
		waited.Answered = at(-39.9)
		_, err := Learn(resting(
			did(PauseBroker, tt.paused, Act{Broker: 1}), waited, did(ResumeBroker, -40, Act{Broker: 1}),
			did(Append, -30, Act{Topic: "t", Offset: 10, Records: 4, Acks: -1})))
		if (err != nil) != tt.refused {
			t.Errorf("%s: %v", tt.name, err)
		}
	}
}
