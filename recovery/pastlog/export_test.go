package pastlog

import (
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// LimitTo begins the search of a view's cluster with another budget.
func (r *Reader) LimitTo(budget logread.Budget, view *lag.View) {
	cluster, _ := view.Cluster.Get()
	r.search = newSearch(cluster.ID, len(view.LogCoverage.Unread), view.Ended)
	r.search.budget = budget
}
