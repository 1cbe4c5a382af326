package simbroker

import (
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// operationTimeout limits a start or controlled shutdown, on the cluster's clock.
const operationTimeout = time.Minute

// State returns the state of a broker's process, or zero for an unknown broker.
func (c *Cluster) State(id kafka.BrokerID) State {
	var s State
	c.loop.Do(func() {
		if b := c.broker(id); b != nil {
			s = b.State
		}
	})
	return s
}

// Fenced reports whether the controller has fenced a broker. An unknown broker counts
// as fenced.
func (c *Cluster) Fenced(id kafka.BrokerID) bool {
	fenced := true
	c.loop.Do(func() {
		if b, ok := c.shared.Controller.Image().Broker(id); ok {
			fenced = b.Fenced
		}
	})
	return fenced
}

// Describe returns a broker's address, the name of its state, and whether it is
// fenced.
func (c *Cluster) Describe(id kafka.BrokerID) (address, state string, fenced bool) {
	return c.Addr(id), c.State(id).String(), c.Fenced(id)
}

// Pause suspends a broker like SIGSTOP. Its sockets accept connections but do not
// respond, and its timers do not fire. The controller fences it after its session
// timeout.
func (c *Cluster) Pause(id kafka.BrokerID) error {
	return c.act("pause", id, func(b *broker) {
		b.Host.Pause()
		b.State = Paused
	}, Running)
}

// Resume continues a paused broker. The broker then processes what it received during
// the pause.
func (c *Cluster) Resume(id kafka.BrokerID) error {
	return c.act("resume", id, func(b *broker) {
		b.State = Running
		b.Host.Resume()
	}, Paused)
}

// Kill terminates a broker like SIGKILL. Its connections are reset and its in-memory
// state is lost. Its logs survive.
func (c *Cluster) Kill(id kafka.BrokerID) error {
	return c.act("kill", id, func(b *broker) { b.End(Killed) }, Running, Paused)
}

// Start restarts a killed or stopped broker and waits until it is unfenced and
// listening. A simulated clock advances during the wait.
func (c *Cluster) Start(id kafka.BrokerID) error {
	var starting *broker
	err := c.act("start", id, func(b *broker) { starting = b }, Killed, Stopped)
	if err != nil {
		return err
	}
	return c.boot(starting)
}

// BeginStart is like Start but does not wait.
func (c *Cluster) BeginStart(id kafka.BrokerID) error {
	return c.act("start", id, func(b *broker) { b.Boot(func() {}) }, Killed, Stopped)
}

// Stop performs a controlled shutdown. Leadership moves to other brokers first.
func (c *Cluster) Stop(id kafka.BrokerID) error {
	var stopping *broker
	if err := c.act("stop", id, func(b *broker) { stopping = b }, Running); err != nil {
		return err
	}
	return c.await(fmt.Sprintf("stop broker %d", id), stopping.Stop)
}

// BeginStop is like Stop but does not wait. The broker stays Running until the
// shutdown completes.
func (c *Cluster) BeginStop(id kafka.BrokerID) error {
	return c.act("stop", id, func(b *broker) { b.Stop(func() {}) }, Running)
}

// boot starts brokers and waits until all are unfenced.
func (c *Cluster) boot(brokers ...*broker) error {
	err := c.await("start", func(done func()) {
		left := len(brokers)
		for _, b := range brokers {
			b.Boot(func() {
				left--
				if left == 0 {
					done()
				}
			})
		}
	})
	for _, b := range brokers {
		if err == nil {
			err = b.StartErr
		}
	}
	return err
}

// act runs an operation on a broker if the broker is in one of the given states.
func (c *Cluster) act(what string, id kafka.BrokerID, do func(*broker), states ...State) error {
	err := ErrClosed
	c.loop.Do(func() {
		if c.isClosed() {
			return
		}
		b := c.broker(id)
		if b == nil {
			err = fmt.Errorf("%s broker %d: %w", what, id, ErrUnknownBroker)
			return
		}
		if slices.Contains(states, b.State) {
			do(b)
			c.cfg.logf("broker %d: %s", id, what)
			err = nil
			return
		}
		err = fmt.Errorf("%s broker %d: broker is %s: %w", what, id, b.State, ErrState)
	})
	return err
}

// await runs begin and waits until it calls done. It works on both clocks.
func (c *Cluster) await(what string, begin func(done func())) error {
	finished := make(chan struct{})
	isDone := false
	var limit time.Time
	c.loop.Do(func() {
		limit = c.loop.Now().Add(operationTimeout)
		begin(func() {
			if !isDone {
				isDone = true
				close(finished)
			}
		})
	})
	if c.loop.Simulated() {
		if !c.loop.RunUntil(func() bool { return isDone }, limit) {
			return fmt.Errorf("%s: %w", what, ErrTimeout)
		}
		return nil
	}
	late := make(chan struct{})
	var timer *clock.Timer
	c.loop.Do(func() { timer = c.loop.After(operationTimeout, func() { close(late) }) })
	defer c.loop.Do(func() { timer.Stop() })
	select {
	case <-finished:
		return nil
	case <-late:
		return fmt.Errorf("%s: %w", what, ErrTimeout)
	case <-c.closed:
		return fmt.Errorf("%s: %w", what, ErrClosed)
	}
}
