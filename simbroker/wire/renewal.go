package wire

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// renewal is the reauthentication state of a connection with an expiring
// session (KIP-368). It is used only from events.
type renewal struct {
	began time.Time // the last one; zero before the first
	login *login    // in progress
}

// renewPause is the minimum time between the starts of two reauthentications.
const renewPause = time.Second

// renews handles a request that starts or continues reauthentication, and
// reports whether it did. If the session never expires, or the last
// reauthentication was too recent, SaslHandshake is treated as an ordinary
// request and rejected.
func (c *connection) renews(req request) bool {
	r := &c.renewal
	if r.login == nil {
		now := c.now()
		if req.body.Key() != int16(kmsg.SASLHandshake) || !c.session.canEnd() || !r.began.IsZero() && now.Sub(r.began) < renewPause {
			return false
		}
		r.began = now
		r.login = &login{conn: c, state: awaitHandshake, before: c.info.Principal, settled: func(more bool) {
			if !more {
				r.login = nil
			}
		}}
	}
	c.busy = true
	r.login.handleRequest(r.login.call(req, func(resp kmsg.Response) { c.reply(req, resp) }))
	return true
}
