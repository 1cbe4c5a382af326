//go:build linux

package frameworks

import (
	"context"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// traceInterval is the default sweep interval.
const traceInterval = 10 * time.Second

// repeat calls a function at an interval until the test ends.
func (s *site) repeat(interval time.Duration, step func(context.Context)) {
	var running sync.WaitGroup
	s.t.Cleanup(running.Wait)
	running.Go(func() {
		for ticks := time.Tick(interval); ; {
			step(s.t.Context())
			select {
			case <-ticks:
			case <-s.t.Context().Done():
				return
			}
		}
	})
}

// record writes the offsets of groups on a topic to the files GROUP.trace, which package
// alertoracle replays. A line has the second, the number of members, and the committed offset
// and high watermark of each partition. A poll that fails leaves no line.
func (s *site) record(topic string, groups ...string) {
	admin, start := kadm.NewClient(s.client()), time.Now()
	for _, group := range groups {
		file, err := os.Create(s.path(group + ".trace"))
		s.must(err)
		s.t.Cleanup(func() { s.must(file.Close()) })
		s.repeat(traceInterval, func(ctx context.Context) {
			ctx, cancel := context.WithTimeout(ctx, traceInterval/2)
			defer cancel()
			second := time.Since(start).Round(traceInterval).Seconds()
			lags, err := admin.Lag(ctx, group)
			if err != nil || lags.Error() != nil || len(lags[group].Lag[topic]) == 0 {
				return
			}
			line := fmt.Sprint(second, len(lags[group].Members))
			for _, p := range lags[group].Lag.Sorted() {
				if p.Err != nil {
					return
				}
				line += fmt.Sprint(" ", p.Commit.At, p.End.Offset)
			}
			fmt.Fprintln(file, line)
		})
	}
}
