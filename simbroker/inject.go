package simbroker

import (
	"errors"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/fault"
)

// Install activates a fault until remove is called. Faults apply in installation
// order. Install panics if Inject would fail, so that a test cannot pass with an
// ineffective fault.
func (c *Cluster) Install(f Fault) (remove func()) {
	id, err := c.Inject(f)
	if err != nil {
		panic("simbroker: " + err.Error())
	}
	return func() { _ = c.Withdraw(id) } // the fault may already be withdrawn
}

// Inject installs a fault and returns its ID for Withdraw. It fails with
// ErrUnknownBroker, ErrUnknownTransactionalID or a validation error, such as for a
// negative delay. Nothing is installed on failure.
func (c *Cluster) Inject(f Fault) (id int, err error) {
	if err := c.checkFault(f); err != nil {
		return 0, fmt.Errorf("%v: %w", f, err)
	}
	c.loop.Do(func() {
		if forget, ok := f.(ForgetTransactionalID); ok && !c.forget(forget.ID) {
			err = fmt.Errorf("%v: %w: no running coordinator knows it", f, ErrUnknownTransactionalID)
			return
		}
		id = c.shared.Faults.Install(f)
		if _, ok := f.(HoldFetches); ok {
			c.restartFetches()
		}
		c.applyToNodes(f)
		c.cfg.logf("fault %d: %s", id, f)
	})
	return id, err
}

// Withdraw removes an installed fault. It returns ErrUnknownFault for any other ID.
func (c *Cluster) Withdraw(id int) error {
	err := fmt.Errorf("fault %d: %w", id, ErrUnknownFault)
	c.loop.Do(func() {
		removed := c.shared.Faults.Remove(id)
		if removed == nil {
			return
		}
		c.applyToNodes(removed.Fault)
		removed.Release()
		c.cfg.logf("fault %d withdrawn: %s", id, removed.Fault)
		err = nil
	})
	return err
}

// ErrUnknownTransactionalID means that no coordinator knows the transactional ID.
var ErrUnknownTransactionalID = errors.New("no such transactional ID")

// ErrUnknownFault means that no installed fault has the given ID.
var ErrUnknownFault = errors.New("no such fault is installed")

// Injection is an installed fault and its ID.
type Injection struct {
	ID    int
	Fault Fault
}

// Injections returns the installed faults and their IDs, in installation order.
func (c *Cluster) Injections() []Injection {
	var list []Injection
	c.loop.Do(func() {
		for _, i := range c.shared.Faults.Installed() {
			list = append(list, Injection{i.ID, i.Fault})
		}
	})
	return list
}

// Faults returns the installed faults, in installation order.
func (c *Cluster) Faults() []Fault {
	var list []Fault
	for _, i := range c.Injections() {
		list = append(list, i.Fault)
	}
	return list
}

// restartFetches makes every follower list its partitions in a new fetch, so that
// HoldFetches can match them.
func (c *Cluster) restartFetches() {
	for _, b := range c.brokers {
		if b.Alive {
			b.Replicas.FetchAnew()
		}
	}
}

// applyToNodes updates the brokers' clock skew or controller connectivity after a
// fault is installed or removed.
func (c *Cluster) applyToNodes(changed Fault) {
	for _, b := range c.brokers {
		switch changed.(type) {
		case SkewClock:
			b.Host.Skew(c.shared.Faults.Skew(b.ID))
		case CutOff:
			b.SetPartitioned(c.shared.Faults.Partitioned(b.ID))
		}
	}
}

// forget deletes a transactional ID from every running coordinator. It reports whether
// any of them knew the ID.
func (c *Cluster) forget(id string) (known bool) {
	for _, b := range c.brokers {
		if b.Alive && b.Txn.Forget(id) {
			known = true
		}
	}
	return known
}

// checkFault validates a fault and verifies that its broker exists.
func (c *Cluster) checkFault(f Fault) error {
	if err := fault.Check(f); err != nil {
		return err
	}
	if id := fault.BrokerOf(f); id != 0 && !slices.Contains(c.Brokers(), id) {
		return fmt.Errorf("broker %d: %w (IDs are 1 to %d)", id, ErrUnknownBroker, c.cfg.Brokers)
	}
	return nil
}
