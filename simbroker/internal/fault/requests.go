package fault

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/simbroker/wire"
)

// Intercept applies the faults to a client request. It calls handle or refuse,
// possibly after a delay. It calls neither for a lost request.
func (s *Set) Intercept(id kafka.BrokerID, host *clock.Host, req kmsg.Request, handle func(), refuse func(error)) {
	var delay time.Duration
	failed := false
	for _, i := range s.installed {
		switch fault := i.Fault.(type) {
		case DelayRequests:
			if matchesRequest(fault.Broker, fault.APIs, id, req) {
				delay += fault.Delay
			}
		case LoseRequests:
			if matchesRequest(fault.Broker, fault.APIs, id, req) {
				return
			}
		case FailRequests:
			if !failed && matchesRequest(fault.Broker, fault.APIs, id, req) && (fault.Times == 0 || i.times < fault.Times) {
				failed = true
				i.times++
				handle = func() { refuse(fault.Err) }
			}
		}
	}
	if delay > 0 {
		host.After(delay, handle)
		return
	}
	handle()
}

// Shape returns how a broker must write a response. The first matching fault decides.
func (s *Set) Shape(id kafka.BrokerID, req kmsg.Request) wire.Shape {
	for _, i := range s.installed {
		switch fault := i.Fault.(type) {
		case TrickleAnswers:
			if matchesRequest(fault.Broker, fault.APIs, id, req) {
				return wire.Shape{Bytes: fault.Bytes, Every: fault.Every}
			}
		case CutAnswers:
			if matchesRequest(fault.Broker, fault.APIs, id, req) && (fault.Times == 0 || i.times < fault.Times) {
				i.times++
				return wire.Shape{Bytes: fault.Bytes, Cut: true}
			}
		}
	}
	return wire.Shape{}
}

// matchesRequest reports whether a fault's broker and APIs match a request to broker
// id.
func matchesRequest(broker kafka.BrokerID, apis []kmsg.Key, id kafka.BrokerID, req kmsg.Request) bool {
	return (broker == 0 || broker == id) && (len(apis) == 0 || slices.Contains(apis, kmsg.Key(req.Key())))
}
