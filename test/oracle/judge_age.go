package oracle

import (
	"fmt"
	"slices"
	"sort"
	"strconv"
	"time"
)

// watched records when an exporter observed a partition's LEO, which starts once a group
// has a committed offset there. The exporter derives the ages of new records from these
// observations. Older records have producer timestamps, which the oracle cannot verify.
type watched struct {
	since moment
	reads [2]endRead // the last two reads, newest first
	// gaps are intervals of more than two periods without a read. A record from a gap may be
	// dated by its timestamp, but not before the gap's start.
	gaps []window
}

// endRead is a read of the LEO, by the sweep that began at s.
type endRead struct {
	s            moment
	unreplicated bool // the LEO was above the HWM
}

// watch records the sweep's reads of LEOs. Records above the HWM may be truncated by a
// leader change, so such a read does not always end a gap.
func (v *verifier) watch() {
	commits := map[ref]bool{}
	for r := range v.parsed.byName[committed] {
		commits[ref{topic: r.topic, partition: r.partition}] = true
	}
	for r := range v.parsed.byName[highWater] {
		high, _ := v.parsed.get(highWater, r)
		end, _ := v.parsed.get(logEnd, r)
		now := endRead{v.s, end > high}
		w := v.history.watched[r]
		switch {
		case w != nil && w.reads[0].s == v.s:
			continue // scraped twice
		case w == nil || v.truth().recreated(r.topic, w.reads[0].s, v.e):
			delete(v.history.watched, r)
			if commits[r] {
				v.history.watched[r] = &watched{since: v.s, reads: [2]endRead{now, now}}
			}
			continue
		}
		from := w.reads[0].s
		if w.reads[0].unreplicated && v.leaderMayHaveChanged(r, from) {
			from = w.reads[1].s
		}
		if v.e-from > moment(2*v.scrape.Period) {
			w.gaps = append(w.gaps, window{from, v.e})
		}
		w.reads = [2]endRead{now, w.reads[0]}
	}
}

// leaderMayHaveChanged reports whether the partition may have had several leaders since the
// given time.
func (v *verifier) leaderMayHaveChanged(r ref, since moment) bool {
	index, err := strconv.ParseInt(r.partition, 10, 32)
	if err != nil {
		return true
	}
	for _, p := range v.truth().partitions(r.topic, int32(index), since, v.e) {
		if len(leadersWithin(p.leaders, since, v.e)) == 1 {
			return false
		}
	}
	return true
}

// hwmAge checks the age of the next unread record against its append time. A record that
// precedes the exporter's first read must be at least as old as that read.
func (v *verifier) hwmAge(s sample) {
	r := refOf(s)
	lag, ok := v.parsed.get(hwmLag, r)
	if !ok || (lag == 0) != v.readAll(r) {
		v.wrong(s, "nothing: nothing is readable, or not known", "age is exported without unread records")
		return
	}
	if lag == 0 {
		if s.value != 0 {
			v.wrong(s, "0", "age is not 0, but the group has no lag")
		}
		return
	}
	position := v.position(r)
	watched := v.history.watched[ref{topic: r.topic, partition: r.partition}]
	if watched == nil {
		return
	}
	for _, p := range v.partitions(s) {
		w, ok := p.end.passed(position)
		if p.lossyFrom <= v.e || !ok {
			return
		}
		least := v.s - max(w.late, watched.since)
		if n, counted := v.parsed.get(readable, r); counted && n == 0 { // the next record can be the one at the LSO
			unread, _ := v.parsed.get(lsoLag, r)
			if next, written := p.end.passed(position + int64(unread)); written {
				least = v.s - max(next.late, watched.since)
			}
		}
		most := never
		if w.early > watched.since {
			most = v.e - w.early
			for _, gap := range watched.gaps {
				if gap.early <= w.late && w.early <= gap.late {
					most = max(most, v.e-gap.early)
				}
			}
		}
		slack := v.ageSlack(s)
		age := moment(s.value * float64(time.Second))
		if age >= least-slack && (most == never || age <= most+slack) {
			return
		}
		v.wrong(s, fmt.Sprintf("%v to %v", time.Duration(least), time.Duration(most)), "wrong age of the next unread record")
	}
}

// readAll reports whether the committed offset has reached the HWM, or the scrape has no
// HWM.
func (v *verifier) readAll(r ref) bool {
	commit, _ := v.parsed.get(committed, r)
	high, ok := v.parsed.get(highWater, ref{topic: r.topic, partition: r.partition})
	return !ok || commit >= high
}

// position returns the next offset that the group can read, according to the scrape.
func (v *verifier) position(r ref) int64 {
	commit, _ := v.parsed.get(committed, r)
	start, _ := v.parsed.get(logStart, ref{topic: r.topic, partition: r.partition})
	return int64(max(commit, start))
}

// passed returns when the offset first exceeded value. ok is false if that never happened.
func (q *steps) passed(value int64) (w window, ok bool) {
	i := sort.Search(len(q.values), func(i int) bool { return q.values[i] > value })
	if i == len(q.values) {
		return window{}, false
	}
	return q.windows[i], true
}

// lsoAge checks the LSO lag in seconds. With readable records, that lag equals the HWM lag
// in seconds, unless unreadable offsets come first. Without readable records, the lag is 0,
// or absent for a blocked group.
func (v *verifier) lsoAge(s sample) {
	r := refOf(s)
	lag, ok := v.parsed.get(lsoLag, r)
	n, counted := v.parsed.get(readable, r)
	nothing := (lag == 0 && !v.readAll(r)) || (counted && n == 0)
	if ok && nothing && s.value == 0 && !v.has(blockedFor, r) {
		return
	}
	if !ok || nothing {
		v.wrong(s, "nothing: nothing is readable, or not known", "age is exported without readable records")
		return
	}
	// Offsets without a readable record count only toward the HWM lag in seconds.
	commit, _ := v.parsed.get(committed, r)
	at, shown := v.history.unreadable[r]
	unreadable := (shown && at == commit) || (counted && n < lag)
	if age, ok := v.parsed.get(hwmAge, r); v.exports(hwmAge) && (!ok || s.value > age || (s.value < age && !unreadable && !v.ofLaterRecord(s))) {
		v.wrong(s, fmt.Sprint(age), "LSO and HWM lag give different ages for the same record")
	}
}

// ofLaterRecord reports whether an age can be that of a record after markers and aborted
// records. The exporter finds such a record before it has counted the whole readable lag.
// The age is then at least that of the first record that is certainly delivered.
func (v *verifier) ofLaterRecord(s sample) bool {
	r := refOf(s)
	position, watched := v.position(r), v.history.watched[ref{topic: r.topic, partition: r.partition}]
	return slices.ContainsFunc(v.partitions(s), func(p *partition) bool {
		i := slices.IndexFunc(p.delivered, func(w written) bool { return w.next > position })
		switch {
		case p.lossyFrom <= v.e || i < 0:
			return true
		case p.delivered[i].base <= position:
			return false
		}
		return watched == nil || moment(s.value*float64(time.Second))+v.ageSlack(s) >= v.s-max(momentOf(p.delivered[i].act.Answered), watched.since)
	})
}

// ageSlack returns the error allowed in an age.
func (v *verifier) ageSlack(s sample) moment {
	return moment(max(2*v.scrape.Period, time.Duration(s.value/7*float64(time.Second))) + time.Second)
}

func (v *verifier) topicHWMAge(s sample) { v.greatest(s, hwmAge) }
func (v *verifier) topicLSOAge(s sample) { v.greatest(s, lsoAge) }
func (v *verifier) groupHWMAge(s sample) { v.greatest(s, hwmAge) }
func (v *verifier) groupLSOAge(s sample) { v.greatest(s, lsoAge) }

// greatest checks a maximum over the partitions of a topic, or of a group.
func (v *verifier) greatest(s sample, part string) {
	if !v.exports(part) {
		return
	}
	most, any := 0.0, false
	for r, p := range v.parsed.byName[part] {
		if topic, one := s.labels["topic"]; r.group == s.labels["group"] && (!one || r.topic == topic) {
			most, any = max(most, p.value), true
		}
	}
	if !any || s.value != most {
		v.wrong(s, fmt.Sprint(most), "maximum does not match the partitions' values")
	}
}
