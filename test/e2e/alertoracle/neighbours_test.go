package alertoracle

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/test/promtool"
)

const (
	// notifiedWithin is how long records may wait before a notification must have been sent.
	notifiedWithin = 30 * minute
	// oneDeployment is the longest time between the ends of two groups that one ticket may stand for.
	oneDeployment = 10 * minute
)

// A breakdown is how a service stops for good.
type breakdown string

const (
	membersLeave   breakdown = "leaves"
	membersFreeze  breakdown = "freezes"
	membersRestart breakdown = "crashes"
)

// victim is a service that works promptly for more than half an hour, and then stops for good.
// It is therefore known, and no rhythm explains its wait.
type victim struct {
	name, family  string
	input         *topic
	starts, stops time.Duration
	breakdown     breakdown
	unreadSince   time.Duration // when the first record arrives that it does not read
}

// neighbourhood is some victims, and the groups that start and stop around them.
type neighbourhood struct {
	*world
	random  *rand.Rand
	victims []victim
	ends    map[string]time.Duration // when each group stops
}

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// between returns a random whole number of ticks.
func (n *neighbourhood) between(least, most time.Duration) time.Duration {
	return between(n.random, least, most).Truncate(n.tick)
}

// around returns a time close to a victim's stop, or one well before or after it.
func (n *neighbourhood) around(v victim) time.Duration {
	return v.stops + oneOf(n.random, n.between(-3*minute, 3*minute), n.between(-45*minute, 15*minute))
}

// newName returns an unused group name that a deployment could have generated.
func (n *neighbourhood) newName(family string, ends time.Duration) string {
	for {
		name := fmt.Sprint(family, "-", 1000+n.random.IntN(9000))
		if _, used := n.ends[name]; !used {
			n.ends[name] = ends
			return name
		}
	}
}

// addVictim starts a victim on a topic of its own.
func (n *neighbourhood) addVictim(family string) victim {
	v := victim{
		family:    family,
		starts:    oneOf(n.random, 0, n.between(5*minute, 20*minute)),
		stops:     n.between(hour, 100*minute),
		breakdown: oneOf(n.random, membersLeave, membersLeave, membersFreeze, membersRestart),
	}
	v.name = n.newName(family, v.stops)
	gap := oneOf(n.random, n.tick, 3*minute)
	v.unreadSince = (v.stops + gap - n.tick).Truncate(gap)
	v.input = n.topic(family+"-input", 1).fed(n.oneEvery(gap))

	broken := map[breakdown]pace{membersLeave: at(gone), membersFreeze: at(frozen), membersRestart: n.crashing(3 * minute)}
	v.input.consumer(v.name, n.unless(n.lives(v.starts, never), broken[v.breakdown], v.stops, never))
	n.victims = append(n.victims, v)
	n.t.Logf("%s starts at %v, gets a record every %v, and %s at %v", v.name, v.starts, gap, v.breakdown, v.stops)
	return v
}

// addMassStop adds about as many services as a mass stop needs. They stop together, and may recover.
func (n *neighbourhood) addMassStop(v victim) {
	count, stops := 8+n.random.IntN(6), n.around(v)
	recovers := oneOf(n.random, never, stops+n.between(8*minute, 30*minute))
	broken := oneOf(n.random, at(gone), at(frozen))
	for range count {
		own := stops + n.between(0, 2*minute)
		v.input.consumer(n.newName("fleet", own), n.unless(at(plenty), broken, own, recovers))
	}
	n.t.Logf("%d groups on %s stop from %v to %v", count, v.input.name, stops, recovers)
}

// addDeployment adds groups that a deployment replaces. Their names may resemble the victim's.
func (n *neighbourhood) addDeployment(v victim) {
	family, replaced := oneOf(n.random, v.family, "cache"), n.around(v)
	for range 1 + n.random.IntN(3) {
		old, successor := n.newName(family, replaced), n.newName(family, never)
		v.input.consumer(old, n.lives(0, replaced))
		v.input.consumer(successor, n.lives(replaced-minute, never))
		n.t.Logf("%s replaces %s at %v", successor, old, replaced)
	}
}

// addSibling adds a new service whose name resembles the victim's.
func (n *neighbourhood) addSibling(v victim) {
	name, starts := n.newName(v.family, never), n.around(v)
	v.input.consumer(name, n.lives(starts, never))
	n.t.Logf("%s starts at %v", name, starts)
}

// addCIRuns adds short-lived groups. Their names may resemble the victim's.
func (n *neighbourhood) addCIRuns(v victim) {
	family := oneOf(n.random, v.family, "ci")
	for range 3 {
		starts := n.around(v)
		ends := starts + n.between(2*minute, 8*minute)
		name := n.newName(family, ends)
		v.input.consumer(name, n.lives(starts, ends))
		n.t.Logf("%s runs from %v to %v", name, starts, ends)
	}
}

// populate adds the victims and their neighbours.
func (n *neighbourhood) populate() {
	for _, family := range []string{"billing", "shipping", "pricing", "mailing"} {
		v := n.addVictim(family)
		for _, add := range []func(victim){n.addMassStop, n.addDeployment, n.addSibling, n.addCIRuns} {
			if n.random.IntN(2) == 0 {
				add(v)
			}
		}
	}
}

// standsFor reports whether an alert tells of a victim's stop. It must be the victim's own, that of
// a mass stop which counted the victim, or the one ticket for the groups that left in a deployment.
func (n *neighbourhood) standsFor(a *alert, v victim, all []*alert) bool {
	switch group := a.labels["group"]; {
	case group == v.name:
		return true
	case a.labels["alertname"] == "KafkaGroupMassStop":
		return slices.ContainsFunc(all, func(own *alert) bool { return own.labels["group"] == v.name && own.labels["mass_stop"] == "true" })
	case a.labels["alertname"] == "KafkaGroupMayBeStopped" && v.breakdown == membersLeave:
		return strings.HasPrefix(group, v.family+"-") && (n.ends[group]-v.stops).Abs() <= oneDeployment
	}
	return false
}

// notified reports whether a receiver has an unresolved notification on a victim at a time.
func (n *neighbourhood) notified(v victim, now time.Duration, all []*alert, sent []notification) bool {
	const groupInterval = 5 * minute // a resolution, or the end of an inhibition, can take this long
	open := func(a *alert) bool { return a.to+groupInterval >= now && n.standsFor(a, v, all) }
	return slices.ContainsFunc(sent, func(s notification) bool {
		return !s.resolved && s.at <= now && slices.ContainsFunc(s.alerts, open)
	})
}

// Once readable records have waited for 30 minutes for a known group, a page or a ticket is open,
// whatever other groups do. Even seeds run with only Describe ACLs.
func TestVariationsOfOtherGroups(t *testing.T) {
	const length = 150 * minute
	if *variations == 0 {
		t.Skip("not run: use make stories")
	}
	for i := range max(1, *variations/consumersPerWorld) {
		seed := *first + i
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			promtool.Require(t)
			t.Parallel()
			n := &neighbourhood{random: rand.New(rand.NewPCG(uint64(seed), 3)), ends: make(map[string]time.Duration)}
			alerts := play(t, &story{length: length, scrape: minute, describeOnly: seed%2 == 0, setup: func(w *world) {
				n.world = w
				n.populate()
			}}).alerts(t)
			sent := notify(t, alerts, length)

			for _, v := range n.victims {
				for now := v.unreadSince + notifiedWithin; now <= length; now += minute {
					if !n.notified(v, now, alerts, sent) {
						t.Errorf("%s: no notification is open at %v; its family got %v", v.name, now, seenOf(v.family+"-.*", alerts, sent))
						break
					}
				}
			}
		})
	}
}
