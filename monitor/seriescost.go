package monitor

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
)

const (
	// manySeries is the saving that is worth a message. It costs Prometheus about 200 MiB.
	manySeries = 50_000
	// countEvery limits the counts, each of which costs about as much as a scrape.
	countEvery = 10 * time.Minute
)

// seriesCost tells the operator when granularity compact would save many series.
// Prometheus pays for them, so nothing else shows the cost.
type seriesCost struct {
	counted time.Time
	text    atomic.Pointer[string]
	logged  bool
}

// observe counts the series of a published view from time to time.
func (c *seriesCost) observe(logger zerolog.Logger, view *lag.View, e *metrics.Exposition) {
	if view.Failure != "" || view.Coverage.Scoped || e.Granularity() == metrics.Compact || view.Ended.Sub(c.counted) < countEvery {
		return
	}
	c.counted = view.Ended
	now, compact := e.Series(e.Granularity()), e.Series(metrics.Compact)
	if now-compact < manySeries {
		c.text.Store(nil)
		return
	}
	text := fmt.Sprintf("this exporter has %d series so far; with --granularity=compact it would have %d, and raise the same alerts", now, compact)
	c.text.Store(&text)
	if !c.logged {
		c.logged = true
		logger.Info().Msg(text)
	}
}

// advice returns the source of the status page's note under a configuration.
func (c *seriesCost) advice(in config.Config) func() string {
	return func() string {
		if text := c.text.Load(); text != nil && in.Granularity != config.GranularityCompact {
			return *text
		}
		return ""
	}
}
