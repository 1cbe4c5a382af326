package recovery_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

// manyTopics returns more topics than a list in a report shows.
func manyTopics() (topics []string) {
	for n := range 12 {
		topics = append(topics, fmt.Sprint("orders", n))
	}
	return topics
}

// only returns the plan's command with a flag, and requires that there is no other.
func only(s *harness.Site, plan, flag string) string {
	s.T.Helper()
	commands := printed(plan, flag)
	if len(commands) != 1 || !strings.HasPrefix(plan, "Decision needed") {
		s.T.Fatalf("want the decision first, and one command with %s:\n%s", flag, plan)
	}
	return commands[0]
}

func TestOneTransactionIsOneDecision(t *testing.T) {
	for _, version := range []int{1, 2} {
		harness.InDirectory(t, func(t *testing.T) {
			n := newNumbered(t, version, harness.Fragile, manyTopics()...)
			n.loseCommit(41*time.Second, 2)
			time.Sleep(time.Second)
			if version == 2 {
				compactStateLog(n.Site)
			}
			const check = "repair --transactional-id=app --range=orders0:0:2"
			plan := n.Command(1, n.executing(check), "in 12 partitions", "A clean leader change")
			for text, most := range map[string]int{"--include": 0, "--output json": 1, "Skipped": 2, "application's log": 1, "Java default": 1, "hanging": 0} {
				if strings.Count(plan, text) > most {
					t.Errorf("%q appears more than %d times:\n%s", text, most, plan)
				}
			}
			only(n.Site, plan, "--abort")
			n.Command(0, n.executing(only(n.Site, plan, "--commit")), isComplete)
			n.mustBeWhole()
			n.Command(0, check, "Nothing to repair")
			deleteBefore(n.Site, "orders0", -1)
			n.Command(0, check, "Nothing to repair")
		})
	}
}

func TestAnOpenTransactionIsOneDecision(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 1, harness.Fragile, "orders", "payments")
		n.write(1)
		n.finish(kgo.TryAbort)
		n.write(1)
		during(n.Site, 15*time.Second, func() { n.finish(kgo.TryCommit) })
		n.restartProducer()
		n.Command(1, n.executing("repair --transactional-id=app --commit"), "one transaction only")
		n.Command(0, n.executing(only(n.Site, n.Command(0, "repair --all"), "--commit")))
		n.mustBeWhole()
	})
}

func TestAProducersTransactionsAreDecidedSeparately(t *testing.T) {
	for _, version := range []int{1, 2} {
		harness.InDirectory(t, func(t *testing.T) {
			n := newNumbered(t, version, harness.Fragile, "a", "b", "c", "d")
			all := n.topics
			n.write(1)
			n.finish(kgo.TryCommit)
			for at, how := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort} {
				n.topics = all[2*at : 2*at+2]
				n.write(2)
				during(n.Site, time.Second, func() { n.finish(how) })
			}
			n.topics = all
			n.write(1)
			n.finish(kgo.TryAbort)
			time.Sleep(time.Second)
			if version == 2 {
				compactStateLog(n.Site)
			}
			plan := n.Command(1, "repair --all --since=1h", "2 separate decisions", "--range=a:0:2-3 --range=b:0:2-3 --commit", "--range=c:0:2-3 --range=d:0:2-3 --abort")
			n.Command(0, n.executing(printed(plan, "--commit")[0]))
			n.Command(0, n.executing(printed(plan, "--abort")[1]))
			n.mustBeWhole()
		})
	}
}

func TestRangesWithoutEvidenceAreAllListed(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 1, harness.Fragile, manyTopics()...)
		n.loseCommit(time.Second, 1)
		n.denyRead("__transaction_state")
		plan := n.Command(1, "repair --range=orders0:0:2", "To combine")
		if got := len(printed(plan, "--commit")); got != len(n.topics) {
			t.Fatalf("%d commands in\n%s", got, plan)
		}
		n.Command(0, n.executing("repair --commit "+regexp.MustCompile(`(?m)^ +--range.*`).FindString(plan)))
		n.mustBeWhole()
	})
}

// loseOutputAndOffsets commits "output-1" and its offset in an outage. The next transaction aborts both.
func loseOutputAndOffsets(s *harness.Site, writer *kgo.Client) {
	processInput(s, writer, 1)
	during(s, 25*time.Second, func() { s.End(writer, kgo.TryCommit) })
	processInput(s, writer, 2)
	s.End(writer, kgo.TryAbort)
	time.Sleep(time.Second)
}

func TestTheOperatorDecidesOnOutputWhoseOffsetsWereAborted(t *testing.T) {
	delivered := []string{"output-1"}
	for name, c := range map[string]struct {
		answer func(n *numbered, page, plan string)
		want   []string
		result string
	}{
		"the printed --commit": {func(n *numbered, _, plan string) {
			n.Command(0, n.executing(only(n.Site, plan, "--commit")), "the copies duplicate its output")
		}, delivered, "records_delivered"},
		"the page with --commit": {func(n *numbered, page, _ string) { n.Command(0, n.executing(page+" --commit")) }, delivered, "records_delivered"},
		"the printed --accept-loss": {func(n *numbered, _, plan string) {
			n.Command(0, n.executing(only(n.Site, plan, "--accept-loss")))
		}, nil, "loss_accepted"},
		"a restore": {func(n *numbered, page, _ string) {
			n.Command(0, page+" --save --backup=saved.jsonl", "Records saved")
			n.Command(1, restoreAll, "--include reprocessed", "--accept-loss")
			n.Command(0, restoreAll+" --include=reprocessed")
		}, delivered, "records_delivered"},
	} {
		t.Run(name, func(t *testing.T) {
			watching(t, 2, onlyOrders, func(n *numbered) {
				loseOutputAndOffsets(n.Site, n.producer)
				page := pageCommand(n.exporter, undeliveredAlert)
				n.exporter.AwaitText("/api/v1/alerts", "--commit delivers them. If so, --accept-loss ends this alert")
				plan := n.Command(1, n.executing(page), "orders-0 at offsets 0 to 0", "not proven committed")
				mustShow(n.Site, "orders", 0)
				c.answer(n, page, plan)
				mustShow(n.Site, "orders", 0, c.want...)
				n.Command(0, page, "Nothing to repair")
				time.Sleep(time.Minute)
				n.exporter.AwaitText("/api/v1/incidents", `"result":"`+c.result)
			})
		})
	}
}

// Under version 1, Kafka proves the first batch after a long pause, and none after a short one.
func TestAnUnknownOutcomeAndAbortedOffsetsAreOneDecision(t *testing.T) {
	for _, pause := range []time.Duration{time.Second, 41 * time.Second} {
		harness.InDirectory(t, func(t *testing.T) {
			n := newNumbered(t, 1, harness.Fragile, "orders")
			transact(n.Site, n.producer, kgo.TryCommit)
			time.Sleep(pause)
			processInput(n.Site, n.producer, 1)
			n.Must(n.producer.ProduceSync(t.Context(), harness.Keyed("k", "second")).FirstErr())
			n.EndOffline(n.producer, kgo.TryCommit)
			processInput(n.Site, n.producer, 2)
			n.End(n.producer, kgo.TryAbort)
			time.Sleep(time.Second)
			plan := n.Command(1, n.executing("repair --range=orders:0:2"), "not proven committed", "--accept-loss")
			n.Command(0, n.executing(only(n.Site, plan, "--commit")))
			mustShow(n.Site, "orders", 0, "next", "output-1", "second")
		})
	}
}

func TestALateRepairStillAsksWhetherInputWasReprocessed(t *testing.T) {
	for name, meanwhile := range map[string]func(*harness.Site){
		"the producer has expired": func(*harness.Site) { time.Sleep(3 * time.Minute) },
		"the offset commits are compacted": func(s *harness.Site) {
			s.Configure("__consumer_offsets", "cleanup.policy", "compact")
			s.Configure("__consumer_offsets", "segment.ms", "1000")
			s.Configure("__consumer_offsets", "min.cleanable.dirty.ratio", "0")
			for range 3 {
				s.Commit("billing", "orders", 0, 1)
				time.Sleep(time.Minute)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				s := newForgetful(t)
				loseOutputAndOffsets(s, s.Writer("app"))
				meanwhile(s)
				plan := s.Command(1, "repair --topic=orders --since=1h --execute --backup=first.jsonl", "not proven committed")
				mustShow(s, "orders", 0)
				s.Command(0, only(s, plan, "--accept-loss")+" --execute --backup=second.jsonl")
				s.Command(0, only(s, plan, "--commit"), "WARNING: An earlier --accept-loss")
				s.Command(0, only(s, plan, "--commit")+" --execute --backup=third.jsonl") // the operator was wrong
				mustShow(s, "orders", 0, "output-1")
			})
		})
	}
}

func TestAnAnswerOnReprocessedInputCoversOneTransaction(t *testing.T) {
	for flag, want := range map[string][]string{"--commit": {"output-1"}, "--accept-loss": nil} {
		watching(t, 2, onlyOrders, func(n *numbered) {
			loseOutputAndOffsets(n.Site, n.producer)
			time.Sleep(time.Minute)
			loseOutputAndOffsets(n.Site, n.producer)
			time.Sleep(time.Minute)
			page := pageCommand(n.exporter, undeliveredAlert)
			n.Command(1, n.executing(page+" --commit"), "one transaction only")
			n.Command(0, n.executing(printed(n.Command(1, page), flag)[0]))
			mustShow(n.Site, "orders", 0, want...)
			only(n.Site, n.Command(1, page, "offsets 3 to 3"), flag)
		})
	}
}

func TestTwoTransactionsUnderOneMarkerAreTwoDecisions(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		writer := s.Writer("app")
		processInput(s, writer, 0)
		s.EndOffline(writer, kgo.TryCommit)
		loseOutputAndOffsets(s, writer)
		const check = "repair --range=orders:0:0"
		plan := s.Command(1, check)
		s.Command(1, printed(plan, "--accept-loss")[0]+" --execute --backup=wider.jsonl", "would give up too", "by adding --range=orders:0:1-1")
		s.Command(0, printed(plan, "--commit")[1]+" --execute --backup=second.jsonl")
		s.Command(0, only(s, s.Command(1, check), "--accept-loss")+" --execute --backup=first.jsonl")
		mustShow(s, "orders", 0, "output-1")
		s.Command(0, check, "Nothing to repair")
	})
}

func TestAnAcceptedLossStaysWithinItsRange(t *testing.T) {
	watching(t, 2, onlyOrders, func(n *numbered) {
		n.loseCommit(41*time.Second, 3)
		const accept = "repair --accept-loss --range=orders:0:2-2"
		n.Command(1, n.executing(accept), "by adding --range=orders:0:3-4")
		mustReport(n.exporter, "Undelivered: Undelivered records of transactional ID app: 3,")
		n.Command(0, n.executing(accept+" --range=orders:0:3-4"))
		mustReport(n.exporter)
	})
}

func TestTheLossOfForgottenRecordsCanBeAccepted(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, harness.Fragile, "orders")
		n.loseCommit(41*time.Second, 2)
		deleteBefore(n.Site, "orders", -1)
		const check = "repair --range=orders:0:2"
		n.Command(1, n.executing(check+" --accept-loss"), "add their --producer-id or --transactional-id")
		n.Command(1, check+" --transactional-id=app", "cannot be judged")
		n.Command(0, n.executing(check+" --transactional-id=app --accept-loss"), "Outcome: unknown", "Accepted the loss")
		n.Command(0, check+" --transactional-id=app", nothingToRepair)
		n.Command(0, check, nothingToRepair)
	})
}

func TestOnlyAnEndedAndDeletedTransactionIsForgotten(t *testing.T) {
	const accept = "repair --accept-loss --range=orders:0:"
	hang := func(n *numbered, deletedBefore int64) {
		n.write(5)
		during(n.Site, 15*time.Second, func() { n.finish(kgo.TryCommit) })
		deleteBefore(n.Site, "orders", deletedBefore)
	}
	endNext := func(n *numbered, how kgo.TransactionEndTry) {
		n.write(1)
		n.finish(how)
		time.Sleep(time.Second)
	}
	for name, test := range map[string]func(*numbered){
		"open": func(n *numbered) {
			hang(n, 2)
			n.mustWriteNothing(accept+"0 --transactional-id=app", "is still open")
			n.mustWriteNothing(accept+"1 --transactional-id=app", "is still open")
			n.Begin(n.Writer("other"), "orders", 0, 1)
			n.mustWriteNothing(accept+"0 --transactional-id=other", "is still open")
			endNext(n, kgo.TryAbort)
			n.Command(1, "repair --range=orders:0:0", "Deliver the records")
		},
		"open without records": func(n *numbered) {
			hang(n, -1)
			n.Command(1, n.executing(accept+"0 --transactional-id=app"), "is still open")
		},
		"producers unread": func(n *numbered) {
			hang(n, -1)
			var outputs string
			for read, reached := 1, true; reached; read++ {
				var output string
				_, output, reached = interrupt(n.Site, n.executing(accept+"0 --transactional-id=app"), atProducerRead(read), func(func()) { failProducerRead(n.Site) })
				outputs += strings.Join(strings.Fields(output), " ")
			}
			if strings.Contains(outputs, "Accepted the loss") || !strings.Contains(outputs, "may still be open") {
				n.T.Fatal(outputs)
			}
		},
		"aborted records remain": func(n *numbered) {
			hang(n, 2)
			endNext(n, kgo.TryAbort)
			n.mustWriteNothing(accept+"1 --transactional-id=app", "check them with --range=orders:0:2-2")
		},
		"committed records remain": func(n *numbered) {
			hang(n, 2)
			endNext(n, kgo.TryCommit)
			n.mustWriteNothing(accept+"0 --transactional-id=app", "still has records at offset 2")
		},
		"only the marker remains": func(n *numbered) {
			hang(n, 2)
			endNext(n, kgo.TryCommit)
			endNext(n, kgo.TryCommit)
			deleteBefore(n.Site, "orders", 6)
			n.mustWriteNothing(accept+"3 --producer-id=777", "neither a coordinator nor the partition knows")
			n.Command(0, n.executing(accept+"0 --transactional-id=app"), "Accepted the loss")
		},
	} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) { test(newNumbered(t, 2, harness.Fragile, "orders")) })
		})
	}
}

func TestOffsetsThatWereAbortedDuringTheHangAreNoticed(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		writer := s.Writer("app")
		processInput(s, writer, 1)
		s.EndOffline(writer, kgo.TryCommit)
		abortByHand(s, "__consumer_offsets")
		s.Command(0, "repair --all", "Write the COMMIT marker", "Ready: 1")
		s.Command(0, "repair --all --save --backup=saved.jsonl")
		abortNext(s, writer)
		s.Command(1, restoreAll, "not proven committed")
	})
}

// abortOnlyIn lets the producer's next transaction write to one topic and abort.
func (n *numbered) abortOnlyIn(topic string) {
	all := n.topics
	n.topics = []string{topic}
	n.write(1)
	n.finish(kgo.TryAbort)
	n.topics = all
	time.Sleep(time.Second)
}

func TestALaterAbortElsewhereDoesNotContradictARepair(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 1, harness.Fragile, "orders", "payments")
		n.write(1)
		during(n.Site, time.Second, func() { n.finish(kgo.TryCommit) })
		n.Command(0, "repair --all --save --backup=proof.jsonl")
		n.abortOnlyIn("payments")
		const check = "repair --transactional-id=app --range=orders:0:0 --proof=proof.jsonl"
		n.Command(0, n.executing(check+" --producer-stopped"), "in orders-0, for the records from offset 0", "produced again: 1")
		n.Command(0, check, "Nothing to repair")
		n.Command(0, "repair --all --since=1h", "Nothing to repair")
		n.mustBeWhole()
	})
}

func TestAcceptingTheLossOfDeliveredRecordsSaysThatTheyWereDelivered(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		loseOutputAndOffsets(s, s.Writer("app"))
		plan := s.Command(1, "repair --range=orders:0:0", "without --to")
		s.Command(0, only(s, plan, "--accept-loss"), "Accept the loss")
		output := s.Command(0, only(s, plan, "--commit")+" --execute --backup=first.jsonl")
		output += s.Command(0, only(s, plan, "--accept-loss")+" --execute --backup=second.jsonl", "Nothing is lost", "were already delivered")
		if strings.Contains(output, "the loss") || strings.Contains(output, "An earlier --accept-loss") {
			t.Errorf("delivered records are called lost:\n%s", output)
		}
		mustShow(s, "orders", 0, "output-1")
		s.Command(1, "repair --all --since=1h", "committed offsets", "No command settles this")
		s.Command(0, "repair --topic=orders --since=1h", "Nothing to repair")
	})
}

func TestOpenAndEndedRecordsTakeOneCommandEach(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 1, harness.Fragile, "orders", "payments")
		n.write(1)
		n.finish(kgo.TryAbort)
		n.write(1)
		during(n.Site, 15*time.Second, func() { n.finish(kgo.TryCommit) })
		n.abortOnlyIn("payments")
		const check = "repair --transactional-id=app --range=orders:0:2"
		commands := printed(n.Command(1, check, "has both open and ended records"), "--commit")
		n.Command(1, n.executing(commands[0]+" --producer-stopped"), "Wrote the COMMIT marker")
		n.Command(0, n.executing(commands[1]))
		n.mustBeWhole()
		n.Command(0, check, "Nothing to repair")
	})
}
