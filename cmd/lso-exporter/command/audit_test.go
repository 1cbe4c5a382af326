package command

import (
	"fmt"
	"testing"
	"time"
)

func auditSeries(check, result, value string) page {
	return page{fmt.Sprintf(`kafka_cluster_audit_info{check=%q,result=%q,value=%q}`, check, result, value): 1}
}

func TestAuditSaysHowLongProofSurvives(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		s.configure("__transaction_state", "segment.bytes", "104857600")
		s.command(0, "diagnose", "as soon as its segment rolls: after 7 d", "at 100 MiB (about 4 h", "min.compaction.lag.ms=259200000", "160 MiB per replica")
		s.configure("__transaction_state", "min.compaction.lag.ms", "3600000")
		s.configure("__transaction_state", "max.compaction.lag.ms", "345600000")
		s.command(0, "diagnose", "lasts for 1 h", "after 4 d")
		s.configure("__transaction_state", "min.compaction.lag.ms", "259200000")
		newSite(t, s.cluster).await(has(auditSeries("transaction_proof_retention", "good", "259200000")))
	})
}

func TestAuditNamesUndeclaredGroups(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		s.begin(s.writer("app"), "orders", 0, 2)
		s.commit("careless", "orders", 0, 2)
		s.commit("declared", "orders", 0, 2)
		s.commit("isolated", "orders", 0, 0)
		e := newSite(t, s.cluster, "--groups.read-uncommitted=declared")
		e.await(has(auditSeries("undeclared_read_uncommitted_groups", "weak", "1")))
		e.awaitText("/", "with read_uncommitted: careless (orders)<")
		time.Sleep(time.Minute) // the transaction then blocks for certain, whichever sweep the audit came with
		s.command(1, "diagnose --wait 1s --groups.read-uncommitted=declared", "with read_uncommitted: careless (orders) Risk")
	})
}
