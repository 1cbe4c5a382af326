package collector

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Observed returns a client that reports each request, as a sweep does to Observer.Request. It serves
// reads that run beside the sweeps.
func Observed(client Client, onRequest func(api string, broker int32, took time.Duration, failure lag.MissKind)) Client {
	return observedClient{client, onRequest}
}

type observedClient struct {
	Client
	onRequest func(api string, broker int32, took time.Duration, failure lag.MissKind)
}

func (c observedClient) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	sent := time.Now()
	resp, err := c.Client.Request(ctx, broker, req)
	c.onRequest(kmsg.NameForKey(req.Key()), broker, time.Since(sent), kafka.KindOfError(err))
	return resp, err
}
