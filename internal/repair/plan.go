package repair

import (
	"errors"
	"fmt"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/logread"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Request is the operator's input.
type Request struct {
	Topic     string
	Partition int32
	// StartOffset restricts the repair to the transaction that starts there.
	StartOffset lag.Optional[int64]
	// Marker is the operator's choice. Empty means the proven outcome.
	Marker logread.Marker
	// ProducerStopped confirms that the producer cannot write during the repair.
	ProducerStopped bool
}

// Plan is a request together with the state found in the cluster.
type Plan struct {
	Request
	// Blocker is nil if there is nothing to repair.
	Blocker  *lag.Blocker
	Evidence lag.Evidence
	// Fenced reports that the coordinator has moved past the epoch of the open
	// records. Any new transaction then raises the partition's epoch, and the
	// leader rejects a marker with the old one.
	Fenced bool

	clusterID  string
	producer   lag.Producer
	start      int64
	lastStable int64
}

// Reasons for refusing a repair.
var (
	ErrNotHanging     = errors.New("only a confirmed hanging or ownerless transaction can be repaired: run lso-exporter diagnose for advice")
	ErrOtherStart     = errors.New("the blocking transaction does not start at --start-offset: repair that one first")
	ErrMerged         = errors.New("committed and aborted transactions have merged, so either marker would be wrong: see docs/guides/repair.md")
	ErrContradiction  = errors.New("the requested marker contradicts the proven outcome")
	ErrUnknownOutcome = errors.New("the outcome is unknown: check the application's log, then pass --commit (exposes the records) or --abort (loses them, even if they were acknowledged)")
	ErrNotFenced      = errors.New("the epoch would not fence a concurrent write: stop the producer, then confirm with --producer-stopped")
)

// Decide returns the marker to write, or the reason for refusing. Blocker must
// not be nil.
func (p *Plan) Decide() (logread.Marker, error) {
	wanted, restricted := p.StartOffset.Get()
	switch {
	case !p.Blocker.Verdict.NeedsRepair():
		return "", ErrNotHanging
	case restricted && wanted != p.start:
		return "", ErrOtherStart
	case p.Evidence.Merged():
		return "", ErrMerged
	case p.Marker == logread.Abort && p.Evidence.Committed, p.Marker == logread.Commit && p.Evidence.Aborted:
		return "", ErrContradiction
	}
	marker := p.Marker
	switch p.Evidence.Outcome() {
	case lag.OutcomeCommitted:
		marker = logread.Commit
	case lag.OutcomeAborted:
		marker = logread.Abort
	}
	switch {
	case marker == "":
		return "", ErrUnknownOutcome
	case !p.Fenced && !p.ProducerStopped:
		return marker, ErrNotFenced
	}
	return marker, nil
}

// Text renders the evidence and, if the marker is known, the steps.
func (p *Plan) Text() string {
	b := p.Blocker
	if b == nil {
		if start, restricted := p.StartOffset.Get(); restricted {
			return fmt.Sprintf("Nothing to repair: no transaction blocks %s-%d at offset %d.\n", p.Topic, p.Partition, start)
		}
		return fmt.Sprintf("Nothing to repair: the LSO of %s-%d is not stalled.\n", p.Topic, p.Partition)
	}
	var out strings.Builder
	fact := func(label, format string, a ...any) {
		fmt.Fprintf(&out, "%-13s%s\n", label+":", fmt.Sprintf(format, a...))
	}
	fact("Partition", "%s-%d, LSO %d", p.Topic, p.Partition, p.lastStable)
	fact("Verdict", "%s", b.Verdict)
	if b.Verdict == lag.Unknown {
		fact("Reason", "%s", b.Reason)
	}
	if b.TransactionalID != "" {
		fact("Transaction", "%q", b.TransactionalID)
	}
	if !b.Verdict.NeedsRepair() {
		return out.String()
	}
	fact("Producer", "%d, epoch %d, open from offset %d", p.producer.ID, p.producer.Epoch, p.start)
	fact("Outcome", "%s", p.Evidence.Outcome())
	for _, f := range p.Evidence.Facts {
		fact("Evidence", "%s", f)
	}
	fact("ACL needed", "Alter on the cluster, or ClusterAction on older brokers")
	if marker, _ := p.Decide(); marker != "" {
		fmt.Fprintf(&out, steps, marker, effects[marker])
	}
	return out.String()
}

const steps = `
Plan:
  1. Save the transaction's records to the backup file.
  2. Check the verdict and the outcome again.
  3. Write the %s marker. %s This cannot be undone.
  4. Verify that the LSO has moved.
`

var effects = map[logread.Marker]string{
	logread.Commit: "read_committed consumers will receive the records.",
	logread.Abort:  "read_committed consumers will never see the records.",
}
