package alertoracle

import (
	"maps"
	"testing"
	"time"

	decision "github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/monitor"
)

// Topics are deleted at this time, when a group that died at failsAt has paged.
const topicsDeleted = failsAt + 10*minute

// recreatedAfter returns a topic with a group of its name. The topic is missing for a time, and gets records
// afterwards if fed is set. The group runs at a pace, but never while the topic is missing.
func (w *world) recreatedAfter(name string, missing time.Duration, fed bool, p pace) *group {
	created := topicsDeleted + missing
	t := w.source(name, func() bool { return w.now < topicsDeleted || fed && w.now > created })
	g := t.consumer(name, w.unless(p, at(gone), topicsDeleted-w.tick, created+w.tick))
	w.once(topicsDeleted, t.delete)
	w.once(created, func() {
		w.topic(name, 1)
		t.end[0], g.at[0] = 0, 0
	})
	return g
}

func recreations() *story {
	const returns = topicsDeleted + 25*minute
	pagedThenTicket := func(from time.Duration) wanted {
		return allOf(pages(1, 1), firesFrom("KafkaGroupMayBeStopped", from+3*minute))
	}
	return &story{
		length: topicsDeleted + 45*minute, scrape: minute, settings: []string{"GROUPS_COMMIT_INTERVALS=dead 10s"},
		setup: func(w *world) {
			dies := w.lives(0, failsAt)
			w.recreatedAfter("dead", 0, true, dies)
			w.recreatedAfter("slowly", 10*minute, true, dies)
			w.recreatedAfter("empty", 0, false, dies)
			w.recreatedAfter("deleted-for-good", day, false, dies)
			w.recreatedAfter("crashes", minute, true, w.lives(0, topicsDeleted))
			w.recreatedAfter("idle", minute, false, w.lives(0, topicsDeleted))
			w.recreatedAfter("restarts", 3*minute, true, at(plenty))
			w.recreatedAfter("returns", 0, true, w.unless(at(plenty), at(gone), failsAt, returns))
			w.once(failsAt+minute, w.recreatedAfter("retired", 0, true, dies).delete)
		},
		wanted: map[string]wanted{
			"dead": pagedThenTicket(topicsDeleted), "slowly": pagedThenTicket(topicsDeleted + 10*minute), "empty": pagedThenTicket(topicsDeleted),
			"crashes": onlyTicket(topicsDeleted + minute), "idle|restarts": nothing, "deleted-for-good": tickets(0),
			"returns": firesBetween("KafkaGroupMayBeStopped", topicsDeleted, topicsDeleted+3*minute),
		},
	}
}

func TestADeadGroupKeepsATicketIfItsTopicIsRecreated(t *testing.T) {
	t.Run("notifications", recreations().check)
	t.Run("alerts at the end", func(t *testing.T) {
		t.Parallel()
		s, last := recreations(), (*monitor.Pipeline)(nil)
		workload := s.setup
		s.setup = func(w *world) {
			workload(w)
			w.swept = func(p *monitor.Pipeline) { last = p }
		}
		s.run(t)
		due := make(map[string]string)
		for _, a := range last.Last().Alerts.All {
			if a.State == decision.Due {
				due[a.Group] = a.Name
			}
		}
		const ticket = "KafkaGroupMayBeStopped"
		if want := map[string]string{"dead": ticket, "slowly": ticket, "empty": ticket, "crashes": ticket}; !maps.Equal(due, want) {
			t.Errorf("due: %v, want %v", due, want)
		}
	})
	t.Run("reports", func(t *testing.T) {
		recreations().checkReports(t, topicsDeleted+minute, map[string][]string{
			"dead": {"may have stopped", "Do not restore the old offsets", "!--reset-offsets", "!HEALTHY"},
		})
	})
}
