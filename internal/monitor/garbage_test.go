package monitor

import "testing"

func TestGCPercent(t *testing.T) {
	const mib = 1 << 20
	for reason, c := range map[string]struct {
		garbage, live uint64
		want          int
	}{
		"an ordinary sweep of a large cluster": {90 * mib, 100 * mib, 117},
		"the lookups after a start":            {200 * mib, 100 * mib, tightPercent},
		"a busy sidecar":                       {16 * mib, 20 * mib, tightPercent},
	} {
		if got := gcPercent(c.garbage, c.live); got != c.want {
			t.Errorf("%s: GOGC is %d, want %d", reason, got, c.want)
		}
	}
}
