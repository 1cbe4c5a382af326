package monitor_test

import (
	"fmt"
	"html"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// newShop returns a standalone exporter of a cluster in which the group billing has read
// part of the four partitions of orders.
func newShop(t *testing.T) *harness.Site {
	s := harness.NewSite(t, harness.NewCluster(t))
	s.Create("orders", harness.Everywhere(1), harness.Everywhere(2), harness.Everywhere(3), harness.Everywhere(1))
	s.Create("invoices", harness.Everywhere(1), harness.Everywhere(2))
	for p := range int32(4) {
		s.Produce("orders", p, 10)
		s.Commit("billing", "orders", p, int64(p))
	}
	return s
}

// scopeCounts requires the partitions of each reason.
func scopeCounts(member, group, topic, id float64) func(harness.Samples) string {
	want := make(harness.Samples)
	for reason, n := range map[string]float64{"member": member, "group": group, "topic": topic, "transactional_id": id} {
		want[fmt.Sprintf("lso_exporter_scope_partitions{reason=%q}", reason)] = n
	}
	return harness.Has(want)
}

// blockedBy requires a blocking transaction.
func blockedBy(id, topic string) func(harness.Samples) string {
	return func(p harness.Samples) string {
		for name := range p {
			if strings.HasPrefix(name, "kafka_partition_blocking_transaction_info") && strings.Contains(name, `topic="`+topic+`",transactional_id="`+id+`"`) {
				return ""
			}
		}
		return "the blocker " + id
	}
}

func TestAutoExportsWhatAssignedDoes(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		shop := newShop(t)
		shop.JoinBilling(kgo.ClientID("app-1"))
		shop.JoinBilling(kgo.ClientID("app-10"))
		time.Sleep(30 * time.Second)
		names := []string{"--groups.include=billing", "--topics.include=orders|__consumer_offsets"}
		auto := harness.NewSidecar(t, shop.Cluster, "app-1", names...)
		assigned := harness.NewSidecar(t, shop.Cluster, "app-1", append(names, "--scope.host=", "--scope.client-id=app-1")...)
		time.Sleep(2 * time.Minute)
		auto.Await(scopeCounts(2, 0, 0, 0))
		ofKafka := func(p harness.Samples) harness.Samples {
			maps.DeleteFunc(p, func(name string, _ float64) bool {
				return !strings.HasPrefix(name, "kafka_") || strings.Contains(name, "--exporter=") // each has its own address
			})
			for name := range p {
				if strings.Contains(name, "_seconds") {
					p[name] = 0 // the sweeps have jitter
				}
			}
			return p
		}
		if got, want := ofKafka(auto.Scrape()), ofKafka(assigned.Scrape()); !maps.Equal(got, want) || got[`kafka_group_partition_lso_lag{group="billing",partition="1",topic="orders"}`] != 9 {
			t.Errorf("auto:\n%v\nassigned:\n%v", got, want)
		}
	})
}

// The sidecar starts before its consumer, which later crashes for good.
func TestSidecarSaysWhatItWatches(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		shop := newShop(t)
		s := harness.NewSidecar(t, shop.Cluster, "app-0")
		time.Sleep(2 * time.Minute)
		s.Await(harness.Has(harness.Samples{`lso_exporter_selection_empty{selection="scope"}`: 1}))
		consumer := shop.JoinBilling(kgo.InstanceID("app-0"))
		s.Await(scopeCounts(4, 0, 0, 0))
		const why = `assigned to a member of group "billing", recognized by the pod's name`
		if _, body := harness.Get(t, s.URL); !strings.Contains(html.UnescapeString(body), "<dt>orders 0-3</dt><dd>"+why) {
			t.Errorf("the status page lacks the scope:\n%s", body)
		}
		lost := harness.NewSidecar(t, shop.Cluster, "other-0")
		consumer.Close()
		time.Sleep(6 * time.Minute)
		if s.Logged("orders 0-3: "+why) != 1 || s.Logged("orders 0-3: last assigned to a member that has left") != 1 || s.Logged("level:warn") != 0 {
			t.Errorf("log: %v", s.Log.Seen)
		}
		if lost.Logged("level:warn") != 1 || lost.Logged("name the application in groups.include") != 1 {
			t.Errorf("log of a sidecar that watches nothing: %v", lost.Log.Seen)
		}
	})
}

// Each sidecar starts after the transactions have begun, as in a replaced pod.
func TestSidecarFindsStuckTransactions(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		shop := newShop(t)
		shop.HoldOpen("checkout-1", "orders", 3)
		shop.HoldOpen("billing-1", "invoices", 1)
		check := func(counts func(harness.Samples) string, blocker, topic string, names ...string) *harness.Site {
			s := harness.NewSidecar(t, shop.Cluster, "app-0", names...)
			s.Await(counts)
			s.Await(blockedBy(blocker, topic))
			return s
		}
		lag := harness.Samples{`kafka_group_partition_hwm_lag{group="billing",partition="3",topic="orders"}`: 8}
		check(scopeCounts(0, 4, 0, 0), "checkout-1", "orders", "--groups.include=billing").Await(harness.Has(lag))
		check(scopeCounts(0, 0, 2, 0), "billing-1", "invoices", "--topics.include=invoices|__consumer_offsets", "--groups.include=none")
		check(scopeCounts(0, 0, 0, 1), "billing-1", "invoices", "--scope.transactional-ids=billing-.*")

		shop.JoinBilling(kgo.ClientID("shared"))
		shop.JoinBilling(kgo.ClientID("shared"))
		time.Sleep(30 * time.Second)
		check(scopeCounts(0, 4, 0, 0), "checkout-1", "orders", "--groups.include=billing").Await(harness.Has(lag))

		shop.JoinBilling(kgo.ClientID("app-0"), kgo.InstanceID("first"))
		time.Sleep(30 * time.Second)
		check(scopeCounts(2, 0, 2, 0), "billing-1", "invoices", "--groups.include=billing", "--topics.include=orders|inv.*", "--scope.transactional-ids=billing-.*")
	})
}

// A partition that is watched for another reason is not one of the pod's own, whose
// committed offset would be missing.
func TestSidecarInventsNoGroupState(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		shop := newShop(t)
		shop.JoinBilling(kgo.ClientID("app-0"))
		shop.JoinBilling(kgo.ClientID("app-1"))
		shop.HoldOpen("billing-1", "orders", 3)
		time.Sleep(30 * time.Second)
		s := harness.NewSidecar(t, shop.Cluster, "app-0", "--groups.include=billing", "--scope.transactional-ids=billing-.*")
		time.Sleep(2 * time.Minute)
		s.Await(scopeCounts(2, 0, 0, 1))
		for name := range s.Scrape() {
			if strings.HasPrefix(name, "kafka_group_") && strings.Contains(name, `partition="3"`) {
				t.Errorf("%s is another pod's", name)
			}
		}
	})
}

// An ID without an open transaction may be idle or may have left one hanging. That raises no
// alert, but it is not healthy either.
func TestScopeOfIdleTransactionalIDs(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		shop := newShop(t)
		producer := shop.Writer("billing-1")
		shop.Begin(producer, "invoices", 0, 1)
		shop.End(producer, kgo.TryCommit)
		time.Sleep(time.Second)
		const unknown = `^UNKNOWN: no partition was read.*name their topics`
		for _, kind := range []string{"auto", "transactional-id"} {
			shop.DiagnoseInPod([]string{"LSO_EXPORTER_SCOPE_TRANSACTIONAL_IDS=billing-1"}, "--scope.kind="+kind).MustSay(t, 2, unknown)
		}
		s := harness.NewSidecar(t, shop.Cluster, "app-0", "--scope.transactional-ids=billing-1")
		time.Sleep(6 * time.Minute)
		s.DiagnoseExporter().MustSay(t, 2, unknown)
		if _, alerts := s.Scrape()[`lso_exporter_selection_empty{selection="scope"}`]; alerts || s.Logged("level:warn") != 0 || s.Logged("name their topics") != 1 {
			t.Errorf("alerts: %v; log: %v", alerts, s.Log.Seen)
		}
		shop.Begin(producer, "invoices", 0, 1)
		s.Await(scopeCounts(0, 0, 0, 1))
		shop.End(producer, kgo.TryCommit)
		time.Sleep(time.Minute)
		s.DiagnoseExporter().MustSay(t, 0, `^HEALTHY`)
	})
}

// A sidecar's filters name its application, so they hide nothing that is asked for by name.
func TestDiagnoseOverridesTheNamesOfASidecar(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		shop := newShop(t)
		shop.Create("refunds", harness.Everywhere(1))
		shop.Commit("support", "refunds", 0, 0)
		names := []string{"LSO_EXPORTER_GROUPS_INCLUDE=billing", "LSO_EXPORTER_TOPICS_INCLUDE=invoices"}
		for _, settings := range [][]string{names, append(names, "LSO_EXPORTER_SCOPE_KIND=auto")} {
			shop.DiagnoseInPod(settings, "--topic=refunds").MustSay(t, 0, `^HEALTHY`)
			shop.DiagnoseInPod(settings, "--group=support").MustSay(t, 0, `^HEALTHY`)
		}
		shop.DiagnoseInPod(append(names, "LSO_EXPORTER_SCOPE_KIND=all"), "--topic=refunds").MustSay(t, 2, `topics.exclude hides it`)
	})
}

// Brokers list a static member at its first address, so the scope assigned needs the pod's name too.
func TestAssignedFindsAStaticMemberAtAStaleAddress(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		shop := newShop(t)
		shop.JoinBilling(kgo.InstanceID("app-0"))
		shop.JoinBilling(kgo.InstanceID("app-1"))
		time.Sleep(30 * time.Second)
		harness.NewSidecar(t, shop.Cluster, "app-1", "--scope.kind=assigned").Await(scopeCounts(2, 0, 0, 0))
	})
}

func TestSidecarIsNotHealthyForWhatItDoesNotWatch(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		shop := newShop(t)
		for p := range int32(4) {
			shop.Commit("billing", "orders", p, 10)
		}
		shop.JoinBilling(kgo.InstanceID("app-0"))
		shop.JoinBilling(kgo.InstanceID("app-1"))
		time.Sleep(30 * time.Second)
		half := harness.NewSidecar(t, shop.Cluster, "app-0", "--groups.include=billing", "--topics.include=orders|invoices")
		whole := harness.NewSidecar(t, shop.Cluster, "other-0", "--groups.include=billing")
		time.Sleep(11 * time.Minute)
		half.DiagnoseExporter("--group=billing").MustSay(t, 2, `^UNKNOWN: this exporter watches only a part of group billing; .*without --exporter, or ask the sidecar of app-1`)
		half.DiagnoseExporter("--topic=orders").MustSay(t, 2, `^UNKNOWN: this exporter watches only 2 of the 4 partitions of topic orders`)
		half.DiagnoseExporter("--topic=invoices").MustSay(t, 0, `^HEALTHY`)
		half.DiagnoseExporter().MustSay(t, 0, `^HEALTHY.*only the exporter's scope`)
		whole.DiagnoseExporter("--group=billing").MustSay(t, 0, `^HEALTHY`)
		whole.DiagnoseExporter("--topic=orders").MustSay(t, 0, `^HEALTHY`)
		whole.DiagnoseExporter("--transactional-id=checkout-1").MustSay(t, 2, `^UNKNOWN: transactional ID checkout-1 may write to partitions that this exporter does not watch`)
	})
}
