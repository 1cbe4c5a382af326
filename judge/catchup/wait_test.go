package catchup_test

import (
	"context"
	"encoding/json"
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

const (
	caughtUp = iota
	behind
	unknown
)

func TestBacklog(t *testing.T) {
	worksOff := func(s *site) {
		s.Produce("orders", 0, 2400)
		s.Commit("billing", "orders", 0, 0)
		s.repeat(5*time.Second, 48, func(n int) { s.Commit("billing", "orders", 0, int64(50*n)) })
	}
	run(t, "is worked off", func(s *site) {
		worksOff(s)
		o := s.wait("").exits(caughtUp, 4*time.Minute, "billing has caught up after 4 m")
		o.showed("billing is 2,400 offsets behind")
		o.showed("billing is 1,200 offsets behind; about (2 m|1 m 5. s).* to go")
	})
	run(t, "takes too long", func(s *site) {
		worksOff(s)
		s.wait("--timeout 122s").exits(behind, 122*time.Second, "billing has not caught up after 2 m 2 s: it is slow\n  It is 1,200 offsets behind on orders-0.\n")
	})
	run(t, "is one record on each partition, again and again", func(s *site) {
		s.Produce("orders", 0, 10)
		s.Produce("orders", 1, 10)
		member := s.join("orders")
		s.commitAs(member, 0, 9)
		s.commitAs(member, 1, 9)
		s.after(80*time.Second, func() {
			s.Produce("orders", 0, 1)
			s.commitAs(member, 0, 10) // an exporter would now guess that the group commits its last record
		})
		s.wait("").exits(behind, 10*time.Minute, "groups.commits_last_record")
	})
	run(t, "is one record, however high the limit", func(s *site) {
		s.Produce("orders", 0, 10)
		s.Commit("billing", "orders", 0, 9)
		s.wait("--max-lag 1h").exits(behind, 10*time.Minute, "it has stopped", "add it to groups.commits_last_record")
		s.wait("--groups.commits-last-record billing").exits(caughtUp, 0)
		s.Produce("orders", 0, 1)
		s.wait("--groups.commits-last-record billing").exits(behind, 10*time.Minute)
	})
}

func TestLaterRecords(t *testing.T) {
	// Ten records arrive in each second, and the group commits each 40 seconds later.
	trails := func(s *site) {
		s.Commit("billing", "orders", 0, 0)
		s.every(time.Second, func(n int) {
			records := make([]*kgo.Record, 10)
			for i := range records {
				records[i] = &kgo.Record{Topic: "orders", Timestamp: time.Now().Add(-48 * time.Hour)} // no age may come from this clock
			}
			if s.Client.ProduceSync(s.T.Context(), records...).FirstErr() == nil && n > 40 {
				s.Commit("billing", "orders", 0, int64(10*(n-40)))
			}
		})
		time.Sleep(time.Minute)
	}
	run(t, "are within the default limit", func(s *site) {
		trails(s)
		s.wait("").exits(caughtUp, 39*time.Second)
	})
	run(t, "exceed a lower limit", func(s *site) {
		trails(s)
		s.wait("--max-lag 39s --timeout 5m").exits(behind, 5*time.Minute, "it is slow", "but is more than 39s behind on orders-0")
	})
	run(t, "do not keep a fast group from a limit of two seconds", func(s *site) {
		s.Commit("billing", "orders", 0, 0)
		s.every(100*time.Millisecond, func(n int) {
			if s.Client.ProduceSync(s.T.Context(), harness.Record("orders", 0, "v")).FirstErr() == nil {
				s.Commit("billing", "orders", 0, int64(max(0, n-10)))
			}
		})
		time.Sleep(time.Minute)
		s.wait("--max-lag 2s").exits(caughtUp, 0)
	})
	run(t, "are dated from when they became readable", func(s *site) {
		s.Produce("orders", 1, 1)
		s.Commit("billing", "orders", 0, 0)
		writer := s.Writer("invoicing-0")
		s.after(10*time.Second, func() { s.Begin(writer, "orders", 0, 5) })
		s.after(5*time.Minute, func() { s.End(writer, kgo.TryCommit) })
		s.after(5*time.Minute+50*time.Second, func() { s.Commit("billing", "orders", 1, 1) })
		s.wait("").exits(caughtUp, 5*time.Minute+50*time.Second)
	})
	run(t, "count on a partition that had caught up", func(s *site) {
		s.Produce("orders", 1, 1)
		s.Commit("billing", "orders", 0, 0)
		s.after(10*time.Second, func() { s.Produce("orders", 0, 1) })
		s.after(71*time.Second, func() { s.Commit("billing", "orders", 1, 1) })
		s.wait("").exits(behind, 10*time.Minute, "1 offset behind on orders-0")
	})
}

func TestDeadConsumer(t *testing.T) {
	run(t, "has left", func(s *site) {
		s.Produce("orders", 0, 100)
		member := s.join("orders")
		s.commitAs(member, 0, 40)
		s.after(20*time.Second, func() { s.commitAs(member, 0, 45) })
		s.after(25*time.Second, member.Close)
		s.wait("--timeout 40s").exits(behind, 40*time.Second, "it has stopped", "55 offsets behind on orders-0", "It has no members.")
	})
	run(t, "is still a member", func(s *site) {
		s.Produce("orders", 0, 100)
		member := s.join("orders")
		s.commitAs(member, 0, 40)
		s.after(time.Minute, func() { s.commitAs(member, 0, 45) })
		s.wait("").exits(behind, 10*time.Minute, "it has stopped", "has not committed there for 8 m 5").showed("billing is 55 offsets behind; no commit for 3 m.*")
	})
	run(t, "has lost its backlog to retention", func(s *site) {
		s.Produce("orders", 0, 100)
		s.Commit("billing", "orders", 0, 40)
		s.after(time.Minute, func() { s.deleteBelow(100) })
		s.wait("").exits(behind, 10*time.Minute, "Records that it had not committed were deleted from orders-0.")
	})
	run(t, "has lost its only record", func(s *site) {
		s.Produce("orders", 0, 100)
		s.Commit("billing", "orders", 0, 99)
		s.deleteBelow(100)
		s.wait("").exits(unknown, 10*time.Minute, "They may have been records")
	})
	run(t, "is one of two listeners", func(s *site) {
		s.Create("refunds", harness.Everywhere(1))
		s.Produce("refunds", 0, 100)
		s.Commit("billing", "refunds", 0, 40)
		s.join("orders")
		s.wait("").exits(behind, 10*time.Minute, "No member is assigned refunds-0, where it is 60 offsets behind.", "--topic")
		s.wait("--topic orders").exits(caughtUp, 0)
		s.wait("--topic refunds").exits(behind, 10*time.Minute)
	})
	run(t, "has an offset above the end", func(s *site) {
		s.Produce("orders", 0, 10)
		s.Commit("billing", "orders", 0, 15)
		s.after(time.Minute, func() { s.Produce("orders", 0, 5) })
		s.wait("").exits(unknown, 10*time.Minute, "above the high watermark")
	})
}

func TestOffsetsWithoutRecords(t *testing.T) {
	run(t, "a trailing marker", func(s *site) {
		s.transact(5, kgo.TryCommit)
		s.Commit("billing", "orders", 0, 5)
		s.wait("--max-lag 0s").exits(caughtUp, 0)
		s.Commit("billing", "orders", 0, 4)
		s.wait("").exits(behind, 10*time.Minute)
	})
	run(t, "a marker that retention has deleted", func(s *site) {
		s.transact(5, kgo.TryCommit)
		s.commitAs(s.join("orders"), 0, 5)
		s.deleteBelow(6)
		s.wait("").exits(caughtUp, 0)
	})
	run(t, "a marker before later records", func(s *site) {
		s.transact(5, kgo.TryCommit)
		s.Commit("billing", "orders", 0, 5)
		s.after(100*time.Millisecond, func() { s.Produce("orders", 0, 5) })
		s.wait("").exits(caughtUp, 0)
	})
	run(t, "a trailing aborted transaction", func(s *site) {
		s.transact(5, kgo.TryCommit)
		s.Commit("billing", "orders", 0, 5)
		s.transact(3000, kgo.TryAbort)
		s.wait("").exits(caughtUp, 0)
		s.transact(1, kgo.TryCommit)
		s.wait("").exits(behind, 10*time.Minute, "it has stopped", "2 offsets behind")
	})
}

func TestOpenTransactions(t *testing.T) {
	run(t, "one is stuck", func(s *site) {
		s.commitAs(s.join("orders"), 0, 0)
		s.HoldOpen("invoicing-0", "orders", 0)
		s.wait("").exits(behind, 10*time.Minute, "it is blocked by a transaction\n  It waits for the open transaction invoicing-0 on orders-0.\n").
			showed("billing: it waits for the open transaction invoicing-0 on orders-0.")
		s.wait("--timeout 1s").exits(behind, time.Second, "invoicing-0")
	})
	run(t, "one is aborted", func(s *site) {
		s.Commit("billing", "orders", 0, 0)
		writer := s.Writer("invoicing-0")
		s.Begin(writer, "orders", 0, 5)
		s.after(3*time.Minute, func() { s.End(writer, kgo.TryAbort) })
		s.wait("").exits(caughtUp, 3*time.Minute)
	})
	run(t, "one begins after the start", func(s *site) {
		s.Produce("orders", 0, 5)
		s.Commit("billing", "orders", 0, 0)
		s.after(time.Second, func() { s.HoldOpen("invoicing-0", "orders", 0) })
		s.after(5*time.Minute, func() { s.Commit("billing", "orders", 0, 5) })
		s.wait("").exits(caughtUp, 5*time.Minute)
	})
	run(t, "each takes five minutes", func(s *site) {
		writer := s.Writer("invoicing-0")
		s.Begin(writer, "orders", 0, 5)
		s.every(5*time.Minute, func(int) {
			s.End(writer, kgo.TryCommit)
			s.Begin(writer, "orders", 0, 5)
		})
		s.JoinWarehouse(kgo.ConsumeTopics("orders"))
		time.Sleep(6*time.Minute + 40*time.Second)
		wait(s.Site, "--group warehouse").exits(caughtUp, 3*time.Minute+2*time.Second)
	})
	t.Run("one hangs", func(t *testing.T) {
		memnet.Test(t, func(t *testing.T) {
			s := harness.NewUnmonitored(t, nil)
			s.Create("ledger", []int32{2})
			s.Commit("billing", "ledger", 0, 0)
			id, _ := s.Hang("ledger")
			wait(s, "--group billing --timeout 2m").exits(behind, 2*time.Minute, "the hanging transaction "+id+" on ledger-0", "lso-exporter diagnose")
		})
	})
}

func TestFiveMinuteCheckpoints(t *testing.T) {
	// checkpoint commits the end of orders-0 every five minutes, without members.
	checkpoint := func(s *site, group string) {
		s.Commit(group, "orders", 0, s.end(0))
		s.every(5*time.Minute, func(int) { s.Commit(group, "orders", 0, s.end(0)) })
	}
	feed := func(s *site) {
		s.every(time.Second, func(int) { s.Client.ProduceSync(s.T.Context(), harness.Record("orders", 0, "v")) })
	}
	run(t, "of one job", func(s *site) {
		feed(s)
		checkpoint(s, "billing")
		time.Sleep(30 * time.Second)
		s.wait("").exits(caughtUp, 270*time.Second)
		time.Sleep(10 * time.Second)
		s.wait("--timeout 2m").exits(behind, 2*time.Minute, "it has stopped", "If it commits less often than that, increase --timeout.")
		wait(s.Site, "--group billing --timeout 2m", "--groups.commit-intervals=billing 5m").exits(behind, 2*time.Minute, "it is slow")
	})
	run(t, "of two jobs that are never within the limit together", func(s *site) {
		feed(s)
		checkpoint(s, "billing")
		time.Sleep(150 * time.Second)
		checkpoint(s, "audit")
		time.Sleep(30 * time.Second)
		s.wait("--group audit").exits(caughtUp, 270*time.Second, "audit has caught up after 4 m 3", "billing has caught up after 2 m")
	})
}

func TestReadUncommitted(t *testing.T) {
	const declared = "--groups.read-uncommitted billing"
	run(t, "waits for no transaction", func(s *site) {
		s.Begin(s.Writer("invoicing-0"), "orders", 0, 5)
		s.Commit("billing", "orders", 0, 0)
		s.after(time.Minute, func() { s.Commit("billing", "orders", 0, 5) })
		s.wait("").exits(caughtUp, time.Minute)
	})
	run(t, "is not blocked", func(s *site) {
		s.Begin(s.Writer("invoicing-0"), "orders", 0, 5)
		s.Commit("billing", "orders", 0, 0)
		s.wait(declared).exits(behind, 10*time.Minute, "it has stopped", "5 offsets behind")
		s.Commit("billing", "orders", 0, 2) // which shows the isolation level
		s.wait("--timeout 1m").exits(behind, time.Minute, "it has stopped", "3 offsets behind")
	})
	run(t, "must read aborted records, but no marker", func(s *site) {
		s.transact(5, kgo.TryAbort)
		s.Commit("billing", "orders", 0, 0)
		s.wait(declared).exits(behind, 10*time.Minute, "it has stopped")
		s.Commit("billing", "orders", 0, 5)
		s.wait(declared).exits(caughtUp, 0)
	})
	run(t, "must read later records of an open transaction", func(s *site) {
		s.Produce("orders", 1, 1)
		s.Commit("billing", "orders", 0, 0)
		s.after(time.Second, func() { s.HoldOpen("invoicing-0", "orders", 0) })
		s.after(2*time.Minute, func() { s.Commit("billing", "orders", 1, 1) })
		s.wait(declared).exits(behind, 10*time.Minute, "1 offset behind on orders-0")
	})
}

func TestPartitionWithoutCommit(t *testing.T) {
	run(t, "is empty", func(s *site) {
		s.join("orders")
		s.wait("").exits(caughtUp, 0)
	})
	run(t, "has records", func(s *site) {
		s.Produce("orders", 1, 7)
		s.Commit("billing", "orders", 0, 0)
		s.wait("").exits(behind, 10*time.Minute, "no committed offset on orders-1", "auto.offset.reset=latest").showed("billing is 7 offsets behind")
		s.wait("--groups.reads-partially billing").exits(caughtUp, 0)
		member := s.join("orders")
		s.wait("--groups.reads-partially billing").exits(behind, 10*time.Minute, "no committed offset on orders-1")
		s.after(time.Minute, func() { s.commitAs(member, 1, 7) })
		s.wait("").exits(caughtUp, time.Minute)
	})
	run(t, "loses its records", func(s *site) {
		s.Produce("orders", 0, 7)
		s.join("orders")
		s.after(time.Minute, func() { s.deleteBelow(7) })
		s.wait("").exits(unknown, 10*time.Minute, "Offsets that it had not committed were deleted from orders-0.")
		s.wait("").exits(caughtUp, 0) // nothing shows any more that the group should have read them
	})
	run(t, "has only aborted records", func(s *site) {
		s.transact(5, kgo.TryAbort)
		s.Commit("billing", "orders", 1, 0)
		s.wait("").exits(caughtUp, 0)
		s.wait("--groups.read-uncommitted billing").exits(unknown, 10*time.Minute)
		s.join("orders")
		s.wait("").exits(caughtUp, 0)
	})
	run(t, "has an open transaction", func(s *site) {
		s.HoldOpen("invoicing-0", "orders", 0)
		s.join("orders")
		s.wait("").exits(behind, 10*time.Minute, "invoicing-0")
	})
	run(t, "is read by a test's group", func(s *site) {
		const group = "test-0b7e5c1a-3f0e-4d6b-9a51-7c2d8e4f6a10"
		s.transact(5, kgo.TryAbort)
		s.Commit(group, "orders", 1, 0)
		wait(s.Site, "--group "+group).exits(caughtUp, 0)
	})
}

func TestShareGroup(t *testing.T) {
	run(t, "acknowledges", func(s *site) {
		member := harness.Connect(s.T, s.Cluster, kgo.ShareGroup("billing"), kgo.ConsumeTopics("orders"))
		poll := func(int) {
			ctx, cancel := context.WithTimeout(s.T.Context(), time.Second)
			defer cancel()
			member.PollFetches(ctx)
		}
		for n := range 40 {
			if n == 20 { // the member has its assignment
				s.Produce("orders", 0, 1)
			}
			poll(n)
		}
		s.Produce("orders", 0, 5)
		s.wait("--timeout 20s").exits(behind, 20*time.Second, "it has stopped", "5 offsets behind on orders-0")
		s.repeat(time.Millisecond, 20, poll)
		if o := s.wait(""); o.Status != caughtUp {
			s.T.Errorf("%+v", o.Result)
		}
		member.Close()
		if o := s.wait(""); o.Status != caughtUp || o.Stderr != "" {
			s.T.Errorf("%+v", o.Result)
		}
		s.Produce("orders", 0, 1)
		s.wait("--timeout 20s").exits(behind, 20*time.Second, "it has stopped")
	})
	// Kafka then reports a lag of 1, as it does for a group that has not fetched the marker.
	run(t, "releases one record of a transaction", func(s *site) {
		const released, last = 2, 5
		member := harness.Connect(s.T, s.Cluster, kgo.ShareGroup("billing"), kgo.ConsumeTopics("orders"))
		s.after(20*time.Second, func() { s.Produce("orders", 0, 1) }) // the member has its assignment
		member.PollFetches(s.T.Context())
		s.transact(last, kgo.TryCommit)
		for offset := int64(0); offset < last; {
			for _, r := range member.PollFetches(s.T.Context()).Records() {
				if offset = r.Offset; offset == released {
					r.Ack(kgo.AckRelease)
				} else {
					r.Ack(kgo.AckAccept)
				}
			}
		}
		s.Must(member.FlushAcks(s.T.Context()))
		member.Close()
		s.wait("--timeout 1m").exits(unknown, time.Minute, "1 offset behind on orders-0", "Let a member of the share group read there.")

		member = harness.Connect(s.T, s.Cluster, kgo.ShareGroup("billing"), kgo.ConsumeTopics("orders"))
		s.every(time.Second, func(int) { member.PollFetches(s.T.Context()) })
		if o := s.wait("--max-lag 0s"); o.Status != caughtUp {
			s.T.Errorf("%+v", o.Result)
		}
	})
}

func TestNames(t *testing.T) {
	run(t, "are misspelled", func(s *site) {
		s.Commit("billing", "orders", 0, 0)
		s.wait("").exits(caughtUp, 0)
		s.wait("--group biling").exits(unknown, 10*time.Minute, "cannot tell after 10 m whether biling has caught up\n  The group does not exist", "billing has caught up")
		s.wait("--topic ordres").exits(unknown, 10*time.Minute, "no named group was seen to read ordres; check the name and the Describe ACL (seen: orders)")
		s.wait("--topic orders --topic ordres").exits(unknown, 10*time.Minute, "ordres")
	})
	run(t, "appear later", func(s *site) {
		s.Create("refunds", harness.Everywhere(1))
		s.Produce("refunds", 0, 2)
		s.after(time.Minute, func() { s.Commit("billing", "orders", 0, 0) })
		s.after(2*time.Minute, func() { s.Commit("billing", "refunds", 0, 1) })
		s.after(3*time.Minute, func() { s.Commit("billing", "refunds", 0, 2) })
		s.wait("--topic orders --topic refunds").exits(caughtUp, 3*time.Minute)
	})
	run(t, "limit only the groups that read them", func(s *site) {
		s.Create("refunds", harness.Everywhere(1))
		s.Produce("refunds", 0, 2)
		s.Commit("billing", "orders", 0, 0)
		s.Commit("audit", "refunds", 0, 0)
		s.wait("--group audit --topic orders").exits(behind, 10*time.Minute, "audit has not caught up", "billing has caught up")
	})
	run(t, "are not hidden by filters, scopes or collectors", func(s *site) {
		s.Create("refunds", harness.Everywhere(1))
		s.Produce("refunds", 0, 2)
		s.Commit("billing", "orders", 0, 0)
		s.Commit("billing", "refunds", 0, 0)
		s.wait("--topics.include orders --groups.include audit --no-collector.groups --no-collector.offsets --shard.count 2 --shard.index 1").
			exits(behind, 10*time.Minute, "2 offsets behind on refunds-0")
	})
	run(t, "are missing", func(s *site) {
		s.Command(unknown, "wait", "add --group=NAME")
		s.Command(unknown, "wait --group=", "must not be empty")
		s.Command(unknown, "wait --group billing --topic=", "must not be empty")
		s.Commit("billing", "orders", 0, 0)
		s.Command(unknown, "wait --group billing --cluster-id other", "wrong cluster")
	})
}

func TestDisruptions(t *testing.T) {
	run(t, "a rebalance hides a new topic", func(s *site) {
		s.Create("refunds", harness.Everywhere(1))
		s.Produce("refunds", 0, 2)
		s.Commit("billing", "orders", 0, 0)
		harness.Connect(s.T, s.Cluster, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders", "refunds"), kgo.DisableAutoCommit())
		time.Sleep(time.Second) // the first rebalance takes three
		s.wait("").exits(behind, 10*time.Minute, "no committed offset on refunds-0").showed("billing: its topics are not known: it is rebalancing.*")
	})
	run(t, "a job ends, and leaves a topic without a commit", func(s *site) {
		s.Create("refunds", harness.Everywhere(1))
		s.Produce("orders", 0, 5)
		job := func() {
			member := s.join("orders", "refunds")
			s.after(time.Minute, func() {
				s.commitAs(member, 0, s.end(0))
				member.Close()
			})
		}
		job()
		s.wait("").exits(caughtUp, time.Minute)
		s.Produce("refunds", 0, 2)
		job()
		s.wait("").exits(unknown, 10*time.Minute, "It has no committed offset on refunds-0, where it may be 2 offsets behind.")
	})
	run(t, "a leader returns", func(s *site) {
		s.Create("ledger", []int32{2})
		s.CommitAs("import", harness.Record("ledger", 0, "v"))
		s.Commit("billing", "ledger", 0, 1)
		s.Must(s.Cluster.Stop(2))
		s.after(2*time.Minute, func() { s.Must(s.Cluster.Start(2)) })
		s.wait("").exits(caughtUp, 2*time.Minute)
	})
	run(t, "members are replaced", func(s *site) {
		s.Produce("orders", 0, 5)
		old := s.join("orders")
		s.commitAs(old, 0, 1)
		s.after(time.Minute, old.Close)
		s.after(110*time.Second, func() { s.commitAs(s.join("orders"), 0, 5) })
		s.wait("").exits(caughtUp, 2*time.Minute)
	})
	run(t, "each broker restarts", func(s *site) {
		s.Produce("orders", 0, 5)
		s.Commit("billing", "orders", 0, 1)
		s.after(time.Second, func() {
			for _, id := range s.Cluster.Brokers() {
				s.Must(s.Cluster.Kill(id))
				time.Sleep(30 * time.Second)
				s.Must(s.Cluster.Start(id))
				time.Sleep(30 * time.Second)
			}
		})
		s.after(4*time.Minute, func() { s.Commit("billing", "orders", 0, 5) })
		s.wait("").exits(caughtUp, 4*time.Minute)
	})
	run(t, "Kafka is down at the start", func(s *site) {
		s.Commit("billing", "orders", 0, 0)
		s.Must(errors.Join(s.Cluster.Kill(1), s.Cluster.Kill(2), s.Cluster.Kill(3)))
		s.wait("--timeout 1m").exits(unknown, time.Minute, "Its committed offsets could not be read. Error: ")
		s.after(time.Minute, func() { s.Must(errors.Join(s.Cluster.Start(1), s.Cluster.Start(2), s.Cluster.Start(3))) })
		if o := s.wait(""); o.Status != caughtUp || o.took > 2*time.Minute {
			s.T.Errorf("after %v: %+v", o.took, o.Result)
		}
	})
	run(t, "the brokers do not respond", func(s *site) {
		s.Produce("orders", 0, 5)
		s.Commit("billing", "orders", 0, 1)
		s.after(15*time.Second, func() { s.Must(errors.Join(s.Cluster.Pause(1), s.Cluster.Pause(2), s.Cluster.Pause(3))) })
		for _, flags := range []string{"", "--cluster-id other"} {
			if o := s.wait("--timeout 20s " + flags); o.Status != unknown || o.took > 20*time.Second+slack || !strings.Contains(o.Stdout, "whether billing") {
				s.T.Errorf("%q, after %v: %+v", flags, o.took, o.Result)
			}
		}
		if o := s.wait("--timeout 1s --output json"); o.Status != unknown || o.took > time.Second+slack || !strings.Contains(o.Stdout, `"status": "unknown"`) {
			s.T.Errorf("after %v: %+v", o.took, o.Result)
		}
	})
	run(t, "the brokers miss only the sweep at the timeout", func(s *site) {
		s.Produce("orders", 0, 5)
		s.Commit("billing", "orders", 0, 1)
		s.after(19900*time.Millisecond, func() { s.Must(errors.Join(s.Cluster.Pause(1), s.Cluster.Pause(2), s.Cluster.Pause(3))) })
		if o := s.wait("--timeout 20s"); o.Status != behind || o.took > 20*time.Second+slack || !strings.Contains(o.Stdout, "it has stopped") {
			s.T.Errorf("after %v: %+v", o.took, o.Result)
		}
	})
	for name, slow := range map[string]kafka.BrokerID{"one broker is slow": 3, "all brokers are slow": 0} {
		run(t, name, func(s *site) {
			s.Commit("billing", "orders", 0, 0)
			s.Cluster.Install(simbroker.DelayRequests{Broker: slow, Delay: 3 * time.Second})
			if o := s.wait("--timeout 3m"); o.Status != caughtUp {
				s.T.Errorf("after %v: %+v", o.took, o.Result)
			}
		})
	}
	run(t, "a leader has time for only four requests", func(s *site) {
		s.Create("ledger", harness.Everywhere(3))
		s.Commit("billing", "ledger", 0, 0)
		s.Cluster.Install(simbroker.DelayRequests{Broker: 3, Delay: 5 * time.Second})
		if o := s.wait("--timeout 90s"); o.Status != caughtUp {
			s.T.Errorf("after %v: %+v", o.took, o.Result)
		}
	})
	run(t, "a partition is offline", func(s *site) {
		s.Create("ledger", []int32{1}, []int32{2})
		s.Commit("billing", "ledger", 0, 0)
		s.Must(s.Cluster.Stop(2))
		s.wait("").exits(unknown, 10*time.Minute, "The offsets of ledger-1 could not be read.")
	})
	run(t, "a topic with a backlog is deleted", func(s *site) {
		s.Create("refunds", harness.Everywhere(1))
		s.Produce("refunds", 0, 2)
		s.Commit("billing", "orders", 0, 0)
		s.Commit("billing", "refunds", 0, 0)
		s.after(time.Minute, func() { s.Admin.DeleteTopics(s.T.Context(), "refunds") })
		s.wait("").exits(unknown, 10*time.Minute, "Its topic refunds could not be read.")
	})
	run(t, "a topic with a backlog is created again", func(s *site) {
		s.Create("refunds", harness.Everywhere(1))
		s.Produce("refunds", 0, 2)
		s.join("refunds")
		s.after(time.Minute, func() { s.Admin.DeleteTopics(s.T.Context(), "refunds") })
		s.after(70*time.Second, func() { s.Create("refunds", harness.Everywhere(1)) })
		s.wait("").exits(unknown, 10*time.Minute, "Its topic refunds was deleted and created again")
	})
	run(t, "a signal", func(s *site) {
		stop, cancel := context.WithTimeout(s.T.Context(), time.Minute)
		defer cancel()
		if status, stdout, stderr := s.Run(stop, "wait --group billing"); status != unknown || stdout != "" || !strings.Contains(stderr, "interrupted") {
			s.T.Errorf("status %d\n%s%s", status, stdout, stderr)
		}
	})
}

func TestMissingACLs(t *testing.T) {
	for name, c := range map[string]struct {
		acls      []string
		committed int64 // the records are at 0 and 1, and their marker at 2
		status    int
		text      string
	}{
		"none of its own":       {[]string{"Describe --group billing", "Read --topic shop.orders"}, 2, caughtUp, "has caught up"},
		"Read, at the end":      {[]string{"Describe --group billing", "Describe --topic shop.orders"}, 3, caughtUp, "has caught up"},
		"Read, at a marker":     {[]string{"Describe --group billing", "Describe --topic shop.orders"}, 2, unknown, "needs the Read ACL on the topic"},
		"Describe on the group": {[]string{"Read --topic shop.orders"}, 3, unknown, "Describe ACL"},
		"Describe on the topic": {[]string{"Describe --group billing"}, 3, unknown, "Describe ACL on its topics"},
		"all":                   {nil, 3, unknown, "cannot tell"},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := harness.NewSecuredWith(t, "", nil)
				if c.acls != nil {
					s.Grant(c.acls...)
				}
				producer := s.Producer("invoicing-0", time.Minute)
				s.Begin(producer, "shop.orders", 0, 2)
				s.End(producer, kgo.TryCommit)
				s.Commit("billing", "shop.orders", 0, c.committed)
				time.Sleep(time.Second)
				at := map[int]time.Duration{unknown: 10 * time.Minute}[c.status]
				wait(s.Site, "--group billing --topic shop.orders").exits(c.status, at, c.text)
			})
		})
	}
	t.Run("Describe on one topic of a group without members", func(t *testing.T) {
		memnet.Test(t, func(t *testing.T) {
			s := harness.NewSecured(t, "Describe --group billing", "Read --topic shop.orders")
			s.Create("payroll", harness.Everywhere(1))
			s.Produce("payroll", 0, 2)
			s.Commit("billing", "shop.orders", 0, 0)
			s.Commit("billing", "payroll", 0, 0)
			wait(s.Site, "--group billing").exits(unknown, 10*time.Minute, "Name all its topics with --topic (seen: shop.orders).").
				showed("billing: its topics are not known: .*--topic.*")
			wait(s.Site, "--group billing --topic shop.orders --topic payroll").exits(unknown, 10*time.Minute, "no named group was seen to read payroll")
			s.Grant("Read --topic '*'")
			wait(s.Site, "--group billing").exits(behind, 10*time.Minute, "2 offsets behind on payroll-0")
			s.Commit("billing", "payroll", 0, 2)
			wait(s.Site, "--group billing").exits(caughtUp, 0)
		})
	})
	t.Run("an assignment shows the topics, also after its member has left", func(t *testing.T) {
		memnet.Test(t, func(t *testing.T) {
			secured := harness.NewSecured(t, "Describe --group billing", "Read --topic shop.orders")
			s := &site{Site: secured.Site}
			t.Cleanup(s.background.Wait)
			s.Produce("shop.orders", 0, 2)
			member := secured.Connect(kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("shop.orders"), kgo.DisableAutoCommit())
			time.Sleep(10 * time.Second)
			s.after(time.Minute, member.Close)
			s.after(2*time.Minute, func() { s.Commit("billing", "shop.orders", 0, 2) })
			s.wait("").exits(caughtUp, 2*time.Minute)
		})
	})
	t.Run("Describe on one of the assigned topics", func(t *testing.T) {
		memnet.Test(t, func(t *testing.T) {
			s := harness.NewSecured(t, "Describe --group billing", "Read --topic shop.orders")
			s.Create("payroll", harness.Everywhere(1))
			s.Connect(kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("shop.orders", "payroll"))
			time.Sleep(10 * time.Second)
			wait(s.Site, "--group billing").exits(unknown, 10*time.Minute, "Its topic payroll could not be read.")
			wait(s.Site, "--group billing --topic shop.orders").exits(caughtUp, 0)
		})
	})
	t.Run("a wrong password ends the wait", func(t *testing.T) {
		memnet.Test(t, func(t *testing.T) {
			s := &harness.Site{T: t, Cluster: harness.NewSASLCluster(t)}
			password := harness.WriteSecret(t, t.TempDir(), "wrong")
			wait(s, "--group billing --kafka.sasl.mechanism PLAIN --kafka.sasl.username alice --kafka.sasl.password "+password).
				exits(unknown, 0).showed("lso-exporter: .*SASL.*")
		})
	})
}

func TestJSON(t *testing.T) {
	run(t, "has both groups", func(s *site) {
		s.Produce("orders", 0, 2)
		s.Commit("billing", "orders", 0, 2)
		s.HoldOpen("invoicing-0", "orders", 0)
		s.Commit("audit", "orders", 0, 3)
		o := s.wait("--group audit --timeout 1m --max-lag 30s --output json").exits(behind, time.Minute)
		var got, want map[string]any
		s.Must(json.Unmarshal([]byte(o.Stdout), &got))
		s.Must(json.Unmarshal([]byte(`{"format": 1, "status": "blocked", "waited_seconds": 60, "max_lag_seconds": 30, "groups": [
			{"group": "audit", "status": "caught_up", "summary": "audit has caught up after 0 s, but has no members", "topics": ["orders"], "members": 0, "caught_up_after_seconds": 0},
			{"group": "billing", "status": "blocked", "summary": "billing: it waits for the open transaction invoicing-0 on orders-0.",
			 "reasons": ["It waits for the open transaction invoicing-0 on orders-0.", "It has no members."], "topics": ["orders"], "members": 0, "partitions": [
				{"topic": "orders", "partition": 0, "status": "blocked", "committed_offset": 2, "required_offset": 3, "transactional_id": "invoicing-0", "verdict": "ongoing"}]}]}`), &want))
		cluster, err := s.Admin.BrokerMetadata(s.T.Context())
		s.Must(err)
		want["cluster_id"] = cluster.Cluster
		if !reflect.DeepEqual(got, want) {
			s.T.Errorf("got\n%s\nwant %v", o.Stdout, want)
		}
	})
}
