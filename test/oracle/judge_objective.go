package oracle

import (
	"fmt"
	"slices"
	"strconv"
	"time"
)

// Objective is the lag that every group may have on a topic. A limit of 0 is none.
type Objective struct {
	Offsets int64
	Age     time.Duration
}

// standing is what the record allows and rules out for a group in one sweep.
type standing struct {
	mayBeBehind, mayBeBlocked bool
	// missed means that some record has certainly waited for too long, and behind that it was readable all that time.
	missed, behind bool
	// unread is the most offsets that can count against the objective.
	unread int64
}

// block is the last sweep, which began at s, that saw a group blocked at an offset.
type block struct {
	s   moment
	at  int64
	age time.Duration // of the objective, which a reload can change
}

// objectiveSeconds checks a group's four counters. Together they must grow by the time between two sweeps,
// and only under a result that the record allows.
func (v *verifier) objectiveSeconds(s sample) {
	if s.labels["result"] != "met" {
		return // the other three are checked with it
	}
	group := s.labels["group"]
	now := v.parsed.objectiveResults(group)
	if len(now) != 4 {
		v.wrong(s, "met, behind, blocked and unknown", "a result has no series")
		return
	}
	truth := v.standingOf(group)
	if v.before == nil || v.sweeps != v.before.sweeps+1 {
		return
	}
	before := v.before.parsed.objectiveResults(group)
	if len(before) == 0 {
		return
	}
	var total float64
	for result := range now {
		total += now[result] - before[result]
	}
	if most := maxSeconds(v.before.s, v.e); total > most || total < float64(v.s-v.before.e)/1e9-tolerance.Seconds() {
		v.wrong(s, fmt.Sprintf("an increase of about %.3f over all results, not %.3f", most, total), "results do not add up to the time that passed")
	}
	refute := func(result string, impossible bool, rule string) {
		if impossible && now[result] > before[result] {
			v.add(fmt.Sprintf("%s{group=%q,result=%q}", s.name, group, result), now[result], fmt.Sprint(before[result]), rule)
		}
	}
	refute("met", truth.missed, "objective is met, but a record has waited for too long")
	refute("met", v.s-v.before.e > moment(3*v.scrape.Period), "objective is met in a gap between sweeps")
	refute("behind", !truth.mayBeBehind, "group is behind, but could not have read any late record")
	refute("blocked", !truth.mayBeBlocked, "group is blocked, but no transaction was open for long enough")
	refute("blocked", truth.behind, "group is blocked, but has left readable records for too long")
}

// objectiveResults returns a group's counters by result.
func (p *parsedScrape) objectiveResults(group string) map[string]float64 {
	results := map[string]float64{}
	for _, s := range p.samples {
		if s.name == objectiveTotal && s.labels["group"] == group {
			results[s.labels["result"]] = s.value
		}
	}
	return results
}

// standingOf judges a group by the record of its committed offsets. That says nothing about a share group,
// or about a partition without a commit.
func (v *verifier) standingOf(group string) (st standing) {
	found := false
	for key, log := range v.truth().commits {
		if key.group != group {
			continue
		}
		for _, p := range v.truth().partitions(key.topic, key.index, v.s, v.e) {
			if commits, none := log.values(v.commitsSince(group), v.e); p.partitionKey == key.partitionKey && len(commits) > 0 {
				found = true
				v.addStanding(&st, ref{group, key.topic, strconv.Itoa(int(key.index))}, p, commits, none)
			}
		}
	}
	limit := v.scrape.Objective.Offsets
	without, counted := v.parsed.get(uncommitted, ref{group: group})
	st.mayBeBehind = st.mayBeBehind || !found || limit > 0 && st.unread > limit
	// A group that loses its members before its first commit has no uncommitted partition, but can still be blocked.
	st.mayBeBlocked = st.mayBeBlocked || !found || !counted || without > 0
	return st
}

// addStanding applies one partition, on which the group has one of some committed offsets, or perhaps none.
func (v *verifier) addStanding(st *standing, r ref, p *partition, commits []int64, none bool) {
	if p.lossyFrom <= v.e || slices.ContainsFunc(p.unlocated, func(w window) bool { return w.possibleBy(v.e) }) {
		st.mayBeBehind, st.mayBeBlocked = true, true
		return
	}
	age := moment(v.scrape.Objective.Age)
	slack := v.ageSlack(sample{value: v.scrape.Objective.Age.Seconds()})
	leastStart, _ := p.start.bounds(v.s, v.e)
	first, last := max(slices.Min(commits), leastStart), max(slices.Max(commits), p.start.most(v.s, v.e))
	_, readsUncommitted := v.parsed.get(evidence, ref{group: r.group, topic: r.topic})
	_, high := p.high.bounds(v.s, v.e)
	if first < high {
		mayBeLate := age > 0 && v.earliestDate(r, p, first) < v.e-age+slack
		heldRecently := len(p.active(v.s-age-slack, v.e)) > 0
		// The offsets that a transaction has released can exceed the limit before they are late.
		st.mayBeBlocked = st.mayBeBlocked || age > 0 && heldRecently && !readsUncommitted && (mayBeLate || v.history.blocks[r].s >= v.s-age-slack)
		if readsUncommitted || !v.waitsOrCatchesUp(r, p, first) {
			st.mayBeBehind = st.mayBeBehind || mayBeLate
			st.unread += high - first
		}
	}
	state, hasState := v.parsed.byName[topicState][ref{group: r.group, topic: r.topic}]
	watched := v.history.watched[ref{topic: r.topic, partition: r.partition}]
	lateBefore := v.s - age - slack
	if mayHaveLeft := !hasState || state.labels["state"] == "inactive"; mayHaveLeft || none || age == 0 || watched == nil || watched.since >= lateBefore {
		return
	}
	late, readable := p.lateRecord(min(last, high), lateBefore, v.s, v.e)
	st.missed, st.behind = st.missed || late, st.behind || readable
}

// earliestDate returns the earliest time that the exporter may give the record at an offset. A record that it
// has not seen arrive has its producer's timestamp.
func (v *verifier) earliestDate(r ref, p *partition, offset int64) moment {
	appended, _ := p.end.passed(offset)
	watched := v.history.watched[ref{topic: r.topic, partition: r.partition}]
	if watched == nil || appended.early <= watched.since {
		return always
	}
	earliest := appended.early
	for _, gap := range watched.gaps {
		if gap.overlaps(appended.early, appended.late) {
			earliest = min(earliest, gap.early)
		}
	}
	return earliest
}

// waitsOrCatchesUp reports whether a transaction holds all of a group's unread records, or was seen to block
// them less than the objective's age ago.
func (v *verifier) waitsOrCatchesUp(r ref, p *partition, position int64) bool {
	age := v.scrape.Objective.Age
	for _, sp := range p.active(v.s, v.e) {
		if from, to := sp.surely(); sp.first <= position && from < v.s && v.e < to {
			stall, read := v.parsed.get(stalled, ref{topic: r.topic, partition: r.partition})
			if read && v.has(lsoLag, r) && stall > age.Seconds()+float64(v.ageSlack(sample{value: stall}))/1e9 {
				v.history.blocks[r] = block{v.s, sp.first, age}
			}
			return true
		}
	}
	last, was := v.history.blocks[r]
	return was && last.age == age && last.at <= position && v.e-last.s < moment(age)
}

// lateRecord reports whether a record that was replicated before some time is certainly unread within [s, e],
// and whether it has been readable since. It ignores the record at the position, which a client may have processed.
func (p *partition) lateRecord(position int64, before, s, e moment) (late, readable bool) {
	replicated := func(offset int64) bool {
		w, ok := p.high.passed(offset)
		return ok && w.certainBy(before) && p.high.reverts > e
	}
	if i := slices.IndexFunc(p.delivered, func(w written) bool { return w.next > position+1 }); i >= 0 {
		if offset := max(p.delivered[i].base, position+1); replicated(offset) {
			return true, !slices.ContainsFunc(p.active(before, e), func(sp span) bool { return sp.first <= offset })
		}
	}
	return slices.ContainsFunc(p.active(s, e), func(sp span) bool {
		_, to := sp.surely()
		return sp.first >= position && e < to && replicated(sp.first+1)
	}), false
}
