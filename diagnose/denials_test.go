package diagnose

import (
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/judge/denial"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Only some denials are repeated in every sweep, and only those are known to have ended.
func TestEachDenialNamesItsACL(t *testing.T) {
	const (
		readOrders = "READ on topic orders"
		cluster    = "DESCRIBE on the cluster"
		ids        = "DESCRIBE on some transactional ids"
	)
	orders, broker := lag.TopicResource("orders"), lag.BrokerResource(2)
	for _, c := range []struct {
		resource   lag.Resource
		api        lag.API
		status     Status
		now, later []string
	}{
		{orders, lag.APIFetch, Healthy, []string{readOrders}, []string{readOrders}},
		{orders, lag.APIDescribeProducers, Unknown, []string{readOrders}, []string{readOrders}},
		{orders, lag.APIListOffsets, Unknown, []string{"DESCRIBE on topic orders"}, nil},
		{broker, lag.APIDescribeLogDirs, Unknown, []string{cluster}, nil},
		{broker, lag.APIListGroups, Unknown, []string{cluster}, nil},
		{broker, lag.APIDescribeTransactions, Unknown, []string{ids}, []string{ids}},
		{lag.Resource{Type: lag.ResourceCluster}, lag.APIDescribeACLs, Healthy, []string{cluster}, []string{cluster}},
		{lag.TopicResource(stateTopic), lag.APITransactionLog, Healthy, []string{"READ on topic " + stateTopic}, nil},
	} {
		w, j := NewWatch(Options{}), judge.New(judge.Options{})
		check := func(view *lag.View, status Status, want []string) {
			w.See(j.Next(view))
			report := w.Report()
			var got []string
			for _, m := range report.Missing {
				got = append(got, m.Right)
			}
			if !slices.Equal(got, want) || report.Status != status {
				t.Errorf("%s on %s, %v later: %s with %q, want %s with %q", c.api, c.resource, view.Ended.Sub(noon), report.Status, got, status, want)
			}
		}
		first := aView(noon)
		refused(lag.Miss{Resource: c.resource, API: c.api}, "")(first)
		check(first, c.status, c.now)
		check(aView(noon.Add(denialLasts)), Healthy, c.later)
		check(aView(noon.Add(denialLasts+time.Second)), Healthy, nil)
	}
}

func TestAProbeDoesNotRepeatTheAudit(t *testing.T) {
	for gap, want := range map[lag.Gap]string{"": "READ on topic orders", lag.GapNoReadOnTopic: "READ on topics *"} {
		w, view := NewWatch(Options{}), aView(noon)
		view.Audit = &lag.Audit{Checks: []lag.Check{{Gap: gap}}, DeniedUnused: unusedNames(lag.ResourceTopic)}
		refused(lag.Miss{Resource: lag.TopicResource("orders"), API: denial.Probe}, "")(view)
		w.See(judge.New(judge.Options{}).Next(view))
		r := w.reporter()
		if r.collectMissingACLs(); len(r.report.Missing) != 1 || r.report.Missing[0].Right != want {
			t.Errorf("with the gap %q: %+v, want only %s", gap, r.report.Missing, want)
		}
	}
}
