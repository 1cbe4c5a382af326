package condition

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// The consumers of these tests work until minute 30. Each partition gets 20 records per sweep.
const fault = 30 * minute

// service has some partitions, of which each member owns an equal number.
func service(partitions, members int, then func(*consumer)) func(*consumer) {
	return func(c *consumer) {
		for i := range partitions {
			c.on(i).end += 20
			if c.now <= fault {
				c.members, c.on(i).owner = members, i*members/partitions
				c.on(i).catchUp()
			}
		}
		if c.now > fault {
			then(c)
		}
	}
}

func freezes(*consumer)  {}
func leaves(c *consumer) { c.members = 0 }

func reads(perSweep lag.Offset) func(*consumer) { return func(c *consumer) { c.read(perSweep) } }

// with sets something up before each sweep.
func with(setup, behave func(*consumer)) func(*consumer) {
	return func(c *consumer) {
		setup(c)
		behave(c)
	}
}

// retained gives the topic a retention.ms, and deletes records exactly by it.
func retained(limit, backdated time.Duration) func(*consumer) {
	return func(c *consumer) {
		c.retention, c.backdated = lag.Retention{Read: true, Deletes: true, Time: lag.KnownInt(limit)}, backdated
		for int(c.start) < len(c.arrivals) && c.now-c.arrivals[c.start]+backdated > limit {
			c.start++
		}
	}
}

func limited(r lag.Retention) func(*consumer) {
	r.Read = true
	return func(c *consumer) { c.retention = r }
}

// bulk adds records to every partition in the first sweep after the fault.
func bulk(records lag.Offset, then func(*consumer)) func(*consumer) {
	return func(c *consumer) {
		for _, p := range c.partitions {
			if c.now == fault+sweepInterval {
				p.end += records
			}
		}
		then(c)
	}
}

// inTurn works on one partition for eight minutes at a time.
func inTurn(c *consumer) { c.on(int((c.now - fault) / (8 * minute) % 2)).read(200) }

// alerts is when each kind was due, by its name.
type alerts map[string]spans

func TestWhenEachAlertIsDue(t *testing.T) {
	for name, c := range map[string]struct {
		run
		want alerts // within 90 minutes
	}{
		"works":          {run{behave: service(2, 2, func(c *consumer) { c.on(0).catchUp(); c.on(1).catchUp() })}, alerts{}},
		"freezes":        {run{behave: service(1, 1, freezes)}, alerts{"stopped": {{36, 90}}}},
		"leaves":         {run{behave: service(1, 1, leaves)}, alerts{"stopped": {{36, 90}}}},
		"is ephemeral":   {run{behave: service(1, 1, leaves), settings: lag.Policy{Ephemeral: func(string) bool { return true }}}, alerts{}},
		"was never seen": {run{behave: with(leaves, func(c *consumer) { c.end += 20 })}, alerts{"may_be_stopped": {{90, 90}}}},

		"a share group freezes": {run{behave: with(func(c *consumer) { c.kind = lag.ShareGroup }, service(1, 1, freezes))}, alerts{"stopped": {{36, 90}}}},
		"a share group is slow": {run{behave: with(func(c *consumer) { c.kind = lag.ShareGroup }, service(1, 1, reads(10)))}, alerts{"falling_behind": {{50, 90}}}},

		"one of two members freezes":            {run{behave: service(2, 2, reads(20))}, alerts{"stopped": {{36, 90}}}},
		"a failing record on one partition":     {run{behave: service(2, 1, reads(20))}, alerts{"stopped": {{36, 90}}}},
		"works off two partitions in turn":      {run{behave: service(2, 1, bulk(50_000, inTurn))}, alerts{}},
		"a busy member does not excuse another": {run{behave: service(2, 2, bulk(90_000, reads(200)))}, alerts{"stopped": {{36, 90}}}},
		"is assigned nothing":                   {run{behave: service(1, 1, func(c *consumer) { c.owner = nobody })}, alerts{"stopped": {{36, 90}}}},
		"an added partition has no owner": {run{behave: service(1, 1, func(c *consumer) {
			c.catchUp()
			c.on(1).end, c.on(1).noCommit, c.on(1).owner = c.on(1).end+20, true, nobody
		})}, alerts{"stopped": {{36, 90}}}},
		"a job omits an added partition": {run{behave: omitsAPartition}, alerts{"partitions_unread": {{36, 90}}}},
		"it does so on purpose":          {run{behave: omitsAPartition, settings: lag.Policy{ReadsPartially: func(string) bool { return true }}}, alerts{}},

		"half speed, by offsets": {run{behave: service(1, 1, reads(10)), objective: Objective{Offsets: 600}}, alerts{"lag_offsets": {{45, 90}}, "falling_behind": {{50, 90}}}},
		"half speed, by age":     {run{behave: service(1, 1, reads(10)), objective: Objective{Age: 10 * minute}}, alerts{"lag_seconds": {{55, 90}}, "falling_behind": {{50, 90}}}},
		"holds its lag":          {run{behave: service(1, 1, bulk(500, reads(20)))}, alerts{}},

		"stops before retention": {run{behave: with(retained(40*minute, 0), service(1, 1, freezes))},
			alerts{"stopped": {{36, 90}}, "retention_near": {{50, 90}}, "retention_imminent": {{56, 90}}, "lost": {{75, 90}}}},
		"stops with little retention": {run{behave: with(retained(6*minute, 0), service(1, 1, freezes))},
			alerts{"stopped": {{36, 90}}, "retention_near": {{33, 90}}, "retention_imminent": {{33, 90}}, "lost": {{41, 90}}}},
		"pauses in a backfill": {run{behave: with(retained(10*hour, 9*hour), service(1, 1, func(c *consumer) {
			if c.now > fault+4*minute {
				c.catchUp()
			}
		}))}, alerts{}},
		"stops in a backfill": {run{behave: with(retained(10*hour, 8*hour), service(1, 1, freezes))},
			alerts{"stopped": {{36, 90}}, "retention_near": {{36, 90}}, "retention_imminent": {{36, 90}}}},
		"loses ground": {run{behave: with(retained(70*minute, 0), service(1, 1, reads(4)))},
			alerts{"falling_behind": {{49, 90}}, "retention_near": {{73, 90}}, "retention_imminent": {{88, 90}}}},
		"holds its lag near the end": {run{behave: with(retained(30*minute, 0), service(1, 1, func(c *consumer) {
			if c.now > fault+17*minute {
				c.read(20)
			}
		}))}, alerts{"stopped": {{36, 47}}, "not_recovered": {{47, 47}}, "retention_near": {{45, 90}}}},
		"replays from the start": {run{behave: with(retained(25*minute, 0), service(1, 1, func(c *consumer) {
			if c.now == fault+sweepInterval {
				c.committed = c.start
			}
			c.read(60)
		}))}, alerts{}},
		"is overtaken and resets": {run{behave: with(retained(12*minute, 0), service(1, 1, func(c *consumer) {
			if c.now >= 45*minute {
				c.catchUp()
			}
		}))}, alerts{"stopped": {{36, 44}}, "retention_near": {{36, 44}}, "retention_imminent": {{38, 44}}, "skipped": {{45, 54}}}},
		"reads records that are deleted before its commit": {run{behave: func(c *consumer) {
			c.end += 20
			c.start = c.end
			if c.now%(2*minute) == minute { // the exporter starts within a cycle
				c.catchUp()
			}
		}}, alerts{}},
		"a slow cycle begins with a short wait": {run{behave: func(c *consumer) {
			if c.now > 0 {
				c.end += 20
			}
			if c.now%(15*minute) == 3*sweepInterval {
				c.catchUp()
			}
		}}, alerts{}},

		"tombstones expire": {run{behave: with(limited(lag.Retention{Tombstones: lag.KnownInt(hour)}), service(1, 1, freezes))},
			alerts{"stopped": {{36, 90}}, "retention_near": {{60, 90}}, "retention_imminent": {{70, 90}}}},
		"offsets expire": {run{behave: with(limited(lag.Retention{Offsets: lag.KnownInt(hour)}), service(1, 1, leaves))},
			alerts{"stopped": {{36, 90}}, "retention_near": {{60, 90}}, "retention_imminent": {{70, 90}}}},
		"a member keeps the offsets": {run{behave: with(limited(lag.Retention{Offsets: lag.KnownInt(hour)}), service(1, 1, freezes))}, alerts{"stopped": {{36, 90}}}},
		"is deleted":                 {run{behave: service(1, 1, func(c *consumer) { c.deleted = true })}, alerts{"offsets_removed": {{30, 40}}}},
		"commits beyond the end":     {run{behave: service(1, 1, func(c *consumer) { c.committed = 1 << 20 })}, alerts{"ahead": {{35, 90}}}},
	} {
		t.Run(name, func(t *testing.T) {
			got := alerts{}
			c.length = 90 * minute
			c.each(func(now time.Duration, set *Set) {
				for _, found := range set.All {
					if s := got[found.Kind.Name]; due(set, found.Kind) {
						s.add(now)
						got[found.Kind.Name] = s
					}
				}
			})
			if !maps.EqualFunc(got, c.want, slices.Equal) {
				t.Errorf("due in the minutes %v, want %v", got, c.want)
			}
		})
	}
}

// omitsAPartition has no members, and does not discover a partition that is added at the fault.
func omitsAPartition(c *consumer) {
	c.members, c.end = 0, c.end+20
	c.catchUp()
	if c.now > fault {
		c.on(1).end, c.on(1).noCommit = c.on(1).end+20, true
	}
}

func TestDetails(t *testing.T) {
	const (
		first  = "It concerns partition 0. Assigned to pod-0 at 10.0.0.0."
		owned  = " Assigned to pod-0 at 10.0.0.0."
		empty  = " The group has 0 members."
		prompt = " Its usual wait is under a minute."
	)
	stuckAt := func(offset string) string { return "Stuck partition: 0 at offset " + offset + "." }
	checkpoints := func(c *consumer) {
		c.members, c.end = 0, c.end+20
		if c.every(8*minute) && c.now <= fault {
			c.catchUp()
		}
	}
	for _, c := range []struct {
		kind *Kind
		run
		detail, episode string
	}{
		{Stopped, run{behave: service(1, 1, freezes)}, stuckAt("3620") + owned + prompt, "0@3620"},
		{Stopped, run{behave: service(1, 1, leaves)}, stuckAt("3620") + empty + prompt, "0@3620"},
		{Stopped, run{behave: checkpoints}, stuckAt("2900") + empty + " Its usual wait is 8m.", "0@2900"},
		{Stopped, run{behave: checkpoints, settings: lag.Policy{CommitInterval: func(string) time.Duration { return 10 * minute }}}, stuckAt("2900") + empty + " Its usual wait is 10m.", "0@2900"},
		{Stopped, run{behave: service(1, 1, freezes), settings: lag.Policy{FixedStillAfter: func(string) bool { return true }}}, stuckAt("3620") + owned, "0@3620"},
		{Stopped, run{behave: func(c *consumer) { c.end += 20 }}, stuckAt("0") + owned + " Its usual wait is not known yet.", "0@0"},
		{Stopped, run{behave: service(12, 4, freezes)}, "Stuck partitions: 0 at offset 3620, 1 at 3620, 2 at 3620, 3 at 3620, 4 at 3620, 5 at 3620 and more. " +
			"Assigned to pod-0 at 10.0.0.0 and more. The group has 4 members." + prompt, "0@3620"},
		{Stopped, run{behave: service(3, 3, freezes)}, "Stuck partitions: 0 at offset 3620, 1 at 3620, 2 at 3620. " +
			"Assigned to pod-0 at 10.0.0.0 and more. The group has 3 members." + prompt, "0@3620"},
		{Stopped, run{behave: service(2, 2, func(c *consumer) { // the longer wait names the episode
			if c.now < 40*minute {
				c.catchUp()
			}
		})}, "Stuck partitions: 1 at offset 3620, 0 at 4800.*", "1@3620"},
		{Stopped, run{behave: service(1, 1, func(c *consumer) { c.owner = nobody })}, stuckAt("3620") + " The group has 1 member." + prompt, "0@3620"},
		{NotRecovered, run{behave: service(1, 1, crashLoop(4*minute, 1))}, stuckAt("3625") + empty + prompt, ""},
		{Ahead, run{behave: service(1, 1, func(c *consumer) { c.committed = 1 << 20 })}, first, "0@1048576"},
		{Ahead, run{behave: service(1, 1, func(c *consumer) { c.committed, c.topicID = 1<<20, 1 })}, "The topic was deleted and created again. " + first, "0@1048576"},
		{Lost, run{behave: service(1, 1, func(c *consumer) { c.start = 3630 })}, first, "0@3620"},
		{Lost, run{behave: with(retained(10*hour, 10*hour-5*minute), service(1, 1, freezes))}, "The records have timestamps that are much older*", "0@3620"},
		{RetentionNear, run{behave: with(limited(lag.Retention{Tombstones: lag.KnownInt(20 * minute)}), service(1, 1, freezes))}, "The limit is delete.retention.ms*", ""},
		{RetentionNear, run{behave: with(limited(lag.Retention{Offsets: lag.KnownInt(20 * minute), Tombstones: lag.KnownInt(30 * minute)}), service(1, 1, leaves))}, "The limit is offsets.retention.minutes*", ""},
		{LagOffsets, run{behave: service(2, 2, reads(19)), objective: Objective{Offsets: 100}},
			"Its objective is a lag of at most 100 offsets. It concerns partition 1. Assigned to pod-1 at 10.0.0.1. The group has 2 members.", ""},
		{Skipped, run{behave: service(2, 2, resets(4000, 1<<20))}, "Up to 380 offsets were deleted before it read them. It concerns partition 0. " +
			"Assigned to pod-0 at 10.0.0.0. The group has 2 members. It may also have jumped over 1420 to the end of the log.", ""},
		{Skipped, run{behave: service(1, 1, resets(4000, 4010))}, "Up to 380 offsets were deleted before it read them. " + first, ""},
		{OffsetsRemoved, run{behave: service(2, 1, func(c *consumer) { c.deleted = c.now > 45*minute })}, "It had committed 3620 on partition 0, 3620 on partition 1.", ""},
	} {
		c.length = 50 * minute
		found := c.last().Find(c.kind, reader)
		if found == nil || !matches(found.Detail, c.detail) || found.Episode != c.episode {
			t.Errorf("%s: got %+v\nwant %q, episode %q", c.kind.Name, found, c.detail, c.episode)
		}
	}
}

// resets is a consumer that stops, is overtaken by deletion, and continues at an offset in minute 45.
func resets(logStart, to lag.Offset) func(*consumer) {
	return func(c *consumer) {
		switch c.now {
		case 44 * minute:
			c.start = logStart
		case 45 * minute:
			c.committed = min(to, c.end)
		}
	}
}

// matches compares a text with a pattern, which may end with a star.
func matches(text, pattern string) bool {
	prefix, open := strings.CutSuffix(pattern, "*")
	return text == pattern || (open && strings.HasPrefix(text, prefix))
}

func TestTimeUntilAStopPages(t *testing.T) {
	for want, behave := range map[time.Duration]func(*consumer){
		3*minute + sweepInterval: service(1, 1, freezes),
		92*minute + sweepInterval: func(c *consumer) { // it has not been seen working
			if c.now > fault {
				c.end += 20
			}
		},
	} {
		stop := (run{length: fault + 3*minute, behave: behave}).last().Find(Stopped, reader)
		if got := stop.DueAfter() - stop.For; got != want {
			t.Errorf("due in %v, want %v", got, want)
		}
	}
}
