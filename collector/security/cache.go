package security

import (
	"context"
	"errors"
	"sync"
	"time"
)

const (
	// A credential is renewed after renewAt of its lifetime, and at least
	// renewBefore ahead of its expiry. A SASL session ends with its token, and
	// franz-go re-authenticates in the last twentieth of a session, one second
	// before its end at the latest.
	renewAt     = 0.8
	renewBefore = 3 * time.Second
	// localLifetime is for credentials read from a file. It is below renewBefore,
	// so the file is read again for each authentication.
	localLifetime = time.Second

	// The backoff after a source has failed.
	firstSourceWait = time.Second
	longSourceWait  = time.Minute
)

// A credential is a password, a bearer token or a set of AWS keys.
type credential struct {
	keyID   string // AWS access key ID
	secret  string // password, AWS secret access key, or the token inside Google's
	token   string // bearer token or AWS session token
	expires time.Time
}

// A source issues credentials.
type source struct {
	name  string // for errors
	fetch func(ctx context.Context, now time.Time) (credential, error)
}

// A cache shares one credential between all connections and has at most one
// request to its source in flight. It renews in the background, so an outage of
// the source has no effect until the credential expires. A failing source is
// retried with exponential backoff, and immediately when its secrets change.
type cache struct {
	source   source
	settings Settings
	// after is time.AfterFunc, returning the timer's Stop.
	after func(time.Duration, func()) (stop func() bool)

	mu       sync.Mutex
	current  credential
	renew    time.Time
	inFlight chan struct{} // closed when the request ends; nil without one
	failures int
	err      error     // of the last request
	retry    time.Time // end of the backoff
	failed   revision  // of the secrets with which the last request was made
	stop     func() bool
	closed   bool
}

func newCache(from source, settings Settings) *cache {
	return &cache{source: from, settings: settings, after: func(d time.Duration, f func()) func() bool { return time.AfterFunc(d, f).Stop }}
}

// get returns a valid credential. It waits for the source only if the cached one
// has expired or is about to.
func (c *cache) get(ctx context.Context) (credential, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.settings.Now()
	if !now.Before(c.renew) && (c.err == nil || !now.Before(c.retry) || c.settings.Login.revision() != c.failed) {
		c.startRequest()
	}
	if done := c.inFlight; done != nil && c.current.expires.Sub(now) <= renewBefore {
		c.mu.Unlock()
		select {
		case <-done:
		case <-ctx.Done():
		}
		c.mu.Lock()
	}
	switch {
	case c.settings.Now().Before(c.current.expires):
		return c.current, nil
	case errors.Is(ctx.Err(), context.Canceled):
		return credential{}, ctx.Err()
	case ctx.Err() != nil:
		return credential{}, authError(ctx.Err(), "%s did not respond in time", c.source.name)
	case c.err != nil:
		return credential{}, c.err
	}
	return c.current, nil // just fetched, and invalidated by another connection
}

// startRequest must be called with c.mu held.
func (c *cache) startRequest() {
	if c.inFlight == nil {
		c.inFlight = make(chan struct{})
		go c.request()
	}
}

func (c *cache) request() {
	ctx, cancel := context.WithTimeout(context.Background(), c.settings.ConnectTimeout)
	defer cancel()
	used, start := c.settings.Login.revision(), c.settings.Now()
	fresh, err := c.source.fetch(ctx, start)
	lifetime := fresh.expires.Sub(start)
	if err == nil && lifetime <= 0 {
		err = authError(nil, "the credentials from %s have expired; renew them, or check the clock", c.source.name)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	defer close(c.inFlight)
	c.inFlight, c.err = nil, err
	if err != nil {
		c.failures++
		c.failed, c.retry = used, c.settings.Now().Add(wait(c.failures, firstSourceWait, longSourceWait))
		c.schedule(c.retry)
		return
	}
	c.current, c.failures = fresh, 0
	c.renew = start.Add(min(time.Duration(float64(lifetime)*renewAt), lifetime-renewBefore))
	c.schedule(c.renew)
}

// schedule sets the time of the next background request. Once the credential has
// expired, only connections trigger requests.
func (c *cache) schedule(at time.Time) {
	if c.stop != nil {
		c.stop()
	}
	if now := c.settings.Now(); !c.closed && now.Before(at) && at.Before(c.current.expires) {
		c.stop = c.after(max(at.Sub(now), firstSourceWait), c.refresh)
	}
}

func (c *cache) refresh() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.closed {
		c.startRequest()
	}
}

// invalidate makes the next get fetch a new credential.
func (c *cache) invalidate() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.renew, c.current.expires = time.Time{}, time.Time{}
}

// last returns the latest credential, valid or not.
func (c *cache) last() credential {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.current
}

// close stops background renewal.
func (c *cache) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	c.schedule(time.Time{})
}
