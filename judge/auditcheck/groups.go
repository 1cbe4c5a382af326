package auditcheck

import (
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/lag"
)

// WithGroups returns the audit with its check of a view's groups. Kafka does not report a group's
// isolation level, so only sweeps can show the level. A nil audit stays nil.
func WithGroups(a *lag.Audit, view *lag.View) *lag.Audit {
	if a == nil {
		return nil
	}
	at := slices.IndexFunc(a.Checks, func(c lag.Check) bool { return c.Name == lag.UndeclaredReadUncommitted })
	if at < 0 {
		return a
	}
	completed := *a
	completed.Checks = slices.Clone(a.Checks)
	completed.Checks[at] = undeclaredReadUncommitted(view, a.Sight)
	return &completed
}

// undeclaredReadUncommitted finds the groups that have committed an offset inside an open
// transaction, and are not configured as read_uncommitted.
func undeclaredReadUncommitted(view *lag.View, sight lag.Sight) lag.Check {
	c := lag.Check{Name: lag.UndeclaredReadUncommitted}
	covered := view.Coverage
	seesOnlySome := sight.AllGroups == lag.Known(false) || covered.Shard != ""
	readsNone := slices.Contains(covered.Disabled, "groups") || slices.Contains(covered.Disabled, "offsets")
	if seesOnlySome || readsNone {
		addUnchecked(&c, lag.GapGroupsNotRead)
	}
	for i := range view.Groups {
		g := &view.Groups[i]
		var topics []string
		for j := range g.Topics {
			if g.Topics[j].ReadUncommitted && !g.ReadUncommitted {
				topics = append(topics, g.Topics[j].Topic)
			}
		}
		if len(topics) > 0 {
			c.Subjects = append(c.Subjects, g.Name+" ("+strings.Join(topics, ", ")+")")
		}
	}
	return decideBySubjects(c)
}
