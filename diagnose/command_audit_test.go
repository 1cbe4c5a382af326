package diagnose_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

func auditSeries(check, result, value string) harness.Samples {
	return harness.Samples{fmt.Sprintf(`kafka_cluster_audit_info{check=%q,result=%q,value=%q}`, check, result, value): 1}
}

func TestAuditSaysHowLongProofSurvives(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		s.Configure("__transaction_state", "segment.bytes", "104857600")
		s.Command(0, "diagnose", "as soon as its segment rolls: after 7 d", "at 100 MiB (about 4 h", "min.compaction.lag.ms=259200000", "160 MiB per replica")
		s.Configure("__transaction_state", "min.compaction.lag.ms", "3600000")
		s.Configure("__transaction_state", "max.compaction.lag.ms", "345600000")
		s.Command(0, "diagnose", "lasts for 1 h", "after 4 d")
		s.Configure("__transaction_state", "min.compaction.lag.ms", "259200000")
		harness.NewSite(t, s.Cluster).Await(harness.Has(auditSeries("transaction_proof_retention", "good", "259200000")))
	})
}

func TestAuditNamesUndeclaredGroups(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		s.Begin(s.Writer("app"), "orders", 0, 2)
		s.Commit("careless", "orders", 0, 2)
		s.Commit("declared", "orders", 0, 2)
		s.Commit("isolated", "orders", 0, 0)
		e := harness.NewSite(t, s.Cluster, "--groups.read-uncommitted=declared")
		e.Await(harness.Has(auditSeries("undeclared_read_uncommitted_groups", "weak", "1")))
		e.AwaitText("/", "with read_uncommitted: careless (orders)<")
		time.Sleep(time.Minute) // the transaction then blocks for certain, whichever sweep the audit came with
		s.Command(1, "diagnose --wait 1s --groups.read-uncommitted=declared", "with read_uncommitted: careless (orders) Risk")
	})
}
