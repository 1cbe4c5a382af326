package condition

import (
	"time"

	"github.com/lso-exporter/lso-exporter/internal/defaults"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
)

// Concern is how likely a transaction is to need an operator. Transactions are open all the time where
// applications use them, so metrics spend series only on transactions of concern. Reports do not
// depend on the concern.
type Concern int

// The concerns, most serious first. Conditions that no transaction causes are always Trouble.
const (
	// Trouble: the transaction alerts now, or will alert if the stall lasts.
	Trouble Concern = iota
	// Unfamiliar: the transaction is slow, but that may be normal for an application that is not known
	// yet.
	Unfamiliar
	// Ordinary: cadence excuses the transaction, or earlier transactions took as long and ended in time.
	Ordinary
)

// Brief is the age below which a transaction is no Trouble, unless it is known to outlive its timeout.
// The age covers checkpoints of one minute, which are common.
// A new exporter cannot date a transaction whose ID is unknown, so its alert can be later by as much.
const Brief = 90 * time.Second

// Remembered is how long the exporter keeps a transaction duration, and so must the rules.
const Remembered = cadence.Remembered

// earliestAlert is the lowest default threshold on the age of a transaction.
var earliestAlert = min(defaults.Thresholds["alerts.group_blocked"], defaults.Thresholds["alerts.pending_commit"], defaults.Thresholds["alerts.stalled"])

// exceedsOwn reports whether an age is above the threshold that the operator has lowered for one of
// some settings. Cadence does not extend such thresholds.
func (p *Policy) exceedsOwn(age time.Duration, settings ...string) bool {
	for _, setting := range settings {
		if limit, lowered := p.Lowered[setting]; lowered && age > limit {
			return true
		}
	}
	return false
}

// precedents holds the two longest stalls of a partition that ended before they could alert,
// longest first. Unlike cadence they need no rhythm and no transactional ID.
type precedents [2]time.Duration

func (p *precedents) add(lasted time.Duration) {
	p[0], p[1] = max(p[0], lasted), max(p[1], min(p[0], lasted))
}

// cover reports whether two stalls were about as long as an age. One could be an accident.
func (p precedents) cover(age time.Duration) bool { return age < cadence.LateAfter(0, p[1]) }
