package producer

import "github.com/lso-exporter/lso-exporter/simbroker/kafka"

// Guard permits a producer to open a transaction in a partition. A verification
// issues it, and an intervening marker or transactional batch invalidates it
// (rule G11, KIP-890). The zero Guard permits nothing. An open transaction
// needs no guard.
type Guard struct{ id uint64 }

// Needed reports whether verification is required. The zero Guard means that
// the transaction is already open in the partition.
func (g Guard) Needed() bool { return g.id != 0 }

// verification is the state of a producer under verification: the guard and the
// lowest sequence number seen. The latter prevents a later in-flight batch from
// being appended before the first (rule C4).
type verification struct {
	guard          Guard
	timestampMs    int64
	epoch          kafka.ProducerEpoch
	lowestSequence int32
	epochBump      bool // the client bumps its epoch with every transaction
}

// verifications holds a partition's pending verifications.
type verifications struct {
	pending map[kafka.ProducerID]*verification // nil until there is one
	guards  uint64                             // given so far
}

// start begins the verification of a producer, or joins the one that is pending.
func (vs *verifications) start(p kafka.Producer, firstSequence int32, epochBump bool, nowMs int64) Guard {
	v := vs.pending[p.ID]
	if v == nil {
		vs.guards++
		v = &verification{
			guard: Guard{vs.guards}, timestampMs: nowMs,
			epoch: p.Epoch, lowestSequence: firstSequence, epochBump: epochBump,
		}
		if vs.pending == nil {
			vs.pending = make(map[kafka.ProducerID]*verification)
		}
		vs.pending[p.ID] = v
	}
	if p.Epoch > v.epoch {
		v.epoch, v.lowestSequence = p.Epoch, firstSequence
	}
	if p.Epoch == v.epoch {
		v.lowestSequence = min(v.lowestSequence, firstSequence)
	}
	return v.guard
}

// holds reports whether the guard still matches the producer's verification.
func (vs *verifications) holds(id kafka.ProducerID, guard Guard) bool {
	v := vs.pending[id]
	return v != nil && guard.Needed() && v.guard == guard
}
