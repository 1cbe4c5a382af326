package alertoracle

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// A coordinator that finishes loading during a sweep returns the offsets of its groups, but not their members.
func TestUnknownMembersChangeNoAlert(t *testing.T) {
	for name, failing := range map[string][]kmsg.Key{
		"listed":     {kmsg.DescribeGroups, kmsg.ConsumerGroupDescribe},
		"not listed": {kmsg.DescribeGroups, kmsg.ConsumerGroupDescribe, kmsg.ListGroups},
	} {
		s := &story{
			name: name, length: fault + 20*minute, scrape: minute, cluster: promptCluster,
			setup: func(w *world) {
				w.absent = func() bool { return w.now < 4*minute }
				orders := w.busy("orders", 1)
				orders.consumer("abandoned", w.lives(0, minute))
				orders.consumer("replaced", w.lives(0, fault))
				orders.consumer("replaced-v2", w.lives(fault, never))
				orders.consumer("dies", w.lives(0, fault+4*minute))
				orders.consumer("freezes", w.unless(at(plenty), at(frozen), fault+4*minute, never))
				var recovers func()
				w.once(fault+8*minute, func() {
					recovers = w.sim.Install(simbroker.FailRequests{APIs: failing, Err: kafka.ErrCoordinatorLoadInProgress})
				})
				w.once(fault+12*minute, func() { recovers() })
			},
			paged: dueBy{"dies": fault + 11*minute, "freezes": fault + 11*minute},
			wanted: map[string]wanted{
				"abandoned|replaced-v2": nothing, "replaced": onlyTicket(fault),
				"dies": stays(fault + 4*minute), "freezes": stays(fault + 4*minute),
			},
		}
		t.Run(name, s.check)
	}
}
