package diagnose

import (
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/denial"
	"github.com/lso-exporter/lso-exporter/lag"
)

// withoutTransactionLog says what a report on producers or their topics cannot show while the txnlog
// collector is off, denied or without its topic, and until it has read the log for as long as an event lasts.
func (r *reporter) withoutTransactionLog() {
	if !r.showsProducers() && (r.Narrowed() || !r.view.HidesTransactionLog()) {
		return
	}
	note := NotChecked{Kind: string(lag.MissUnauthorized), Subject: "collector txnlog", Count: 1, Harmless: !r.needsTransactionLog()}
	gap := r.judged.LogGap
	switch readFor := r.view.Ended.Sub(gap.Ended); {
	case !r.view.Coverage.TransactionLog:
		note.Kind = "disabled"
		note.Sentence = onlyInLog + " are not read; they show only in a running standalone exporter with the txnlog collector (in shard 0, if it has shards)"
	case r.view.HidesTransactionLog(), r.view.LogAccess == lag.LogAbsent && r.needsTransactionLog():
		note.Kind = "no_transaction_log"
		note.Sentence = onlyInLog + " are not read; " + denial.NoLog
	case gap.State == condition.GapOpen:
		note.Sentence = onlyInLog + " are not read; " + denial.LogDenied
	case gap.State == condition.GapClosed && readFor < condition.EventLasts:
		note.Sentence = fmt.Sprintf("the txnlog collector has had its ACL for only %s, so earlier timeouts, aborts and fencing are unknown; try again in %s",
			text.Span(readFor), text.Span(condition.EventLasts-readFor))
	case slices.ContainsFunc(r.Applications, r.view.LogCoverage.Omits):
		note.Kind = "filtered"
		note.Sentence = onlyInLog + " are read only for the applications that this exporter has seen write to its topics; set collectors.txnlog to true to cover all"
	default:
		return
	}
	r.report.NotRead = append(r.report.NotRead, note)
}

// onlyInLog is what only the txnlog collector sees.
const onlyInLog = "single timeouts, quick aborts and fencing"

// showsProducers reports whether the selection names producers or their topics.
func (s Selection) showsProducers() bool { return s.ofProducers() || len(s.Topics) > 0 }

// needsTransactionLog reports whether the status depends on the txnlog collector. Only that of an
// application does, because its failures block nobody.
func (s Selection) needsTransactionLog() bool { return len(s.Applications) > 0 }
