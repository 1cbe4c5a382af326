package logtime

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

// learn runs the timestamp lookups that the history requests for an offset, and
// returns their number.
func (h *history) learn(l *lagtest.TrueLog, offset lag.Offset, at time.Time, period time.Duration) (requested, skewed int) {
	h.refill(at)
	for {
		if h.settled(offset, at, period) {
			return requested, skewed
		}
		timestamp, ok := h.probe(offset, at)
		if !ok {
			return requested, skewed
		}
		requested++
		if !h.recordLookup(l.Find(timestamp)) {
			skewed++
		}
	}
}

// look records a poll of a fully replicated log.
func (h *history) observeEnd(end lag.Offset, at time.Time) { h.record(looked(0, end, end, at)) }

// looked returns a partition whose offsets were all read at one time.
func looked(epoch lag.LeaderEpoch, highWatermark, end lag.Offset, at time.Time) *lag.Partition {
	return &lag.Partition{LeaderEpoch: epoch, HighWatermark: lag.Reading{Offset: highWatermark, Within: instant(at)}, LogEnd: lag.Reading{Offset: end, Within: instant(at)}}
}

// instant returns the window of a response without latency.
func instant(t time.Time) *lag.Window { return &lag.Window{Sent: t, Answered: t} }

// A newly started exporter finds the age to within an eighth, with a bounded
// number of timestamp lookups, for any log shape.
func TestHistoryFindsTheAgeAtStart(t *testing.T) {
	rnd := rand.New(rand.NewPCG(7, 1))
	logs := map[string]func(l *lagtest.TrueLog, from, to time.Time){
		"even": func(l *lagtest.TrueLog, from, to time.Time) {
			for at := from; at.Before(to); at = at.Add(to.Sub(from) / 5000) {
				l.Append(at, 1, 0)
			}
		},
		"bursts": func(l *lagtest.TrueLog, from, to time.Time) {
			for at := from; at.Before(to); at = at.Add(time.Duration(1 + rnd.Int64N(int64(to.Sub(from)/20)))) {
				l.Append(at, 1+rnd.IntN(400), 0)
			}
		},
		"a pause in the middle": func(l *lagtest.TrueLog, from, to time.Time) {
			for i := range 1000 {
				l.Append(from.Add(time.Duration(i)*time.Millisecond), 1, 0)
			}
			for i := range 1000 {
				l.Append(to.Add(time.Duration(i-1000)*time.Millisecond), 1, 0)
			}
		},
		"ever busier": func(l *lagtest.TrueLog, from, to time.Time) {
			for age := to.Sub(from); age > 0; age = age * 999 / 1000 {
				l.Append(to.Add(-age), 1, 0)
			}
		},
		"one record": func(l *lagtest.TrueLog, from, to time.Time) { l.Append(from, 1, 0) },
	}
	for name, fill := range logs {
		for _, span := range []time.Duration{time.Minute, 24 * time.Hour, 365 * 24 * time.Hour} {
			t.Run(fmt.Sprint(name, " over ", span), func(t *testing.T) {
				l := &lagtest.TrueLog{}
				fill(l, lagtest.Start, lagtest.Start.Add(span))
				now := lagtest.Start.Add(span + time.Second)
				worst := 0
				for range 100 {
					offset := lag.Offset(rnd.Int64N(int64(l.End())))
					var h history
					h.observeEnd(l.End(), now)
					requested, _ := h.learn(l, offset, now, lagtest.Tick)
					worst = max(worst, requested)
					age, ok := h.age(offset, now, lagtest.Tick)
					truth := now.Sub(l.Appended[offset])
					if !ok {
						t.Fatalf("offset %d of %d: not known after %d lookups: %+v", offset, l.End(), requested, h.points)
					}
					if off := (age - truth).Abs(); off > max(2*lagtest.Tick, truth/7) {
						t.Errorf("offset %d: age %v, in truth %v", offset, age, truth)
					}
				}
				if worst > 16 {
					t.Errorf("%d lookups", worst)
				}
				t.Logf("at most %d lookups", worst)
			})
		}
	}
}

// Without lookups, the age of a record appended while the exporter runs is
// accurate to two periods or an eighth of the age. This holds across bursts and
// pauses, in bounded memory.
func TestHistoryWithoutLookups(t *testing.T) {
	rnd := rand.New(rand.NewPCG(7, 2))
	for name, step := range map[string]func(sweep int) int{
		"even":               func(int) int { return 10 },
		"bursts":             func(int) int { return max(0, rnd.IntN(400)-380) * matrix.Choose(50, 1000) },
		"a long idle period": func(i int) int { return map[bool]int{true: 0, false: 5}[i > 3000 && i < 6000] },
	} {
		t.Run(name, func(t *testing.T) {
			l := &lagtest.TrueLog{}
			var h history
			const sweeps = 10_000 // more than a day
			now := lagtest.Start
			for i := range sweeps {
				if n := step(i); n > 0 {
					l.Append(now.Add(time.Duration(rnd.Int64N(int64(lagtest.Tick)))), n, 0)
				}
				now = now.Add(lagtest.Tick)
				h.observeEnd(l.End(), now)
				if len(h.points) > maxPoints {
					t.Fatalf("%d points", len(h.points))
				}
			}
			unknown, worst := 0, 0.0
			first := h.points[0].offset
			for range 2000 {
				offset := first + lag.Offset(rnd.Int64N(int64(l.End()-first)))
				age, ok := h.age(offset, now, lagtest.Tick)
				truth := now.Sub(l.Appended[offset])
				if !ok {
					unknown++
					continue
				}
				off := (age - truth).Abs()
				if off > max(2*lagtest.Tick, truth/7) {
					t.Errorf("offset %d: age %v, in truth %v", offset, age, truth)
				}
				if truth > 16*lagtest.Tick {
					worst = max(worst, off.Seconds()/truth.Seconds())
				}
			}
			t.Logf("unknown %d of 2000, at most %.3f of the age wrong", unknown, worst)
			if unknown > 0 {
				t.Errorf("the age of %d of 2000 offsets is not known", unknown)
			}
		})
	}
}

func TestHistory(t *testing.T) {
	second := func(n int) time.Time { return lagtest.Start.Add(time.Duration(n) * time.Second) }
	for _, c := range []struct {
		reason string
		do     func(h *history, l *lagtest.TrueLog) time.Time // returns now
		offset lag.Offset
		want   string
	}{
		{"records from before the first poll have no age", func(h *history, l *lagtest.TrueLog) time.Time {
			l.Append(lagtest.Start, 10, 0)
			h.observeEnd(10, second(100))
			return second(100)
		}, 5, "unknown"},
		{"one record between two polls: the midpoint", func(h *history, l *lagtest.TrueLog) time.Time {
			h.observeEnd(10, second(0))
			h.observeEnd(11, second(10))
			return second(20)
		}, 10, "15s"},
		{"four records between two polls: the last of them", func(h *history, l *lagtest.TrueLog) time.Time {
			h.observeEnd(10, second(0))
			h.observeEnd(14, second(8))
			return second(8)
		}, 13, "1s"},
		{"an idle period before a record bounds its age", func(h *history, l *lagtest.TrueLog) time.Time {
			h.observeEnd(10, second(0))
			h.observeEnd(10, second(1000))
			h.observeEnd(11, second(1010))
			return second(1010)
		}, 10, "5s"},
		{"a log that was not looked at for long is not known well enough", func(h *history, l *lagtest.TrueLog) time.Time {
			h.observeEnd(10, second(0))
			h.observeEnd(11, second(1000))
			return second(1010)
		}, 10, "unknown"},
		{"an offset that is not appended yet has no age", func(h *history, l *lagtest.TrueLog) time.Time {
			h.observeEnd(10, second(0))
			h.observeEnd(11, second(10))
			return second(20)
		}, 11, "unknown"},
		{"truncated records are forgotten", func(h *history, l *lagtest.TrueLog) time.Time {
			h.observeEnd(10, second(0))
			h.observeEnd(20, second(10))
			h.observeEnd(15, second(20))
			h.observeEnd(16, second(30))
			return second(30)
		}, 15, "5s"},
		{"a timestamp lookup is accurate to the millisecond", func(h *history, l *lagtest.TrueLog) time.Time {
			l.Append(second(7), 1, 0)
			l.Append(second(400), 9, 0)
			h.observeEnd(10, second(1000))
			h.learn(l, 0, second(1000), lagtest.Tick)
			return second(1000)
		}, 0, "16m33s"},
		{"an unclean election of a log that starts at 0 replaces a record with a known timestamp", func(h *history, l *lagtest.TrueLog) time.Time {
			l.Append(second(995), 1, 0)
			l.Append(second(1000), 9, 0)
			h.observeEnd(10, second(1000))
			h.learn(l, 0, second(1000), lagtest.Tick)
			h.observeEnd(4, second(1010))
			return second(1010)
		}, 0, "13.125s"}, // the middle of the first of four records from second 995 to 1010
		{"so does another leader where the record lies at the high watermark", func(h *history, l *lagtest.TrueLog) time.Time {
			h.record(looked(1, 5, 5, second(990)))
			h.record(looked(1, 5, 9, second(1000)))
			h.recordLookup(lag.Dating{Asked: second(994), Offset: lag.KnownInt(lag.Offset(5)), Dated: second(995)})
			h.record(looked(2, 9, 9, second(1010)))
			return second(1010)
		}, 5, "13.125s"},
		{"a timestamp 90 s in the future gives age 0", func(h *history, l *lagtest.TrueLog) time.Time {
			l.Append(second(-10), 5, 0)
			l.Append(second(0), 5, 90*time.Second)
			h.observeEnd(10, second(0))
			h.learn(l, 5, second(0), lagtest.Tick)
			return second(0)
		}, 5, "0s"},
		{"a timestamp in the future gives age 0 when earlier records have one too", func(h *history, l *lagtest.TrueLog) time.Time {
			l.Append(second(0), 10, 90*time.Second)
			h.observeEnd(10, second(0))
			h.learn(l, 5, second(0), lagtest.Tick)
			return second(0)
		}, 5, "0s"},
		{"a future timestamp limits the age of later records to the exporter's uptime", func(h *history, l *lagtest.TrueLog) time.Time {
			l.Append(second(-5000), 1, 2*time.Hour)
			l.Append(second(-400), 9, 0)
			h.observeEnd(10, second(0))
			h.learn(l, 8, second(0), lagtest.Tick)
			return second(30)
		}, 8, "30s"},
		{"a record backdated by years is no older than observed", func(h *history, l *lagtest.TrueLog) time.Time {
			h.observeEnd(0, second(0))
			l.Append(second(5), 9, -20*365*24*time.Hour)
			h.observeEnd(9, second(10))
			return second(100)
		}, 4, "1m35s"},
		{"the clock of the exporter is set back", func(h *history, l *lagtest.TrueLog) time.Time {
			h.observeEnd(10, second(100))
			h.observeEnd(12, second(50))
			h.observeEnd(14, second(110))
			return second(110)
		}, 11, "10s"},
	} {
		t.Run(c.reason, func(t *testing.T) {
			h, l := &history{}, &lagtest.TrueLog{}
			now := c.do(h, l)
			got := "unknown"
			if age, ok := h.age(c.offset, now, lagtest.Tick); ok {
				got = age.String()
			}
			if got != c.want {
				t.Errorf("age %s, want %s: %+v", got, c.want, h.points)
			}
			if !slices.IsSortedFunc(h.points, func(a, b point) int { return int(a.offset - b.offset) }) {
				t.Errorf("points out of order: %+v", h.points)
			}
		})
	}
}

// Truncated records and the new leader's records at the same offsets do not
// affect each other's age.
func TestHistoryOfATruncatedLog(t *testing.T) {
	type view struct {
		second   int
		epoch    lag.LeaderEpoch
		hwm, end lag.Offset // an end of −1 means that the broker does not return it
	}
	for _, c := range []struct {
		reason string
		looks  []view
		dating int // the timestamp of a failed lookup in the last poll; 0 for no lookup
		offset lag.Offset
		want   string
	}{
		{"no change: the first poll that saw it gives the bound", []view{{0, 1, 5, 5}, {10, 1, 5, 9}, {20, 1, 9, 9}}, 0, 7, "0 to 10"},
		{"above the HWM after a leader change, a record may be as young as the next poll",
			[]view{{0, 1, 5, 5}, {10, 1, 5, 9}, {20, 2, 9, 9}}, 0, 7, "0 to 20"},
		{"after a possible truncation, a record is no older than the previous poll",
			[]view{{0, 1, 5, 5}, {10, 1, 5, 9}, {20, 2, 14, 14}}, 0, 9, "10 to 20"},
		{"earlier polls stay valid below the HWM",
			[]view{{0, 1, 2, 2}, {10, 1, 5, 9}, {20, 1, 5, 9}, {30, 2, 9, 9}}, 0, 4, "0 to 10"},
		{"below it though it was seen to be durable only later",
			[]view{{0, 1, 2, 2}, {10, 1, 5, 9}, {20, 1, 9, 9}, {30, 2, 12, 12}}, 0, 7, "0 to 10"},
		{"the LEO decreases under a leader with an unknown epoch",
			[]view{{0, -1, 5, 5}, {10, -1, 5, 12}, {20, -1, 5, 9}, {30, -1, 9, 12}}, 0, 10, "20 to 30"},
		{"a record above the high watermark may be equally recent",
			[]view{{0, -1, 5, 5}, {4, -1, 5, 8}, {8, -1, 5, 12}, {12, -1, 5, 9}, {16, -1, 9, 9}}, 0, 6, "0 to 12"},
		{"an unclean election may have changed every timestamp",
			[]view{{0, 1, 5, 5}, {10, 1, 10, 10}, {20, 2, 8, 8}, {30, 2, 12, 12}}, 0, 6, "0 to 20"},
		{"a new leader with an unknown LEO invalidates offsets above the HWM",
			[]view{{0, 1, 5, 5}, {10, 1, 5, 9}, {20, 2, 6, -1}, {30, 2, 9, -1}}, 0, 7, "0 to 30"},
		{"an unknown LEO is not a regression",
			[]view{{0, 1, 5, 5}, {10, 1, 5, 9}, {20, 1, 6, -1}, {30, 1, 9, -1}}, 0, 7, "0 to 10"},
		{"only a trailing HWM is read: records above it may be older",
			[]view{{0, 1, 5, 5}, {10, 1, 5, -1}, {20, 1, 9, 9}}, 0, 7, "0 to 20"},
		{"so may what lies above one that has moved on", []view{{0, 1, 5, 5}, {10, 1, 7, -1}, {20, 1, 9, 9}}, 0, 8, "0 to 20"},
		{"and what lies below that was there by then", []view{{0, 1, 5, 5}, {10, 1, 7, -1}, {20, 1, 9, 9}}, 0, 6, "0 to 10"},
		{"the HWM replaces an LEO that is never reported", []view{{0, 1, 5, -1}, {10, 1, 5, -1}, {20, 1, 9, -1}}, 0, 7, "10 to 20"},
		{"but no more once it is known", []view{{0, 1, 5, -1}, {10, 1, 5, 9}, {20, 1, 9, 9}}, 0, 7, "unknown"},
		{"nothing is left of it, and the high watermark is read alone",
			[]view{{0, 1, 8, 8}, {10, 2, 4, -1}, {20, 2, 9, 9}}, 0, 5, "unknown"},
		{"the time index does not cover records above the HWM",
			[]view{{0, 1, 2, 2}, {20, 1, 5, 9}}, 4, 7, "0 to 20"},
		{"and of what lies below it all that it says", []view{{0, 1, 2, 2}, {20, 1, 5, 9}}, 4, 4, "0 to 4"},
	} {
		t.Run(c.reason, func(t *testing.T) {
			var h history
			for i, v := range c.looks {
				p := looked(v.epoch, v.hwm, v.end, lagtest.Start.Add(time.Duration(v.second)*time.Second))
				if v.end < 0 {
					p.LogEnd = lag.Reading{}
				}
				if c.dating > 0 && i == len(c.looks)-1 {
					p.Datings = []lag.Dating{{Asked: lagtest.Start.Add(time.Duration(c.dating) * time.Second)}}
				}
				h.record(p)
			}
			got := "unknown"
			if s, ok := h.appended(c.offset); ok {
				got = fmt.Sprintf("%d to %d", (s.from-lagtest.Start.UnixMilli())/1000, (s.to-lagtest.Start.UnixMilli())/1000)
			}
			if got != c.want {
				t.Errorf("offset %d was appended at second %s, want %s: %+v", c.offset, got, c.want, h.points)
			}
		})
	}
}

// The age bounds for an offset below the HWM contain the true age, whatever
// leader failures truncate above the HWM.
func TestHistoryOfALogWhoseLeadersFail(t *testing.T) {
	for seed := range uint64(200) {
		rnd := rand.New(rand.NewPCG(7, seed))
		var h history
		l := &lagtest.TrueLog{}
		var hwm lag.Offset
		var epoch lag.LeaderEpoch
		for step := range 120 {
			now := lagtest.Start.Add(time.Duration(step) * time.Second)
			switch rnd.IntN(6) {
			case 0, 1:
				l.Append(now, 1+rnd.IntN(5), 0)
			case 2:
				hwm += lag.Offset(rnd.Int64N(int64(l.End()-hwm) + 1))
			case 3:
				if rnd.IntN(3) == 0 {
					epoch++
					left := hwm + lag.Offset(rnd.Int64N(int64(l.End()-hwm)+1))
					l.Appended, l.Dated = l.Appended[:left], l.Dated[:left]
				}
			default:
				p := looked(epoch, hwm, l.End(), now)
				if h.hasLEO && rnd.IntN(4) == 0 {
					p.LogEnd = lag.Reading{}
				}
				h.record(p)
				for o := range hwm {
					if s, ok := h.appended(o); ok && (s.from > l.Appended[o].UnixMilli() || s.to < l.Appended[o].UnixMilli()) {
						t.Fatalf("seed %d, step %d, offset %d: appended at %d, reported [%d, %d]: %+v", seed, step, o, l.Appended[o].UnixMilli(), s.from, s.to, h.points)
					}
				}
			}
		}
	}
}

// If timestamp lookups yield nothing, they are tried a bounded number of times
// and then once a minute.
func TestHistoryGivesUp(t *testing.T) {
	l := &lagtest.TrueLog{First: 100}
	l.Append(lagtest.Start, 100, 0) // the log start offset has passed the wanted offset
	var h history
	h.observeEnd(100, lagtest.Start)
	requested := 0
	for sweep := range 60 {
		n, _ := h.learn(l, 5, lagtest.Start.Add(time.Duration(sweep)*lagtest.Tick), lagtest.Tick)
		requested += n
	}
	if requested < maxTokens || requested > maxTokens+10 {
		t.Errorf("%d lookups in 10 minutes, want %d to %d", requested, maxTokens, maxTokens+10)
	}
}

// A history keeps only the entries that the group furthest behind needs.
func TestHistoryDropsUnneededEntries(t *testing.T) {
	var h history
	for i := range 100 {
		h.observeEnd(lag.Offset(i), lagtest.Start.Add(time.Duration(i)*lagtest.Tick))
	}
	h.forgetBelow(97)
	if len(h.points) != 3 || h.points[0].offset != 97 {
		t.Errorf("points %+v, want those at 97, 98 and 99", h.points)
	}
	h.forgetBelow(1000)
	if len(h.points) != 1 {
		t.Errorf("points %+v, want the last one", h.points)
	}
}

// An offset that compaction removed has the age of the first record that survived.
func TestHistoryOfACompactedLog(t *testing.T) {
	l := &lagtest.TrueLog{First: 123}
	for i := range 144 {
		l.Append(lagtest.Start.Add(time.Duration(i-144)*30*time.Minute), 1, 0)
	}
	var h history
	h.observeEnd(144, lagtest.Start)
	h.learn(l, 48, lagtest.Start, lagtest.Tick)
	if age, known := h.age(48, lagtest.Start, lagtest.Tick); !known || age != 630*time.Minute {
		t.Errorf("age %v (known: %t), want 10h30m", age, known)
	}
}
