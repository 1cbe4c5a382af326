package metrics

import (
	"fmt"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
)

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
