package wire

import (
	"github.com/twmb/franz-go/pkg/kmsg"
)

// saslHandshake rejects SaslHandshake on a listener without SASL, or after
// authentication. Type login handles it on an unauthenticated SASL connection.
func (c *call) saslHandshake(*kmsg.SASLHandshakeRequest) { c.refuse(errIllegalSASLState) }

func refuseSASLHandshake(_ *kmsg.SASLHandshakeRequest, code int16) kmsg.Response {
	resp := kmsg.NewPtrSASLHandshakeResponse()
	resp.ErrorCode, resp.SupportedMechanisms = code, []string{} // not null, as in Kafka
	return resp
}
