package wire

import "github.com/twmb/franz-go/pkg/kmsg"

// handler implements one API: how to serve a request, and how to build a
// top-level error response (Kafka's getErrorResponse).
type handler struct {
	serve  func(*call, kmsg.Request)
	refuse func(kmsg.Request, int16) kmsg.Response
}

// api builds a handler from functions on the API's concrete types. refuse may
// return nil to send no response.
func api[Q kmsg.Request](serve func(*call, Q), refuse func(Q, int16) kmsg.Response) handler {
	return handler{
		serve:  func(c *call, req kmsg.Request) { serve(c, req.(Q)) },
		refuse: func(req kmsg.Request, code int16) kmsg.Response { return refuse(req.(Q), code) },
	}
}
