package alertoracle

import (
	"strings"
	"testing"
	"time"
)

// listedIntervals is groups.commit_intervals for the examples of docs/concepts/paging.md.
var listedIntervals = []string{"billing(-v[0-9]+)? 10s", "flink-.* 8m", "hourly-report 1h"}

// failsAt is when the groups fail. It leaves time for a group to appear after the exporter's start.
const failsAt = 8 * minute

// declaredCase is an example or an exception of the manual's formula.
type declaredCase struct {
	name       string
	watchedFor time.Duration // after failsAt
	settings   []string
	setup      func(w *world, orders *topic)
	pagesAfter map[string]time.Duration // every group that pages, counted from failsAt
}

var declaredCases = []declaredCase{{
	name: "each group pages at the computed time", watchedFor: 97 * minute,
	setup: func(w *world, orders *topic) {
		orders.consumer("billing", w.lives(0, failsAt))
		orders.consumer("hourly-report", w.lives(failsAt-2*minute, failsAt))
		flink := orders.groupNamed("flink-sessions")
		w.each(func() {
			if w.now <= failsAt {
				commitsEvery(8 * minute)(flink)
			}
		})
	},
	pagesAfter: dueBy{"billing": 6 * minute, "flink-sessions": 17 * minute, "hourly-report": 95 * minute},
}, {
	name: "a new group dies", watchedFor: 20 * minute,
	setup: func(w *world, orders *topic) {
		orders.consumer("billing", w.lives(failsAt-2*minute, failsAt))
		orders.consumer("undeclared", w.lives(failsAt-2*minute, failsAt))
	},
	pagesAfter: dueBy{"billing": 6 * minute},
}, {
	name: "a new group never commits", watchedFor: 8 * minute,
	setup: func(w *world, orders *topic) {
		orders.consumer("billing", w.unless(at(gone), at(frozen), failsAt, never))
	},
	pagesAfter: dueBy{"billing": 6 * minute},
}, {
	name: "the wait begins with the first unread record", watchedFor: 18 * minute,
	setup: func(w *world, _ *topic) {
		w.source("quiet", w.except(failsAt-minute, failsAt+10*minute)).consumer("billing", w.lives(0, failsAt))
	},
	pagesAfter: dueBy{"billing": 16 * minute},
}, {
	name: "a successor dies, and the old name has not paged", watchedFor: 48 * minute,
	setup: func(w *world, orders *topic) {
		orders.consumer("billing", w.lives(0, failsAt))
		orders.consumer("billing-v2", w.lives(failsAt, failsAt+40*minute))
	},
	pagesAfter: dueBy{"billing-v2": 46 * minute},
}, {
	name: "the old name pages after a rename that is not recognized", watchedFor: 8 * minute,
	setup: func(w *world, orders *topic) {
		orders.consumer("billing", w.lives(0, failsAt))
		orders.consumer("invoicing", w.lives(failsAt, never))
	},
	pagesAfter: dueBy{"billing": 6 * minute},
}, {
	name: "the old name pages after a restart of the exporter", watchedFor: 18 * minute,
	setup: func(w *world, orders *topic) {
		orders.consumer("billing", w.lives(0, failsAt))
		orders.consumer("billing-v2", w.lives(failsAt, never))
		w.replacedAt(failsAt + 10*minute)
	},
	pagesAfter: dueBy{"billing": 16 * minute},
}, {
	name: "a deleted group does not page", watchedFor: 8 * minute,
	setup: func(w *world, orders *topic) {
		w.once(failsAt+2*minute, orders.consumer("billing", w.lives(0, failsAt)).delete)
	},
}, {
	name: "an ephemeral group pages only while it has members", watchedFor: 20 * minute,
	settings: []string{"ALERTS_EPHEMERAL_GROUPS=billing.*"},
	setup: func(w *world, orders *topic) {
		orders.consumer("billing-v1", w.lives(0, failsAt))
		orders.consumer("billing-v2", w.unless(at(plenty), at(frozen), failsAt, never))
	},
	pagesAfter: dueBy{"billing-v2": 6 * minute},
}}

func (c declaredCase) story() *story {
	return &story{
		length: failsAt + c.watchedFor, cluster: promptCluster,
		settings: append([]string{"GROUPS_COMMIT_INTERVALS=" + strings.Join(listedIntervals, ",")}, c.settings...),
		setup:    func(w *world) { c.setup(w, w.busy("orders", 1)) },
	}
}

func TestDeclaredGroupsPageAsTheGuideSays(t *testing.T) {
	entry := declaredCase{
		name: "the entry of the alerting guide", watchedFor: 8 * minute, settings: recipeSettings(t, "Declare the groups that matter", "GROUPS_COMMIT_INTERVALS="),
		setup:      func(w *world, orders *topic) { orders.consumer("billing", w.lives(failsAt-2*minute, failsAt)) },
		pagesAfter: dueBy{"billing": 6 * minute},
	}
	for _, c := range append(declaredCases, entry) {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			due := c.story().run(t)
			for group, after := range c.pagesAfter {
				page, want := due[group], failsAt+after
				onTime := page.at >= want && page.at <= want+3*sweepInterval
				if page.Name != "KafkaGroupStopped" || !onTime {
					t.Errorf("%s: want KafkaGroupStopped at %v, got %q at %v", group, want, page.Name, page.at)
				}
				delete(due, group)
			}
			for subject, page := range due {
				t.Errorf("%s: want no page, got %s at %v", subject, page.Name, page.at)
			}
		})
	}
}
