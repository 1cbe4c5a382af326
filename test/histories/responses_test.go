package histories

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A fault disturbs the responses of one API on their way to the exporter.
type fault struct {
	kind   string // slow, throttled or dropped; empty for none
	api    kmsg.Key
	broker int32 // 0 for all
}

var disturbedAPIs = []kmsg.Key{
	kmsg.Metadata, kmsg.ListOffsets, kmsg.ListGroups, kmsg.DescribeGroups, kmsg.ConsumerGroupDescribe, kmsg.OffsetFetch,
	kmsg.Fetch, kmsg.DescribeProducers, kmsg.ListTransactions, kmsg.DescribeTransactions,
}

func (e *exporter) randomFault() fault {
	return fault{
		kind: []string{"slow", "throttled", "dropped"}[e.random.IntN(3)],
		api:  disturbedAPIs[e.random.IntN(len(disturbedAPIs))], broker: e.random.Int32N(brokers + 1),
	}
}

func (f fault) hits(broker int32, req kmsg.Request) bool {
	return f.kind != "" && f.api.Int16() == req.Key() && (f.broker == 0 || f.broker == broker)
}

// disturb applies the fault to a response that the exporter awaits until a deadline.
func (e *exporter) disturb(broker int32, resp kmsg.Response, deadline time.Time) (kmsg.Response, error) {
	delay, left := e.some(50*time.Millisecond, 700*time.Millisecond).Truncate(time.Millisecond), max(deadline.Sub(e.sim.Now()), 0)
	e.logf("%s: %s of broker %d is %s, %v", e.life, e.fault.api.Name(), broker, e.fault.kind, delay)
	switch {
	case e.fault.kind == "throttled":
		resp.(kmsg.SetThrottleResponse).SetThrottle(int32(delay.Milliseconds()))
		if e.fault.api != kmsg.Fetch { // which has its own connection
			e.muted[broker] = e.sim.Now().Add(delay)
		}
		return resp, nil
	case e.fault.kind == "slow" && delay < left:
		e.pause(delay)
		return resp, nil
	}
	switch e.fault.api {
	case kmsg.Metadata, kmsg.ListOffsets:
		e.lost.Offsets, e.lost.Groups = true, true
	case kmsg.ListGroups, kmsg.DescribeGroups, kmsg.ConsumerGroupDescribe, kmsg.OffsetFetch:
		e.lost.Groups = true
	}
	e.pause(left)
	return nil, context.DeadlineExceeded
}
