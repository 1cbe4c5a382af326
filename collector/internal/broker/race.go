package broker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/lag"
)

// entrant is one request of a race, with its result.
type entrant struct {
	*exchange
	result
}

// Race requests Metadata from the brokers in order until accept returns true. When a
// broker has used half of its timeout, the next one is asked as well. If no response
// is accepted, the error has a line for each broker that failed.
func (c Caller) Race(ctx context.Context, order []int32, req kmsg.MetadataRequest, accept func(id int32, resp *kmsg.MetadataResponse) bool) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	c.routing.Discover = true
	finished := make(chan entrant, len(order))
	failures := make(map[int32]error)
	for next, running := 0, 0; next < len(order) || running > 0; {
		var hedge <-chan time.Time
		if next < len(order) {
			hedge = time.After(c.enter(ctx, order[next], req, finished))
			next, running = next+1, running+1
		}
		if c.Pool.options.Serial {
			hedge = nil
		}
		select {
		case <-hedge:
		case e := <-finished:
			running--
			failures[e.broker] = c.settle(ctx, e)
			if failures[e.broker] != nil || !accept(e.broker, e.resp.(*kmsg.MetadataResponse)) {
				continue
			}
			stop()
			for range running {
				c.overtake(<-finished)
			}
			return nil
		}
	}
	var lines []string
	for _, id := range order {
		if err := failures[id]; err != nil {
			// A broker may have the same address as a seed.
			lines = slicesx.AppendNew(lines, strings.Join(strings.Fields(err.Error()), " "))
		}
	}
	return errors.New(cmp.Or(strings.Join(lines, "\n"), "no broker returned current metadata"))
}

// enter starts one request and returns how long to wait before starting the next.
func (c Caller) enter(ctx context.Context, id int32, req kmsg.MetadataRequest, finished chan<- entrant) time.Duration {
	x := c.newExchange(id, &req)
	x.patient = !c.Pool.options.Serial
	c.Pool.spawn(func() {
		resp, err := x.run(ctx)
		finished <- entrant{x, result{resp: resp, err: err}}
	})
	return min(x.timeout/2+x.throttle, c.timeLeft()/4)
}

// settle records the result of one request and returns its error.
func (c Caller) settle(ctx context.Context, e entrant) error {
	if e.err != nil {
		switch {
		case e.err == errOutOfTime:
		case slices.Contains(c.brokers, e.broker):
			e.fail(ctx, e.err)
		default:
			c.markDown(e.broker, e.err)
		}
		return e.err
	}
	resp := e.resp.(*kmsg.MetadataResponse)
	if len(resp.Brokers) == 0 {
		code := resp.ErrorCode
		for _, t := range resp.Topics {
			code = cmp.Or(code, t.ErrorCode)
		}
		m := CodeError(lag.BrokerResource(e.broker), lag.APIMetadata, code)
		if code == 0 {
			m.Kind, m.Detail = lag.MissOther, "Metadata: the response lists no brokers"
		}
		c.Report(m)
		return fmt.Errorf("%s: %s", m.Resource, m.Detail)
	}
	c.spent.Add(1)
	c.Pool.mu.Lock()
	defer c.Pool.mu.Unlock()
	if e.broker < 0 && !c.responded && c.Pool.options.RoundTimeout.Adaptive {
		c.began = time.Now() // only the seed may be slow, so the brokers get the whole time
	}
	c.Pool.baseline, c.Pool.seeded, c.responded = e.latency(e.window.Answered), e.broker < 0, true
	return nil
}

// overtake handles a request that lost the race. A broker gets the rest of its
// timeout for a liveness check. A seed is sent nothing more, so it is judged now.
func (c Caller) overtake(e entrant) {
	if e.err == nil {
		return
	}
	c.Pool.mu.Lock()
	c.contact(e.broker).overtaken = e.began
	timeout := max(e.timeout, headroom*c.Pool.baseline)
	c.Pool.mu.Unlock()
	if waited := e.latency(e.window.Answered); e.broker < 0 && waited >= timeout/2 {
		c.markDown(e.broker, kafka.Errorf(lag.MissTimeout, "no response within %v", waited.Round(10*time.Millisecond)))
	}
}

// CheckSeeds connects to the seeds again, in the background, and calls moved if they
// lead to another cluster and none of them leads to the round's.
//
// Open connections stay authenticated, so this can be the only login with new credentials. A rejection ends
// the check, and the next checks back off, because each failed login brings an account nearer to its lock.
func (r *Round) CheckSeeds(moved func()) {
	check, due := r.Pool.nextSeedCheck()
	if !due {
		return
	}
	detached := &Round{Pool: r.Pool, lifetime: r.lifetime, clusterID: r.clusterID, contacts: make(map[int32]*contact)}
	c := detached.Caller(Optional)
	c.routing.Fresh = true
	r.Pool.spawn(func() {
		foreign := false
		for _, id := range r.Pool.Seeds() {
			if id >= 0 {
				return // the seeds are brokers, which every round checks
			}
			detached.began = time.Now()
			_, err := c.newExchange(id, kafka.Metadata()).run(r.lifetime)
			if err == nil || kafka.Rejected(err) {
				r.Pool.recordLogin(check, err)
				return
			}
			foreign = foreign || kafka.KindOfError(err) == lag.MissWrongCluster
		}
		if foreign {
			moved()
		}
	})
}

// nextSeedCheck counts a check of the seeds, and reports whether it is outside a backoff.
func (p *Pool) nextSeedCheck() (check int, due bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.seedChecks++
	return p.seedChecks, !p.logins.Active(p.seedChecks)
}

// recordLogin applies the result of a check's login. No sweep has its error, so it is logged and counted here.
func (p *Pool) recordLogin(check int, err error) {
	if err != nil {
		p.options.Logger.Warn().Str("reason", err.Error()).Msg("a new connection was rejected; sweeps continue only while their connections stay open")
		p.options.OnErrors(kafka.KindOfError(err), 1)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if err == nil {
		p.logins = Backoff{}
	} else {
		p.logins.Fail(check)
	}
}

// spawn runs f in the background, or at once if the pool is serial.
func (p *Pool) spawn(f func()) {
	if p.options.Serial {
		f()
	} else {
		p.background.Go(f)
	}
}
