package wire

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/controller"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// call is a request in progress. It is used only from events.
type call struct {
	broker *Broker
	memory *memory
	conn   ConnInfo
	// socket is the connection; nil in process.
	socket socket
	reply  func(kmsg.Response)
	// hangUp closes the connection instead of responding. In process, it returns
	// no response.
	hangUp func()
	// ownsRequest is set if the request's memory is not shared.
	ownsRequest bool

	request kmsg.Request
	// refusal builds this API's response for a top-level error.
	refusal func(kmsg.Request, int16) kmsg.Response
}

// memory is the state that the wire layer keeps between requests.
type memory struct {
	fetches fetchSessions
	named   int // number of responses that named a controller
}

// socket is the connection on which a request arrived.
type socket interface {
	// reset resets the connection, as when a process dies.
	reset()
}

func (c *call) send(resp kmsg.Response) {
	resp.SetVersion(c.request.GetVersion())
	c.reply(resp)
}

// refuse responds with a top-level error. If the response holds only an error
// code, nil means success.
func (c *call) refuse(err error) {
	if resp := c.refusal(c.request, codeOf(err)); resp != nil {
		c.send(resp)
		return
	}
	c.reply(nil)
}

func (c *call) cluster() Cluster { return c.broker.Cluster }

func (c *call) image() *controller.Image { return c.broker.Cluster.Image() }

// timedOut rejects a request whose timeout leaves the controller no time, and
// reports whether it did. Kafka's controller drops expired requests without
// processing them.
func (c *call) timedOut(timeoutMs int32) bool {
	if timeoutMs <= 0 {
		c.refuse(kafka.ErrRequestTimedOut)
	}
	return timeoutMs <= 0
}
