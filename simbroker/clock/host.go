package clock

import "time"

// Host is the Clock of one machine on a Loop. Its events are deferred while the
// machine is paused, as in a stopped process, and discarded when it is killed.
// Its methods must be called from events.
type Host struct {
	process
	loop *Loop
	skew time.Duration
}

// NewHost returns a running machine on the loop.
func NewHost(l *Loop) *Host { return &Host{loop: l} }

// Now implements Clock. The result includes the host's skew.
func (h *Host) Now() time.Time { return h.loop.Now().Add(h.skew) }

// Skew sets the host's clock to d ahead of the loop's, or behind it if d is
// negative. Durations are not affected.
func (h *Host) Skew(d time.Duration) { h.skew = d }

// After implements Clock. Events that become due while the host is paused run
// in order when it resumes.
func (h *Host) After(d time.Duration, f func()) *Timer { return h.Life().After(d, f) }

// Life returns the host's current incarnation.
func (h *Host) Life() Life { return Life{h, h.epoch} }

// Bind returns a function that runs f in the host's current incarnation. The
// call is deferred while the host is paused and dropped after it is killed.
func (h *Host) Bind(f func()) func() {
	life := h.Life()
	return func() { life.Run(f) }
}

// Life is one incarnation of a host, from its start until it is killed.
type Life struct {
	host  *Host
	epoch uint64
}

// Run runs f now, or on resume if the host is paused. It does nothing if the
// incarnation has ended.
func (l Life) Run(f func()) {
	if l.host.epoch == l.epoch {
		l.host.Run(f)
	}
}

// After is like Host.After, but f runs only in this incarnation.
func (l Life) After(d time.Duration, f func()) *Timer {
	return l.host.loop.after(d, &l.host.process, l.epoch, f)
}
