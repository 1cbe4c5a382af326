package alerting

import (
	"fmt"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"

	"github.com/lso-exporter/lso-exporter/test/promtool"
)

// A reload keeps an alert's state only if its group, name and static labels stay the same.
func TestCriticalAlertsKeepTheirStateInAnUpgrade(t *testing.T) {
	released, current := previousRules(t), defaultRules(t)
	for _, g := range released.Groups {
		for _, r := range g.Rules {
			if r.pages() && current.group(g.Name).find(r) < 0 {
				t.Errorf("%s is no longer in the group %s, or has other labels", r.Alert, g.Name)
			}
		}
	}
}

// reloadedAt returns one file that acts as a reload from released to current does, because
// promtool cannot reload. It has the records of both, and the critical alerts that both have.
func reloadedAt(minute int, released, current ruleFile) (merged ruleFile) {
	only := func(comparison, expr string) string {
		return fmt.Sprintf("(\n%s\n) and on() vector(time()) %s %d", expr, comparison, minute*60)
	}
	for _, g := range current.Groups {
		// The new records come first, so that the stale marker of an old one cannot displace a sample.
		var records, alerts []rule
		old := released.group(g.Name)
		for _, r := range g.Rules {
			r.Expr = only(">=", r.Expr)
			switch i := old.find(r); {
			case r.Record != "":
				records = append(records, r)
			case r.pages() && i >= 0:
				r.Expr += "\nor " + only("<", old.Rules[i].Expr)
				r.Annotations = nil // they only cost time
				alerts = append(alerts, r)
			}
		}
		for _, r := range old.Rules {
			if r.Record != "" {
				r.Expr = only("<", r.Expr)
				records = append(records, r)
			}
		}
		merged.Groups = append(merged.Groups, ruleGroup{g.Name, append(records, alerts...)})
	}
	return merged
}

// The minutes of an upgrade. All incidents page before it, and last beyond its end.
const (
	beforeUpgrade = 13
	afterUpgrade  = 26
)

// incidents returns one cluster for each way to page, by the alert's name and a variant.
func incidents() map[string]*cluster {
	held := func(b *blocker) *cluster { return clusterOf("", []partition{pinned(60, b)}) }
	billing := func(members course, state string) *cluster {
		return clusterOf("", nil, group{name: "billing", topic: "orders", members: members, state: stateUntil("consuming", 3, state),
			rows: []row{{committed: steady(10), lag: steady(50), readable: steady(50)}}})
	}
	return map[string]*cluster{
		"KafkaLSOStalled":              held(ongoing()),
		"KafkaLSOStalled/no-blocker":   held(nil),
		"KafkaTransactionNearTimeout":  held(&blocker{id: "billing-7", verdict: "ongoing", began: 2, timeout: 15}),
		"KafkaTransactionHanging":      held(&blocker{id: "billing-7", verdict: "hanging", began: 2}),
		"KafkaTransactionOwnerless":    held(&blocker{verdict: "ownerless", began: 2}),
		"KafkaTransactionOverdue":      held(&blocker{id: "billing-7", verdict: "overdue", began: 2}),
		"KafkaGroupStopped":            billing(steady(1), "stopped"),
		"KafkaGroupStopped/no-members": billing(steady(1).until(2, steady(0)), "inactive"),
		"KafkaGroupCommitsLost":        billing(steady(1), "lost"),
		"KafkaGroupRetentionImminent":  retaining(30, steady(9000), steady(0), "stopped"),
		"KafkaGroupSkippedRecords":     retaining(10_000, growing(9000, 50).until(12.5, growing(11_000, 100)), steady(0).until(12, steady(10_500)), "consuming"),
	}
}

// replacedInUpgrade returns an exporter of the previous release for each incident, and the one
// that replaces it. The former lacks the metrics that are new, but judges as today's does.
func replacedInUpgrade(minute float64, workload string) (all []*exporter) {
	for name, c := range incidents() {
		c.name = name
		all = append(all,
			&exporter{of: c, workload: workload, instance: "old-" + name, up: between(0, minute), removed: true,
				without: []string{cadenceKnown, provisional, clusterInfo}},
			&exporter{of: c, workload: workload, instance: "new-" + name, up: from(minute + 1), removed: true, starts: []float64{minute + 1}})
	}
	return all
}

func TestNoCriticalAlertResolvesInAnUpgrade(t *testing.T) {
	promtool.Require(t)
	released, current := previousRules(t), defaultRules(t)
	for name, c := range map[string]struct {
		rules, exporters int // the minutes of their upgrade
		workload         string
	}{
		"rules first":               {14, 17, ""},
		"exporters first":           {22, 14, ""},
		"exporters shortly before":  {16, 14, ""},
		"both at once, in sidecars": {14, 14, "shop/billing"},
	} {
		t.Run(name, func(t *testing.T) {
			rules, err := yaml.Marshal(reloadedAt(c.rules, released, current))
			if err != nil {
				t.Fatal(err)
			}
			s := story{minutes: afterUpgrade, exporters: replacedInUpgrade(float64(c.exporters), c.workload)}
			// The first minute after the start of the upgrade in which each alert is resolved, or else 0.
			// A change of labels resolves an alert too.
			const firing = `ALERTS{alertstate="firing"}`
			query := fmt.Sprintf("min_over_time((time() / 60 * (%[1]s offset 1m unless %[1]s) > %d)[1h:1m]) or 0 * %[1]s offset %[3]dm",
				firing, beforeUpgrade, afterUpgrade-beforeUpgrade)
			missing := incidents()
			for _, sample := range s.input(t, rules).Query(t, query, minutes(afterUpgrade)) {
				name, incident := sample.Labels["alertname"], sample.Labels["cluster"]
				if strings.HasPrefix(incident+"/", name+"/") {
					delete(missing, incident)
				}
				deadlinePassed := name == "KafkaTransactionNearTimeout" && sample.Value > 17
				if sample.Value > 0 && !deadlinePassed {
					t.Errorf("%v is resolved in minute %v", sample.Labels, sample.Value)
				}
			}
			for incident := range missing {
				t.Errorf("%s does not fire before the upgrade", incident)
			}
		})
	}
}
