package logread

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Paced is a Client that keeps to a rate of requests and of response bytes. It is not safe for
// concurrent use.
type Paced struct {
	Client
	RequestsPerSecond, BytesPerSecond int

	next time.Time // of the next request
}

// Request waits until the previous request is paid for.
func (p *Paced) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	if err := (Source{}).Wait(ctx, time.Until(p.next)); err != nil {
		return nil, err
	}
	sent := time.Now()
	resp, err := p.Client.Request(ctx, broker, req)
	cost := time.Second / time.Duration(p.RequestsPerSecond)
	if err == nil {
		cost = max(cost, time.Duration(len(resp.AppendTo(nil)))*time.Second/time.Duration(p.BytesPerSecond))
	}
	p.next = sent.Add(cost)
	return resp, err
}
