package security

import (
	"errors"
	"fmt"
	"sync"
	"time"
)

// gate applies exponential backoff to addresses at which TLS or authentication failed.
type gate struct {
	now func() time.Time

	mu     sync.Mutex
	closed map[string]*closure // by address
}

// closure is the failure state of one address.
type closure struct {
	failures    int
	since       time.Time
	until       time.Time
	raw         error // as reported by franz-go
	err         *Error
	credentials revision // that failed
}

// settle is how long transient failures are tolerated.
const settle = 5 * time.Second

// ErrHeld matches the errors of connections that were not attempted.
var ErrHeld = errors.New("not tried again yet")

// check returns an error while the address is in backoff.
func (g *gate) check(address string, credentials func() revision) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	c := g.closed[address]
	if c == nil || !g.now().Before(c.until) || credentials() != c.credentials {
		return nil
	}
	return &Error{
		Kind: c.err.Kind, Cause: ErrHeld,
		Text: fmt.Sprintf("%s (tried %s; again in %s, or when the files or secrets change)", c.err.Text, times(c.failures), c.until.Sub(g.now()).Round(time.Second)),
	}
}

func times(n int) string {
	if n == 1 {
		return "once"
	}
	return fmt.Sprintf("%d times", n)
}

// failed records a failure and starts a backoff. Without hold it keeps only the
// explanation.
func (g *gate) failed(address string, raw error, err *Error, credentials revision, hold bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	c := g.closed[address]
	if c == nil || c.credentials != credentials {
		c = &closure{credentials: credentials, since: g.now()}
		g.closed[address] = c
	}
	c.raw, c.err = raw, err
	c.until = g.now()
	if hold && (!err.transient || c.until.Sub(c.since) >= settle) {
		c.failures++
		c.until = c.until.Add(wait(c.failures, firstWait, longWait))
	}
}

// succeeded ends the backoff of an address.
func (g *gate) succeeded(address string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.closed, address)
}

// explanation returns the recorded explanation of a connection error, or nil.
func (g *gate) explanation(address string, err error) *Error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if c := g.closed[address]; c != nil && c.raw != nil && errors.Is(err, c.raw) {
		return c.err
	}
	return nil
}

// The backoff for a broker.
const (
	firstWait = 10 * time.Second
	longWait  = 5 * time.Minute
)

// wait returns the backoff after consecutive failures.
func wait(failures int, first, most time.Duration) time.Duration {
	for range failures - 1 {
		first *= 2
		if first >= most {
			return most
		}
	}
	return first
}
