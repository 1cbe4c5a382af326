package evidence

import (
	"context"
	"time"

	"github.com/lso-exporter/lso-exporter/recovery/logread"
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

// WindowSince selects the transactions that have ended since a time, and that can have lost a marker.
func WindowSince(ctx context.Context, log *logread.Partition, since time.Time) (Window, error) {
	w, err := windowAfter(ctx, log, since.UnixMilli())
	if err != nil || w.Empty() {
		return w, err
	}
	start, err := startOfCommitted(ctx, log, w.MarkedFrom, since)
	w.From = min(w.From, start)
	return w, err
}

// Window selects the transactions of a trace in another partition.
func (t Trace) Window(ctx context.Context, log *logread.Partition) (Window, error) {
	w, err := WindowSince(ctx, log, time.UnixMilli(t.beganMs))
	w.UntilMs = t.untilMs()
	return w, err
}

// untilMs returns the value of Window.UntilMs for a trace.
func (t Trace) untilMs() int64 {
	if t.endedMs == 0 {
		return 0
	}
	return t.endedMs + maxSkewMs
}

// windowAfter selects the log from a time on, and the aborted and open transactions that reach into it.
// A marker has a broker's timestamp, so no marker of that period precedes the window, whatever the
// producers' timestamps are. Losing a marker takes a leader change, so the window ends where the
// current leader epoch begins.
func windowAfter(ctx context.Context, log *logread.Partition, ms int64) (Window, error) {
	if log.LeaderEpoch() == 0 {
		return Window{}, nil
	}
	first, err := log.OffsetAt(ctx, ms-maxSkewMs)
	if idle := min(first, log.LastStable) >= log.HighWatermark && first > log.LogStart; err != nil || idle {
		return Window{}, err
	}
	w, err := WindowOver(ctx, log, first, log.HighWatermark-1)
	if err != nil {
		return Window{}, err
	}
	deleted, err := log.DeletedFrom(ctx, first) // nothing dates those records, so they can be from the period
	w.From = min(w.From, deleted)
	w.gapsFrom, w.LeaderEpoch = w.From, log.LeaderEpoch()
	return w, err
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
