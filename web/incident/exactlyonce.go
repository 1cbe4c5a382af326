package incident

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/lag"
)

// ExactlyOnce says whether transactions kept their outcomes through an outage. Damaged records have
// incidents of their own.
type ExactlyOnce struct {
	Result    lag.OutageResult `json:"result"`
	Intact    int              `json:"intact_partitions"`
	Damaged   int              `json:"damaged_partitions"`
	Unchecked int              `json:"unchecked_partitions"`
	Pending   int              `json:"pending_partitions"`
	Doubts    []lag.Doubt      `json:"unchecked,omitempty"`

	// checks has an entry for each return of partitions, of which a long fault can have several.
	checks []lag.OutageCheck
}

func (e ExactlyOnce) has(check lag.OutageCheck) bool {
	return slices.ContainsFunc(e.checks, func(c lag.OutageCheck) bool { return c.ID == check.ID })
}

// with returns the sum after a check is added or updated.
func (e ExactlyOnce) with(check lag.OutageCheck) ExactlyOnce {
	checks := slices.DeleteFunc(slices.Clone(e.checks), func(c lag.OutageCheck) bool { return c.ID == check.ID })
	return sumOf(append(checks, check))
}

func sumOf(checks []lag.OutageCheck) ExactlyOnce {
	var sum lag.OutageCheck
	for _, c := range checks {
		sum.Intact += c.Intact
		sum.Damaged += c.Damaged
		sum.Unchecked += c.Unchecked
		sum.Pending += c.Pending
		sum.Doubts = append(sum.Doubts, c.Doubts...)
	}
	return ExactlyOnce{sum.Result(), sum.Intact, sum.Damaged, sum.Unchecked, sum.Pending, sum.Doubts, checks}
}
