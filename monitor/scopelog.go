package monitor

import (
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	// startupGrace is how long a scope may select nothing without a warning. A sidecar
	// starts before its application, whose image may still have to be pulled.
	startupGrace = 5 * time.Minute
	// maxLoggedWatches limits the entries in one log line.
	maxLoggedWatches = 20
)

// scopeLog logs what a scoped exporter watches whenever that changes.
type scopeLog struct {
	logged     []string  // nil before the first line
	emptySince time.Time // zero while the scope selects something
	warned     bool
}

func (l *scopeLog) observe(logger zerolog.Logger, view *lag.View) {
	lines, idleMember := []string{}, false
	for _, w := range view.Scope.OrZero() {
		lines, idleMember = append(lines, w.String()), idleMember || w.Reason == lag.WatchMember
	}
	if l.logged == nil || !slices.Equal(lines, l.logged) {
		l.logged = lines
		logger.Info().Int("partitions", view.PartitionCount()).Strs("watching", lines[:min(len(lines), maxLoggedWatches)]).Msg("scope changed")
	}
	switch {
	case len(view.Unmatched) == 0 && !view.Complete(): // unknown
	case len(view.Unmatched) == 0 || idleMember:
		l.emptySince, l.warned = time.Time{}, false
	case l.emptySince.IsZero():
		l.emptySince = view.Ended
	case !l.warned && view.Ended.Sub(l.emptySince) >= startupGrace:
		l.warned = true
		for _, u := range view.Unmatched {
			logger.Warn().Msg(u.String())
		}
	}
}
