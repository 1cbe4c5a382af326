package command

import "testing"

// declaresAll lets a stopped group page, so that other needs decide the result of diagnose --setup.
const declaresAll = "--groups.commit-intervals=.* 10s"

func TestSetupPromisesThePageOnAStopOnlyWithADeclaration(t *testing.T) {
	const (
		row    = `^A consumer group stops +`
		partly = row + `partly: late or as a ticket for a new group; no group is declared \(0 of 2 groups declared\)$`
		advice = `^- Declare the groups that matter in groups\.commit_intervals`
		tenant = "tenant-3f2b8c1e-7a4d-4e0b-9c55-0d6e1a2b3c4d"
	)
	withInstallation(t, installation{}, func(s secured) {
		t := s.t
		s.commit(tenant, shopInput, 0, 1)
		s.diagnose("--setup").mustSay(t, 1, `^8 of 9 `, partly, advice)
		for _, noPage := range []string{"misspelled", "tenant-.*"} {
			s.diagnose("--setup", "--groups.commit-intervals="+noPage+" 10s").mustSay(t, 1, partly, advice)
		}
		for _, group := range []string{shopGroup, tenant} {
			s.diagnose("--setup", "--groups.commit-intervals="+group+" 10s").mustSay(t, 0, `^9 of 9 `, row+`pages .* \(1 of 2 groups declared\)$`)
		}
		s.diagnose("--setup", "--alerts.only-transactions").mustSay(t, 0, row+`off: `)
	})
}
