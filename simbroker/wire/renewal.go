package wire

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// renewal is how a client whose session ends logs in again, on the connection
// that it has (KIP-368). It belongs to events.
type renewal struct {
	began time.Time // the last one; zero before the first
	login *login    // under way
}

// renewPause is how long after a renewal began another may not begin.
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
