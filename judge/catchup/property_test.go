package catchup_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

// A workload writes to orders-0 at random, commits for billing, and keeps the true history of both.
type workload struct {
	*site
	random    *rand.Rand
	writers   [2]*kgo.Client
	records   []*record
	committed int64
}

type record struct {
	offset            int64
	writer            *kgo.Client // nil once its transaction has ended, or without one
	aborted           bool
	written, readable time.Time // readable is zero while an open transaction holds the record
}

func (w *workload) step() {
	writer := w.writers[w.random.IntN(len(w.writers))]
	open := false
	for _, r := range w.records {
		open = open || r.writer == writer
	}
	switch n := w.random.IntN(10); {
	case n < 1:
		w.write(w.Client, nil)
	case n < 4:
		if !open {
			w.Must(writer.BeginTransaction())
		}
		w.write(writer, writer)
	case n < 7 && open:
		how := kgo.TransactionEndTry(w.random.IntN(2) == 0)
		w.End(writer, how)
		for _, r := range w.records {
			if r.writer == writer {
				r.writer, r.aborted = nil, how == kgo.TryAbort
			}
		}
	case n >= 7:
		w.consume(1 + w.random.IntN(3))
	}
	for _, r := range w.records {
		if r.writer != nil {
			break
		}
		if r.readable.IsZero() {
			r.readable = time.Now()
		}
	}
}

func (w *workload) write(client, writer *kgo.Client) {
	written, err := client.ProduceSync(w.T.Context(), harness.Record("orders", 0, "v")).First()
	w.Must(err)
	w.records = append(w.records, &record{offset: written.Offset, writer: writer, written: time.Now()})
}

// consume commits the offset after some further records, and never passes a marker.
func (w *workload) consume(n int) {
	for _, r := range w.records {
		if n > 0 && r.offset >= w.committed && !r.readable.IsZero() && !r.aborted {
			w.committed, n = r.offset+1, n-1
		}
	}
	w.Commit("billing", "orders", 0, w.committed)
}

// caughtUp is the command's promise. A record of an aborted transaction can hold up the wait only while that is
// open, or behind an open transaction.
func (w *workload) caughtUp(began time.Time, maxLag time.Duration) bool {
	for _, r := range w.records {
		needsNoCommit := r.aborted && !r.readable.IsZero()
		due := !r.written.After(began) || !r.readable.IsZero() && time.Since(r.readable) > maxLag
		if due && !needsNoCommit && r.offset >= w.committed {
			return false
		}
	}
	return true
}

func TestWaitEndsWhenTheGroupHasTrulyCaughtUp(t *testing.T) {
	const (
		maxLag = 25 * time.Second
		// A step follows two seconds after the slack, so the command has time to see each state.
		stepInterval = slack + 2*time.Second
	)
	for seed := range uint64(25) {
		run(t, fmt.Sprint(seed), func(s *site) {
			w := &workload{site: s, random: rand.New(rand.NewPCG(seed, 0)), writers: [2]*kgo.Client{s.Writer("a"), s.Writer("b")}}
			w.consume(0)
			for range 20 {
				w.step()
				time.Sleep(time.Second)
			}
			began, ended := time.Now(), make(chan outcome, 1)
			s.background.Go(func() { ended <- s.wait("--timeout 1h --max-lag " + maxLag.String()) })
			for {
				wasCaughtUp := w.caughtUp(began, maxLag)
				select {
				case o := <-ended:
					if o.Status != caughtUp || !w.caughtUp(began, maxLag) {
						s.T.Errorf("the group has not caught up, or the command has failed: %+v", o.Result)
					}
					return
				case <-time.After(stepInterval):
				}
				if wasCaughtUp && w.caughtUp(began, maxLag) {
					s.T.Fatalf("the group had caught up %v after the start, but the command goes on", time.Since(began)-stepInterval)
				}
				w.step()
			}
		})
	}
}
