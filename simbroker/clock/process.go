package clock

// process is what of a host can be paused and killed.
type process struct {
	epoch  uint64 // of life: events of an earlier one never run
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

// Paused says whether the host stands still.
func (p *process) Paused() bool { return p.paused }

// Pause makes the host stand still.
func (p *process) Pause() { p.paused = true }

// Resume runs what was held back, in order, and lets time go on.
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

// Kill forgets every event and everything held back; a later life starts
// empty and running.
func (p *process) Kill() {
	p.epoch++
	p.held = nil
	p.paused = false
}
