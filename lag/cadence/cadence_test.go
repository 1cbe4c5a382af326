package cadence

import (
	"testing"
	"time"
)

const second, minute = time.Second, time.Minute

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
