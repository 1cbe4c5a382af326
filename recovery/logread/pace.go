package logread

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The pace of an exporter's reads after its start or an outage. Several exporters can start at once, and
// a broker that has just returned is busy catching up.
const (
	requestsPerSecond = 200
	bytesPerSecond    = 8 << 20
)

// Paced is a Client that keeps to a rate of requests and of response bytes. It is not safe for
// concurrent use.
type Paced struct {
	Client
	next time.Time // of the next request
}

// Request waits until the previous request is paid for.
func (p *Paced) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	if err := (Source{}).Wait(ctx, time.Until(p.next)); err != nil {
		return nil, err
	}
	sent := time.Now()
	resp, err := p.Client.Request(ctx, broker, req)
	cost := time.Second / requestsPerSecond
	if err == nil {
		cost = max(cost, time.Duration(len(resp.AppendTo(nil)))*time.Second/bytesPerSecond)
	}
	p.next = sent.Add(cost)
	return resp, err
}
