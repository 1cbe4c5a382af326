package e2e

import (
	"context"
	"fmt"
	"io"
	"math"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/test/kafka"
)

// outage breaks connections from one request on.
type outage struct {
	collector.Client
	now       func() time.Time
	after     int           // requests that succeed before the outage
	lasts     time.Duration // 0: it costs one request
	requested int
	over      time.Time // zero before it has begun
}

// Request implements collector.Client.
func (o *outage) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	o.requested++
	if o.requested-1 == o.after {
		o.over = o.now().Add(o.lasts)
		return nil, io.ErrUnexpectedEOF
	}
	if o.now().Before(o.over) {
		return nil, io.ErrUnexpectedEOF
	}
	return o.Client.Request(ctx, broker, req)
}

// The report is the same whichever request after the first hits a broken
// connection. This also holds if all later requests fail until the next sweep.
func TestDiagnosisOutlastsAnOutage(t *testing.T) {
	const name = "diagnose-hanging"
	text := texts(t, "both")[name]
	// playWith returns the highest number of requests made by one report.
	playWith := func(t *testing.T, after int, lasts time.Duration) (most int) {
		synctest.Test(t, func(t *testing.T) {
			s, opts := simulatedStage(t, name, text, nil)
			var all []*outage
			s.hamper = func(c collector.Client) collector.Client {
				all = append(all, &outage{Client: c, now: s.sim.Now, after: after, lasts: lasts})
				return all[len(all)-1]
			}
			play(t, "both", name, text, s, opts, false)
			for _, o := range all {
				most = max(most, o.requested)
			}
		})
		return most
	}
	requests := playWith(t, math.MaxInt, 0)
	step := matrix.Choose(16, 4)
	if os.Getenv(kafka.LongVariable) != "" {
		step = 1
	}
	for i, lasts := range []time.Duration{0, 1500 * time.Millisecond} {
		for after := 1 + i*step/2; after < requests; after += step {
			t.Run(fmt.Sprintf("for %v after %d requests", lasts, after), func(t *testing.T) { playWith(t, after, lasts) })
		}
	}
}
