package evidence

import (
	"math/bits"

	"github.com/lso-exporter/lso-exporter/lag"
)

// A fingerprint is a hash of what a decision reads and of the truth that it is compared with.
// Most histories leave the same logs as others once their start is removed, so judging each
// fingerprint once makes the model several times cheaper.
type fingerprint uint64

type fingerprints map[fingerprint]struct{}

// add reports whether the fingerprint is new.
func (s fingerprints) add(f fingerprint) bool {
	before := len(s)
	s[f] = struct{}{}
	return len(s) > before
}

func (f fingerprint) with(values ...int64) fingerprint {
	const golden = 0x9e3779b97f4a7c15 // 2^64 divided by the golden ratio, which spreads small values
	for _, v := range values {
		high, low := bits.Mul64(uint64(f)+uint64(v)+golden, golden)
		f = fingerprint(high ^ low)
	}
	return f
}

func bitsOf(flags ...bool) (set int64) {
	for i, on := range flags {
		if on {
			set |= 1 << i
		}
	}
	return set
}

func (f fingerprint) withOutcome(o lag.Outcome) fingerprint {
	return f.with(bitsOf(o == lag.OutcomeCommitted, o == lag.OutcomeAborted))
}

func (f fingerprint) withBatch(b batch) fingerprint {
	return f.with(int64(b.id), int64(b.epoch), int64(b.sequence)).withOutcome(b.marker)
}

func (f fingerprint) withMoment(at moment) fingerprint {
	for _, log := range at.partitions {
		f = f.with(int64(len(log)))
		for _, b := range log {
			f = f.withBatch(b).with(b.tick, int64(b.leader), int64(b.coordinator))
		}
	}
	return f.with(int64(at.log))
}

// timed reports whether a view has a previous marker in the epoch of open records. Only its
// time is ever compared with the coordinator's.
func (v view) timed() bool {
	open, previous := v.open(v.id)
	return previous >= v.deleted && v.partitions[target][previous].epoch >= v.partitions[target][open[0]].epoch
}

// fingerprints returns that of a view for each number of compacted records. Offsets and times
// count from the end of the history.
func (m *model) fingerprints(v view) []fingerprint {
	open, previous := v.open(v.id)
	timed := v.timed()
	f := fingerprint(v.id).with(bitsOf(m.unadded, previous < 0, open[0] < v.deleted))
	from := max(previous, v.deleted)
	if timed {
		f, from = f.with(v.clock.stepMs, v.clock.skewMs, v.clock.correctedAt, m.tick/pause), v.deleted
	}
	for offset := from; offset < len(v.partitions[target]); offset++ {
		b := v.partitions[target][offset]
		f = f.withBatch(b).with(int64(b.leader))
		if b.marker != "" && timed {
			f = f.with(m.tick-b.tick, int64(b.coordinator))
		}
		if b.marker == "" && offset > previous {
			f = f.withOutcome(m.outcomes[b.txn]).with(bitsOf(b.txn < m.completed))
		}
	}
	var elsewhere fingerprint
	for _, b := range v.partitions[other] {
		elsewhere = elsewhere.withBatch(b)
	}
	all := make([]fingerprint, len(m.log)+1)
	all[len(m.log)] = f
	for i := len(m.log) - 1; i >= 0; i-- {
		e := &m.log[i]
		f = f.with(int64(e.epoch), int64(e.state), bitsOf(e.id == v.id, e.previousID == v.id, e.partitions[target], e.partitions[other], e.version2))
		if timed {
			f = f.with(m.tick-e.computed, m.tick-e.tick, int64(e.coordinator))
		}
		if e.partitions[target] && e.partitions[other] { // only such a record leads to the other partition
			f = f.with(int64(elsewhere))
		}
		all[i] = f
	}
	return all
}

// exactly returns a fingerprint with every offset and time, which kept proof is compared with.
func (m *model) exactly(v view) fingerprint {
	f := m.fingerprints(v)[0].withMoment(v.moment).with(v.clock.stepMs, v.clock.skewMs)
	for _, e := range m.log {
		f = f.with(e.computed, e.tick, int64(e.coordinator))
	}
	return f
}
