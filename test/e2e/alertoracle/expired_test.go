package alertoracle

import (
	"testing"
	"time"
)

// expired returns a topic that gets 50 records with expired timestamps at an interval. They are
// deleted five seconds later.
func (w *world) expired(name string, interval time.Duration) *topic {
	t := w.topic(name, 1)
	t.age = 30 * day
	w.each(func() {
		switch w.now % interval {
		case 0:
			t.write(50)
		case 5 * time.Second:
			t.deleteBefore(t.end[0])
		}
	})
	return t
}

// Deletion passes every committed offset here, so only the wait for a commit shows a skip.
func TestSkipsOfExpiredRecords(t *testing.T) {
	const outage = 4*minute + 30*time.Second
	for name, blind := range map[string]func(*world) bool{
		"every sweep":    func(*world) bool { return false },
		"missing sweeps": func(w *world) bool { return w.now >= fault && !w.every(30*time.Second) },
		"an outage":      func(w *world) bool { return w.within(fault, fault+outage) },
	} {
		s := story{length: 32 * minute, scrape: minute, wanted: make(map[string]wanted)}
		s.setup = func(w *world) {
			w.tick, w.blind = 5*time.Second, func() bool { return blind(w) }
			for input, interval := range map[string]time.Duration{"steady": 10 * time.Second, "bursts": 2 * minute} {
				records := w.expired(input, interval)
				add := func(conduct string, want wanted, commits func() bool) {
					s.wanted[input+"-"+conduct] = want
					records.groupNamed(input+"-"+conduct).until(time.Second, func(g *group) {
						if w.now%(30*time.Second) == 20*time.Second && commits() {
							g.read(plenty)
						}
					})
				}
				skipped := notifiedBy("SkippedRecords", 30*minute)
				if input == "bursts" { // nothing more is deleted between two bursts, so the skip can repeat a loss
					lost, skip := notifiedBy("CommitsLost", 30*minute), skipped
					skipped = wanted{"a page on the loss or on the skip", func(s seen) bool { return lost.holds(s) || skip.holds(s) }}
				}
				add("punctual", nothing, always)
				add("late", nothing, w.except(fault+6*minute, fault+6*minute+30*time.Second))
				add("stops-before", skipped, w.except(fault-2*minute, fault+outage-30*time.Second))
				add("resumes-after", skipped, w.except(fault, fault+outage+2*minute))
			}
		}
		t.Run(name, s.check)
	}
}

// Deletion leaves one record of a steady input. A consumer that commits every two minutes then resembles a
// client that commits the offset of its last record. But it is punctual, and loses nothing.
func TestOneExpiredRecordIsLeft(t *testing.T) {
	s := story{length: 32 * minute, scrape: minute, wanted: map[string]wanted{"expired": nothing}}
	s.setup = func(w *world) {
		records := w.topic("expired", 1)
		records.age = 30 * day
		w.each(func() {
			if w.now >= fault+30*time.Second {
				records.write(10)
				records.deleteBefore(records.end[0] - 1)
			}
		})
		records.group().until(fault+time.Second, func(g *group) {
			if w.every(2 * minute) {
				g.seek(0, records.end[0]-5) // the others arrive between the commit and the sweep
			}
		})
	}
	s.check(t)
}
