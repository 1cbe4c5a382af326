package replica

import (
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// process holds the state that all parts of a running broker share: its ID,
// configuration, dependencies and the work deferred to the next event.
type process struct {
	id   kafka.BrokerID
	cfg  Config
	deps Deps

	due      []func()     // responses and checks for the next event
	spare    []func()     // the previous due slice, emptied for reuse
	response *clock.Timer // that event
}

func (p *process) nowMs() int64 { return p.deps.Clock.Now().UnixMilli() }

// producerIDExpiration is producer.id.expiration.ms as it is now.
func (p *process) producerIDExpiration() time.Duration { return p.cfg.ProducerIDExpiration }

// later runs f in a separate event, so that callbacks never observe a partial
// state change.
func (p *process) later(f func()) {
	p.due = append(p.due, f)
	switch {
	case len(p.due) > 1:
	case p.response == nil:
		p.response = p.deps.Clock.After(0, p.respondDue)
	default:
		p.response.Reset(0)
	}
}

func (p *process) respondDue() {
	due := p.due
	p.due = p.spare
	for _, f := range due {
		f()
	}
	clear(due)
	p.spare = due[:0]
}

// boot discards the in-memory state of the previous process.
func (p *process) boot() { p.due, p.spare, p.response = nil, nil, nil }
