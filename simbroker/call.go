package simbroker

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Call is a pending or completed in-process request.
type Call struct {
	broker   kafka.BrokerID
	key      int16
	loop     *clock.Loop
	pending  *pendingCalls
	finished chan struct{}
	done     bool
	resp     kmsg.Response
	err      error
}

// Done reports whether the call has completed or been abandoned.
func (call *Call) Done() bool {
	select {
	case <-call.finished:
		return true
	default:
		return false
	}
}

// Answer returns the call's result, as RequestBy does. The call must be Done.
func (call *Call) Answer() (kmsg.Response, error) {
	if call.err != nil {
		return nil, fmt.Errorf("request %s broker=%d: %w", kmsg.NameForKey(call.key), call.broker, call.err)
	}
	return call.resp, nil
}

// GiveUp ends a pending call with ErrTimeout. The broker still processes the request.
func (call *Call) GiveUp() {
	call.loop.Do(func() { call.finish(nil, ErrTimeout) })
}

// finish records the result, unless the call is already Done.
func (call *Call) finish(resp kmsg.Response, err error) {
	call.pending.forget(call)
	if !call.done {
		call.done, call.resp, call.err = true, resp, err
		close(call.finished)
	}
}

// pendingCalls holds the calls that a broker has not answered. It is used only on the
// event loop.
type pendingCalls struct{ calls []*Call }

func (p *pendingCalls) add(call *Call) { p.calls = append(p.calls, call) }

func (p *pendingCalls) forget(call *Call) {
	if i := slices.Index(p.calls, call); i >= 0 {
		p.calls = slices.Delete(p.calls, i, i+1)
	}
}

// fail ends every pending call with err.
func (p *pendingCalls) fail(err error) {
	calls := p.calls
	p.calls = nil
	for _, call := range calls {
		call.finish(nil, err)
	}
}
