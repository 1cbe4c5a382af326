package e2e

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/internal/shard"
	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
)

// shards starts three shards. Their clock is fixed at the last sweep of whole,
// because some requests take simulated time.
func (w *world) shards(whole *exporter, options collector.Options, page metrics.Options) (all []*exporter) {
	now := func() time.Time {
		if view := whole.runner.View(); view != nil {
			return view.Started
		}
		return w.sim.Now()
	}
	options.Serial = true
	for i := range 3 {
		options.Shard = shard.Shard{Index: i, Count: 3}
		page.Shard = options.Shard
		all = append(all, newExporter(w.t, fmt.Sprint("shard ", i), newInProcess(w.sim), now, options, page))
	}
	return all
}

// ofShard matches the labels of an alert that depend on the shard. It names only its own groups.
var ofShard = regexp.MustCompile(`(shard|blocked_groups)="[^"]*",`)

// ofFault matches the series of a Kafka fault. Each shard reports what it sees, and the rules join that.
var ofFault = regexp.MustCompile(`^kafka_fault_|kafka_unavailable|Kafka cannot serve its|id="\w+//////"`)

// compareShards sweeps with each shard, and expects each sample of whole exactly once.
func compareShards(t *testing.T, whole string, shards []*exporter) {
	t.Helper()
	surplus := make(map[string]int)
	count := func(text string, n int) {
		for line := range strings.Lines(text) {
			if ofFault.MatchString(line) || strings.Contains(line, alert.CanaryID) { // every exporter has the canary
				continue
			}
			if strings.HasPrefix(line, "kafka_") || strings.HasPrefix(line, "lso_exporter_selection_empty") {
				surplus[ofShard.ReplaceAllString(line, "")] += n
			}
		}
	}
	// No shard sees all groups, so none may call them good.
	const ofGroups = `check="undeclared_read_uncommitted_groups",`
	count(strings.ReplaceAll(whole, ofGroups+`result="good",value="0"`, ofGroups+`result="not_checked",value=""`), -1)
	for i, e := range shards {
		text := e.sweep()
		if want := fmt.Sprintf(`lso_exporter_shard_info{shard="%d",shards="3"} 1`, i); !strings.Contains(text, want) {
			t.Errorf("missing: %s", want)
		}
		count(text, 1)
	}
	for line, n := range surplus {
		if n != 0 {
			t.Errorf("the shards have %+d of %s", n, line)
		}
	}
}

func TestShardsEqualOneExporter(t *testing.T) {
	for folder, names := range map[string][]string{
		"both": {
			"blocker-hanging", "consumer-protocol", "group-states", "kafka-exporter", "lifecycle", "pending-commit",
			"share-group", "streams-group", "time-lag", "transaction-log", "uncommitted-partitions",
		},
		"long":      {"orphan-commits", "transactional-ids"},
		"simulated": {"compact", "storage"},
	} {
		all := texts(t, folder)
		for _, name := range matrix.Sample(names, 5) {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) {
					s, opts := simulatedStage(t, name, all[name], nil)
					alone := s.restart
					s.restart = func() *exporter {
						whole := alone()
						whole.judged = false // TestOnSimulator does that
						shards := s.cluster.(*world).shards(whole, s.options, s.pages)
						whole.runner.Subscribe(func(*lag.View) {
							_, text := whole.get("/metrics")
							compareShards(t, text, shards)
						})
						return whole
					}
					s.exporter = s.restart()
					play(t, folder, name, all[name], s, opts, false)
				})
			})
		}
	}
}

func TestShardsReadOnlyWhatTheyNeed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, nil)
		for n := range 12 {
			topic := fmt.Sprint("topic-", n)
			w.createTopic(topic, []int32{1})
			w.mustProduce(1, topic, 0, 5+n)
			w.mustCommit("reads-"+topic, topic, 0, 2)
		}
		// Filters that leave some shards nothing must not count as selecting nothing.
		for _, filter := range []func(string) bool{func(string) bool { return true }, func(name string) bool { return strings.HasSuffix(name, "-3") }} {
			options := collector.Options{Topics: filter, Groups: filter}
			whole, _ := w.exporter(options, metrics.Options{})
			whole.judged = false
			shards := w.shards(whole, options, metrics.Options{})
			for _, e := range append(shards, whole) {
				e.runner.Audit(context.Background())
			}
			compareShards(t, whole.sweep(), shards)
			for i, e := range shards {
				s := shard.Shard{Index: i, Count: len(shards)}
				for _, topic := range whole.runner.View().Topics {
					read := slices.ContainsFunc(e.runner.View().Topics, func(v lag.TopicView) bool { return v.Name == topic.Name })
					if needed := topic.Internal || s.Owns(topic.Name) || s.Owns("reads-"+topic.Name); read != needed {
						t.Errorf("shard %d, %s: read %t, needed %t", i, topic.Name, read, needed)
					}
				}
			}
		}
	})
}
