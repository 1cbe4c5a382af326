package application

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
)

// Moment is a point at which an application can be stopped. It is named after
// the action just completed, such as "committed". Each App documents its
// moments.
type Moment string

// App is an application of this package.
type App interface {
	// live runs the application until its input is exhausted. It calls l.reach at
	// each moment and returns any error from it.
	live(l *Life) error
}

// errStopped is returned at a moment to an application that must stop.
var errStopped = errors.New("stopped")

// errReplaced is a Store's error for an instance that has a successor.
var errReplaced = errors.New("another instance owns the checkpoints")

// Life is one instance of an application. It must be used from one goroutine.
// It must finish or be ended with Crash before it is discarded.
type Life struct {
	// Counts records the instance's progress.
	Counts Counts

	client *client
	next   func() (Moment, bool)
	stop   func()
	reach  func(Moment) error
	ended  bool
	err    error
}

// Start creates an instance, which does nothing until Until or Finish is
// called.
func Start(cluster Cluster, app App) *Life {
	l := &Life{client: &client{cluster: cluster}}
	l.next, l.stop = iter.Pull(func(yield func(Moment) bool) {
		l.reach = func(m Moment) error {
			if !yield(m) {
				return errStopped
			}
			return nil
		}
		if err := app.live(l); !errors.Is(err, errStopped) {
			l.err = err
		}
		if Fenced(l.err) {
			l.Counts.Fenced++
		}
		l.ended = true
	})
	return l
}

// Until runs the instance until it has reached moment m another n times; n must
// be at least 1. reached is false if the instance ended first. The error is the
// one that ended the instance (see Fenced), or a failure to use the cluster.
func (l *Life) Until(ctx context.Context, m Moment, n int) (reached bool, err error) {
	l.client.ctx = ctx
	for {
		at, more := l.next()
		if !more {
			return false, l.err
		}
		if at == m {
			n--
			if n <= 0 {
				return true, nil
			}
		}
	}
}

// Finish runs the instance to completion. It returns the same errors as Until.
func (l *Life) Finish(ctx context.Context) error {
	_, err := l.Until(ctx, "", 1)
	return err
}

// Crash ends the instance immediately, like SIGKILL: it sends no more requests.
// It may be called after the instance has ended.
func (l *Life) Crash() { l.stop() }

// Run runs an application to completion.
func Run(ctx context.Context, cluster Cluster, app App) (Counts, error) {
	l := Start(cluster, app)
	err := l.Finish(ctx)
	return l.Counts, err
}

// Fenced reports whether an error means that another instance has taken over
// the transactional ID, the group membership or the checkpoints.
func Fenced(err error) bool {
	fatal := []error{kerr.InvalidProducerEpoch, kerr.ProducerFenced, kerr.FencedInstanceID, kerr.UnknownMemberID, kerr.IllegalGeneration, errReplaced}
	return slices.ContainsFunc(fatal, func(target error) bool { return errors.Is(err, target) })
}

// Counts holds an instance's activity counters.
type Counts struct {
	Started   int // producers initialized, if there is more than one
	Handled   int // records whose side effect was applied
	Skipped   int // records that had been handled before
	Written   int // records that were acknowledged
	Committed int // transactions
	Aborted   int // transactions that the instance aborted
	Fenced    int // times fenced by another instance
}

// String lists the nonzero counts, as in "9 written, 3 committed", or returns
// "nothing".
func (c Counts) String() string {
	var words []string
	for _, count := range []struct {
		n    int
		what string
	}{
		{c.Started, "started"}, {c.Handled, "handled"}, {c.Skipped, "skipped"}, {c.Written, "written"},
		{c.Committed, "committed"}, {c.Aborted, "aborted"}, {c.Fenced, "fenced"},
	} {
		if count.n > 0 {
			words = append(words, fmt.Sprintf("%d %s", count.n, count.what))
		}
	}
	if len(words) == 0 {
		return "nothing"
	}
	return strings.Join(words, ", ")
}
