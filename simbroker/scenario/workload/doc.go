// Package workload provides small applications that generate realistic Kafka load:
// producers, consumers, an exactly-once pipeline, an application that aborts half its
// transactions, and open or hanging transactions. The demo and tests use them.
//
// They are ordinary franz-go programs. They need only bootstrap addresses and work
// with both the simulator and a real Kafka. Each runs until its context is done and
// survives broker restarts. Their record counts are not deterministic; use a scenario
// for exact numbers.
package workload

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// App is an application that runs until ctx is done, which is not an error.
type App interface {
	Run(ctx context.Context) error
}

// retryAfter is an application's backoff while the cluster is unresponsive.
const retryAfter = 500 * time.Millisecond

// run calls work repeatedly with a dedicated client until ctx is done. Errors
// are expected when brokers restart, so run then starts over with a new client.
func run(ctx context.Context, opts []kgo.Opt, work func(context.Context, *kgo.Client) error) error {
	for ctx.Err() == nil {
		cl, err := kgo.NewClient(opts...)
		if err != nil {
			return fmt.Errorf("create a client: %w", err)
		}
		err = work(ctx, cl)
		cl.CloseAllowingRebalance()
		if err != nil {
			pause(ctx, retryAfter)
		}
	}
	return nil
}

// pause waits for d, or until ctx is done; it reports whether d is over.
func pause(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-t.C:
		return true
	}
}

// fetchError returns the first error of a poll that warrants a restart.
func fetchError(fetches kgo.Fetches) error {
	if err := fetches.Err0(); err != nil && !errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	return nil
}
