package diagnose

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// denialLasts is how long a report names a denial that later sweeps have not repeated. It outlasts
// LSOExporterUnauthorized, which looks back five minutes.
const denialLasts = 10 * time.Minute

// occasional lists the requests that a sweep sends only for a stall, or for a group that does not
// progress. A sweep without their denial does not show that the ACL was granted.
var occasional = []lag.API{lag.APIFetch, lag.APIDescribeProducers, lag.APIDescribeTransactions, lag.APIDescribeACLs}

// recentDenials holds when each occasional request was last denied, within denialLasts.
type recentDenials map[request]time.Time

// request is an API on a resource.
type request struct {
	resource lag.Resource
	api      lag.API
}

// observe applies the next view.
func (d recentDenials) observe(view *lag.View) {
	maps.DeleteFunc(d, func(_ request, at time.Time) bool { return view.Ended.Sub(at) > denialLasts })
	if len(d) > 0 {
		knowsProducer := func(p lag.PartitionView) bool { return p.Blocker != nil && p.Blocker.Producer.IsKnown() }
		for i := range view.Topics {
			if t := &view.Topics[i]; slices.ContainsFunc(t.Partitions, knowsProducer) {
				d.forgetRead(t.Name)
			}
		}
	}
	for _, m := range view.Missed {
		if m.Kind == lag.MissUnauthorized && slices.Contains(occasional, m.API) {
			d[request{m.Resource, m.API}] = view.Ended
		}
	}
}

// forgetRead removes the denials of a topic on which a request that needs Read has succeeded.
func (d recentDenials) forgetRead(topic string) {
	delete(d, request{lag.TopicResource(topic), lag.APIFetch})
	delete(d, request{lag.TopicResource(topic), lag.APIDescribeProducers})
}

// sorted returns the requests in a fixed order.
func (d recentDenials) sorted() []request {
	return slices.SortedFunc(maps.Keys(d), func(a, b request) int {
		return cmp.Or(cmp.Compare(a.resource.String(), b.resource.String()), cmp.Compare(a.api, b.api))
	})
}
