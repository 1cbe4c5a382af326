// Package clock provides time for the simulator. A Loop runs a cluster's events one at
// a time, ordered by time and then by scheduling order. It uses either the wall clock
// or a simulated clock that advances only on request. The simulator's state machines
// must not read the wall clock, start goroutines or take locks.
package clock

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

// Clock is the time source of a simulator component.
type Clock interface {
	// Now returns the current time.
	Now() time.Time
	// After runs f once after d, unless the timer is stopped first. If d is zero
	// or negative, f runs as soon as the current event ends.
	After(d time.Duration, f func()) *Timer
}

// Timer is a scheduled event.
type Timer struct {
	event
	loop *Loop
}

// Stop cancels the event. It does nothing if the timer is nil or has fired. It
// must be called from an event.
func (t *Timer) Stop() {
	if t == nil {
		return
	}
	t.stopped = true
	if t.index >= 0 {
		t.loop.events.remove(t.index)
	}
}

// Reset reschedules the event to run after d, even if it has already run. It
// must be called from an event.
func (t *Timer) Reset(d time.Duration) {
	if t.index >= 0 {
		t.loop.events.remove(t.index)
	}
	t.stopped = false
	t.loop.send(t, d)
}

// Loop runs the events of one cluster, one at a time. Post may be called from
// any goroutine; the loop's other state belongs to its events.
type Loop struct {
	mu     sync.Mutex // held while an event runs
	events events
	seq    uint64

	wall  bool
	begun time.Time
	moved time.Duration // offset from the wall clock, or all elapsed time if simulated

	postMu sync.Mutex
	posted []func()
	mail   atomic.Bool // set while a posted function is waiting
	wake   chan struct{}
	stop   chan struct{}
	done   chan struct{}
}

// NewWall returns a loop on the wall clock. A goroutine runs its events when
// they are due, until Close.
func NewWall() *Loop {
	l := newLoop(time.Now())
	l.wall = true
	go l.run()
	return l
}

// NewSimulated returns a loop whose time begins at start and moves only during
// Advance and RunUntil. Its events run on the caller's goroutine.
func NewSimulated(start time.Time) *Loop {
	l := newLoop(start)
	close(l.done)
	return l
}

func newLoop(begun time.Time) *Loop {
	return &Loop{begun: begun, wake: make(chan struct{}, 1), stop: make(chan struct{}), done: make(chan struct{})}
}

// Simulated reports whether time moves only during Advance and RunUntil.
func (l *Loop) Simulated() bool { return !l.wall }

// Now implements Clock. It must be called from an event.
func (l *Loop) Now() time.Time {
	if l.wall {
		return time.Now().Add(l.moved)
	}
	return l.begun.Add(l.moved)
}

// elapsed returns the time since the loop began.
func (l *Loop) elapsed() time.Duration {
	if l.wall {
		return time.Since(l.begun) + l.moved
	}
	return l.moved
}

// After implements Clock. It must be called from an event.
func (l *Loop) After(d time.Duration, f func()) *Timer { return l.after(d, nil, 0, f) }

func (l *Loop) after(d time.Duration, on *process, epoch uint64, f func()) *Timer {
	t := &Timer{event{on: on, epoch: epoch, f: f}, l}
	l.send(t, d)
	return t
}

func (l *Loop) send(t *Timer, d time.Duration) {
	l.seq++
	t.at, t.seq = l.elapsed()+max(d, 0), l.seq
	l.events.add(&t.event)
}

// Post runs f as a separate event, as soon as possible. On a simulated clock, f
// runs during the next Do, Advance or RunUntil.
func (l *Loop) Post(f func()) {
	l.postMu.Lock()
	l.posted = append(l.posted, f)
	l.mail.Store(true)
	l.postMu.Unlock()
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// Do runs f as an event. It returns after f and all other due events have run.
// It must not be called from an event.
func (l *Loop) Do(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.drain()
	f()
	l.runDue()
	l.poke()
}

// Advance moves time forward by d and runs each due event at its scheduled
// time. It works the same on both clocks; a wall-clock loop stays d ahead of
// real time afterwards.
func (l *Loop) Advance(d time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.advanceTo(l.elapsed()+max(d, 0), nil)
	l.poke()
}

// RunUntil advances a simulated clock event by event until done returns true or
// limit has passed. It calls done after each event and returns the last result.
// It must not be called on a wall clock.
func (l *Loop) RunUntil(done func() bool, limit time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.Simulated() {
		panic("clock: RunUntil on a wall clock")
	}
	l.runDue()
	if done() {
		return true
	}
	return l.advanceTo(limit.Sub(l.begun), done)
}

// Close stops a wall-clock loop and discards its pending events.
func (l *Loop) Close() {
	if !l.wall {
		return
	}
	select {
	case <-l.stop:
	default:
		close(l.stop)
	}
	<-l.done
}

// advanceTo runs events at their scheduled times until done returns true or
// limit is reached.
func (l *Loop) advanceTo(limit time.Duration, done func() bool) bool {
	l.drain()
	for {
		t := l.next()
		if t == nil || t.at > limit {
			l.moveTo(limit)
			return false
		}
		l.events.remove(0)
		l.moveTo(t.at)
		t.run()
		l.drain()
		if done != nil && done() {
			return true
		}
	}
}

// moveTo advances time to at. It never moves time backward.
func (l *Loop) moveTo(at time.Duration) { l.moved += max(0, at-l.elapsed()) }

// next returns the earliest event, nil if there is none.
func (l *Loop) next() *event {
	if len(l.events) == 0 {
		return nil
	}
	return l.events[0]
}

// runDue runs posted and due events until none remain.
func (l *Loop) runDue() {
	for l.step() {
	}
}

// step runs the posted functions and at most one due event. It reports whether
// anything ran.
func (l *Loop) step() bool {
	posted := l.drain()
	t := l.next()
	if t == nil || t.at > l.elapsed() {
		return posted
	}
	l.events.remove(0)
	t.run()
	return true
}

// drain runs the posted functions and reports whether there were any.
func (l *Loop) drain() bool {
	ran := false
	for l.mail.Load() {
		l.postMu.Lock()
		posted := l.posted
		l.posted = nil
		l.mail.Store(false)
		l.postMu.Unlock()
		ran = true
		for _, f := range posted {
			f()
		}
	}
	return ran
}

func (l *Loop) poke() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// run is the goroutine of a wall-clock loop. It releases the lock between
// events, so that a busy loop does not starve Do.
func (l *Loop) run() {
	defer close(l.done)
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		wait, busy := l.turn()
		select {
		case <-l.stop:
			return
		default:
		}
		if busy || wait < finest && l.spin(wait) {
			continue
		}
		timer.Reset(wait)
		select {
		case <-l.stop:
			return
		case <-l.wake:
		case <-timer.C:
		}
	}
}

// finest is the shortest wait that uses a timer. Timers in an idle process fire
// about a millisecond late, which is several times the latency between two
// nodes.
const finest = 300 * time.Microsecond

// spin busy-waits. A posted function ends the wait. It returns false at once if the
// clock does not move, as under testing/synctest.
func (l *Loop) spin(wait time.Duration) bool {
	for begun := time.Now(); time.Since(begun) < wait; {
		select {
		case <-l.wake:
			return true
		default:
		}
		runtime.Gosched()
		if time.Since(begun) == 0 {
			return false
		}
	}
	return true
}

// turn runs one step and returns how long the loop will be idle unless a
// function is posted.
func (l *Loop) turn() (wait time.Duration, busy bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.step() {
		return 0, true
	}
	if t := l.next(); t != nil {
		return max(t.at-l.elapsed(), 0), false
	}
	return time.Hour, false
}

// Left returns the time until the context's deadline, if it has one.
func Left(ctx context.Context) (time.Duration, bool) {
	deadline, ok := ctx.Deadline()
	return time.Until(deadline), ok
}
