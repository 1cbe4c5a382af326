package monitor_test

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// spent is the time of billing by result, in seconds.
type spent struct{ met, behind, blocked, unknown float64 }

func spentBetween(before, after harness.Samples) spent {
	of := func(result string) float64 {
		series := fmt.Sprintf(`kafka_group_objective_seconds_total{group="billing",result=%q}`, result)
		return math.Round(after[series] - before[series])
	}
	return spent{of("met"), of("behind"), of("blocked"), of("unknown")}
}

// mustBe compares two times. Sweeps have jitter, so only a 0 is exact.
func (got spent) mustBe(t testing.TB, want spent) {
	t.Helper()
	const period = 10
	near := func(got, want float64) bool { return (got == 0) == (want == 0) && math.Abs(got-want) <= period }
	if !near(got.met, want.met) || !near(got.behind, want.behind) || !near(got.blocked, want.blocked) || !near(got.unknown, want.unknown) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// mustSpend requires the results of the next three minutes.
func mustSpend(s *harness.Site, want spent) {
	s.T.Helper()
	before := s.Scrape()
	time.Sleep(3 * time.Minute)
	spentBetween(before, s.Scrape()).mustBe(s.T, want)
}

// betweenSweeps keeps a test's steps apart from the exporter's sweeps.
const betweenSweeps = 5 * time.Second

// measureBilling lets an exporter watch billing on an empty topic for a minute.
func measureBilling(t *testing.T, topicACL, objective string) harness.Secured {
	s := harness.NewSecured(t, "Describe --group billing", topicACL+" --topic shop.orders")
	s.Commit("billing", "shop.orders", 0, 0)
	s.Serve("--alerts.group_lag=billing " + objective)
	time.Sleep(time.Minute + betweenSweeps)
	return s
}

func TestAbortedRecordsDoNotCountAgainstTheConsumer(t *testing.T) {
	for name, c := range map[string]struct {
		topicACL, objective string
		how                 kgo.TransactionEndTry
		want                spent
	}{
		"an age":                  {"Read", "- 30s", kgo.TryAbort, spent{met: 180}},
		"an age, and records":     {"Read", "- 30s", kgo.TryCommit, spent{met: 25, behind: 155}},
		"offsets":                 {"Read", "10 -", kgo.TryAbort, spent{met: 170, unknown: 10}},
		"offsets, and records":    {"Read", "10 -", kgo.TryCommit, spent{behind: 170, unknown: 10}},
		"no Fetch can prove them": {"Describe", "10 -", kgo.TryAbort, spent{unknown: 180}},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := measureBilling(t, c.topicACL, c.objective)
				producer := s.Producer("invoicing-0", time.Minute)
				s.Begin(producer, "shop.orders", 0, 50)
				s.End(producer, c.how)
				mustSpend(s.Site, c.want)
			})
		})
	}
}

func TestANewExporterChecksAnOldBacklog(t *testing.T) {
	for how, want := range map[kgo.TransactionEndTry]spent{kgo.TryAbort: {met: 180}, kgo.TryCommit: {behind: 180}} {
		t.Run(fmt.Sprint("committed=", how), func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := harness.NewSecured(t, "Describe --group billing", "Read --topic shop.orders")
				s.Commit("billing", "shop.orders", 0, 0)
				producer := s.Producer("invoicing-0", time.Minute)
				s.Begin(producer, "shop.orders", 0, 50)
				s.End(producer, how)
				time.Sleep(time.Hour) // the group then counts as abandoned
				s.Serve("--alerts.group_lag=billing - 1m", "--alerts.group_seen=30m")
				time.Sleep(betweenSweeps)
				mustSpend(s.Site, want)
			})
		})
	}
}

func TestAReloadedObjectiveIsChecked(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const settings = "kafka: {brokers: BROKERS}\nreload: {interval: 0s}\n"
		r := harness.NewReloading(t, harness.NewCluster(t), settings)
		r.Create("orders", harness.Everywhere(1))
		r.Commit("billing", "orders", 0, 0)
		r.Reload(settings+"alerts: {group_lag: [billing - 30s]}\n", harness.Reloaded)
		time.Sleep(time.Minute + betweenSweeps)
		producer := r.Writer("invoicing-0")
		r.Begin(producer, "orders", 0, 50)
		r.End(producer, kgo.TryAbort)
		mustSpend(r.Site, spent{met: 180})
	})
}

func TestADeniedTopicLeavesTheObjectiveUnknown(t *testing.T) {
	for name, c := range map[string]struct {
		flags []string
		want  spent
	}{
		"by default":               {nil, spent{unknown: 180}},
		"unless a filter omits it": {[]string{"--topics.include=shop.orders"}, spent{met: 180}},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := harness.NewSecured(t, "Describe --group billing", "Read --topic shop.orders")
				s.Create("payroll", harness.Everywhere(1))
				s.Produce("payroll", 0, 5)
				s.Commit("billing", "shop.orders", 0, 0)
				s.Commit("billing", "payroll", 0, 0)
				s.Connect(kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("shop.orders", "payroll"), kgo.DisableAutoCommit())
				s.Serve(append(c.flags, "--alerts.group_lag=billing - 30s")...)
				time.Sleep(time.Minute + betweenSweeps)
				mustSpend(s.Site, c.want)
			})
		})
	}
}

// A group that has read to the very end is taken for stopped if its lag then grows, even without a Fetch.
// That is no reason to blame it.
func TestOneAbortAfterTheLastCommit(t *testing.T) {
	for name, c := range map[string]struct {
		topicACL, objective string
		want                spent
	}{
		"offsets":               {"Read", "10 -", spent{met: 170, unknown: 10}},
		"offsets, and no Fetch": {"Describe", "10 -", spent{unknown: 180}},
		"an age, and no Fetch":  {"Describe", "- 30s", spent{met: 25, unknown: 155}},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := measureBilling(t, c.topicACL, c.objective)
				s.Produce("shop.orders", 0, 3)
				s.Commit("billing", "shop.orders", 0, 3)
				time.Sleep(20 * time.Second)
				producer := s.Producer("invoicing-0", time.Minute)
				s.Begin(producer, "shop.orders", 0, 50)
				s.End(producer, kgo.TryAbort)
				mustSpend(s.Site, c.want)
			})
		})
	}
}

func TestSteadyInputNeedsNoFetch(t *testing.T) {
	for name, perCommit := range map[string]int64{"a dead consumer": 0, "a slow one": 2} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := measureBilling(t, "Describe", "- 30s")
				var before harness.Samples
				for sweep := range int64(36) {
					s.Produce("shop.orders", 0, 2)
					if sweep%3 == 0 {
						s.Commit("billing", "shop.orders", 0, sweep/3*perCommit)
					}
					if sweep == 18 {
						before = s.Scrape()
					}
					time.Sleep(10 * time.Second)
				}
				spentBetween(before, s.Scrape()).mustBe(t, spent{behind: 180})
			})
		})
	}
}

// The group reaches its objective on one partition after the other.
func TestAnObjectiveDoesNotRepeatADeniedFetch(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const partitions = 20
		s := harness.NewSecured(t, "Describe --group billing", "Describe --topic shop.refunds")
		s.Create("shop.refunds", slices.Repeat([][]int32{{1}}, partitions)...)
		for p := range int32(partitions) {
			s.Commit("billing", "shop.refunds", p, 0)
		}
		s.Serve("--alerts.group_lag=billing - 10s", "--topics.include=shop.refunds")
		time.Sleep(betweenSweeps)
		const denials = `lso_exporter_errors_total{kind="unauthorized"}`
		before := s.Scrape()[denials]
		for p := range int32(partitions) {
			s.Produce("shop.refunds", p, 1)
			time.Sleep(20 * time.Second)
			s.Commit("billing", "shop.refunds", p, 1)
		}
		if got := s.Scrape()[denials] - before; got != 1 {
			t.Errorf("got %v denials, want 1", got)
		}
	})
}

// A healthy group that commits every 30 seconds has unread records in most sweeps.
func TestAGroupWithinItsObjectiveCausesNoFetch(t *testing.T) {
	for objective, wantDenials := range map[string]float64{"- 2m": 0, "100 -": 0, "- 15s": 1, "5 -": 1} {
		t.Run(objective, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := measureBilling(t, "Describe", objective)
				const denials = `lso_exporter_errors_total{kind="unauthorized"}`
				before := s.Scrape()
				for sweep := range int64(18) {
					s.Produce("shop.orders", 0, 4)
					if sweep%3 == 0 {
						s.Commit("billing", "shop.orders", 0, 4*(sweep+1))
					}
					time.Sleep(10 * time.Second)
				}
				after := s.Scrape()
				if got := after[denials] - before[denials]; got != wantDenials {
					t.Errorf("got %v denied Fetches, want %v", got, wantDenials)
				}
				if wantDenials == 0 {
					spentBetween(before, after).mustBe(t, spent{met: 180})
				}
			})
		})
	}
}
