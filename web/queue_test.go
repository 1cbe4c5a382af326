package web

import (
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
)

// queued serves a handler through a queue.
func queued(q *queue, handler http.HandlerFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { q.serve(w, r, handler) })
}

// noise responds with bytes that do not compress.
func noise(size int64) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { io.CopyN(w, rand.NewChaCha8([32]byte{}), size) }
}

func wantBusy(t *testing.T, h http.Handler, reason string) {
	t.Helper()
	got := get(h, http.MethodGet, "/")
	if got.Code != http.StatusServiceUnavailable || got.Header().Get("Retry-After") == "" || !strings.Contains(got.Body.String(), reason) {
		t.Errorf("got the status %d, the headers %v and %.100q", got.Code, got.Header(), got.Body)
	}
}

func TestQueueRefusesAfterTheLongestWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := queued(newQueue(), func(http.ResponseWriter, *http.Request) { <-t.Context().Done() })
		go get(h, http.MethodGet, "/")
		synctest.Wait()
		wantBusy(t, h, "busy with other requests")
	})
}

func TestQueueLimitsUnsentResponses(t *testing.T) {
	q := newQueue()
	t.Run("while a client is stuck", func(t *testing.T) {
		large := queued(q, noise(maxUnsent/2))
		getAndStall(t, large, 1, "/")
		wantBusy(t, large, "clients that read slowly")
		if got := get(queued(q, noise(1000)), http.MethodGet, "/"); got.Code != http.StatusOK {
			t.Errorf("a small response got the status %d", got.Code)
		}
	})
	if got := get(queued(q, noise(maxUnsent+1)), http.MethodGet, "/"); got.Body.Len() != maxUnsent+1 {
		t.Errorf("the only client got the status %d and %d bytes", got.Code, got.Body.Len())
	}
}
