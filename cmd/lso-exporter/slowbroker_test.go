package main

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// The status page says that groups could not be read. It keeps their alerts, and the other groups.
func TestStatusPageWithASlowBroker(t *testing.T) {
	const notice = "groups could not be read"
	// Once a late response has raised a broker's timeout, two sweeps can end three intervals apart. The
	// jitter of both, one second each, then decides whether the view expires for a moment.
	expiredByJitter := regexp.MustCompile(`UNKNOWN:</b> <span>the last sweep ended 3[0-2]s ago, and views expire after 30s`)
	for name, c := range map[string]struct {
		slow simbroker.DelayRequests
		rows int
	}{
		"one coordinator":  {simbroker.DelayRequests{Broker: 2, APIs: []kmsg.Key{kmsg.OffsetFetch}}, 2},
		"one broker":       {simbroker.DelayRequests{Broker: 2}, 2},
		"all coordinators": {simbroker.DelayRequests{APIs: []kmsg.Key{kmsg.OffsetFetch}}, 0},
		"all brokers":      {},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "one broker" {
				matrix.SkipUnlessFull(t)
			}
			memnet.Test(t, func(t *testing.T) {
				cluster, groups := newCluster(t), []string{"a", "b", "c"} // one per coordinator
				s := newSite(t, cluster, "--groups.commit-intervals=.* 10s")
				s.create("orders", everywhere(1))
				s.produce("orders", 0, 100)
				for offset := range int64(12) {
					for _, group := range groups {
						s.commit(group, "orders", 0, offset)
					}
					time.Sleep(10 * time.Second)
				}
				time.Sleep(7 * time.Minute)
				check := func(when string, rows int) {
					_, page := get(t, s.base+"/")
					_, page, _ = strings.Cut(page, "<main>")
					if when == "while slow" && expiredByJitter.MatchString(page) {
						return
					}
					if strings.Contains(page, "HEALTHY") || strings.Contains(page, notice) != (rows < len(groups)) ||
						strings.Count(page, `data-label="Topic"><a`) != rows || strings.Count(page, "KafkaGroupStopped, critical") != len(groups) {
						t.Fatalf("%s: want %d groups with offsets, and all alerts:\n%s", when, rows, page)
					}
				}
				check("before", len(groups))
				c.slow.Delay = time.Minute
				remove := cluster.Install(c.slow)
				time.Sleep(30500 * time.Millisecond) // the last complete view has expired
				for range 90 {
					check("while slow", c.rows)
					time.Sleep(time.Second)
				}
				remove()
				time.Sleep(3 * time.Minute)
				check("afterwards", len(groups))
			})
		})
	}
}
