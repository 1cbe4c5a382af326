// Package admin runs kadm calls under the policy of package broker.
//
// kadm needs a *kgo.Client. A client with its own connections would bypass the
// timeouts, the cluster check and the request metrics, and could not use a custom
// collector.Client. This one dials an in-memory pipe that forwards to a Caller.
package admin

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Call runs f with an admin client that reaches exactly one broker. It returns the
// kind of the failure, which it has already counted, or "".
func Call[T any](ctx context.Context, c broker.Caller, id int32, api lag.API, f func(context.Context, *kadm.Client) (T, error)) (result T, failure lag.MissKind) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	p := &proxy{caller: c.As(api), broker: id, abort: cancel}
	_, versions := kafka.VersionLimits()
	versions.SetMaxKeyVersion(kmsg.ApiVersions.Int16(), -1) // the real connection negotiates
	client, err := kadm.NewOptClient(
		kgo.MaxVersions(versions), kgo.RequestRetries(0), kgo.RequestTimeoutOverhead(15*time.Minute), kgo.DisableClientMetrics(),
		kgo.Dialer(func(context.Context, string, string) (net.Conn, error) {
			near, far := net.Pipe()
			go p.serve(ctx, far)
			return near, nil
		}))
	if err == nil {
		result, err = f(ctx, client)
		client.Close()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.failure != "" || err == nil {
		return result, p.failure
	}
	if code, ok := errors.AsType[*kerr.Error](err); ok {
		return result, c.ReportCode(lag.BrokerResource(id), api, code.Code)
	}
	c.Report(lag.Miss{Kind: lag.MissOther, Resource: lag.BrokerResource(id), API: api, Detail: fmt.Sprintf("%s: %v", api, err)})
	return result, lag.MissOther
}

// A proxy serves the far end of the pipes of one Call.
type proxy struct {
	caller broker.Caller
	broker int32
	abort  context.CancelFunc

	mu      sync.Mutex
	failure lag.MissKind
}

func (p *proxy) serve(ctx context.Context, conn net.Conn) {
	defer conn.Close()
	for {
		req, correlation, err := readRequest(conn)
		if err != nil {
			return
		}
		version := req.GetVersion()
		resp := p.respond(ctx, req)
		if resp == nil {
			p.abort()
			return
		}
		resp.SetVersion(version)
		if writeResponse(conn, correlation, resp) != nil {
			return
		}
	}
}

// respond forwards a request. It answers the client's broker discovery itself.
func (p *proxy) respond(ctx context.Context, req kmsg.Request) (resp kmsg.Response) {
	if req.Key() == kmsg.Metadata.Int16() {
		return &kmsg.MetadataResponse{Brokers: []kmsg.MetadataResponseBroker{{NodeID: p.broker, Host: "pipe"}}}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.failure == "" {
		resp, p.failure = broker.Get[kmsg.Response](ctx, p.caller, p.broker, req)
	}
	return resp
}

func readRequest(r io.Reader) (req kmsg.Request, correlation int32, err error) {
	var size uint32
	if err := binary.Read(r, binary.BigEndian, &size); err != nil {
		return nil, 0, err
	}
	frame := kbin.Reader{Src: make([]byte, size)}
	if _, err := io.ReadFull(r, frame.Src); err != nil {
		return nil, 0, err
	}
	req = kmsg.RequestForKey(frame.Int16())
	req.SetVersion(frame.Int16())
	correlation = frame.Int32()
	frame.NullableString() // the client ID
	if req.IsFlexible() {
		kmsg.SkipTags(&frame)
	}
	return req, correlation, req.ReadFrom(frame.Src)
}

func writeResponse(w io.Writer, correlation int32, resp kmsg.Response) error {
	frame := kbin.AppendInt32(make([]byte, 4), correlation)
	if resp.IsFlexible() {
		frame = append(frame, 0) // no tagged fields
	}
	frame = resp.AppendTo(frame)
	if frame == nil { // kmsg decodes a string of more than 32,767 bytes, but does not encode it
		return errors.New("a field of the response is too long")
	}
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
	_, err := w.Write(frame)
	return err
}
