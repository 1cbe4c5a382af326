package condition

import (
	"maps"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/lag"
)

// The rules may apply an earlier exporter's limit only where this one knows less.
func TestWhichRememberedLimitsApply(t *testing.T) {
	type keys = map[string]handover.Key // by kind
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
			if found.Handover.Unlearned != "" {
				got[found.Kind.Name] = found.Handover.Unlearned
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
		limit, found := run{length: fault, behave: service(1, 1, freezes), settings: settings}.last().Handover.Limits["group/g"]
		if !found || limit.Declared != declared {
			t.Errorf("with an interval of %v: %+v", interval, limit)
		}
	}
}

func TestARememberedPauseAppliesUntilTheExporterIsMature(t *testing.T) {
	declared := lag.Policy{CommitInterval: func(string) time.Duration { return minute }}
	for name, c := range map[string]struct {
		run
		mature bool
	}{
		"before three days": {run{length: 72*hour - minute}, false},
		"after three days":  {run{length: 72*hour + minute}, true},
		"a declared group":  {run{length: hour, settings: declared}, true},
	} {
		c.behave = service(1, 1, freezes)
		set := c.last()
		asks, endsMemory := set.Find(Stopped, reader).Handover.Pause.Key != "", set.Handover.Limits["group/g"].Mature
		if asks == c.mature || endsMemory != c.mature {
			t.Errorf("%s: asks for a pause: %t, ends their memory: %t", name, asks, endsMemory)
		}
	}
}

func TestASidecarPassesOnAPauseOnlyAfterItsFirstDay(t *testing.T) {
	hourly := func(c *consumer) {
		c.end += 20
		if c.now%hour < 5*minute {
			c.catchUp()
		}
	}
	sidecar := lag.Coverage{Scoped: true}
	for name, c := range map[string]struct {
		run
		passesOn bool
	}{
		"a standalone exporter":    {run{length: 6 * hour}, true},
		"a sidecar within its day": {run{length: 24*hour - minute, coverage: sidecar}, false},
		"a sidecar after its day":  {run{length: 24*hour + minute, coverage: sidecar}, true},
	} {
		c.behave = hourly
		limit := c.last().Handover.Limits["pause/members/t/g"]
		if passesOn := limit.DueAfter > hour; passesOn != c.passesOn {
			t.Errorf("%s: the limit on the pause is %v", name, limit.DueAfter)
		}
	}
}

// sinkView returns a view in which the application sink has held a partition for four minutes.
func sinkView(at time.Duration, lso lag.Offset, usual, timeout time.Duration) *lag.View {
	view := stalledView(at, 1, lso, 4*minute, &lag.Blocker{Verdict: lag.OngoingTransaction, Age: 4 * minute, Timeout: lag.KnownInt(timeout)})
	p := &view.Topics[0].Partitions[0]
	p.Application = "sink"
	if usual > 0 {
		p.UsualTransaction = lag.KnownInt(usual)
	}
	return view
}

func TestLimitsOfApplications(t *testing.T) {
	type limits = map[handover.Key]time.Duration
	for name, c := range map[string]struct {
		usualBefore, usual, timeout time.Duration
		want                        limits
	}{
		"short transactions need none":              {usual: minute, timeout: 15 * minute, want: limits{}},
		"checkpoints near the timeout":              {usual: 8 * minute, timeout: 15 * minute, want: limits{"blocked/sink": 570 * time.Second, "deadline/sink": 570 * time.Second}},
		"a long timeout":                            {usual: 8 * minute, timeout: hour, want: limits{"blocked/sink": 12 * minute, "stalled/sink": 12 * minute}},
		"an unlearned limit returns to the default": {usualBefore: 8 * minute, timeout: 15 * minute, want: limits{"blocked/sink": 5 * minute, "deadline/sink": 9 * minute}},
	} {
		tracker, got := NewTracker(Policy{}), limits{}
		tracker.Judge(sinkView(0, 5, c.usualBefore, c.timeout))
		for key, limit := range tracker.Judge(sinkView(5*minute, 6, c.usual, c.timeout)).Handover.Limits {
			got[key] = limit.DueAfter
		}
		if !maps.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestOnlyANewExporterAsksForTheLimitOfAnApplication(t *testing.T) {
	for learnedAt, want := range map[time.Duration]time.Duration{Never: 2 * hour, 10 * minute: 5 * minute} {
		tracker, lastAsked := NewTracker(Policy{}), time.Duration(0)
		for at := time.Duration(0); at < 3*hour; at += 5 * minute {
			view := sinkView(at, lag.Offset(at/minute), 0, hour)
			view.Topics[0].Partitions[0].ApplicationLearned = at >= learnedAt
			if tracker.Judge(view).Find(Stalled, out).Handover.Unlearned == "stalled/sink" {
				lastAsked = at
			}
		}
		if lastAsked != want {
			t.Errorf("learned at %v, the exporter asks until %v, want %v", learnedAt, lastAsked, want)
		}
	}
}
