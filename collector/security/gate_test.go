package security

import (
	"crypto/sha256"
	"errors"
	"strings"
	"testing"
	"time"
)

// manualClock moves only when a test advances it.
type manualClock struct{ at time.Time }

func (h *manualClock) now() time.Time          { return h.at }
func (h *manualClock) advance(d time.Duration) { h.at = h.at.Add(d) }

func newManualClock() *manualClock {
	return &manualClock{at: time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)}
}

func TestWaits(t *testing.T) {
	for failures, want := range map[int]time.Duration{
		1: 10 * time.Second, 2: 20 * time.Second, 5: 160 * time.Second, 6: 5 * time.Minute, 1000: 5 * time.Minute,
	} {
		if got := wait(failures, firstWait, longWait); got != want {
			t.Errorf("after %d failures %s, want %s", failures, got, want)
		}
	}
}

// An address that rejects authentication gets a growing backoff. Other
// addresses are unaffected.
func TestGate(t *testing.T) {
	h := newManualClock()
	g := gate{now: h.now, closed: make(map[string]*closure)}
	credentials := sha256.Sum256([]byte("old"))
	present := func() [sha256.Size]byte { return credentials }
	open := func(address string) bool { return g.check(address, present) == nil }
	refused := errors.New("refused")
	fail := func() { g.failed("a:1", refused, authError(refused, "a:1 refused the login"), credentials, true) }

	if !open("a:1") {
		t.Fatal("closed before anything has failed")
	}
	for _, wait := range []time.Duration{10 * time.Second, 20 * time.Second, 40 * time.Second} {
		fail()
		if open("a:1") || !open("b:1") {
			t.Errorf("a:1 open %t, b:1 open %t", open("a:1"), open("b:1"))
		}
		h.advance(wait - time.Millisecond)
		if open("a:1") {
			t.Errorf("open before %s", wait)
		}
		h.advance(time.Millisecond)
		if !open("a:1") {
			t.Errorf("closed after %s", wait)
		}
	}
	fail()
	h.advance(30 * time.Second)
	err := g.check("a:1", present)
	var explained *Error
	if !errors.As(err, &explained) || explained.Kind != KindAuthentication || !errors.Is(err, ErrHeld) ||
		explained.Text != "a:1 refused the login (tried 4 times; again in 50s, or when the files or secrets change)" {
		t.Errorf("held back with %v", err)
	}
	credentials = sha256.Sum256([]byte("new"))
	if !open("a:1") {
		t.Error("closed for credentials that were not tried")
	}
	fail()
	h.advance(10 * time.Second)
	if !open("a:1") {
		t.Error("new credentials wait for the failures of the old ones")
	}
	fail()
	g.succeeded("a:1")
	if !open("a:1") {
		t.Error("closed after authentication")
	}
}

// A KDC that does not respond may be restarting. Backoff starts only
// if this continues for a while.
func TestGateToleratesBriefFailures(t *testing.T) {
	h := newManualClock()
	g := gate{now: h.now, closed: make(map[string]*closure)}
	present := func() [sha256.Size]byte { return [sha256.Size]byte{} }
	raw := errors.New("timeout")
	fail := func() { g.failed("a:1", raw, transient(authError(raw, "the KDC did not respond")), present(), true) }
	for range 5 {
		fail()
		if err := g.check("a:1", present); err != nil {
			t.Errorf("held back after %s: %v", h.at.Sub(newManualClock().at), err)
		}
		h.advance(time.Second)
	}
	fail()
	if err := g.check("a:1", present); err == nil || !strings.HasSuffix(err.Error(), "(tried once; again in 10s, or when the files or secrets change)") {
		t.Errorf("after 5 s: %v", err)
	}
	g.succeeded("a:1")
	fail()
	if err := g.check("a:1", present); err != nil {
		t.Errorf("held back after a connection in between: %v", err)
	}
}

// Plaintext connections have no backoff, and errors reported by franz-go are
// explained.
func TestGateInPlaintext(t *testing.T) {
	h := newManualClock()
	g := gate{now: h.now, closed: make(map[string]*closure)}
	raw := errors.New("EOF")
	g.failed("a:1", raw, tlsError(raw, "this port may speak TLS"), [sha256.Size]byte{}, false)
	if err := g.check("a:1", func() [sha256.Size]byte { return [sha256.Size]byte{} }); err != nil {
		t.Errorf("held back: %v", err)
	}
	if got := g.explanation("a:1", raw); got == nil || !strings.Contains(got.Text, "TLS") {
		t.Errorf("explained by %v", got)
	}
	if got := g.explanation("a:1", errors.New("EOF")); got != nil {
		t.Errorf("another error is explained by %v", got)
	}
}
