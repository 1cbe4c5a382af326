package diagnose

import (
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// rollingBack is a scene of the stopped group billing, and an application that aborts in each sweep.
func rollingBack(application string) scene {
	return scene{sweeps: []time.Duration{2 * time.Minute, time.Minute, 0}, change: func(v *lag.View, _ int) {
		group(v, "billing", "orders", 3, 9123, lag.StateStopped)
		v.TransactionLog = &lag.TransactionLog{Ended: []lag.EndedTransaction{
			{Application: application, ID: application + "-0", Result: lag.Aborted, AbortedOn: []string{"bills"}},
		}}
	}}
}

// unwrapped returns a scene's report on one line.
func (s scene) unwrapped() string { return strings.Join(strings.Fields(s.report()), " ") }

func TestAGroupsReportNamesItsOwnAborts(t *testing.T) {
	billing := func(o *Options) { o.Groups = []string{"billing"} }
	own, other := rollingBack("billing-tx").about(billing), rollingBack("shipping").about(billing)
	if report := own.unwrapped(); !strings.Contains(report, "billing-tx has aborted transactions again and again") {
		t.Errorf("the report omits the aborts: %s", report)
	}
	if report := other.unwrapped(); strings.Contains(report, "abort") {
		t.Errorf("the report names another application's aborts: %s", report)
	}
	got, _, _ := strings.Cut(own.report(), "\n")
	if want, _, _ := strings.Cut(other.report(), "\n"); got != want {
		t.Errorf("the verdict is %q, want %q", got, want)
	}
}

func TestTheReportOnAnUnconfirmedStopNamesTheAborts(t *testing.T) {
	s := rollingBack("billing").about(func(o *Options) { o.Groups = []string{"billing"} })
	stop := s.change
	s.change = func(v *lag.View, n int) {
		stop(v, n)
		row := &v.Groups[0].Topics[0].Partitions[0]
		row.State, row.RecordSeen = lag.StateUndetermined, true
	}
	if report := s.unwrapped(); !strings.Contains(report, "billing has aborted transactions again and again") {
		t.Errorf("the report omits the aborts: %s", report)
	}
}

func TestAProducersReportNamesItsTopics(t *testing.T) {
	report := rollingBack("tx").about(func(o *Options) { o.Applications = []string{"tx"} }).unwrapped()
	if !strings.Contains(report, "wrote to topic bills.") {
		t.Errorf("the report omits the topic: %s", report)
	}
}
