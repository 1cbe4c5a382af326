package alert

import (
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
)

func TestThePartitionsOfATransactionShareADetailWithItsDeadline(t *testing.T) {
	s := working()
	s.open("invoices", lag.OngoingTransaction, 15*time.Minute)
	s.amend = func(v *lag.View) {
		second := sessions(v).Partitions[0]
		second.Number = 1
		sessions(v).Partitions = append(sessions(v).Partitions, second)
	}
	s.run(13*time.Minute, s.catchUp)
	var details []string
	for _, a := range s.set.All {
		if a.Kind == condition.NearTimeout {
			details = append(details, a.Detail)
		}
	}
	if len(details) != 2 || details[0] != details[1] {
		t.Fatalf("want two equal details, got %q", details)
	}
	if !strings.Contains(details[0], "deadline is 2026-01-01 10:35 UTC") {
		t.Errorf("no deadline in %q", details[0])
	}
}

func TestAStoppedGroupsPagesKeepTheTimeOfTheLoss(t *testing.T) {
	s := working()
	s.retention = time.Hour
	s.run(45 * time.Minute)
	s.run(15*time.Minute, func() {
		for _, kind := range []*condition.Kind{condition.Stopped, condition.RetentionImminent} {
			if title := s.find(kind).Title; !strings.Contains(title, "from about 11:20 UTC") {
				t.Fatalf("%s after %v: %q", kind.Alert, s.now, title)
			}
		}
	})
}

func TestAMovingDeadlineRarelyChangesItsText(t *testing.T) {
	s := working()
	s.retention = time.Hour
	readHalf := func() { s.committed[0], s.committed[1] = s.committed[0]+5, s.committed[1]+5 }
	s.run(85*time.Minute, readHalf)
	titles := make(map[string]bool)
	for range 30 * time.Minute / sweepInterval {
		s.run(sweepInterval, readHalf)
		page := s.find(condition.RetentionImminent)
		titles[page.Title] = true
		_, printed, _ := strings.Cut(page.Title, "from about ")
		printed, _, _ = strings.Cut(printed, " ")
		if printed < origin.Add(s.now).Format("15:04") || printed > page.Deadline.Format("15:04") {
			t.Fatalf("after %v, with the deadline %v: %q", s.now, page.Deadline, page.Title)
		}
	}
	if len(titles) > 10 { // in 180 sweeps
		t.Errorf("too many titles: %v", titles)
	}
}
