package recovery_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

// The tests here start the exporter after the damage.

// unwatched runs a test without an exporter, on "orders" with a single replica.
func unwatched(t *testing.T, version int, test func(*numbered)) {
	harness.InDirectory(t, func(t *testing.T) { test(newNumbered(t, version, harness.Fragile, "orders")) })
}

func undeliveredAt(first, last int) string {
	return fmt.Sprintf("Undelivered: Undelivered records of transactional ID app: %d, at offsets %d to %d.", last-first+1, first, last)
}

func TestALossBeforeTheStartAlertsUntilItIsSettled(t *testing.T) {
	for version, want := range map[int]string{
		1: "Unchecked: The records of transactional ID app at offsets 2 to 4 got the marker ABORT",
		2: undeliveredAt(2, 4),
	} {
		t.Run(fmt.Sprint("version ", version), func(t *testing.T) {
			unwatched(t, version, func(n *numbered) {
				n.loseCommit(time.Second, 3)
				time.Sleep(50 * time.Minute)
				n.replaceExporter()
				if r := reportOf(n.exporter); r.Status == diagnose.Healthy {
					n.T.Errorf("before the check: %s", r.Summary)
				}
				mustReport(n.exporter, want)
				n.replaceExporter()
				mustReport(n.exporter, want)

				command := alertCommands(n.exporter)[0]
				_, output, _ := n.Run(n.T.Context(), n.executing(strings.TrimPrefix(command, "lso-exporter ")))
				n.stateOutcomes(output)
				n.mustBeWhole()
				n.replaceExporter()
				mustReport(n.exporter)
			})
		})
	}
}

func TestEveryKindOfLossBeforeTheStartIsFound(t *testing.T) {
	for name, c := range map[string]struct {
		damage func(*numbered)
		flags  []string
		want   []string
	}{
		"the producer restarts": {damage: func(n *numbered) {
			n.write(3)
			during(n.Site, 15*time.Second, func() { n.finish(kgo.TryCommit) })
			n.write(1)
			n.restartProducer()
		}, want: []string{undeliveredAt(0, 2)}},
		"further elections follow": {damage: func(n *numbered) {
			n.loseCommit(time.Second, 3)
			for range 2 {
				during(n.Site, 15*time.Second, func() {})
				n.write(1)
				n.finish(kgo.TryCommit)
			}
		}, want: []string{undeliveredAt(2, 4)}},
		"the hang began before the hour": {damage: func(n *numbered) {
			n.write(3)
			during(n.Site, 15*time.Second, func() { n.finish(kgo.TryCommit) })
			time.Sleep(3 * time.Hour)
			n.write(1)
			n.finish(kgo.TryAbort)
		}, want: []string{undeliveredAt(0, 2)}},
		"the records have old timestamps": {damage: func(n *numbered) {
			old := harness.Record("orders", 0, "old")
			old.Timestamp = time.Now().Add(-3 * time.Hour)
			n.LeaveOpen(n.producer, kgo.TryCommit, old)
			n.Must(n.producer.BeginTransaction())
			n.Must(n.producer.ProduceSync(n.T.Context(), &kgo.Record{Topic: "orders", Timestamp: old.Timestamp}).FirstErr())
			n.End(n.producer, kgo.TryAbort)
		}, want: []string{undeliveredAt(0, 0)}},
		"another transaction holds the LSO": {damage: func(n *numbered) {
			n.HoldOpen("other", "orders", 0)
			n.loseCommit(time.Second, 3)
		}, want: []string{undeliveredAt(3, 5)}},
		"the ABORT marker is lost": {damage: func(n *numbered) {
			n.write(3)
			during(n.Site, 15*time.Second, func() { n.finish(kgo.TryAbort) })
			n.write(1)
			n.finish(kgo.TryCommit)
		}, want: []string{"Exposed: "}},
		"only shard 0 reads the log": {
			damage: func(n *numbered) { n.loseCommit(time.Second, 3) },
			flags:  []string{"--shard.index=0", "--shard.count=64"}, want: []string{undeliveredAt(2, 4)},
		},
		"a filter leaves the topic out": {
			damage: func(n *numbered) { n.loseCommit(time.Second, 3) }, flags: []string{"--topics.exclude=orders"},
		},
		"outcomes are off": {
			damage: func(n *numbered) { n.loseCommit(time.Second, 3) }, flags: []string{"--no-transactions.outcomes"},
		},
		"the abort is older than the hour": {damage: func(n *numbered) {
			n.loseCommit(time.Second, 3)
			time.Sleep(2 * time.Hour)
			n.write(1)
			n.finish(kgo.TryAbort)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			unwatched(t, 2, func(n *numbered) {
				c.damage(n)
				time.Sleep(5 * time.Second)
				n.replaceExporter(c.flags...)
				mustReport(n.exporter, c.want...)
			})
		})
	}
}

func TestThePastIsCheckedOnceItsBrokersReturn(t *testing.T) {
	for name, broker := range map[string]kafka.BrokerID{"the coordinator": 1, "the leader": 2} {
		t.Run(name, func(t *testing.T) {
			unwatched(t, 2, func(n *numbered) {
				n.loseCommit(time.Second, 3)
				time.Sleep(20 * time.Minute)
				n.Must(n.Cluster.Stop(broker))
				n.replaceExporter()
				time.Sleep(3 * time.Minute)
				n.Must(n.Cluster.Start(broker))
				time.Sleep(time.Minute)
				mustReport(n.exporter, undeliveredAt(2, 4))
			})
		})
	}
}

func TestAnUnreadablePartitionOfThePastIsNamed(t *testing.T) {
	unwatched(t, 2, func(n *numbered) {
		n.loseCommit(time.Second, 3)
		n.denyRead("orders")
		n.replaceExporter()
		mustReport(n.exporter)
		const shortfall = `could not check whether the aborts before its start have lost committed records in 1 partition (cannot access topic "orders"`
		if r := reportOf(n.exporter); !strings.Contains(r.Summary, shortfall) || n.exporter.Logged("could not check whether the aborts") != 1 {
			n.T.Errorf("the report says %q", r.Summary)
		}
	})
}

func TestALossBeforeTheStartIsFoundAfterALongFailure(t *testing.T) {
	unwatched(t, 2, func(n *numbered) {
		n.loseCommit(time.Second, 3)
		time.Sleep(5 * time.Second)
		heal := n.Cluster.Install(simbroker.FailRequests{Broker: 2, APIs: []kmsg.Key{kmsg.Fetch}, Err: kafka.ErrUnknownServerError})
		n.replaceExporter()
		time.Sleep(30 * time.Minute)
		n.Command(2, "diagnose --exporter "+n.exporter.URL, "the check for lost transaction markers has not finished")
		heal()
		time.Sleep(4 * time.Minute)
		mustReport(n.exporter, undeliveredAt(2, 4))
	})
}

func TestDeletedRecordsOfThePastHourAreNotCalledChecked(t *testing.T) {
	unwatched(t, 2, func(n *numbered) {
		n.loseCommit(time.Second, 3)
		time.Sleep(time.Second)
		purge(n.Site)
		n.Command(0, "repair --all", "Kafka has deleted records in orders-0, so those were not checked")
		n.replaceExporter()
		mustReport(n.exporter)
		if r := reportOf(n.exporter); !strings.Contains(r.Summary, "orders-0: retention has deleted the records from before a leader election") {
			n.T.Errorf("the report says %q", r.Summary)
		}
	})
}

// Only a transactional ID records that a loss was accepted, and a coordinator that loads its log lists none.
func TestAnAcceptedLossStaysSettledBesideALoadingCoordinator(t *testing.T) {
	for loading, pages := range map[time.Duration]bool{20 * time.Second: false, 2 * time.Minute: true} {
		unwatched(t, 2, func(n *numbered) {
			n.loseCommit(time.Second, 3)
			time.Sleep(time.Second)
			n.Command(0, n.executing("repair --range orders:0:2 --accept-loss"))
			n.replaceExporter()
			time.Sleep(time.Second)
			heal := n.Cluster.Install(simbroker.FailRequests{Broker: 1, APIs: []kmsg.Key{kmsg.ListTransactions}, Err: kafka.ErrCoordinatorLoadInProgress})
			time.Sleep(loading)
			heal()
			mustReport(n.exporter)
			if paged := n.exporter.Logged("committed records were aborted") > 0; paged != pages {
				n.T.Errorf("after loading for %v: paged is %t", loading, paged)
			}
		})
	}
}

func TestAnAbortAfterTwoElectionsOfAnUnreadableTopicRaisesNothing(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, []int32{2, 3}, "orders")
		n.denyRead("orders")
		n.write(1)
		n.finish(kgo.TryCommit)
		n.replaceExporter("--sweep.interval=1m")
		for _, broker := range []kafka.BrokerID{2, 3} {
			n.Must(n.Cluster.Stop(broker))
			n.Must(n.Cluster.Start(broker))
			time.Sleep(10 * time.Second)
		}
		n.write(1)
		n.finish(kgo.TryAbort)
		time.Sleep(3 * time.Minute)
		mustReport(n.exporter)
	})
}

// The sweeps see neither the outage nor the hang, and the partition has replicas that could have taken over.
func TestALossBetweenTwoSweepsPages(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, []int32{2, 3}, "orders")
		n.write(3)
		n.replaceExporter("--sweep.interval=1m")
		time.Sleep(10 * time.Second)
		n.EndOffline(n.producer, kgo.TryCommit)
		n.write(1)
		n.finish(kgo.TryAbort)
		time.Sleep(2 * time.Minute)
		mustReport(n.exporter, undeliveredAt(0, 2))
	})
}

// fetchesOf counts the Fetch requests that name a topic, on new connections.
func fetchesOf(t *testing.T, topic string) *atomic.Int64 {
	var count atomic.Int64
	t.Cleanup(harness.Intercept(func(conn net.Conn, _ string) net.Conn { return fetchCounter{conn, []byte(topic), &count} }))
	return &count
}

type fetchCounter struct {
	net.Conn
	topic []byte
	count *atomic.Int64
}

func (c fetchCounter) Write(request []byte) (int, error) {
	const keyAt = 4
	if kmsg.Key(binary.BigEndian.Uint16(request[keyAt:])) == kmsg.Fetch && bytes.Contains(request, c.topic) {
		c.count.Add(1)
	}
	return c.Conn.Write(request)
}

// restartDuring restarts each broker in turn, and moves the leaders back. Each election falls into a transaction.
func restartDuring(n *numbered, how kgo.TransactionEndTry) {
	for _, broker := range []kafka.BrokerID{2, 3} {
		for _, elect := range []func(){
			func() { n.Must(n.Cluster.Stop(broker)) },
			func() {
				n.Must(n.Cluster.Start(broker))
				time.Sleep(5 * time.Second)
				_, err := n.Admin.ElectLeaders(n.T.Context(), kadm.ElectPreferredReplica, nil)
				n.Must(err)
			},
		} {
			n.write(1)
			n.finish(kgo.TryCommit)
			n.write(2)
			elect()
			n.finish(how)
		}
	}
}

func TestARollingRestartWithOrdinaryAbortsBeforeTheStartRaisesNothing(t *testing.T) {
	for _, version := range []int{1, 2} {
		for name, compacted := range map[string]bool{"with": false, "without": true} {
			t.Run(fmt.Sprintf("version %d, %s the earlier transactions", version, name), func(t *testing.T) {
				harness.InDirectory(t, func(t *testing.T) {
					n := newNumbered(t, version, []int32{2, 3}, "orders")
					restartDuring(n, kgo.TryAbort)
					if compacted {
						compactStateLog(n.Site)
						n.write(1)
						n.finish(kgo.TryAbort)
					}
					fetches := fetchesOf(t, "orders")
					n.replaceExporter()
					mustReport(n.exporter)
					if r := reportOf(n.exporter); r.Status != diagnose.Healthy || fetches.Load() == 0 {
						t.Errorf("after %d Fetch requests: %s", fetches.Load(), r.Summary)
					}
					n.exporter.MustServe("/api/v1/incidents", `"items":[]`)
				})
			})
		}
	}
}

func TestAStartBesideHealthyApplicationsReadsNoDataPartition(t *testing.T) {
	for name, c := range map[string]struct {
		// every is the number of transactions for each abort, or 0.
		every         int
		afterElection time.Duration
	}{
		"a recent election and no abort": {afterElection: time.Minute},
		"aborts and an old election":     {every: 7, afterElection: 80 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				n := newNumbered(t, 2, []int32{2, 3}, "orders")
				restartDuring(n, kgo.TryCommit)
				for i := range int(c.afterElection / (10 * time.Second)) {
					n.write(1)
					n.finish(c.every == 0 || i%c.every > 0)
					time.Sleep(10 * time.Second)
				}
				fetches := fetchesOf(t, "orders")
				n.replaceExporter()
				mustReport(n.exporter)
				const known = "; skips and removed offsets before the exporter's start are unknown"
				if r := reportOf(n.exporter); r.Status != diagnose.Healthy || !strings.HasSuffix(r.Summary, known) || fetches.Load() > 0 {
					t.Errorf("after %d Fetch requests: %s", fetches.Load(), r.Summary)
				}
			})
		})
	}
}

// Two elections without a write between them leave the leader epochs of an outage. Under version 1, the
// outcome is then unknown either way, and only the times of the markers tell the two apart.
func TestTheMarkersTellAnOutageFromARollingRestart(t *testing.T) {
	roll := func(n *numbered) {
		for _, broker := range []kafka.BrokerID{2, 3} {
			n.Must(n.Cluster.Stop(broker))
			n.Must(n.Cluster.Start(broker))
			time.Sleep(10 * time.Second)
		}
		n.finish(kgo.TryAbort)
	}
	lose := func(n *numbered) {
		n.EndOffline(n.producer, kgo.TryCommit)
		n.write(1)
		n.finish(kgo.TryAbort)
	}
	for _, earlier := range matrix.Choose([]string{"", "cac"}, []string{"", "c", "a", "cc", "ca", "cac", "cacacaca", "ccacccac"}) {
		for _, pause := range []time.Duration{0, time.Second} {
			for lost, damage := range map[bool]func(*numbered){false: roll, true: lose} {
				t.Run(fmt.Sprintf("after %q every %v, lost %t", earlier, pause, lost), func(t *testing.T) {
					harness.InDirectory(t, func(t *testing.T) {
						n := newNumbered(t, 1, []int32{2, 3}, "orders")
						play := func(endings string) {
							for _, ending := range endings {
								n.write(1)
								n.finish(ending == 'c')
								time.Sleep(pause)
							}
						}
						play(earlier)
						n.write(2)
						damage(n)
						play("ca")
						n.replaceExporter()
						time.Sleep(time.Minute)
						status, output, _ := n.Run(t.Context(), "repair --all")
						if alerts := onRecords(n.exporter); lost != (len(alerts) > 0) || lost != (status != 0) {
							t.Errorf("the alerts are %q, and repair exits with %d:\n%s", alerts, status, output)
						}
					})
				})
			}
		}
	}
}
