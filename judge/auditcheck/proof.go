package auditcheck

import (
	"cmp"
	"strconv"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// recommendedProofRetention lets a hang that begins on a Friday be repaired on Monday.
const recommendedProofRetention = 72 * time.Hour

// proofRetention checks how long __transaction_state is certain to keep a transaction's records.
// The segment settings guarantee nothing, because a segment can roll right after a hang.
func proofRetention(t *lag.AuditedTopic) lag.Check {
	if t == nil {
		return notChecked(lag.ProofRetention, lag.GapNotListed)
	}
	compaction, known := t.Compaction.Get()
	if !known {
		return notChecked(lag.ProofRetention, cmp.Or(t.ConfigGap, lag.GapAPIMissing))
	}
	c := lag.Check{Name: lag.ProofRetention, Value: strconv.FormatInt(compaction.MinLag.Milliseconds(), 10)}
	return decide(c, compaction.MinLag < recommendedProofRetention)
}
