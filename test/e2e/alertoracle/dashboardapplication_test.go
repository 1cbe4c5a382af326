package alertoracle

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/monitor"
	"github.com/lso-exporter/lso-exporter/test/internal/grafana"
	"github.com/lso-exporter/lso-exporter/test/promtool"
)

// An application shows the same groups as their own names do, and only its producers.
func TestDashboardsOfAnApplication(t *testing.T) {
	promtool.Require(t)
	t.Parallel()
	const troubleStarts, end = 5 * minute, 25 * minute
	job, w := scrapeJobs()[0], newWorld(t, layout{}, 15*time.Second)
	everyProblem(w, troubleStarts)
	exporter := monitor.NewSerialPipeline(w, settings(t, "CLUSTER=shop", "SWEEP_INTERVAL=15s", "GROUPS_MEMBER_LAG=true", "APPLICATIONS=["+
		"{name: money, groups: billing|refunds, transactional_ids: pricing-.*, max_lag: 1m}, {name: repair, groups: recovering, max_lag: 1h}]"), w.sim.Now)
	for now := range w.ticks(end) {
		exporter.Runner.Sweep(t.Context())
		job.scrape(t, "only", exporter.Exposition(), now)
	}
	all := grafana.View{T: t, Prometheus: job.serve(t), Scrape: grafana.DefaultScrape, End: epoch.Add(end), Range: hour, Step: minute}

	for application, groups := range map[string]string{"money": "billing|refunds", "repair": "recovering", "visits": "none"} {
		for _, uid := range []string{overviewUID, groupsUID} {
			all.Panels = grafana.Panels(t, uid)
			byApplication, byName := all, all
			byApplication.Application, byName.Group = application, groups
			shows(t, "choices of "+application, byApplication.Choices(uid, "group"), slices.DeleteFunc(strings.Split(groups, "|"), func(g string) bool { return g == "none" })...)
			for _, p := range all.Panels {
				// The former has producers, and the latter counts the groups that wait for a partition.
				if p.Title != "Transaction timeouts" && p.Title != "Blocking transactions" {
					shows(t, p.Title+" of "+application, byApplication.Results(p.Title), byName.Results(p.Title)...)
				}
			}
		}
	}

	all.Panels = grafana.Panels(t, overviewUID)
	money, repair := all, all
	money.Application, repair.Application = "money", "repair"
	shows(t, "tiles of money", money.Tiles()[3:5], "1 orange", "1 red")
	shows(t, "tiles of repair", repair.Tiles()[3:5], calmTile, calmTile)
	shows(t, "timeouts of money", money.Table("Transaction timeouts", "application"), "money")
	shows(t, "timeouts of repair", repair.Table("Transaction timeouts", "application"))
	shows(t, "stalls", repair.Table("Blocking transactions", "topic", "verdict"), all.Table("Blocking transactions", "topic", "verdict")...)
	shows(t, "groups under All", all.Choices(overviewUID, "group"), "billing", "bookkeeping", "recovering", "refunds", "visits-reader")
	if choices := all.Choices(overviewUID, "application"); !slices.Contains(choices, "repair") || !slices.Contains(choices, "visits") {
		t.Errorf("the applications are %q", choices)
	}
	money.Panels = grafana.Panels(t, transactionsUID)
	shows(t, "aborts", slices.Sorted(maps.Keys(money.Peaks("Share of aborts, by application"))), "money")
}
