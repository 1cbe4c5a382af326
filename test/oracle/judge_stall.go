package oracle

import "fmt"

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
