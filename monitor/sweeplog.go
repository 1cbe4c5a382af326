package monitor

import (
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/lso-exporter/lso-exporter/judge/denial"
	"github.com/lso-exporter/lso-exporter/lag"
)

// sweepLog logs the result of a sweep when it differs from the previous one.
type sweepLog struct {
	logger    zerolog.Logger
	last      string // see sweepState
	scope     scopeLog
	unmatched []lag.Unmatched
	// logWarning is the last warning that Kafka refuses the transaction log.
	logWarning string
}

// maxLoggedErrors limits the collection errors in one log line.
const maxLoggedErrors = 5

// observe logs the next view, if its result has changed.
func (l *sweepLog) observe(view *lag.View) {
	if view.Scope.IsKnown() {
		l.scope.observe(l.logger, view)
	} else {
		l.warnUnmatched(view)
	}
	l.warnOfLog(view)
	state := sweepState(view)
	if state == l.last {
		return
	}
	l.last = state
	switch {
	case view.Failure != "":
		l.logger.Error().Str("reason", view.FailureLine()).Msg(view.FailureTitle())
	case !view.Complete(), denial.Any(view), view.LogBehind(): // the transaction log leaves a view complete
		missed := make([]string, 0, maxLoggedErrors)
		for _, m := range view.Missed[:min(len(view.Missed), maxLoggedErrors)] {
			missed = append(missed, m.String())
		}
		l.logger.Warn().Strs("missed", missed).Int("misses", len(view.Missed)).Msg("sweep incomplete")
	default:
		l.logger.Info().Int("topics", len(view.Topics)).Int("partitions", view.PartitionCount()).Int("groups", len(view.Groups)).
			Stringer("took", view.Ended.Sub(view.Started).Round(time.Millisecond)).Msg("sweep complete")
	}
}

// warnOfLog logs once that Kafka hides or denies the transaction log.
func (l *sweepLog) warnOfLog(view *lag.View) {
	warning := l.logWarning
	switch {
	case view.HidesTransactionLog():
		warning = denial.NoLog
	case view.LogAccess == lag.LogDenied:
		warning = denial.LogDenied
	}
	if warning != l.logWarning {
		l.logWarning = warning
		l.logger.Warn().Msg(warning + "; run lso-exporter diagnose --setup to see which pages are lost")
	}
}

// warnUnmatched logs each filter when it starts to select nothing.
func (l *sweepLog) warnUnmatched(view *lag.View) {
	for _, u := range view.Unmatched {
		if !slices.ContainsFunc(l.unmatched, func(known lag.Unmatched) bool { return known.Selection == u.Selection }) {
			l.logger.Warn().Msg(u.String())
		}
	}
	if view.Complete() || len(view.Unmatched) > 0 {
		l.unmatched = view.Unmatched
	}
}

// sweepState is equal for views that need no new log line. It ignores error counts. It
// distinguishes an unreachable broker from one that rejects the exporter.
func sweepState(view *lag.View) string {
	if view.Failure != "" {
		if slices.ContainsFunc(view.Missed, func(m lag.Miss) bool { return m.Kind == lag.MissTLS || m.Kind == lag.MissAuthentication }) {
			return "failed, refused"
		}
		return "failed"
	}
	missing := make([]string, len(view.Missed))
	for i, m := range view.Missed {
		missing[i] = string(m.Kind) + " " + m.Subject
	}
	slices.Sort(missing)
	return "incomplete: " + strings.Join(missing, ", ")
}
