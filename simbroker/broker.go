package simbroker

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/node"
	"github.com/lso-exporter/lso-exporter/simbroker/wire"
)

// broker is a node.Broker with the in-process calls that it has not answered.
type broker struct {
	*node.Broker
	pending pendingCalls
}

// serve passes an in-process request to the broker. The call fails if the broker is
// down.
func (b *broker) serve(call *Call, conn wire.ConnInfo, req kmsg.Request) {
	if !b.Alive {
		call.finish(nil, ErrConnectionRefused)
		return
	}
	b.pending.add(call)
	b.Host.Run(func() {
		b.Server.Handle(conn, req, func(resp kmsg.Response) {
			if resp == nil {
				call.finish(nil, ErrNoAnswer)
				return
			}
			call.finish(resp, nil)
		})
	})
}
