package readable

import "testing"

func TestACommitKeepsOnlyTheFetchedRange(t *testing.T) {
	read := fetchTracker{from: 5, until: 9}
	for _, before := range []fetched{{read, 9, 0}, {read, 0, 7}, {read, 0, 0}} {
		l := Lag{fetches: &before}
		if l.AfterCommit(); l.fetched() != (fetched{fetchTracker: read}) {
			t.Errorf("after %+v: %+v", before, l.fetched())
		}
	}
}
