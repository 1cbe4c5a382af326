package broker

import (
	"cmp"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A Caller sends requests within a round. It is a small value; its options return
// a modified copy.
type Caller struct {
	*Round
	priority   Priority
	collectors []Collector
	api        lag.API
	budgeted   bool
	incidental bool
	halved     bool
	halfFrom   time.Duration // on the round's clock, when its half of the remaining time began
	routing    kafka.Routing
}

// Caller returns a caller whose errors count against collectors.
func (r *Round) Caller(priority Priority, collectors ...Collector) Caller {
	return Caller{Round: r, priority: priority, collectors: collectors}
}

// As names the caller's requests. By default they have the name of their API.
func (c Caller) As(api lag.API) Caller {
	c.api = api
	return c
}

// Budgeted sets whether requests count against Round.Budget.
func (c Caller) Budgeted(budgeted bool) Caller {
	c.budgeted = budgeted
	return c
}

// Incidental ranks the caller's requests to a slow broker below those of the same APIs on which a page depends.
func (c Caller) Incidental() Caller {
	c.incidental = true
	return c
}

func (c Caller) needOf(api lag.API) need { return need{api, c.incidental} }

// Half limits the caller to half of the time that the round has left, so that later
// phases still run.
func (c Caller) Half() Caller {
	c.Pool.mu.Lock()
	defer c.Pool.mu.Unlock()
	c.halved, c.halfFrom = true, c.used()
	return c
}

// Report counts an error against the caller's collectors.
func (c Caller) Report(m lag.Miss) { c.Errors.Add(m, c.collectors...) }

// ReportCode counts an error code of a response, unless the operator expects it, and returns its kind.
func (c Caller) ReportCode(resource lag.Resource, api lag.API, code int16) lag.MissKind {
	if !c.Withheld(resource, api, code) {
		c.Report(CodeError(resource, api, code))
	}
	return kafka.KindOfCode(code)
}

// Withheld reports whether an error code denies a Read ACL that is withheld on purpose.
func (c Caller) Withheld(resource lag.Resource, api lag.API, code int16) bool {
	needsRead := resource.Type == lag.ResourceTopic && (api == lag.APIFetch || api == lag.APIDescribeProducers)
	withheld := c.Pool.options.ReadWithheld
	return needsRead && kafka.Denied(code) && withheld != nil && withheld(resource.Name)
}

func (c Caller) apiOf(req kmsg.Request) lag.API {
	return cmp.Or(c.api, lag.API(kmsg.NameForKey(req.Key())))
}

// timeLeft returns the time until the caller's deadline.
func (c Caller) timeLeft() time.Duration {
	c.Pool.mu.Lock()
	defer c.Pool.mu.Unlock()
	end := c.Pool.roundTimeout()
	if c.halved {
		end = (c.halfFrom + end) / 2
	}
	return end - c.used()
}
