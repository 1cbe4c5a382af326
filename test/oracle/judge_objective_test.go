package oracle

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// The resting group has left six records unread for 80 seconds, and no transaction was ever open.
func TestObjectiveResults(t *testing.T) {
	const late, inTime = 30 * time.Second, time.Hour
	for _, tt := range []struct {
		objective Objective
		result    string
		seconds   int // counted in each sweep of five
		rule      string
	}{
		{Objective{Age: late}, "behind", 5, ""},
		{Objective{Age: late}, "unknown", 5, ""},
		{Objective{Age: late}, "behind", 4, "results do not add up to the time that passed"},
		{Objective{Age: late}, "met", 5, "objective is met, but a record has waited for too long"},
		{Objective{Age: late}, "blocked", 5, "group is blocked, but has left readable records for too long"},
		{Objective{Age: inTime}, "met", 5, ""},
		{Objective{Age: inTime}, "blocked", 5, "group is blocked, but no transaction was open for long enough"},
		{Objective{Offsets: 5}, "behind", 5, ""},
		{Objective{Offsets: 6}, "behind", 5, "group is behind, but could not have read any late record"},
	} {
		truth, err := Learn(resting())
		if err != nil {
			t.Fatal(err)
		}
		judge, rule := NewJudge(truth), ""
		for sweep := range 13 {
			scrape := fmt.Sprintf("%slso_exporter_sweeps_total %d\n", restingScrape, sweep)
			for _, result := range []string{"met", "behind", "blocked", "unknown"} {
				counted := map[string]int{tt.result: sweep * tt.seconds}
				scrape += fmt.Sprintf("%s{group=\"g\",result=%q} %d\n", objectiveTotal, result, counted[result])
			}
			now := at(float64(5*sweep - 60))
			for _, v := range judge.Judge(Scrape{Exporter: "e", Start: now, End: now, At: now, Period: 5 * time.Second, Text: []byte(scrape), Objective: tt.objective}) {
				if strings.HasPrefix(v.Series, objectiveTotal) {
					rule = v.Rule
				}
			}
		}
		if rule != tt.rule {
			t.Errorf("%+v: found %q", tt, rule)
		}
	}
}

// The record does not show which topics a group reads before its first commit, so it cannot rule out a block.
func TestAGroupWithoutCommitsMayBeBlocked(t *testing.T) {
	truth, err := Learn(resting())
	if err != nil {
		t.Fatal(err)
	}
	judge := NewJudge(truth)
	for sweep := range 2 {
		scrape := fmt.Sprintf("%slso_exporter_sweeps_total %d\n%s{group=\"new\"} 0\n", restingScrape, sweep, uncommitted)
		for result, seconds := range map[string]int{"met": 0, "behind": 0, "blocked": 5 * sweep, "unknown": 0} {
			scrape += fmt.Sprintf("%s{group=\"new\",result=%q} %d\n", objectiveTotal, result, seconds)
		}
		now := at(float64(5 * sweep))
		for _, v := range judge.Judge(Scrape{Exporter: "e", Start: now, End: now, At: now, Period: 5 * time.Second, Text: []byte(scrape), Objective: Objective{Age: time.Minute}}) {
			if strings.HasPrefix(v.Series, objectiveTotal) {
				t.Error(v)
			}
		}
	}
}
