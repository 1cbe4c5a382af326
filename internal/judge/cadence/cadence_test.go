package cadence

import (
	"testing"
	"time"
)

const second, minute = time.Second, time.Minute

func TestCycles(t *testing.T) {
	for reason, c := range map[string]struct {
		shortStart bool
		cycles     []time.Duration
		usual      time.Duration
		count      int
	}{
		"none":                     {},
		"an outage is no cycle":    {cycles: []time.Duration{0, LongestCycle + second}},
		"the longest cycle":        {cycles: []time.Duration{LongestCycle}, usual: LongestCycle, count: 1},
		"the shorter of two":       {cycles: []time.Duration{minute, 5 * minute}, usual: minute, count: 2},
		"a partial first cycle":    {shortStart: true, cycles: []time.Duration{minute, 5 * minute}, usual: 5 * minute, count: 2},
		"the median":               {shortStart: true, cycles: []time.Duration{5, 1 * minute, 9 * minute, 2 * minute, 3 * minute}, usual: 2 * minute, count: 5},
		"the lower of two medians": {cycles: []time.Duration{1 * minute, 9 * minute, 2 * minute, 3 * minute}, usual: 2 * minute, count: 4},
		"only the last nine count": {cycles: []time.Duration{1, 1, 1, 1, 1, 1, 1, minute, minute, minute, minute, minute}, usual: minute, count: 9},
	} {
		cycles := Cycles{ShortStart: c.shortStart}
		for _, cycle := range c.cycles {
			cycles.Learn(cycle)
		}
		if cycles.Usual() != c.usual || cycles.Count() != c.count || cycles.Established() != (c.count >= 5) {
			t.Errorf("%s: %v from %d cycles, established %t", reason, cycles.Usual(), cycles.Count(), cycles.Established())
		}
	}
}

func TestDeadlines(t *testing.T) {
	for _, c := range []struct {
		timeout, usual, atRisk, allowance time.Duration
		inTime                            bool
	}{
		{15 * minute, 0, 9 * minute, 0, true},
		{15 * minute, minute, 9 * minute, 90 * second, true},
		{15 * minute, 8 * minute, 570 * second, 570 * second, true},
		{15 * minute, 690 * second, 12 * minute, 12 * minute, true},
		{15 * minute, 14 * minute, 810 * second, 810 * second, false},
		{10 * minute, 7 * minute, 510 * second, 510 * second, false},
		{6 * minute, 0, 3 * minute, 0, true},
		{5 * minute, 0, 3 * minute, 0, false},
		{2 * minute, 0, 72 * second, 0, false},
	} {
		age, inTime := AtRisk(c.timeout, c.usual)
		if allowance := Allowance(c.usual, c.timeout); age != c.atRisk || inTime != c.inTime || allowance != c.allowance {
			t.Errorf("%+v: at risk from %v, in time %t, allowance %v", c, age, inTime, allowance)
		}
	}
	if got := Allowance(8*minute, 0); got != 12*minute {
		t.Errorf("without a timeout: %v", got)
	}
}
