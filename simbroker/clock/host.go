package clock

import "time"

// Host is one machine's share of a Loop: a Clock whose events stand still
// while the machine is paused (a stopped process) and vanish when it is killed.
// All of it belongs to events.
type Host struct {
	process
	loop *Loop
	skew time.Duration
}

// NewHost returns a running machine on the loop.
func NewHost(l *Loop) *Host { return &Host{loop: l} }

// Now implements Clock: what the machine's own clock shows.
func (h *Host) Now() time.Time { return h.loop.Now().Add(h.skew) }

// Skew sets the machine's clock, which is so much ahead of the loop's from then
// on, or behind it if d is negative. How long things take stays the same.
func (h *Host) Skew(d time.Duration) { h.skew = d }

// After implements Clock: what falls due while the host is paused runs, in
// order, when it is resumed.
func (h *Host) After(d time.Duration, f func()) *Timer { return h.Life().After(d, f) }

// Life is the host's present life.
func (h *Host) Life() Life { return Life{h, h.epoch} }

// Bind returns a function that runs f on the host as it lives now: when it is
// resumed if it is paused, and never once it has been killed.
func (h *Host) Bind(f func()) func() {
	life := h.Life()
	return func() { life.Run(f) }
}

// Life is the time of a host from its start to its being killed.
type Life struct {
	host  *Host
	epoch uint64
}

// Run runs f now, or when the host is resumed if it is paused; never if the life has
// ended.
func (l Life) Run(f func()) {
	if l.host.epoch == l.epoch {
		l.host.Run(f)
	}
}

// After is the host's After of that life: f never runs in another one.
func (l Life) After(d time.Duration, f func()) *Timer {
	return l.host.loop.after(d, &l.host.process, l.epoch, f)
}
