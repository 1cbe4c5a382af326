package condition

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/lag"
)

var (
	firstSeed = flag.Int("first", 0, "first seed")
	seeds     = flag.Int("seeds", matrix.Choose(len(fates), len(fates)*len(inputs)), "number of seeded applications")
)

// fate is what happens to a seeded application once the exporter knows it.
type fate string

const (
	goesOn       fate = "goes on"
	isDeployed   fate = "is deployed every 20 minutes"
	slowsDown    fate = "slows down"
	getsBulk     fate = "gets a bulk load"
	dies         fate = "dies"
	memberHangs  fate = "has a member that freezes"
	isPoisoned   fate = "is stuck on one partition"
	loops        fate = "is in a crash loop"
	diesInBulk   fate = "freezes during a bulk load"
	workingFates      = 4 // the first ones
)

var fates = []fate{goesOn, isDeployed, slowsDown, getsBulk, dies, memberHangs, isPoisoned, loops, diesInBulk}

// input is how records arrive.
type input string

const (
	steadily input = "steady"
	skewed   input = "skewed" // all partitions but the first get a record now and then
	sparsely input = "sparse"
	batched  input = "batched"
)

var inputs = []input{steadily, skewed, sparsely, batched}

// application is a seeded consumer. It reads ahead of its commits, as real clients do.
type application struct {
	fate                fate
	input               input
	partitions, members int           // without members, it assigns the partitions itself
	rate                lag.Offset    // records per partition and sweep
	period, run         time.Duration // it commits once per period, or is a job that runs for so long
	inTurn              bool          // a member finishes one partition before the next
	gap, pause, at      time.Duration // between inputs; of a deployment or crash; of the fate

	random            *rand.Rand
	position, fetched []lag.Offset
	next              time.Duration // the start of the next period
	unreadSince       time.Duration // when a record first waited for the failed application
}

func newApplication(seed int) *application {
	r := rand.New(rand.NewPCG(uint64(seed), 0))
	between := func(from, to time.Duration) time.Duration {
		return (from + time.Duration(r.Int64N(int64(to-from)))).Truncate(sweepInterval)
	}
	a := &application{
		fate: fates[seed%len(fates)], input: inputs[seed/len(fates)%len(inputs)], random: r, unreadSince: never,
		partitions: 1 + r.IntN(6), rate: lag.Offset(4 + r.IntN(30)), inTurn: r.IntN(2) == 0,
		period: between(sweepInterval, 40*time.Second), gap: between(2*minute, 15*minute), pause: between(minute, 4*minute),
	}
	a.members = min(a.partitions, r.IntN(4))
	switch r.IntN(4) {
	case 0:
		a.period = between(minute, 20*minute)
	case 1:
		a.period, a.run = between(10*minute, hour), between(20*time.Second, 3*minute)
	}
	if a.fate == isDeployed && a.run > 0 {
		a.pause = 0 // a job is replaced between its runs
	}
	if a.fate == loops {
		a.pause = between(90*time.Second, 10*minute)
	}
	a.at = 4*max(a.period, a.gap) + between(15*minute, 30*minute)
	a.next = between(0, a.period)
	a.position, a.fetched = make([]lag.Offset, a.partitions), make([]lag.Offset, a.partitions)
	return a
}

func (a *application) String() string {
	return fmt.Sprintf("%s at %v (pause %v): %s input (%d, gap %v), %d partitions, %d members, runs %v in %v, in turn %t",
		a.fate, a.at, a.pause, a.input, a.rate, a.gap, a.partitions, a.members, a.run, a.period, a.inTurn)
}

// arrivals returns the new records of a partition.
func (a *application) arrivals(c *consumer, partition int) lag.Offset {
	const bulk = 300 // sweeps of steady input
	switch {
	case a.fate == getsBulk && c.now == a.at, a.fate == diesInBulk && c.now == a.at-10*minute:
		return bulk * a.rate
	case a.input == steadily, a.input == skewed && partition == 0:
		return a.rate
	case a.input == batched && c.every(a.gap):
		return a.rate * lag.Offset(a.gap/sweepInterval)
	case a.input != batched && ((c.every(a.gap) && c.now < a.at) || a.random.Int64N(int64(a.gap/sweepInterval)) == 0):
		return 1
	}
	return 0
}

// failsOn reports whether the application's fate keeps it from reading a partition.
func (a *application) failsOn(c *consumer, partition int) bool {
	switch a.fate {
	case memberHangs:
		return c.now >= a.at && c.on(partition).owner == 0
	case isPoisoned:
		return c.now >= a.at && partition == a.partitions-1
	case dies, diesInBulk, loops:
		return c.now >= a.at
	}
	return false
}

// capacity returns the records that it can read per partition in a sweep.
func (a *application) capacity(now time.Duration) lag.Offset {
	capacity := 3 * a.rate
	if a.fate == slowsDown && now >= a.at {
		capacity = a.rate / 2
	}
	if a.run > 0 {
		capacity *= lag.Offset(a.period / a.run)
	}
	return capacity
}

// read advances the positions of one member.
func (a *application) read(c *consumer, member int) {
	var own []int
	for i, p := range c.partitions {
		if p.owner == member && !a.failsOn(c, i) {
			own = append(own, i)
		}
	}
	budget := a.capacity(c.now) * lag.Offset(len(own))
	for round := 0; round < 2 && budget > 0; round++ {
		for _, i := range own {
			n := min(budget, a.fetched[i]-a.position[i])
			if !a.inTurn {
				n = min(budget, a.capacity(c.now), c.on(i).end-a.position[i])
			}
			a.position[i] += n
			budget -= n
		}
		for _, i := range own {
			if budget > 0 {
				a.fetched[i] = c.on(i).end
			}
		}
	}
}

func (a *application) behave(c *consumer) {
	for i := range a.partitions {
		p := c.on(i)
		p.end += a.arrivals(c, i)
		p.owner = i * a.members / a.partitions
		if a.unreadSince == never && a.failsOn(c, i) && p.committed < p.end {
			a.unreadSince = c.now
		}
	}
	since := c.now - a.at
	c.members = 0
	switch {
	case since >= 0 && a.fate == loops && since%a.pause == a.pause-sweepInterval:
		c.members = a.members
		if p := c.on(a.random.IntN(a.partitions)); a.input != sparsely && p.end-p.committed > 3*a.rate {
			p.read(1)
		}
	case since >= 0 && (a.fate == dies || a.fate == loops):
	case since >= 0 && a.fate == isDeployed && since%(20*minute) < a.pause:
	case a.run == 0 || c.now >= a.next:
		a.work(c)
	}
}

// work reads, and commits if that is due.
func (a *application) work(c *consumer) {
	c.members = a.members
	for member := range max(1, a.members) {
		a.read(c, member)
	}
	if c.now < a.next {
		return
	}
	for i, p := range c.partitions {
		if !a.failsOn(c, i) {
			p.committed = a.position[i]
		}
	}
	if c.now >= a.next+a.run {
		jitter := time.Duration(a.random.Int64N(int64(a.period / 20))).Truncate(sweepInterval)
		a.next = c.now - a.run + a.period + jitter
	}
}

// lastUntil returns the end of the first alert. It outlasts a gap that is shorter than alerts.keep_firing.
func (s spans) lastUntil() time.Duration {
	const keepFiring = 5
	for len(s) > 1 && s[1][0]-s[0][1] < keepFiring {
		s = s[1:]
	}
	return time.Duration(s[0][1]) * minute
}

// A working application never pages as stopped. A failed one pages in time and stays paged.
func TestSeededApplications(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		a := newApplication(seed)
		patience := max(minute, a.period*8/5) + alertAfter + minute // 1.5 periods, with their jitter
		if a.fate == loops {
			patience += a.pause + max(2*minute, a.period)
		}
		if a.input == batched {
			patience += a.gap // partitions usually wait for their turn, and only a second batch shows the input
		}
		if a.fate == isPoisoned && a.run > 0 {
			patience += a.period // the next run works off the other partitions first
		}
		length := (a.at + 2*patience + 90*minute).Truncate(minute)
		due, _ := watch(length, lag.Policy{}, Objective{}, a.behave)
		if uneven := a.input == sparsely || a.input == batched; uneven && a.period > minute && len(due) > 0 && time.Duration(due[0][1])*minute < a.at {
			due = due[1:] // its first waits can all be small parts of its cycle, which costs one page
		}
		switch {
		case seed%len(fates) < workingFates && len(due) > 0, len(due) > 0 && time.Duration(due[0][0]+1)*minute < a.at:
			t.Errorf("seed %d: false page in the minutes %v: %v", seed, due, a)
		case seed%len(fates) < workingFates, a.unreadSince == never, a.unreadSince+patience > length:
		case len(due) == 0 || time.Duration(due[0][0])*minute > a.unreadSince+patience:
			t.Errorf("seed %d: late page in the minutes %v, want by %v: %v", seed, due, a.unreadSince+patience, a)
		case due.lastUntil() < length:
			t.Errorf("seed %d: interrupted page in the minutes %v: %v", seed, due, a)
		}
	}
}
