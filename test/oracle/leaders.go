package oracle

import "slices"

// possibleLeaders holds the brokers that may lead a partition or coordinate a group from a
// given time.
type possibleLeaders struct {
	from    moment
	brokers []int32
}

// leaderHistory returns the possible leaders over time. After a leader's outage or an
// election, any candidate may lead until an observation identifies the new leader.
func (f *brokerSet) leaderHistory(first []int32, candidates []int32, from moment, observations []Act, elections []window) []possibleLeaders {
	current := possibleLeaders{always, first}
	if slices.ContainsFunc(first, func(broker int32) bool { return f.possiblyDown(broker, from) }) {
		current.brokers = candidates
	}
	var history []possibleLeaders
	for current.from != never {
		history = append(history, current)
		for len(observations) > 0 && f.stale(observations[0], current.from) {
			observations = observations[1:]
		}
		next := possibleLeaders{f.nextElection(current, elections), candidates}
		if len(observations) > 0 {
			if known := momentOf(observations[0].Answered).add(f.slack()); known < next.from {
				next = possibleLeaders{known, []int32{observations[0].Broker}}
				observations = observations[1:]
			}
		}
		current = next
	}
	return history
}

// nextElection returns the earliest time at which an outage or a requested election may replace
// one of the current leaders, or never.
func (f *brokerSet) nextElection(current possibleLeaders, requested []window) moment {
	next := never
	for _, o := range f.outagesOf(current.brokers) {
		if o.down.early > current.from {
			next = min(next, o.down.early)
		}
	}
	for _, election := range requested {
		if election.early > current.from {
			next = min(next, election.early)
		}
	}
	return next
}

// stale reports whether an observation fails to identify the leader after the time since.
// Either the observation is older, or the observed broker was offline then or soon after.
func (f *brokerSet) stale(observation Act, since moment) bool {
	t := momentOf(observation.Answered)
	if t <= since {
		return true
	}
	for _, o := range f.outages[observation.Broker] {
		if o.down.early <= t.add(f.timing.Settle) && momentOf(observation.Sent) <= o.up.late {
			return true
		}
	}
	return false
}

// leadersWithin returns the brokers that may have been the leader within [s, e].
func leadersWithin(list []possibleLeaders, s, e moment) map[int32]bool {
	out := map[int32]bool{}
	for i, period := range list {
		until := never
		if i+1 < len(list) {
			until = list[i+1].from
		}
		if period.from <= e && s <= until {
			for _, b := range period.brokers {
				out[b] = true
			}
		}
	}
	return out
}

// nextLeaderChange returns the earliest time, not before from, at which the leader may have
// changed.
func nextLeaderChange(list []possibleLeaders, from moment) moment {
	var before []int32
	for i, period := range list {
		if i+1 < len(list) && list[i+1].from <= from {
			continue
		}
		changed := before != nil && !slices.Equal(before, period.brokers)
		uncertain := len(period.brokers) != 1
		if changed || uncertain {
			return max(from, period.from)
		}
		before = period.brokers
	}
	return never
}
