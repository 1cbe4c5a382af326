package lag

// SetOffsets clamps the offsets so that log start ≤ LSO ≤ HWM ≤ LEO. DeleteRecords inside a batch can
// leave the LSO below the log start offset, and an LSO read after the HWM can exceed it.
//
// It returns false and sets nothing if the log start offset exceeds the HWM or the LEO.
// The log was then truncated or replaced between the reads.
func (p *PartitionView) SetOffsets(read *Partition) bool {
	start := read.LogStart.Value()
	hwm := read.HighWatermark.Value()
	lso := read.LastStable.Value()
	end := read.LogEnd.Value()

	if KnownBelow(end, hwm) {
		end = hwm
	}
	if KnownBelow(hwm, start) || KnownBelow(end, start) {
		return false
	}
	if KnownBelow(lso, start) {
		lso = start
	}
	if KnownBelow(hwm, lso) || !hwm.IsKnown() { // without the HWM, the LSO cannot be clamped, and is unknown too
		lso = hwm
	}
	p.LogStart, p.LastStable, p.HighWatermark, p.LogEnd = start, lso, hwm, end
	p.StartRecalled = read.StartRecalled
	return true
}

// Value returns the offset. A negative offset is unknown.
func (r Reading) Value() OptionalInt[Offset] {
	if !r.OK() || r.Offset < 0 {
		return OptionalInt[Offset]{}
	}
	return KnownInt(r.Offset)
}

// Unstable returns HighWatermark − LastStable: the replicated offsets that
// read_committed consumers cannot read until a transaction ends.
func (p *PartitionView) Unstable() OptionalInt[Count] { return distance(p.LastStable, p.HighWatermark) }

// Unreplicated returns LogEnd − HighWatermark.
func (p *PartitionView) Unreplicated() OptionalInt[Count] { return distance(p.HighWatermark, p.LogEnd) }

// distance returns to − from if both are known.
func distance(from, to OptionalInt[Offset]) OptionalInt[Count] {
	if !from.IsKnown() || !to.IsKnown() {
		return OptionalInt[Count]{}
	}
	return KnownInt(Count(to.OrZero() - from.OrZero()))
}
