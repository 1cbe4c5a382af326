package monitor

import (
	"time"

	"github.com/rs/zerolog"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
)

// overflowLogEvery repeats the warning, so that it is near the end of the log when the target is down.
const overflowLogEvery = 5 * time.Minute

// overflowLog warns of scrapes that exceed sample_limit. No metric can, because Prometheus rejects them.
type overflowLog struct{ logged time.Time }

func (l *overflowLog) observe(logger zerolog.Logger, view *lag.View, e *metrics.Exposition) {
	samples, limit := e.EssentialSamples()
	if samples <= limit || view.Ended.Sub(l.logged) < overflowLogEvery {
		return
	}
	l.logged = view.Ended
	logger.Warn().Int("samples", samples).Int("limit", limit).
		Msg("alerts and totals alone exceed sample_limit, or a cluster's share of it; they are served, but Prometheus may reject the scrape; " +
			"raise sample_limit here and in Prometheus, or use filters or shards")
}
