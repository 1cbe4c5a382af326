package catchup_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/lso-exporter/lso-exporter/internal/connect/socket"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// failover is enough time for the controller to fence a broker, and for clients to find the new leaders.
const failover = 30 * time.Second

// cutOff partitions some brokers from the controller. The site's new client begins at broker 3, and so does not
// know them.
func (s *site) cutOff(brokers []kafka.BrokerID, options ...kgo.Opt) {
	for _, id := range brokers {
		s.Cluster.Install(simbroker.CutOff{Broker: id})
	}
	time.Sleep(failover)
	listeners := s.Cluster.Listeners()
	third := s.Cluster.BootstrapOf(listeners[len(listeners)-1])[2]
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(third), kgo.Dialer(socket.Dial), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	s.Must(err)
	s.T.Cleanup(client.Close)
	s.Client, s.Admin = client, kadm.NewClient(client)
}

func TestABrokerThatIsCutOffFromTheController(t *testing.T) {
	oneCoordinator := map[string]string{"offsets.topic.num.partitions": "1"}
	first, firstTwo := []kafka.BrokerID{1}, []kafka.BrokerID{1, 2}
	// replay resets billing at its new coordinator. Broker 1 still has its old offset.
	replay := func(s *site, cutOff []kafka.BrokerID, options ...kgo.Opt) {
		s.Create("__consumer_offsets", []int32{1, 2, 3})
		s.Create("ledger", []int32{3})
		s.Produce("ledger", 0, 10)
		s.Commit("billing", "ledger", 0, 10)
		s.cutOff(cutOff, options...)
		s.Commit("billing", "ledger", 0, 0)
	}
	for _, cutOff := range [][]kafka.BrokerID{first, firstTwo} {
		runWith(t, fmt.Sprint("was the coordinator ", cutOff), oneCoordinator, func(s *site) {
			replay(s, cutOff)
			s.wait("--timeout 1m").exits(behind, time.Minute, "10 offsets behind")
			s.Commit("billing", "ledger", 0, 10)
			s.wait("").exits(caughtUp, 0)
		})
	}
	t.Run("was the coordinator, and an ACL hides the leader epochs of the offsets topic", func(t *testing.T) {
		memnet.Test(t, func(t *testing.T) {
			secured := harness.NewSecuredWith(t, "", oneCoordinator)
			secured.Grant("Describe --group billing", "Read --topic ledger")
			s := &site{Site: secured.Site}
			replay(s, first, kgo.SASL(plain.Auth{User: "admin", Pass: "right"}.AsMechanism()))
			s.wait("--topic ledger --timeout 1m").exits(behind, time.Minute, "10 offsets behind")
		})
	})
	runWith(t, "is the only one that responds", oneCoordinator, func(s *site) {
		s.Create("__consumer_offsets", []int32{1, 2, 3})
		s.Create("ledger", []int32{1, 3})
		s.Commit("billing", "ledger", 0, 0)
		s.cutOff(first)
		s.Produce("ledger", 0, 10)
		s.Must(errors.Join(s.Cluster.Kill(2), s.Cluster.Kill(3)))
		s.wait("--timeout 1m").exits(unknown, time.Minute, "only 1 of 3 brokers")
	})
	runWith(t, "was the leader", oneCoordinator, func(s *site) {
		s.Create("__consumer_offsets", []int32{3})
		s.Create("ledger", []int32{1, 3})
		s.Commit("billing", "ledger", 0, 0)
		s.cutOff(firstTwo)
		s.Produce("ledger", 0, 10)
		s.wait("--timeout 20s").exits(behind, 20*time.Second, "10 offsets behind on ledger-0")
	})
	runWith(t, "is the last to respond during the wait", oneCoordinator, func(s *site) {
		s.Create("__consumer_offsets", []int32{1, 2, 3})
		s.Create("ledger", []int32{1, 3})
		s.Produce("ledger", 0, 10)
		s.Commit("billing", "ledger", 0, 10)
		s.cutOff(first)
		s.Commit("billing", "ledger", 0, 0)
		s.after(10*time.Second, func() { s.Must(errors.Join(s.Cluster.Kill(2), s.Cluster.Kill(3))) })
		s.wait("--timeout 1m").exits(unknown, time.Minute)
	})
}

func TestRecordsThatAnElectionRemoves(t *testing.T) {
	unclean := map[string]string{"unclean.leader.election.enable": "true"}
	// unreplicated writes ten replicated records to ledger-0, and ten that only broker 3 has.
	unreplicated := func(s *site) (resume func()) {
		s.Create("ledger", []int32{3, 1})
		s.Produce("ledger", 0, 10)
		s.Commit("billing", "ledger", 0, 10)
		resume = s.Cluster.Install(simbroker.HoldFetches{Topic: "ledger"})
		s.produceToLeader("ledger", 10)
		return resume
	}
	// readable also lets the ISR shrink. Its result starts the unclean election.
	readable := func(s *site) (elect func()) {
		resume := unreplicated(s)
		time.Sleep(time.Minute)
		return func() {
			s.Must(s.Cluster.Kill(3))
			resume()
		}
	}
	const removed = "Offsets that it was not seen to commit were removed from the end of ledger-0"
	runWith(t, "were readable", unclean, func(s *site) {
		s.after(10*time.Second, readable(s))
		s.wait("--timeout 2m").exits(unknown, 2*time.Minute, removed)
	})
	runWith(t, "are replaced before the next sweep", unclean, func(s *site) {
		s.after(10*time.Second, readable(s))
		s.after(10*time.Second, func() {
			blind := s.Cluster.Install(simbroker.FailRequests{Broker: 1, APIs: []kmsg.Key{kmsg.ListOffsets}, Err: kafka.ErrOffsetNotAvailable})
			failing := s.Cluster.Install(simbroker.FailRequests{APIs: []kmsg.Key{kmsg.OffsetForLeaderEpoch}, Err: kafka.ErrNotLeaderOrFollower})
			time.Sleep(failover)
			s.Produce("ledger", 0, 15)
			s.Commit("billing", "ledger", 0, 25)
			blind()
			time.Sleep(10 * time.Second)
			failing()
		})
		s.wait("--timeout 2m").exits(unknown, 2*time.Minute, removed)
	})
	runWith(t, "had been committed", unclean, func(s *site) {
		s.after(10*time.Second, readable(s))
		s.Commit("billing", "ledger", 0, 20)
		s.Produce("orders", 0, 1)
		s.Commit("billing", "orders", 0, 0)
		s.after(time.Minute, func() {
			s.Commit("billing", "ledger", 0, 10)
			s.Commit("billing", "orders", 0, 1)
		})
		s.wait("").exits(caughtUp, time.Minute)
	})
	runWith(t, "were never readable", nil, func(s *site) {
		resume := unreplicated(s)
		s.after(2*time.Second, func() {
			s.Must(s.Cluster.Kill(3))
			resume()
		})
		if o := s.wait("--timeout 1m"); o.Status != caughtUp {
			s.T.Errorf("%+v", o.Result)
		}
	})
}

func TestARecordAboveTheHighWatermark(t *testing.T) {
	run(t, "must be committed", func(s *site) {
		s.Commit("billing", "orders", 0, 0)
		resume := s.Cluster.Install(simbroker.HoldFetches{Topic: "orders"})
		s.produceToLeader("orders", 1)
		s.wait("--timeout 5s").exits(unknown, 5*time.Second, "The last records of orders-0 are not replicated yet")
		s.after(5*time.Second, resume)
		s.after(20*time.Second, func() { s.Commit("billing", "orders", 0, 1) })
		s.wait("").exits(caughtUp, 20*time.Second)
	})
	runWith(t, "is not missed when a slow leader has no time for the log end offset", map[string]string{"replica.lag.time.max.ms": "3600000"}, func(s *site) {
		s.Create("ledger", harness.Everywhere(3))
		s.Commit("billing", "ledger", 0, 0)
		s.Cluster.Install(simbroker.HoldFetches{Topic: "ledger"})
		s.produceToLeader("ledger", 1)
		s.Cluster.Install(simbroker.DelayRequests{Broker: 3, Delay: 5 * time.Second})
		s.wait("--timeout 3m").exits(unknown, 3*time.Minute)
	})
	t.Run("cannot be seen on a broker that has no log end offset", func(t *testing.T) {
		memnet.Test(t, func(t *testing.T) {
			s := harness.NewFragile(t, "redpanda")
			s.Create("orders", harness.Everywhere(1))
			s.Produce("orders", 0, 1)
			s.Commit("billing", "orders", 0, 1)
			s.Commit("audit", "orders", 0, 1)
			wait(s, "--group billing --group audit --max-lag 0s").exits(caughtUp, 0)
		})
	})
}

func TestStages(t *testing.T) {
	const both = "--group archive --max-lag 0s"
	// stages lets billing read a record from orders. It writes to invoices, where archive has nothing to read yet.
	stages := func(s *site) {
		s.Create("invoices", harness.Everywhere(1))
		s.Produce("orders", 0, 1)
		s.Commit("billing", "orders", 0, 0)
		s.Commit("archive", "invoices", 0, 0)
	}
	// Each function writes the first stage's output, and returns what makes it readable.
	for name, write := range map[string]func(*site) func(){
		"a record": func(s *site) func() {
			s.Produce("invoices", 0, 1)
			return func() {}
		},
		"a record whose marker is late": func(s *site) func() {
			deliver := s.Cluster.Install(simbroker.HoldMarkers{Topic: "invoices"})
			s.CommitAs("billing-0", harness.Record("invoices", 0, "v"))
			return deliver
		},
		"a record that is not replicated yet": func(s *site) func() {
			resume := s.Cluster.Install(simbroker.HoldFetches{Topic: "invoices"})
			s.produceToLeader("invoices", 1)
			return resume
		},
	} {
		run(t, "pass on "+name, func(s *site) {
			stages(s)
			s.after(10*time.Second, func() {
				release := write(s)
				s.Commit("billing", "orders", 0, 1)
				time.Sleep(10 * time.Second)
				release()
			})
			s.after(time.Minute, func() { s.Commit("archive", "invoices", 0, 1) })
			s.wait(both).exits(caughtUp, time.Minute, "archive has caught up after 1 m", "billing has caught up after 1 m")
		})
	}
	run(t, "begin with a share group, whose offsets are read after the end offsets", func(s *site) {
		s.Create("invoices", harness.Everywhere(1))
		s.Commit("archive", "invoices", 0, 0)
		member := harness.Connect(s.T, s.Cluster, kgo.ShareGroup("billing"), kgo.ConsumeTopics("orders"))
		s.after(20*time.Second, func() { s.Produce("orders", 0, 1) }) // the member has its assignment
		record := member.PollFetches(s.T.Context()).Records()[0]
		s.Cluster.Install(simbroker.DelayRequests{APIs: []kmsg.Key{kmsg.DescribeShareGroupOffsets}, Delay: 400 * time.Millisecond})
		s.after(850*time.Millisecond, func() { // while the second sweep waits for that response
			s.Produce("invoices", 0, 1)
			record.Ack(kgo.AckAccept)
			s.Must(member.FlushAcks(s.T.Context()))
		})
		s.after(20*time.Second, func() { s.Commit("archive", "invoices", 0, 1) })
		s.wait(both).exits(caughtUp, 20*time.Second)
	})
}

func TestAGroupThatHadCaughtUp(t *testing.T) {
	// waitsForAudit holds up the wait for a minute.
	waitsForAudit := func(s *site) {
		s.Produce("orders", 0, 10)
		s.Commit("billing", "orders", 0, 10)
		s.Commit("audit", "orders", 0, 0)
		s.after(time.Minute, func() { s.Commit("audit", "orders", 0, 10) })
	}
	run(t, "is reset", func(s *site) {
		waitsForAudit(s)
		s.after(30*time.Second, func() { s.Commit("billing", "orders", 0, 0) })
		s.after(2*time.Minute, func() { s.Commit("billing", "orders", 0, 10) })
		s.wait("--group audit").exits(caughtUp, 2*time.Minute, "audit has caught up after 1 m", "billing has caught up after 2 m")
	})
	run(t, "is deleted", func(s *site) {
		waitsForAudit(s)
		s.after(30*time.Second, func() { s.Admin.DeleteGroups(s.T.Context(), "billing") })
		s.wait("--group audit --timeout 2m").exits(unknown, 2*time.Minute, "whether billing has caught up\n  Kafka has removed the group during the wait")
	})
}

func TestAGroupThatDisappears(t *testing.T) {
	runWith(t, "has failed before its first commit", map[string]string{"offsets.retention.check.interval.ms": "10000"}, func(s *site) {
		s.Produce("orders", 0, 40)
		s.after(25*time.Second, s.join("orders").Close)
		o := s.wait("--timeout 100s").exits(behind, 100*time.Second, "it has stopped", "Kafka has removed the group", "40 offsets behind on orders-0")
		s.MustLack(o.Stdout, "ACL")
	})
	t.Run("is hidden by an ACL", func(t *testing.T) {
		memnet.Test(t, func(t *testing.T) {
			secured := harness.NewSecured(t, "Describe --group audit", "Describe --group billing", "Read --topic '*'")
			s := &site{Site: secured.Site}
			t.Cleanup(s.background.Wait)
			s.Produce("shop.orders", 0, 2)
			s.Commit("audit", "shop.orders", 0, 2)
			s.Commit("billing", "shop.orders", 0, 0)
			s.after(20*time.Second, func() { secured.Revoke("Describe --group billing") })
			o := wait(s.Site, "--group audit --group billing --timeout 1m").exits(unknown, time.Minute, "Describe ACL")
			s.MustLack(o.Stdout, "removed")
		})
	})
}

func TestMembers(t *testing.T) {
	copyOffsets := func(s *site) {
		s.Produce("orders", 0, 10)
		s.Commit("billing", "orders", 0, 10)
	}
	run(t, "are missing from a release that never starts", func(s *site) {
		copyOffsets(s)
		s.wait("").exits(caughtUp, 0, "billing has caught up after 0 s, but has no members\n")
		s.wait("--output json").exits(caughtUp, 0, `"members": 0`)
		s.wait("--min-members 1 --timeout 1m").exits(behind, time.Minute, "it has too few members\n  It has no members, and --min-members is 1.\n").
			showed("billing: it has no members, and --min-members is 1.")
	})
	run(t, "are missing from a group that is blocked", func(s *site) {
		copyOffsets(s)
		s.HoldOpen("invoicing-0", "orders", 0)
		s.wait("--timeout 10s").exits(behind, 10*time.Second, "invoicing-0 on orders-0.\n  It has no members.\n")
	})
	run(t, "join one after the other", func(s *site) {
		copyOffsets(s)
		s.join("orders")
		s.MustLack(s.wait("").exits(caughtUp, 0).Stdout, "member")
		s.wait("--min-members 2 --timeout 10s").exits(behind, 10*time.Second, "It has 1 member, and --min-members is 2.")
		s.after(time.Minute, func() { s.join("orders") })
		s.wait("--min-members 2").exits(caughtUp, time.Minute)
	})
	run(t, "leave while another group catches up", func(s *site) {
		copyOffsets(s)
		s.Commit("audit", "orders", 0, 0)
		harness.Connect(s.T, s.Cluster, kgo.ConsumerGroup("audit"), kgo.ConsumeTopics("orders"), kgo.AutoCommitInterval(time.Hour))
		s.after(10*time.Second, s.join("orders").Close)
		s.wait("--group audit --min-members 1 --timeout 1m").exits(behind, time.Minute, "billing has not caught up after 1 m: it has too few members")
	})
	run(t, "cannot be read", func(s *site) {
		copyOffsets(s)
		s.join("orders")
		s.Cluster.Install(simbroker.FailRequests{APIs: []kmsg.Key{kmsg.DescribeGroups}, Err: kafka.ErrCoordinatorLoadInProgress})
		s.wait("--topic orders --min-members 1 --timeout 10s").exits(unknown, 10*time.Second, "Its members could not be read.")
		if o := s.wait("--topic orders --output json").exits(caughtUp, 0); strings.Contains(o.Stdout, "members") {
			s.T.Errorf("unknown members are in\n%s", o.Stdout)
		}
	})
	run(t, "are a number", func(s *site) {
		s.Command(unknown, "wait --group billing --min-members=-1", "--min-members")
	})
}
