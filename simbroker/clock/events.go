package clock

import "time"

// event is a scheduled function call.
type event struct {
	at      time.Duration // since the loop began
	seq     uint64
	on      *process // runs f; nil for the loop itself
	epoch   uint64   // incarnation of that process
	f       func()
	index   int // position in the loop's heap; -1 if not scheduled
	stopped bool
}

func (e *event) before(o *event) bool { return e.at < o.at || e.at == o.at && e.seq < o.seq }

func (e *event) run() {
	switch {
	case e.on == nil:
		e.f()
	case e.on.epoch != e.epoch:
	case e.on.paused:
		requested := e.seq
		e.on.Run(func() {
			if !e.stopped && e.seq == requested {
				e.f()
			}
		})
	default:
		e.f()
	}
}

// events is a heap of pending events, ordered by time and then by scheduling
// order. Each node has four children, because most events are added at the end
// and stay there.
type events []*event

const children = 4

func (e *events) add(t *event) {
	*e = append(*e, t)
	e.rise(t, len(*e)-1)
}

// remove deletes the event at index i.
func (e *events) remove(i int) {
	n := len(*e) - 1
	(*e)[i].index = -1
	last := (*e)[n]
	(*e)[n] = nil
	*e = (*e)[:n]
	if i == n {
		return
	}
	if parent := (i - 1) / children; i > 0 && last.before((*e)[parent]) {
		e.rise(last, i)
	} else {
		e.sink(last, i)
	}
}

// rise sifts an event up from the free index i.
func (e events) rise(t *event, i int) {
	for i > 0 {
		parent := (i - 1) / children
		if !t.before(e[parent]) {
			break
		}
		e.put(e[parent], i)
		i = parent
	}
	e.put(t, i)
}

// sink sifts an event down from the free index i.
func (e events) sink(t *event, i int) {
	for {
		least := i*children + 1
		if least >= len(e) {
			break
		}
		for c := least + 1; c < min(i*children+1+children, len(e)); c++ {
			if e[c].before(e[least]) {
				least = c
			}
		}
		if !e[least].before(t) {
			break
		}
		e.put(e[least], i)
		i = least
	}
	e.put(t, i)
}

func (e events) put(t *event, i int) { e[i], t.index = t, i }
