package condition

import (
	"maps"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// The rules remember every allowance for a day, so that a new process need not learn it
// again. A configured value must end with its setting, so it never has the key of a learned one.

// Always is an allowance that excuses any duration.
const Always = 365 * 24 * time.Hour

// The prefixes of a group's learned allowances.
const (
	ofCommits   = "group/"      // its commit interval
	ofOneRecord = "one-record/" // the same, or Always if it commits its last record's offset
	ofSlowness  = "slow/"       // Always if its commit interval is long
)

// configured reports whether the operator has said when a group's commit is late.
func (s *sweep) configured(g *lag.GroupView) bool {
	return s.policy.CommitInterval(g.Name) > 0 || s.policy.FixedStillAfter(g.Name)
}

// allowanceOf returns the key for a condition of a group. A configured allowance is set
// together with the condition, so the rules never need a remembered value of it.
func (s *sweep) allowanceOf(g *lag.GroupView, learned string) (key string) {
	if !s.configured(g) {
		return learned + g.Name
	}
	if extra := s.lateAfter(g) - s.policy.StillAfter; extra > 0 {
		key = "configured/" + g.Name
		s.set.Allowances[key] = extra
	}
	return key
}

// slowGroups holds when each group last had a learned allowance.
type slowGroups map[string]time.Time

// allow sets the learned allowances of groups. A short commit interval sets none, because it
// may be that within one run of a batch job whose period only the rules remember. An allowance
// that this process withdraws is 0 for a while, so that the rules forget it.
func (m slowGroups) allow(s *sweep) {
	maps.DeleteFunc(m, func(_ string, at time.Time) bool { return s.Ended.Sub(at) > endedFor })
	for i := range s.Groups {
		g, all := &s.Groups[i], s.set.Allowances
		if s.configured(g) {
			continue
		}
		extra := s.lateAfter(g) - s.policy.StillAfter
		if extra > 0 {
			m[g.Name] = s.Ended
		}
		if _, recently := m[g.Name]; recently && g.CommitInterval.IsKnown() {
			all[ofCommits+g.Name], all[ofOneRecord+g.Name], all[ofSlowness+g.Name] = extra, extra, 0
			if extra > 0 {
				all[ofSlowness+g.Name] = Always
			}
		}
		if g.CommitsLastRecord && !s.policy.CommitsLastRecord(g.Name) {
			all[ofOneRecord+g.Name] = Always
		}
	}
}
