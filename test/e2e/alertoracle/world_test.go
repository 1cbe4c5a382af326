package alertoracle

import (
	"context"
	"io"
	"iter"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/security"
	"github.com/lso-exporter/lso-exporter/monitor"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/internal/inprocess"
)

const (
	minute, hour, day = time.Minute, time.Hour, 24 * time.Hour
	// fault is when most failures begin. The exporter knows a service by then.
	fault  = 20 * minute
	plenty = 1 << 40
)

// world is a simulated cluster and the workloads that run on that cluster.
type world struct {
	client
	start     time.Time // of the first tick
	now, tick time.Duration
	steps     []func() // in the order in which each tick runs them
	topics    map[string]*topic
	groups    []*group
	progress  []*progress

	// user is the exporter's user. It is empty if the exporter may do everything.
	user string
	// restarts and blind report whether the exporter is replaced, or reaches no broker, now.
	restarts, blind func() bool
	// rejected reports whether the brokers reject the exporter's password now.
	rejected func() bool
	// cut has the brokers that the exporter cannot reach, although the applications can.
	cut []int32
	// absent reports whether no exporter runs now. A new exporter starts afterwards.
	absent func() bool
	// outages are the times at which an exporter of a history found that no broker responds.
	outages []time.Duration
	// swept is called after each sweep.
	swept func(*monitor.Pipeline)
	// requested is called with the API key of each of the exporter's requests.
	requested func(key int16)
}

// newWorld returns a world without workloads, whose exporter runs undisturbed.
func newWorld(t *testing.T, cluster layout, tick time.Duration) *world {
	no := func() bool { return false }
	return &world{
		client: startCluster(t, cluster), tick: tick, topics: make(map[string]*topic),
		restarts: no, blind: no, rejected: no, absent: no,
		swept: func(*monitor.Pipeline) {}, requested: func(int16) {},
	}
}

// unwatched reports whether the exporters cannot learn from the present cycle of a workload. No exporter
// runs, or the last tick had an outage, whose time is never learned.
func (w *world) unwatched() bool { return w.absent() || slices.Contains(w.outages, w.now-w.tick) }

func (w *world) each(step func())                   { w.steps = append(w.steps, step) }
func (w *world) every(period time.Duration) bool    { return w.now%period == 0 }
func (w *world) within(from, to time.Duration) bool { return w.now >= from && w.now < to }
func (w *world) except(from, to time.Duration) func() bool {
	return func() bool { return !w.within(from, to) }
}

// replacedAt replaces the exporter at some times.
func (w *world) replacedAt(times ...time.Duration) {
	w.restarts = func() bool { return slices.Contains(times, w.now) }
}

// once runs a step at one time.
func (w *world) once(at time.Duration, step func()) {
	w.each(func() {
		if w.now == at {
			step()
		}
	})
}

// ticks runs the workloads for a time, and yields after each tick. The cluster is closed at the end.
func (w *world) ticks(length time.Duration) iter.Seq[time.Duration] {
	return func(yield func(time.Duration) bool) {
		for w.start = w.sim.Now(); w.now <= length; w.now += w.tick {
			w.sim.Advance(max(0, w.start.Add(w.now).Sub(w.sim.Now())))
			for _, step := range w.steps {
				step()
			}
			if !yield(w.now) {
				break
			}
		}
		if err := w.sim.Close(); err != nil {
			w.t.Error(err)
		}
	}
}

func always() bool { return true }

// Seeds implements collector.Client.
func (w *world) Seeds() []int32 { return inprocess.Client{Cluster: w.sim}.Seeds() }

// Request implements collector.Client.
func (w *world) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	if w.blind() || slices.Contains(w.cut, broker) {
		return nil, io.ErrUnexpectedEOF
	}
	if w.rejected() {
		return nil, &security.Error{Kind: security.KindAuthentication, Text: "wrong password"}
	}
	w.requested(req.Key())
	resp, err := w.sim.RequestBy(context.WithoutCancel(ctx), simbroker.Client{User: w.user}, kafka.BrokerID(broker), req)
	if err != nil {
		return nil, io.ErrUnexpectedEOF
	}
	return resp, nil
}
