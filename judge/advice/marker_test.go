package advice

import "testing"

func TestTheCauseOfAMissingMarker(t *testing.T) {
	const replicas = 3
	for _, c := range []struct {
		open   bool
		inSync int
		want   MissingMarker
	}{{false, 2, NotReplicated}, {true, 2, Refused}, {true, replicas, NotSent}} {
		if got := MissingMarkerOf(c.open, c.inSync, replicas); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
