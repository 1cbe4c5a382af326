package secured

import (
	"context"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/collector/security"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A tcpProxy accepts every connection, and closes it while its broker is down.
type tcpProxy struct {
	broker string
	mu     sync.Mutex
	down   bool
	open   []net.Conn
}

func (p *tcpProxy) serve(client net.Conn) {
	p.mu.Lock()
	down := p.down
	p.open = append(p.open, client)
	p.mu.Unlock()
	if !down {
		relay(client, p.broker)
		return
	}
	client.(*net.TCPConn).CloseWrite()
	io.Copy(io.Discard, client)
}

func (p *tcpProxy) setDown(down bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.down = down
	for _, conn := range p.open {
		conn.Close()
	}
}

// throughSeed sends every request to the bootstrap address, as if the only broker advertised its proxy.
type throughSeed struct{ *collector.Kafka }

func (c throughSeed) Request(ctx context.Context, _ int32, req kmsg.Request) (kmsg.Response, error) {
	return c.Kafka.Request(ctx, c.Seeds()[0], req)
}

func TestAnOutageBehindAProxyIsNoRejection(t *testing.T) {
	w := onSimulator(t)
	for listener, tls := range map[string]*security.TLS{
		"PLAINTEXT": nil,
		"TLS":       {CAFile: w.file("ca.crt")},
		"MTLS":      {CAFile: w.file("ca.crt"), CertFile: w.file("client.crt"), KeyFile: w.file("client.key")},
	} {
		t.Run(listener, func(t *testing.T) {
			proxy := &tcpProxy{broker: w.address[listener]}
			var skipped atomic.Int64
			settings := security.Settings{TLS: tls, Now: func() time.Time { return time.Now().Add(time.Duration(skipped.Load())) }}
			connector, err := security.New(settings)
			must(t, err)
			client, err := collector.NewSecuredKafka(connector, kgo.SeedBrokers(accept(t, proxy.serve)))
			must(t, err)
			defer client.Close()
			sweeper := collector.NewSweeper(throughSeed{client}, collector.Options{Period: time.Minute})

			// The first outage precedes any response, so a wrong setting could explain it.
			for _, wantHint := range []bool{true, false} {
				proxy.setDown(true)
				for range 3 {
					skipped.Add(int64(10 * time.Second))
					sample := sweeper.Sweep(t.Context())
					if !strings.Contains(sample.Failure, "closed the connection") || strings.Contains(sample.Failure, " may ") != wantHint {
						t.Errorf("failure %q, want a hint: %t", sample.Failure, wantHint)
					}
					for _, m := range sample.Missed {
						if m.Rejected || m.Kind == lag.MissTLS || m.Kind == lag.MissAuthentication {
							t.Errorf("the outage counts as %+v", m)
						}
					}
				}
				proxy.setDown(false)
				if sample := sweeper.Sweep(t.Context()); sample.Failure != "" {
					t.Fatalf("the sweep after the outage failed: %s", sample.Failure)
				}
			}
		})
	}
}
