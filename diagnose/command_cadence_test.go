package diagnose_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

func TestAServiceThatRelapsesIsStopped(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, harness.NewCluster(t))
		s.Create("orders", harness.Everywhere(1))
		var end int64
		spend := func(length time.Duration, working bool) {
			const step = 5 * time.Second
			for range length / step {
				s.Produce("orders", 0, 1)
				if end++; working {
					s.Commit("billing", "orders", 0, end)
				}
				time.Sleep(step)
			}
		}
		spend(3*time.Minute, true)
		spend(8*time.Minute, false)
		spend(90*time.Second, true)
		spend(90*time.Second, false)
		s.DiagnoseExporter("--group=billing").MustSay(t, 1, `^HELD BACK: 1 group is stopped`)
	})
}

// A member has a record to read, and no commit has shown yet how often it commits.
func TestABriefDiagnosisAccusesNoPunctualJob(t *testing.T) {
	const neverCommits = 24 * time.Hour
	for name, c := range map[string]struct {
		waited, commitsAfter time.Duration
		flags                []string
		status               int
		want                 []string
	}{
		"it commits after the diagnosis": {commitsAfter: 100 * time.Second, status: 2,
			want: []string{`^UNKNOWN: 1 group that may be stopped`, `groups.commit_intervals`, `--wait=16m`}},
		"the advised time shows its commit": {commitsAfter: 8 * time.Minute, flags: []string{"--wait=16m"}, want: []string{`^HEALTHY`}},
		"the advised time shows its stop":   {commitsAfter: neverCommits, flags: []string{"--wait=16m"}, status: 1, want: []string{`is stopped: 1 offset`}},
		"it is declared":                    {waited: 2 * time.Minute, commitsAfter: neverCommits, flags: []string{"--groups.commit-intervals=billing 10s"}, status: 1, want: []string{`is stopped: 1 offset`}},
		"its record is old":                 {waited: 15 * time.Minute, commitsAfter: neverCommits, status: 1, want: []string{`is stopped: 1 offset`}},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := harness.NewUnmonitored(t, nil)
				s.Create("orders", harness.Everywhere(1))
				s.Produce("orders", 0, 2)
				s.Commit("billing", "orders", 0, 1)
				member := s.JoinBilling()
				time.Sleep(c.waited)
				commit := time.AfterFunc(c.commitsAfter, func() {
					if err := member.CommitRecords(t.Context(), &kgo.Record{Topic: "orders", Offset: 1, LeaderEpoch: -1}); err != nil {
						t.Error(err)
					}
				})
				defer commit.Stop()
				s.Diagnose(c.flags...).MustSay(t, c.status, c.want...)
			})
		})
	}
}
