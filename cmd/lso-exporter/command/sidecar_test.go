package command

import (
	"fmt"
	"html"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// newSidecar starts the exporter as the sidecar manifests do. Brokers never see its
// pod's address, as behind NAT.
func newSidecar(t *testing.T, cluster *simbroker.Cluster, pod string, arguments ...string) *site {
	t.Helper()
	return newSiteWith(t, cluster, []string{"POD_IP=10.0.0.1", "POD_NAME=" + pod}, append(arguments, "--sidecar")...)
}

// newShop returns a standalone exporter of a cluster in which the group billing has read
// part of the four partitions of orders.
func newShop(t *testing.T) *site {
	s := newSite(t, newCluster(t))
	s.create("orders", everywhere(1), everywhere(2), everywhere(3), everywhere(1))
	s.create("invoices", everywhere(1), everywhere(2))
	for p := range int32(4) {
		s.produce("orders", p, 10)
		s.commit("billing", "orders", p, int64(p))
	}
	return s
}

func (s *site) joinBilling(options ...kgo.Opt) *kgo.Client {
	return connect(s.t, s.cluster, append(options, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit(), kgo.Balancers(kgo.RangeBalancer()))...)
}

// holdOpen writes to a partition in a transaction that stays open.
func (s *site) holdOpen(id, topic string, partition int32) {
	s.begin(s.writer(id), topic, partition, 1)
}

// scopeCounts requires the partitions of each reason.
func scopeCounts(member, group, topic, id float64) func(page) string {
	want := make(page)
	for reason, n := range map[string]float64{"member": member, "group": group, "topic": topic, "transactional_id": id} {
		want[fmt.Sprintf("lso_exporter_scope_partitions{reason=%q}", reason)] = n
	}
	return has(want)
}

// blockedBy requires a blocking transaction.
func blockedBy(id, topic string) func(page) string {
	return func(p page) string {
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
		shop.joinBilling(kgo.ClientID("app-1"))
		shop.joinBilling(kgo.ClientID("app-10"))
		time.Sleep(30 * time.Second)
		names := []string{"--groups.include=billing", "--topics.include=orders|__consumer_offsets"}
		auto := newSidecar(t, shop.cluster, "app-1", names...)
		assigned := newSidecar(t, shop.cluster, "app-1", append(names, "--scope.host=", "--scope.client-id=app-1")...)
		time.Sleep(2 * time.Minute)
		auto.await(scopeCounts(2, 0, 0, 0))
		ofKafka := func(p page) page {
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
		if got, want := ofKafka(auto.scrape()), ofKafka(assigned.scrape()); !maps.Equal(got, want) || got[`kafka_group_partition_lso_lag{group="billing",partition="1",topic="orders"}`] != 9 {
			t.Errorf("auto:\n%v\nassigned:\n%v", got, want)
		}
	})
}

// The sidecar starts before its consumer, which later crashes for good.
func TestSidecarSaysWhatItWatches(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		shop := newShop(t)
		s := newSidecar(t, shop.cluster, "app-0")
		time.Sleep(2 * time.Minute)
		s.await(has(page{`lso_exporter_selection_empty{selection="scope"}`: 1}))
		consumer := shop.joinBilling(kgo.InstanceID("app-0"))
		s.await(scopeCounts(4, 0, 0, 0))
		const why = `assigned to a member of group "billing", recognized by the pod's name`
		if _, body := get(t, s.base); !strings.Contains(html.UnescapeString(body), "<dt>orders 0-3</dt><dd>"+why) {
			t.Errorf("the status page lacks the scope:\n%s", body)
		}
		lost := newSidecar(t, shop.cluster, "other-0")
		consumer.Close()
		time.Sleep(6 * time.Minute)
		if s.logged("orders 0-3: "+why) != 1 || s.logged("orders 0-3: last assigned to a member that has left") != 1 || s.logged("level:warn") != 0 {
			t.Errorf("log: %v", s.log.seen)
		}
		if lost.logged("level:warn") != 1 || lost.logged("name the application in groups.include") != 1 {
			t.Errorf("log of a sidecar that watches nothing: %v", lost.log.seen)
		}
	})
}

// Each sidecar starts after the transactions have begun, as in a replaced pod.
func TestSidecarFindsStuckTransactions(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		shop := newShop(t)
		shop.holdOpen("checkout-1", "orders", 3)
		shop.holdOpen("billing-1", "invoices", 1)
		check := func(counts func(page) string, blocker, topic string, names ...string) *site {
			s := newSidecar(t, shop.cluster, "app-0", names...)
			s.await(counts)
			s.await(blockedBy(blocker, topic))
			return s
		}
		lag := page{`kafka_group_partition_hwm_lag{group="billing",partition="3",topic="orders"}`: 8}
		check(scopeCounts(0, 4, 0, 0), "checkout-1", "orders", "--groups.include=billing").await(has(lag))
		check(scopeCounts(0, 0, 2, 0), "billing-1", "invoices", "--topics.include=invoices|__consumer_offsets", "--groups.include=none")
		check(scopeCounts(0, 0, 0, 1), "billing-1", "invoices", "--scope.transactional-ids=billing-.*")

		shop.joinBilling(kgo.ClientID("shared"))
		shop.joinBilling(kgo.ClientID("shared"))
		time.Sleep(30 * time.Second)
		check(scopeCounts(0, 4, 0, 0), "checkout-1", "orders", "--groups.include=billing").await(has(lag))

		shop.joinBilling(kgo.ClientID("app-0"), kgo.InstanceID("first"))
		time.Sleep(30 * time.Second)
		check(scopeCounts(2, 0, 2, 0), "billing-1", "invoices", "--groups.include=billing", "--topics.include=orders|inv.*", "--scope.transactional-ids=billing-.*")
	})
}

// A partition that is watched for another reason is not one of the pod's own, whose
// committed offset would be missing.
func TestSidecarInventsNoGroupState(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		shop := newShop(t)
		shop.joinBilling(kgo.ClientID("app-0"))
		shop.joinBilling(kgo.ClientID("app-1"))
		shop.holdOpen("billing-1", "orders", 3)
		time.Sleep(30 * time.Second)
		s := newSidecar(t, shop.cluster, "app-0", "--groups.include=billing", "--scope.transactional-ids=billing-.*")
		time.Sleep(2 * time.Minute)
		s.await(scopeCounts(2, 0, 0, 1))
		for name := range s.scrape() {
			if strings.HasPrefix(name, "kafka_group_") && strings.Contains(name, `partition="3"`) {
				t.Errorf("%s is another pod's", name)
			}
		}
	})
}

// diagnoseInPod runs diagnose as kubectl exec does in a sidecar's container.
func (s *site) diagnoseInPod(settings []string, arguments ...string) commandResult {
	environment := append([]string{"POD_IP=10.0.0.1", "POD_NAME=app-0", "LSO_EXPORTER_KAFKA_BROKERS=" + strings.Join(s.cluster.Bootstrap(), ",")}, settings...)
	return run(s.t.Context(), environment, "", append([]string{"diagnose"}, arguments...)...)
}

// An ID without an open transaction may be idle or may have left one hanging. That raises no
// alert, but it is not healthy either.
func TestScopeOfIdleTransactionalIDs(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		shop := newShop(t)
		producer := shop.writer("billing-1")
		shop.begin(producer, "invoices", 0, 1)
		shop.end(producer, kgo.TryCommit)
		time.Sleep(time.Second)
		const unknown = `^UNKNOWN: no partition was read.*name their topics`
		for _, kind := range []string{"auto", "transactional-id"} {
			shop.diagnoseInPod([]string{"LSO_EXPORTER_SCOPE_TRANSACTIONAL_IDS=billing-1"}, "--scope.kind="+kind).mustSay(t, 2, unknown)
		}
		s := newSidecar(t, shop.cluster, "app-0", "--scope.transactional-ids=billing-1")
		time.Sleep(6 * time.Minute)
		s.diagnoseExporter().mustSay(t, 2, unknown)
		if _, alerts := s.scrape()[`lso_exporter_selection_empty{selection="scope"}`]; alerts || s.logged("level:warn") != 0 || s.logged("name their topics") != 1 {
			t.Errorf("alerts: %v; log: %v", alerts, s.log.seen)
		}
		shop.begin(producer, "invoices", 0, 1)
		s.await(scopeCounts(0, 0, 0, 1))
		shop.end(producer, kgo.TryCommit)
		time.Sleep(time.Minute)
		s.diagnoseExporter().mustSay(t, 0, `^HEALTHY`)
	})
}

// A sidecar's filters name its application, so they hide nothing that is asked for by name.
func TestDiagnoseOverridesTheNamesOfASidecar(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		shop := newShop(t)
		shop.create("refunds", everywhere(1))
		shop.commit("support", "refunds", 0, 0)
		names := []string{"LSO_EXPORTER_GROUPS_INCLUDE=billing", "LSO_EXPORTER_TOPICS_INCLUDE=invoices"}
		for _, settings := range [][]string{names, append(names, "LSO_EXPORTER_SCOPE_KIND=auto")} {
			shop.diagnoseInPod(settings, "--topic=refunds").mustSay(t, 0, `^HEALTHY`)
			shop.diagnoseInPod(settings, "--group=support").mustSay(t, 0, `^HEALTHY`)
		}
		shop.diagnoseInPod(append(names, "LSO_EXPORTER_SCOPE_KIND=all"), "--topic=refunds").mustSay(t, 2, `topics.exclude hides it`)
	})
}

// Brokers list a static member at its first address, so the scope assigned needs the pod's name too.
func TestAssignedFindsAStaticMemberAtAStaleAddress(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		shop := newShop(t)
		shop.joinBilling(kgo.InstanceID("app-0"))
		shop.joinBilling(kgo.InstanceID("app-1"))
		time.Sleep(30 * time.Second)
		newSidecar(t, shop.cluster, "app-1", "--scope.kind=assigned").await(scopeCounts(2, 0, 0, 0))
	})
}

func TestSidecarIsNotHealthyForWhatItDoesNotWatch(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		shop := newShop(t)
		for p := range int32(4) {
			shop.commit("billing", "orders", p, 10)
		}
		shop.joinBilling(kgo.InstanceID("app-0"))
		shop.joinBilling(kgo.InstanceID("app-1"))
		time.Sleep(30 * time.Second)
		half := newSidecar(t, shop.cluster, "app-0", "--groups.include=billing", "--topics.include=orders|invoices")
		whole := newSidecar(t, shop.cluster, "other-0", "--groups.include=billing")
		time.Sleep(11 * time.Minute)
		half.diagnoseExporter("--group=billing").mustSay(t, 2, `^UNKNOWN: this exporter watches only a part of group billing; .*without --exporter, or ask the sidecar of app-1`)
		half.diagnoseExporter("--topic=orders").mustSay(t, 2, `^UNKNOWN: this exporter watches only 2 of the 4 partitions of topic orders`)
		half.diagnoseExporter("--topic=invoices").mustSay(t, 0, `^HEALTHY`)
		half.diagnoseExporter().mustSay(t, 0, `^HEALTHY.*only the exporter's scope`)
		whole.diagnoseExporter("--group=billing").mustSay(t, 0, `^HEALTHY`)
		whole.diagnoseExporter("--topic=orders").mustSay(t, 0, `^HEALTHY`)
		whole.diagnoseExporter("--transactional-id=checkout-1").mustSay(t, 2, `^UNKNOWN: transactional ID checkout-1 may write to partitions that this exporter does not watch`)
	})
}
