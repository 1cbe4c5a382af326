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
	c := lag.Check{Name: lag.ProofRetention}
	if t == nil {
		addUnchecked(&c, 1, lag.GapNotListed)
		return decide(c, false)
	}
	compaction, known := t.Compaction.Get()
	if !known {
		addUnchecked(&c, 1, cmp.Or(t.ConfigGap, lag.GapAPIMissing))
		return decide(c, false)
	}
	c.Value = strconv.FormatInt(compaction.MinLag.Milliseconds(), 10)
	return decide(c, compaction.MinLag < recommendedProofRetention)
}
