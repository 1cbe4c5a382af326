package alertoracle

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/monitor"
)

const cutCounter = "lso_exporter_series_cut_total"

// memberMetrics is the prefix of the metrics of groups.member_lag.
const memberMetrics = "kafka_group_member_"

var (
	partitionLabel = regexp.MustCompile(`partition="\d+"`)
	// partLabels tell apart the series that add up to a group's or a topic's total.
	partLabels = regexp.MustCompile(`(partition|client_id|member_host)="[^"]*"`)
)

// randomIncidents creates topics with readers. Some get a hang, an open transaction or a frozen reader.
func (w *world) randomIncidents(random *rand.Rand) {
	for i := range 6 {
		name := fmt.Sprint("events-", i)
		t := w.busy(name, partitions+random.IntN(12))
		from := time.Duration(1+random.IntN(12)) * w.tick
		w.service(name+"-reader", classicProtocol, 2, t)
		switch random.IntN(4) {
		case 0:
			w.once(from, func() { t.hang(name + "-zombie") })
		case 1:
			t.consumer(name+"-frozen", w.unless(at(plenty), at(frozen), from, never))
		case 2:
			w.topic(name+"-output", 8).writesEverywhere(name+"-stuck", hour)
		}
	}
	w.sink("visits", minute, transactionTimeout, func() int { return 1 })
}

// essentialOf returns the series that no limit may omit: totals, and what the default rules read.
func essentialOf(r response, rules string) response {
	essential := maps.Clone(r)
	maps.DeleteFunc(essential, func(series, _ string) bool {
		name, _, _ := strings.Cut(series, "{")
		switch {
		case name == "kafka_partition_blocking_transaction_info":
			return !strings.Contains(series, `reason="no_read_`) && !strings.Contains(series, `reason="no_describe_`)
		case name == cutCounter, name == "kafka_condition_seconds", strings.HasPrefix(name, "kafka_transaction_"):
			return true
		case strings.HasPrefix(name, memberMetrics):
			return true
		}
		return partitionLabel.MatchString(series) && !strings.Contains(rules, name)
	})
	return essential
}

// Expositions with and without a limit get the same views.
func TestASampleLimitOmitsOnlyDetail(t *testing.T) {
	rules, err := os.ReadFile("../../../deploy/prometheus/lso-exporter.rules.yml")
	must(t, err)
	read := strings.Join(slices.Compact(slices.Sorted(slices.Values(regexp.MustCompile(`kafka_\w+`).FindAllString(string(rules), -1)))), " ")
	for seed := range uint64(12) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random, w := rand.New(rand.NewPCG(seed, 0)), newWorld(t, layout{}, sweepInterval)
			w.randomIncidents(random)
			if random.IntN(4) == 0 {
				w.describeOnly()
			}
			options := metrics.Options{Now: w.sim.Now, Scoped: seed%3 == 0, KafkaExporter: random.IntN(2) == 0, MemberLag: seed%4 < 2}
			if seed%2 == 0 {
				options.Granularity = metrics.Compact
			}
			variables := "COLLECTORS_TXNLOG=true COLLECTORS_REPLICA_OFFSETS=true"
			if options.Scoped {
				variables = "SCOPE_KIND=auto GROUPS_INCLUDE=events.* TOPICS_INCLUDE=events.* SCOPE_CLIENT_ID=" + pod(0)
			}
			source := monitor.NewSerialPipeline(w, settings(t, strings.Fields(variables)...), w.sim.Now)
			byLimit := make(map[int]*metrics.Exposition)
			for _, options.SampleLimit = range []int{0, 1, 300 + random.IntN(300), 600 + random.IntN(1500)} {
				byLimit[options.SampleLimit] = metrics.NewExposition(options)
			}
			var full response
			for range w.ticks(6 * minute) {
				source.Runner.Sweep(t.Context())
				for _, e := range byLimit {
					e.Publish(source.Last())
					e.Self.Request("Metadata", int32(w.now/minute), 0, lag.MissTimeout) // a series that is newer than the view
				}
				full = responseOf(byLimit[0])
				essential := essentialOf(full, read)
				for limit, e := range byLimit {
					checkLimited(t, cmp.Or(limit, math.MaxInt), full, essential, responseOf(e))
				}
			}
			if len(full.having("kafka_alert_due_after_seconds")) == 0 {
				t.Error("the history has no alert")
			}
			if has := len(full.having(memberMetrics)) > 0; has != options.MemberLag {
				t.Errorf("members have series: %t, want %t", has, options.MemberLag)
			}
		})
	}
}

func checkLimited(t *testing.T, limit int, full, essential, limited response) {
	counters := len(limited.having(cutCounter))
	if len(limited) > max(limit, len(essential)+counters) {
		t.Fatalf("%d samples exceed the limit of %d, and only %d are essential", len(limited), limit, len(essential)+counters)
	}
	maps.DeleteFunc(limited, func(series, _ string) bool { return strings.HasPrefix(series, cutCounter) })
	full.mustHave(t, limited)
	limited.mustHave(t, essential)

	wholeTopics := make(map[string]bool) // whether the partitions of a sum are kept
	nativeHistograms := len(full.having("kafka_transaction_", "_count"))
	keepsMembers := len(limited.having(memberMetrics)) > 0
	for series := range full {
		_, kept := limited[series]
		if !kept && keepsMembers && !strings.HasPrefix(series, memberMetrics) && !strings.HasPrefix(series, cutCounter) {
			t.Fatalf("a limit of %d keeps series of members, but omits %s", limit, series)
		}
		if !kept && len(full)+counters+nativeHistograms <= limit && !strings.HasPrefix(series, cutCounter) {
			t.Fatalf("%s is omitted, although all %d samples fit into %d", series, len(full), limit)
		}
		if summed.MatchString(series) {
			sum := partLabels.ReplaceAllString(series, "")
			if others, seen := wholeTopics[sum]; seen && others != kept {
				t.Fatalf("a limit of %d keeps only some partitions of %s", limit, sum)
			}
			wholeTopics[sum] = kept
		}
	}
}

// summed matches the series that queries add over a topic's partitions.
var summed = regexp.MustCompile(`^kafka_(group|consumergroup|topic_partition)_`)
