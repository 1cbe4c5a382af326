package generate

import (
	"fmt"

	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/timeseries"
)

// logRow shows transaction outcomes from the transaction log. It is collapsed, because
// sidecars do not read that log.
func logRow() row {
	const (
		completed = "kafka_transactions_completed_total"
		results   = "cluster, result, application"
	)
	perSecond := func(by, name, known string) string { return sumBy(by, maxBy(known, rate(of(name)))) }
	ended := func(read reading, matchers ...string) string {
		return sumBy("application", maxBy(results, read(of(completed, matchers...))))
	}
	busiest := func(query string) string { return top(graphSeries, "application", query, ended(rangeIncrease)) }
	aborted := func(read reading) string {
		return fmt.Sprintf("(%s or 0 * %[2]s) / (%[2]s > 0)", ended(read, `result!="committed"`), ended(read))
	}
	length := func(q, name string) string {
		const committed = `result="committed"`
		// The maximum counts replicas once. It does not apply to native histograms, whose copies leave a quantile as it is.
		return busiest(quantileOf(q, "application", rate(of(name, committed)), maxBy(results+", le", rate(buckets(name, committed)))))
	}
	off := func(b *timeseries.PanelBuilder) *timeseries.PanelBuilder {
		return b.NoValue("No data: the txnlog collector is off, or no transaction has ended")
	}
	return row{title: "Transaction outcomes (txnlog collector)", closed: true, panels: []cog.Builder[dashboard.Panel]{
		off(stacked(coloured(graph("Transactions completed", "concepts/transaction-statistics.md",
			"Transactions per second, by result. The coordinator aborts those that time out."+needsLog,
			halfWidth, unitPerSec, overRates(perSecond("result", completed, results), "{{result}}")),
			map[string]string{"/^committed$/": good, "/^aborted$/": worrying, "/^timed_out$/": bad}))),
		off(graph("Share of aborts, by application", "concepts/transaction-statistics.md",
			"The fraction of an application's transactions that were aborted or timed out. Top 10."+needsLog,
			halfWidth, unitShare, overRates(top(graphSeries, "application", aborted(rate), aborted(rangeIncrease)), "{{application}}"))).Max(1),
		off(graph("Transaction duration (p99)", "concepts/transaction-statistics.md",
			"From start to completion of committed transactions. A read_committed consumer waits this long for the first record."+needsLog,
			8, unitSeconds, overRates(length("0.99", "kafka_transaction_duration_seconds"), "{{application}}"))),
		off(graph("Commit completion time (p99)", "runbooks/coordinator-completing.md",
			"From the commit decision until all transaction markers are written."+needsLog,
			8, unitSeconds, overRates(length("0.99", "kafka_transaction_completion_seconds"), "{{application}}"))),
		off(graph("Producer initializations", "concepts/transaction-statistics.md",
			"InitProducerId calls per second. A sustained high rate means that producers with the same ID fence each other."+needsLog,
			8, unitPerSec, overRates("topk(10, "+perSecond("application", "kafka_transactional_id_initializations_total", "cluster, application")+")", "{{application}}"))),
	}}
}
