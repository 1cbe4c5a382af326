package wire

import (
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
)

// idleness closes a connection without reads or writes for
// connections.max.idle.ms, even if a request is pending. It is used only from
// events.
type idleness struct {
	active time.Time // time of the last request or response
	sent   int64     // bytes that the client had read at the last check
	timer  *clock.Timer
}

// watchIdle starts the idle timer, if the broker has an idle timeout.
func (c *connection) watchIdle() {
	limit := c.broker().MaxIdle
	if limit <= 0 || c.isClosed() {
		return
	}
	c.touch()
	c.idle.timer = c.broker().Host.After(limit, c.checkIdle)
}

// touch records activity.
func (c *connection) touch() {
	if c.broker().MaxIdle > 0 {
		c.idle.active = c.broker().Loop.Now()
	}
}

// checkIdle closes the connection if it has been idle too long, and otherwise
// schedules the next check. A client that slowly reads a response is not idle.
func (c *connection) checkIdle() {
	if c.isClosed() {
		return
	}
	if sent := c.taken.Load(); c.unsent.Load() > 0 && sent != c.idle.sent {
		c.idle.sent = sent
		c.touch()
	}
	broker := c.broker()
	if left := broker.MaxIdle - broker.Loop.Now().Sub(c.idle.active); left > 0 {
		c.idle.timer = broker.Host.After(left, c.checkIdle)
		return
	}
	c.close(false)
}

// endIdle stops the idle timer when the connection closes.
func (c *connection) endIdle() {
	if c.idle.timer != nil {
		c.idle.timer.Stop()
	}
}
