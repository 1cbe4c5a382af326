package setup_test

import (
	"testing"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

func TestSetupPromisesThePageOnAStopOnlyWithADeclaration(t *testing.T) {
	const (
		row    = `^A consumer group stops +`
		partly = row + `partly: late or as a ticket for a new group; no group is declared \(0 of 2 groups declared\)$`
		advice = `^- Declare the groups that matter in applications\..* lso-exporter config suggest --exporter=`
		tenant = "tenant-3f2b8c1e-7a4d-4e0b-9c55-0d6e1a2b3c4d"
	)
	harness.WithInstallation(t, harness.Installation{}, func(s harness.Secured) {
		t := s.T
		s.Commit(tenant, harness.ShopInput, 0, 1)
		s.Diagnose("--setup").MustSay(t, 1, `^8 of 9 `, partly, advice)
		for _, noPage := range []string{"misspelled", "tenant-.*"} {
			s.Diagnose("--setup", "--groups.commit-intervals="+noPage+" 10s").MustSay(t, 1, partly, advice)
		}
		for _, group := range []string{harness.ShopGroup, tenant} {
			s.Diagnose("--setup", "--groups.commit-intervals="+group+" 10s").MustSay(t, 0, `^9 of 9 `, row+`pages .* \(1 of 2 groups declared\)$`)
		}
		for _, noPage := range []string{"groups: misspelled", "groups: tenant-.*", "transactional_ids: .*"} {
			s.Diagnose("--setup", "--applications=[{name: shop, "+noPage+"}]").MustSay(t, 1, partly, advice)
		}
		s.Diagnose("--setup", "--applications=[{name: shop, groups: "+harness.ShopGroup+"}]").MustSay(t, 0, `^9 of 9 `, row+`pages .* \(1 of 2 groups declared\)$`)
		s.Diagnose("--setup", "--alerts.only-transactions").MustSay(t, 0, row+`off: `)
	})
}
