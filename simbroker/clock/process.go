package clock

// process is the part of a host that can be paused and killed.
type process struct {
	epoch  uint64 // incarnation; events of an earlier one never run
	paused bool
	held   []func()
}

// Run runs f now, or when the host is resumed if it is paused.
func (p *process) Run(f func()) {
	if p.paused {
		p.held = append(p.held, f)
		return
	}
	f()
}

// Paused reports whether the host is paused.
func (p *process) Paused() bool { return p.paused }

// Pause defers the host's events until Resume.
func (p *process) Pause() { p.paused = true }

// Resume unpauses the host and runs the deferred events in order.
func (p *process) Resume() {
	p.paused = false
	held := p.held
	p.held = nil
	for i, f := range held {
		if p.paused {
			p.held = append(p.held, held[i:]...)
			return
		}
		f()
	}
}

// Kill discards all scheduled and deferred events. The next incarnation starts
// unpaused and without events.
func (p *process) Kill() {
	p.epoch++
	p.held = nil
	p.paused = false
}
