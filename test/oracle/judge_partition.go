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

// seconds checks a partition's below, observed and stalled seconds against each other, the
// previous observation and the model.
func (v *verifier) seconds(s sample) {
	r := refOf(s)
	below := s.value
	total, ok := v.parsed.get(observed, r)
	stall, also := v.parsed.get(stalled, r)
	lso, read := v.parsed.get(lastStable, r)
	high, _ := v.parsed.get(highWater, r)
	if !ok || !also || !read {
		v.wrong(s, "nothing without "+observed+", "+stalled+" and "+lastStable, "partition lacks a duration metric or its LSO")
		return
	}
	if below > total+tolerance.Seconds() {
		v.wrong(s, fmt.Sprintf("at most the %v s observed", total), "more time below than observed")
	}
	now := &observation{s: v.s, e: v.e, sweeps: v.sweeps, first: v.s, lso: lso, high: high, below: below, observed: total, stalled: stall}
	before := v.history.seen[r]
	v.history.seen[r] = now
	list := v.losslessPartitions(s)
	if before != nil && v.truth().recreated(s.labels["topic"], before.s, v.e) {
		before = nil // the observation may be of the deleted topic
	}
	if before != nil {
		now.first = before.first
		v.checkIncrease(s, before, now, list)
	}
	v.stall(sample{name: stalled, labels: s.labels, value: stall}, before, now, list)
}

// checkIncrease checks how much the observed and below seconds rose since the previous
// observation.
func (v *verifier) checkIncrease(s sample, before, now *observation, list []*partition) {
	total := now.observed - before.observed
	below := now.below - before.below
	most := maxSeconds(before.s, now.e)
	obs := sample{name: observed, labels: s.labels, value: now.observed}
	if total > most {
		v.wrong(obs, fmt.Sprintf("at most %v + %v", before.observed, most), "more time observed than passed")
	}
	if before.s == now.s {
		return // the same sweep, scraped twice
	}
	consecutive := v.sweeps > 0 && now.sweeps == before.sweeps+1
	if consecutive && v.short(before, now) {
		if least := float64(now.s-before.e)/1e9 - tolerance.Seconds(); total < least {
			v.wrong(obs, fmt.Sprintf("at least %v + %v", before.observed, least), "an interval that was observed is not counted")
		}
		want := 0.0
		if before.lso < before.high {
			want = total
		}
		if d := below - want; d > tolerance.Seconds() || d < -tolerance.Seconds() {
			v.wrong(s, fmt.Sprintf("%v + %v", before.below, want), "time below the HWM does not match the previous sweep's offsets")
		}
	}
	if len(list) != 1 {
		return
	}
	if below > tolerance.Seconds() && !list[0].possiblyBelow(before.s, now.e) {
		v.wrong(s, fmt.Sprint(before.below), "time below though no transaction was open")
	}
	if total-below > tolerance.Seconds() && list[0].surelyBelow(before.s, now.e) {
		v.wrong(s, fmt.Sprintf("%v + %v", before.below, total), "time below is missing though a transaction was open all the time")
	}
}

// short reports whether two observations are at most three periods apart. The exporter must
// count such an interval.
func (v *verifier) short(before, now *observation) bool {
	return v.scrape.Period > 0 && float64(now.e-before.s) <= float64(3*v.scrape.Period)
}

// maxSeconds returns the seconds from a to b, plus the tolerance.
func maxSeconds(a, b moment) float64 { return float64(b-a)/1e9 + tolerance.Seconds() }

// stall checks the time since the LSO last moved.
func (v *verifier) stall(s sample, before, now *observation, list []*partition) {
	if now.lso == now.high {
		if s.value != 0 {
			v.wrong(s, "0: the last stable offset is the high watermark", "stall is reported, but the LSO equals the HWM")
		}
		return
	}
	// A stall continues when the LSO only follows the log start offset. Such a stall may have
	// begun at another offset, so only earlier observations bound its length.
	fromStart := len(list) != 1 || list[0].start.holds(int64(now.lso), v.s, v.e)
	most, least := maxSeconds(now.first, now.e), 0.0
	if !fromStart {
		most = min(most, maxSeconds(list[0].heldSince(int64(now.lso), v.s, v.e), now.e))
	}
	if before != nil {
		most = min(most, before.stalled+maxSeconds(before.s, now.e))
		if before.lso == now.lso && before.lso < before.high {
			least = before.stalled + float64(now.s-before.e)/1e9 - tolerance.Seconds()
		}
		if before.lso != now.lso && !fromStart {
			most = min(most, maxSeconds(before.s, now.e))
		}
	}
	if s.value > most || s.value < least {
		v.wrong(s, fmt.Sprintf("%.3f to %.3f", max(0, least), most), "wrong time since the last stable offset moved")
	}
}

// heldSince is the earliest moment since which a transaction may have held the
// last stable offset at v.
func (p *partition) heldSince(v int64, s, e moment) moment {
	at := e
	for _, sp := range p.active(s, e) {
		if sp.first == v {
			at = min(at, sp.opened.early)
		}
	}
	for _, w := range p.unlocated {
		if w.early <= e && s <= w.late {
			at = min(at, w.early)
		}
	}
	return at
}

// missingPartitions requires the samples of every readable partition.
func (v *verifier) missingPartitions() {
	if v.scrape.Lost.Offsets {
		return
	}
	const rule = "a partition that can be read lacks a sample"
	for _, name := range sortedKeys(v.truth().topics) {
		incarnation := v.truth().certainTopic(name, v.s, v.e)
		if incarnation == nil || v.hidden(name, "") {
			continue
		}
		silent := v.truth().brokerSet.allSilent(v.s, v.e)
		for _, p := range incarnation.partitions {
			if p.created.late.add(v.truth().brokerSet.slack()) >= v.s {
				continue
			}
			r := ref{topic: name, partition: strconv.Itoa(int(p.index))}
			if !silent {
				v.require(replicas, r, rule)
				v.require(inSync, r, rule)
			}
			if v.excused(func(s, e moment) bool { return v.truth().leaderExcused(p, s, e) }) {
				continue
			}
			for _, metric := range []string{logStart, lastStable, highWater, logEnd, unstable, belowTotal, observed, stalled, leader} {
				v.require(metric, r, rule)
			}
			v.requireUnreplicated(r)
		}
	}
}

// requireUnreplicated requires the unreplicated offsets if the LEO exceeds the HWM.
func (v *verifier) requireUnreplicated(r ref) {
	end, ok := v.parsed.get(logEnd, r)
	high, also := v.parsed.get(highWater, r)
	if ok && also && end > high {
		v.require(unreplicated, r, "unreplicated offsets are not reported")
	}
}
