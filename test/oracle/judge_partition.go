package oracle

import (
	"fmt"
	"strconv"
)

func (v *verifier) logStart(s sample) {
	v.checkOffset(s, "wrong log start offset", func(p *partition) *steps { return &p.start })
	v.notAbove(s, lastStable)
}

func (v *verifier) highWatermark(s sample) {
	v.checkOffset(s, "wrong high watermark", func(p *partition) *steps { return &p.high })
	v.notAbove(s, logEnd)
}

func (v *verifier) logEnd(s sample) {
	v.checkOffset(s, "wrong log end offset", func(p *partition) *steps { return &p.end })
}

// notAbove checks that a sample does not exceed another offset of the same partition.
func (v *verifier) notAbove(s sample, sibling string) {
	if bound, ok := v.parsed.get(sibling, refOf(s)); ok && s.value > bound {
		v.wrong(s, fmt.Sprintf("at most %v, as %s says", bound, sibling), "offsets are out of order")
	}
}

func (v *verifier) lastStable(s sample) {
	v.notAbove(s, highWater)
	high, ok := v.parsed.get(highWater, refOf(s))
	if !ok {
		v.wrong(s, "nothing without a high watermark", "LSO is exported without the HWM")
		return
	}
	list := v.losslessPartitions(s)
	if len(list) == 0 {
		return
	}
	for _, p := range list {
		if p.allowsLSO(int64(s.value), int64(high), v.s, v.e) {
			return
		}
	}
	v.wrong(s, list[len(list)-1].describeStable(int64(high), v.s, v.e), "wrong last stable offset")
}

func (p *partition) describeStable(high int64, s, e moment) string {
	out := ""
	if p.allowsLSO(high, high, s, e) {
		out = strconv.FormatInt(high, 10)
	}
	for _, sp := range p.active(s, e) {
		if p.allowsLSO(sp.first, high, s, e) {
			if out != "" {
				out += ", "
			}
			out += strconv.FormatInt(sp.first, 10)
		}
	}
	if out == "" {
		return fmt.Sprintf("none with the high watermark at %d", high)
	}
	return out
}

// difference checks that a sample equals a − b. A sparse metric must omit the value 0.
func (v *verifier) difference(s sample, a, b string, sparse bool) {
	x, ok := v.parsed.get(a, refOf(s))
	y, also := v.parsed.get(b, refOf(s))
	switch {
	case !ok || !also:
		v.wrong(s, "nothing without "+a+" and "+b, "difference is exported without an operand")
	case s.value != x-y:
		v.wrong(s, fmt.Sprintf("%v − %v", x, y), "difference does not match its operands")
	case sparse && s.value == 0:
		v.wrong(s, "nothing where the amount is 0", "sparse series has the value 0")
	}
}

func (v *verifier) unstable(s sample)     { v.difference(s, highWater, lastStable, false) }
func (v *verifier) unreplicated(s sample) { v.difference(s, logEnd, highWater, true) }

func (v *verifier) regressions(s sample) {
	list := v.losslessPartitions(s)
	for _, p := range list {
		byStart := s.labels["offset"] == "log_start_offset" || s.labels["offset"] == "last_stable_offset"
		if s.value == 0 || (byStart && p.start.reverts <= v.e) {
			return
		}
	}
	if len(list) > 0 {
		v.wrong(s, "0: no offset decreased", "false offset regression")
	}
}

// below checks that the sample's partition has an LSO below its HWM. No other partition can
// have a blocker.
func (v *verifier) below(s sample) {
	lso, ok := v.parsed.get(lastStable, refOf(s))
	high, also := v.parsed.get(highWater, refOf(s))
	if !ok || !also || lso >= high {
		v.wrong(s, "nothing: the last stable offset is not below the high watermark", "blocker is exported, but the LSO is not below the HWM")
	}
}

// blocker checks the producer ID of a blocking transaction. That producer needs a possibly
// open transaction that begins at the LSO, or earlier if the LSO is at the log start
// offset.
func (v *verifier) blocker(s sample) {
	v.requireValueOne(s)
	v.below(s)
	v.checkVerdict(s)
	id := s.labels["producer_id"]
	ambiguous := s.labels["reason"] == "ambiguous" // the exporter chose among transactions with markers above the HWM
	lso, ok := v.parsed.get(lastStable, refOf(s))
	list := v.losslessPartitions(s)
	if id == "" || !ok || len(list) == 0 {
		return
	}
	var allowed []string
	for _, p := range list {
		for _, sp := range p.active(v.s, v.e) {
			if (ambiguous && sp.first >= int64(lso)) || sp.first == int64(lso) || (sp.first < int64(lso) && p.stableAtStart(int64(lso), v.s, v.e)) {
				if sp.id == "producer "+id {
					return
				}
				allowed = append(allowed, sp.id)
			}
		}
		if len(p.unlocated) > 0 {
			return
		}
	}
	v.wrong(s, fmt.Sprintf("a transaction of %q", allowed), "the blocker is not the transaction that holds the last stable offset")
}

// blockerAge checks that a blocker is at least as old as the observed stall.
func (v *verifier) blockerAge(s sample) {
	v.below(s)
	if stall, ok := v.parsed.get(stalled, refOf(s)); ok && s.value < stall-tolerance.Seconds() {
		v.wrong(s, fmt.Sprintf("%v or more, as %s says", stall, stalled), "blocker is younger than the stall")
	}
}

// openTransactions bounds the number of producers with an open transaction.
func (v *verifier) openTransactions(s sample) {
	list := v.losslessPartitions(s)
	for _, p := range list {
		if s.value <= float64(len(p.active(v.s, v.e))+len(p.unlocated)) {
			return
		}
	}
	if len(list) > 0 {
		v.wrong(s, fmt.Sprintf("at most %d", len(list[0].active(v.s, v.e))), "more transactions are open than were begun")
	}
}

func (v *verifier) leader(s sample) {
	list := v.partitions(s)
	if len(list) == 0 {
		return
	}
	var allowed []int32
	for _, p := range list {
		for b := range leadersWithin(p.leaders, v.s, v.e) {
			allowed = append(allowed, b)
			if float64(b) == s.value {
				return
			}
		}
	}
	v.wrong(s, fmt.Sprint(allowed), "wrong leader")
}

func (v *verifier) replicas(s sample) {
	list := v.partitions(s)
	for _, p := range list {
		if s.value == float64(len(p.replicas)) {
			return
		}
	}
	if len(list) > 0 {
		v.wrong(s, strconv.Itoa(len(list[0].replicas)), "wrong number of replicas")
	}
}

func (v *verifier) inSync(s sample) {
	list := v.partitions(s)
	if len(list) == 0 {
		return
	}
	allowed := ""
	for _, p := range list {
		least, most := v.truth().inSync(p, v.s, v.e)
		if s.value >= float64(least) && s.value <= float64(most) {
			return
		}
		allowed = fmt.Sprintf("%d to %d", least, most)
	}
	v.wrong(s, allowed, "wrong number of in-sync replicas")
}

// inSync bounds the number of in-sync replicas that metadata of [s, e] may show.
func (t *Truth) inSync(p *partition, s, e moment) (least, most int) {
	for _, r := range p.replicas {
		may, must := true, t.brokerSet.surelyInSync(p, r, e)
		for _, o := range t.brokerSet.outages[r] {
			// A replica that returns after records were deleted may have a diverging log, and be
			// unable to follow.
			deleted := len(p.start.windows) > 0 && p.start.windows[0].early <= e
			if o.down.early <= e && (deleted || s <= t.brokerSet.rejoined(p, r, o)) {
				must = false
			}
			if t.brokerSet.leftISR(o).late.add(t.brokerSet.slack()) < s && e < o.up.early && t.brokerSet.survives(p, r, o) {
				may = false
			}
		}
		if may {
			most++
		}
		if must {
			least++
		}
	}
	return least, most
}
