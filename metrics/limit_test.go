package metrics

import (
	"fmt"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
)

func TestApplicationLabelsAreBounded(t *testing.T) {
	labels, now := applicationLabels{used: make(map[string]time.Time)}, time.Unix(1_800_000_000, 0)
	names := make(map[string]bool)
	for i := range 10 * maxApplications {
		names[labels.of(fmt.Sprint("job", i), now)] = true
	}
	if len(names) != maxApplications+1 || !names[otherApplication] || labels.of("job0", now) != "job0" {
		t.Errorf("%d labels, want the first %d and %s", len(names), maxApplications, otherApplication)
	}
	later := now.Add(labelRetention + time.Second)
	labels.expire(later)
	if got := labels.of("new", later); got != "new" {
		t.Errorf("a new application is %q after the others have expired", got)
	}
}

func TestConditionLimitCostsNoApplicationItsPage(t *testing.T) {
	var list []*condition.Condition
	for application := range 50 {
		for range 20 {
			cause := condition.Cause{Application: fmt.Sprint(application)}
			list = append(list, &condition.Condition{Kind: condition.Stalled, Cause: cause, For: time.Duration(application) * time.Hour})
		}
	}
	kept, applications := limitConditions(list, 100), make(map[string]bool)
	for _, c := range kept {
		applications[c.Cause.Application] = true
	}
	if len(kept) != 100 || len(applications) != 50 {
		t.Errorf("kept %d conditions of %d applications, want 100 of 50", len(kept), len(applications))
	}
}
