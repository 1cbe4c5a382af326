package evidence

import (
	"context"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
)

// This file finds windows without the offsets that an exporter saw before an outage.

// WindowAt selects the transaction that starts at an offset.
func WindowAt(start int64) Window {
	return Window{From: start, Until: start + 1, Starts: []int64{start}}
}

// WindowOver selects the transactions that overlap a range of offsets, including both ends. An aborted
// one is read from its start, because that offset identifies it in intents and proofs.
func WindowOver(ctx context.Context, log *logread.Partition, first, last int64) (Window, error) {
	from, err := log.AbortedFrom(ctx, first)
	return Window{From: from, Until: last + 1, MarkedFrom: first}, err
}

// WindowSince selects the transactions that can have lost a marker since a time.
func WindowSince(ctx context.Context, log *logread.Partition, since time.Time) (Window, error) {
	w, last, err := windowAfter(ctx, log, since.UnixMilli())
	if err != nil || last == nil || w.Empty() {
		return w, err
	}
	earlier, _, err := windowAfter(ctx, log, last.MaxTimestamp-longestTransaction.Milliseconds())
	w.From = min(w.From, max(earlier.From, log.LogStart))
	return w, err
}

// Window selects the transactions of a trace in another partition.
func (t Trace) Window(ctx context.Context, log *logread.Partition) (Window, error) {
	w, _, err := windowAfter(ctx, log, t.beganMs)
	if t.endedMs > 0 {
		w.UntilMs = t.endedMs + maxSkewMs
	}
	return w, err
}

// windowAfter selects what follows the last marker before a time, and returns that marker or nil.
// Losing a marker takes a leader change, so the window ends where the current leader epoch begins.
func windowAfter(ctx context.Context, log *logread.Partition, ms int64) (w Window, last *logread.Batch, err error) {
	if log.LeaderEpoch() == 0 {
		return Window{}, nil, nil
	}
	last, err = log.MarkerBefore(ctx, ms-maxSkewMs)
	if err != nil {
		return Window{}, nil, err
	}
	first := int64(0)
	if last != nil {
		first = last.FirstOffset + 1
	}
	w, err = WindowOver(ctx, log, first, log.HighWatermark-1)
	w.LeaderEpoch = log.LeaderEpoch()
	return w, last, err
}

// Empty reports whether the window selects nothing.
func (w Window) Empty() bool { return w.From >= w.Until }

// Start returns the first offset on which a scan of the window decides.
func (w Window) Start() int64 {
	if len(w.begun) > 0 {
		return w.begun[0].Key().StartOffset
	}
	return w.From
}
