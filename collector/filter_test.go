package collector

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Filtered resources are not requested and do not appear in a sample.
func TestFilters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newCluster(t, 2)
		sim.topic("orders", 2)
		sim.topic("secret", 2)
		sim.group("billing", 1, "orders", "secret").commit("orders", 0, 3).commit("secret", 0, 4)
		sim.emptyGroup("modern", 1).commit("secret", 1, 4).joinConsumer("m0", "secret")
		sim.group("shadow", 2).commit("orders", 1, 3)
		var requested []string
		sim.before = func(_ int32, req kmsg.Request) (kmsg.Response, error) {
			switch r := req.(type) {
			case *kmsg.ListOffsetsRequest:
				for _, topic := range r.Topics {
					requested = append(requested, topic.Topic)
				}
			case *kmsg.DescribeGroupsRequest:
				requested = append(requested, r.Groups...)
			case *kmsg.OffsetFetchRequest:
				for _, g := range r.Groups {
					requested = append(requested, g.Group)
				}
			}
			return nil, nil
		}
		sample := NewSweeper(sim, Options{
			Serial: true,
			Topics: func(name string) bool { return name != "secret" },
			Groups: func(name string) bool { return name != "shadow" },
		}).Sweep(t.Context())

		if slices.Contains(requested, "secret") || slices.Contains(requested, "shadow") || !slices.Contains(requested, "orders") || !slices.Contains(requested, "billing") {
			t.Errorf("requested %v", requested)
		}
		got := fmt.Sprint(len(sample.Topics), " ", sample.Topics[0].Name)
		for i := range sample.Groups {
			got += "\n" + sample.Groups[i].Name + ": " + showGroup(&sample.Groups[i])
		}
		want := `1 orders
billing: classic/consumer Stable at 1, 1 members, assigned [orders], commits orders-0@3
modern: consumer/consumer Stable at 1, 1 members, assigned [], commits`
		if got != want {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
		if strings.Contains(missed(sample), "secret") || len(sample.Missed) > 0 {
			t.Errorf("missed %s", missed(sample))
		}
	})
}
