package logtime_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/logtime"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

// logShapes return the number of records in one second of a log.
var logShapes = map[string]func(r *rand.Rand, second int) int{
	"even":   func(*rand.Rand, int) int { return 3 },
	"slow":   func(r *rand.Rand, _ int) int { return r.IntN(5) / 3 },
	"sparse": func(r *rand.Rand, _ int) int { return r.IntN(100) / 99 },
	"bursts": func(r *rand.Rand, _ int) int { return r.IntN(30) / 29 * r.IntN(200) },
	"spikes": func(r *rand.Rand, _ int) int { return 1 + r.IntN(400)/399*2000 },
	"shifts": func(_ *rand.Rand, second int) int { return second / 420 % 2 * 5 },
	"rising": func(_ *rand.Rand, second int) int { return 1 + second*second/20_000_000 },
}

const (
	pastSeconds    = 4 * 3600
	watchedSeconds = 40 * 60
)

// laggards are groups by how many seconds they are behind at first, and by their speed.
var laggards = []struct{ behind, speed float64 }{{20, 1}, {300, 1}, {1800, 1}, {1000, 0}, {600, 0.5}, {3600, 1}, {10_000, 5}}

// A timeline is a log as its end offset at the start of each second.
type timeline []lag.Offset

// second returns when an offset was appended.
func (l timeline) second(offset lag.Offset) float64 {
	i, _ := slices.BinarySearch(l, offset+1)
	return float64(i - 1)
}

// sweep returns the sample of a sweep with four passes of timestamp lookups. Timestamps
// are up to disorder seconds older than the append.
func (l timeline) sweep(search func(*lag.Sample) func(*lag.Sample) []lag.WantedDate, now, disorder int) lag.Sample {
	s := lagtest.Sample(float64(now), lagtest.Topic(1, lagtest.Read(float64(now), 0, 0, l[now], l[now], l[now])))
	for i, g := range laggards {
		group := lagtest.Committed(l[min(now, int(pastSeconds-g.behind+g.speed*float64(now-pastSeconds)))])
		group.Name = fmt.Sprint("g", i)
		s.Groups = append(s.Groups, group)
	}
	p := &s.Topics[0].Partitions[0]
	next := search(&s)
	for range 4 {
		for _, want := range next(&s) {
			d := lag.Dating{Asked: want.Timestamp}
			for second := max(0, int(d.Asked.Sub(lagtest.Start).Seconds())); second < now && !d.Offset.IsKnown(); second++ {
				if dated := lagtest.At(float64(second - second*7919%(disorder+1))).Sent; l[second+1] > l[second] && !dated.Before(d.Asked) {
					d.Offset, d.Dated = lag.KnownInt(l[second]), dated
				}
			}
			p.Datings = append(p.Datings, d)
		}
	}
	return s
}

// SearchDates does not visit a group for which Observed holds, so none of its offsets may need a lookup.
func TestObservedOffsetsNeedNoLookup(t *testing.T) {
	for name, shape := range logShapes {
		random, log := rand.New(rand.NewPCG(1, 1)), timeline{0}
		for second := range pastSeconds + watchedSeconds {
			log = append(log, log[second]+lag.Offset(shape(random, second)))
		}
		var times logtime.Tracker
		skipped := 0
		for now := pastSeconds; now < len(log); now += 10 + random.IntN(20)/19*60 { // a few sweeps are missed
			s := log.sweep(func(s *lag.Sample) func(*lag.Sample) []lag.WantedDate {
				search := times.Search(s, lagtest.Tick)
				for _, g := range s.Groups {
					search.Add(&s.Topics[0], &s.Topics[0].Partitions[0], g.Commits[0].Partitions[0].Offset.OrZero())
				}
				return search.Next
			}, now, 0)
			search := times.Search(&s, lagtest.Tick)
			for offset := log[now] - 1; search.Observed("t", lagtest.Commits(offset)) && offset >= 0; offset-- {
				skipped++
				search.Add(&s.Topics[0], &s.Topics[0].Partitions[0], offset)
			}
			if wants := search.Next(&s); len(wants) > 0 {
				t.Fatalf("%s, second %d: an observed offset needs the lookup %v", name, now, wants[0])
			}
			view := lag.NewView(&s, lagtest.Tick)
			times.Observe(view, &s)
			times.Topic(view, &s.Topics[0]).Keep(0, 0)
		}
		if skipped == 0 {
			t.Errorf("%s: no offset counted as observed", name)
		}
	}
}

func TestTimeLagsAreCompleteSoonAndStay(t *testing.T) {
	for name, shape := range logShapes {
		t.Run(name, func(t *testing.T) {
			var rows, unknown, lookups, sweeps int
			for seed := range 2 {
				random, log := rand.New(rand.NewPCG(uint64(seed), 1)), timeline{0}
				for second := range pastSeconds + watchedSeconds {
					log = append(log, log[second]+lag.Offset(shape(random, second+41*seed)))
				}
				views := tracker.New(lag.Settings{Period: lagtest.Tick})
				for now := pastSeconds; now < len(log); now += 10 {
					s := log.sweep(views.SearchDates, now, seed%2*5)
					sweeps, lookups = sweeps+1, lookups+len(s.Topics[0].Partitions[0].Datings)
					for _, g := range views.Observe(s).Groups {
						row := g.Topics[0].Partitions[0]
						truth := max(0, time.Duration(float64(now)-log.second(row.Committed.OrZero()))*time.Second)
						age, known := row.HWMLagFor.Get()
						if known && (age-truth).Abs() > max(2*lagtest.Tick, truth/7) {
							t.Errorf("seed %d, second %d, %s: time lag %v, want %v", seed, now, g.Name, age, truth)
						}
						rows++
						// Without a Fetch, the last offset may be a marker if it precedes the tracker.
						position := row.Committed.OrZero()
						doubtful := position+1 == log[now] && position < log[pastSeconds]
						if !known && !doubtful && now >= pastSeconds+180 {
							unknown++
						}
					}
				}
			}
			if unknown > 0 || lookups > sweeps/2 {
				t.Errorf("%d of %d time lags are unknown after 3 minutes, with %d lookups in %d sweeps", unknown, rows, lookups, sweeps)
			}
		})
	}
}
