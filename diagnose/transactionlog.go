package diagnose

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/denial"
	"github.com/lso-exporter/lso-exporter/lag"
)

// onlyInLog is what only the txnlog collector sees.
const onlyInLog = "single timeouts, quick aborts and fencing"

var (
	logDisabled     = omission{"disabled", onlyInLog + " are not read; they show only in a running standalone exporter with the txnlog collector (in shard 0, if it has shards)"}
	logAbsent       = omission{"no_transaction_log", onlyInLog + " are not read; " + denial.NoLog}
	logDenied       = omission{string(lag.MissUnauthorized), onlyInLog + " are not read; " + denial.LogDenied}
	logNewlyAllowed = omission{string(lag.MissUnauthorized), "the txnlog collector has had its ACL for only %s, so earlier timeouts, aborts and fencing are unknown; try again in %s"}
	logFiltered     = omission{"filtered", onlyInLog + " are read only for the applications that this exporter has seen write to its topics; set collectors.txnlog to true to cover all"}
)

// checkTransactionLog says what a report on producers or their topics cannot show while the txnlog
// collector is off, denied or without its topic, and until it has read the log for as long as an event lasts.
func (r *reporter) checkTransactionLog() {
	if !r.showsProducers() && (r.Narrowed() || !r.view.HidesTransactionLog()) {
		return
	}
	omit := func(o omission, a ...any) {
		entry := o.of("collector txnlog", a...)
		entry.Harmless = !r.needsTransactionLog()
		r.omit(entry)
	}
	gap := r.judged.LogGap
	switch readFor := r.view.Ended.Sub(gap.Ended); {
	case !r.view.Coverage.TransactionLog:
		omit(logDisabled)
	case r.view.HidesTransactionLog(), r.view.LogAccess == lag.LogAbsent && r.needsTransactionLog():
		omit(logAbsent)
	case gap.State == condition.GapOpen:
		omit(logDenied)
	case gap.State == condition.GapClosed && readFor < condition.EventLasts:
		omit(logNewlyAllowed, text.Span(readFor), text.Span(condition.EventLasts-readFor))
	case slices.ContainsFunc(r.producers(), r.view.LogCoverage.Omits):
		omit(logFiltered)
	}
}

// showsProducers reports whether the selection names producers or their topics.
func (r *reporter) showsProducers() bool {
	return len(r.TransactionalIDs)+len(r.Topics)+len(r.producers()) > 0
}

// needsTransactionLog reports whether the status depends on the txnlog collector. Only that of an
// application's producers does, because their failures block nobody. A single diagnosis never has that history,
// and says so as it does for a transactional ID.
func (r *reporter) needsTransactionLog() bool { return r.Unending && len(r.producers()) > 0 }
