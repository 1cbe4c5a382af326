package condition

import (
	"maps"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// The rules may apply an earlier exporter's limit only where this one knows less.
func TestWhichRememberedLimitsApply(t *testing.T) {
	type keys = map[string]string // by kind
	stuck := func(c *consumer) { c.end += 20 }
	for name, c := range map[string]struct {
		run
		want keys
	}{
		"a known service freezes": {run{length: hour, behave: service(1, 1, freezes)}, keys{}},
		"a known service leaves":  {run{length: hour, behave: service(1, 1, leaves)}, keys{}},
		"a new service leaves":    {run{length: 80 * minute, behave: visits(hour, leaves)}, keys{}},
		"frozen from the start":   {run{length: 20 * minute, behave: stuck}, keys{"stopped": "members/g", "may_be_stopped": "doubt/g"}},
		"gone before the start": {run{length: 20 * minute, behave: diedAt(hour)},
			keys{"stopped": "group/g", "may_be_stopped": "doubt/g", "lag_seconds": "group/g"}},
		"gone for longer than any exporter waits": {run{length: 20 * minute, behave: diedAt(63 * hour)}, keys{}},
		"frozen from the start, for longer than any group may wait": {run{length: 101 * minute, behave: with(stuck, retained(2*hour, 0))},
			keys{"stopped": "members/g"}},
		"frozen from the start, near a deadline": {run{length: 65 * minute, behave: with(stuck, retained(2*hour, 0))},
			keys{"stopped": "members/g", "may_be_stopped": "doubt/g", "retention_near": "members/g"}},
		"gone before the start, and overtaken": {run{length: 5 * minute, behave: with(diedAt(hour), func(c *consumer) { c.start = 2 })},
			keys{"lost": "loss/g"}},
	} {
		c.objective = Objective{Age: 10 * minute}
		got := keys{}
		for _, found := range c.last().All {
			if found.Unlearned != "" {
				got[found.Kind.Name] = found.Unlearned
			}
		}
		if !maps.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

// A lowered groups.still_after does not tell the next exporter that the group should run.
func TestOnlyADeclaredLimitEndsWithItsExporter(t *testing.T) {
	for interval, declared := range map[time.Duration]bool{0: false, hour: true} {
		settings := lag.Policy{CommitInterval: func(string) time.Duration { return interval }, FixedStillAfter: func(string) bool { return true }}
		limit, found := run{length: fault, behave: service(1, 1, freezes), settings: settings}.last().Limits["group/g"]
		if !found || limit.Declared != declared {
			t.Errorf("with an interval of %v: %+v", interval, limit)
		}
	}
}

func TestLimitsOfApplications(t *testing.T) {
	type limits = map[string]time.Duration
	for name, c := range map[string]struct {
		usual, timeout time.Duration
		tentative      bool
		want           limits
		unlearned      string
	}{
		"short transactions need none":  {usual: minute, timeout: 15 * minute, want: limits{}},
		"one transaction is not enough": {usual: minute, timeout: 15 * minute, tentative: true, want: limits{}, unlearned: "stalled/sink"},
		"checkpoints near the timeout":  {usual: 8 * minute, timeout: 15 * minute, want: limits{"blocked/sink": 570 * time.Second, "deadline/sink": 570 * time.Second}},
		"a long timeout":                {usual: 8 * minute, timeout: hour, want: limits{"blocked/sink": 12 * minute, "stalled/sink": 12 * minute}},
	} {
		view := stalledView(0, 1, 5, 4*minute, &lag.Blocker{Verdict: lag.OngoingTransaction, Age: 4 * minute, Timeout: lag.Known(c.timeout)})
		p := &view.Topics[0].Partitions[0]
		p.Application, p.UsualTransaction, p.Tentative = "sink", lag.Known(c.usual), c.tentative
		set, got := NewTracker(Policy{}).Judge(view), limits{}
		for key, limit := range set.Limits {
			got[key] = limit.DueAfter
		}
		if stall := set.Find(Stalled, out); !maps.Equal(got, c.want) || stall.Unlearned != c.unlearned || stall.Configured {
			t.Errorf("%s: %v, want %v; the stall is %+v", name, got, c.want, stall)
		}
	}
}

// The rule files of 0.3.0 and 0.4.0 add an allowance to the first minute and to their threshold.
func TestAllowancesOfReleasedRules(t *testing.T) {
	stuck := func(c *consumer) { c.end += 20 }
	if got := (run{length: 5 * minute, behave: stuck}).last().Provisional[reader]; got != 89*minute {
		t.Errorf("an unknown group gets %v, want 89m", got)
	}
	declared := lag.Policy{CommitInterval: func(string) time.Duration { return 10 * minute }}
	if got := (run{length: 20 * minute, behave: stuck, settings: declared}).last().Allowances; !maps.Equal(got, map[string]time.Duration{"configured/g": 14 * minute}) {
		t.Errorf("a declared group gets %v, want 14m", got)
	}
}
