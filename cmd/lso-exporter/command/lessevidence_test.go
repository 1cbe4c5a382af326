package command

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// This file checks that a restore never does more with less evidence, or with an answer on another producer.

// hide lets only another principal describe a topic.
func (s *site) hide(topic string) {
	_, err := s.admin.CreateACLs(s.t.Context(), kadm.NewACLs().Topics(topic).Operations(kadm.OpRead).Allow("User:other").ResourcePatternType(kadm.ACLPatternLiteral))
	s.must(err)
	time.Sleep(time.Second)
}

func TestARestoreSkipsOutputWhoseOffsetCommitsItCannotCheck(t *testing.T) {
	const save = "repair --topic=orders --save --backup=saved.jsonl"
	for name, prepare := range map[string]func(*numbered){
		"denied at the restore": func(n *numbered) { n.command(0, save); n.denyRead(offsetsTopic) },
		"hidden at the restore": func(n *numbered) { n.command(0, save); n.hide(offsetsTopic) },
		"denied throughout":     func(n *numbered) { n.denyRead(offsetsTopic); n.command(0, save) },
		"denied at the backup":  func(n *numbered) { grant := n.denyRead(offsetsTopic); n.command(0, save); grant() },
		"a version 2 backup":    func(n *numbered) { n.command(0, save); n.asVersion2() },
		"another cluster":       func(n *numbered) { n.command(0, save); n.editBackup(`"cluster_id":"`, `"cluster_id":"x`) },
	} {
		t.Run(name, func(t *testing.T) {
			inDirectory(t, func(t *testing.T) {
				n := newNumbered(t, 2, fragile, "orders")
				n.process(n.producer, 1)
				n.endOffline(n.producer, kgo.TryCommit)
				n.process(n.producer, 2)
				prepare(n)
				n.end(n.producer, kgo.TryAbort)
				time.Sleep(time.Second)
				n.command(1, restoreAll+" --topic=orders", "--include reprocessed")
				n.mustShow("orders", 0)
				n.command(0, restoreAll+" --topic=orders --to=0 --include=reprocessed", "Records restored: 1")
				n.mustShow("orders", 0, "output-1")
			})
		})
	}
}

func TestARepairAsksAboutOutputWhoseOffsetCommitsItCannotCheck(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, fragile, "orders")
		n.loseOutputAndOffsets(n.producer)
		n.denyRead(offsetsTopic)
		plan := n.command(1, n.executing("repair --range=orders:0:0"), "has the application processed its input again", "needs the Read ACL on "+offsetsTopic)
		n.mustShow("orders", 0)
		n.command(0, n.executing(n.only(plan, "--commit")))
		n.mustShow("orders", 0, "output-1")
	})
}

func TestOffsetCommitsThatKafkaHasForgottenAreInDoubt(t *testing.T) {
	const producerExpiration = 24 * time.Hour
	onOrders(t, func(s *site) {
		s.loseOutputAndOffsets(s.writer("app"))
		s.compactStateLog()
		time.Sleep(producerExpiration + time.Hour)
		s.command(1, "repair --range=orders:0:0", "did the application commit, and not produce again")
	})
}

func TestATransactionWithoutOffsetCommitsNeedsNoAccessToThem(t *testing.T) {
	for _, command := range []string{restoreAll, "repair --range=orders:0:0 --execute --backup=other.jsonl"} {
		inDirectory(t, func(t *testing.T) {
			n := newNumbered(t, 2, fragile, "orders")
			n.commit("billing", "orders", 0, 0)
			n.denyRead(offsetsTopic)
			n.leaveOpen(n.producer, kgo.TryCommit, keyed("a", "1"))
			n.command(0, "repair --topic=orders --save --backup=saved.jsonl")
			n.abortNext(n.producer)
			n.command(0, command)
			n.mustShow("orders", 0, "1")
		})
	}
}

func TestAPartOfARestoreFailsIfItSkipsDoubtfulRecords(t *testing.T) {
	onOrders(t, func(s *site) {
		writer := s.writer("app")
		s.leaveOpen(writer, kgo.TryCommit, keyed("a", "1"))
		s.process(writer, 1)
		s.endOffline(writer, kgo.TryCommit)
		s.command(0, "repair --topic=orders --save --backup=saved.jsonl")
		s.abortByHand("orders")
		s.abortByHand(offsetsTopic)
		s.command(1, restoreAll+" --to=9", "Records restored: 1", "--include reprocessed")
	})
}

func TestAHiddenSourceCountsAsOpen(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, fragile, "orders", "copies")
		n.leaveOpen(n.producer, kgo.TryCommit, keyed("a", "1"))
		n.command(0, "repair --topic=orders --save --backup=saved.jsonl")
		n.hide("orders")
		n.command(1, restoreAll+" --topic=copies", "--include open")
		n.mustShow("copies", 0)
	})
}

func TestKeysOfAnUnknownPartitionCountAreSkipped(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newFragile(t, "")
		s.create("orders", fragile, fragile)
		s.configure("orders", "cleanup.policy", "compact")
		s.lose(keyed("a", "1"))
		s.editBackup(`"partition_count":2,`, "")
		s.command(1, restoreAll, "--include repartitioned")
		s.mustShow("orders", 0)
	})
}

func TestACommitThatCannotBeComparedWithCopiesIsRefused(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, fragile, "orders")
		n.leaveOpen(n.producer, kgo.TryCommit, keyed("a", "1"))
		n.compactStateLog()
		n.command(0, "repair --topic=orders --save --backup=saved.jsonl")
		n.command(0, restoreAll+" --include=open --include=unknown")
		withoutConfigs := kadm.NewACLs().Topics("orders").Operations(kadm.OpRead, kadm.OpWrite).Allow("User:ANONYMOUS")
		_, err := n.admin.CreateACLs(t.Context(), withoutConfigs.ResourcePatternType(kadm.ACLPatternLiteral))
		n.must(err)
		time.Sleep(time.Second)
		n.command(1, n.executing("repair --range=orders:0:0 --commit"), "DescribeConfigs")
	})
}

func TestARestoreRefusesOneAnswerForSeveralProducers(t *testing.T) {
	for name, c := range map[string]struct {
		end     func(s *site, other *kgo.Client)
		refused bool
		want    []string
	}{
		"the other aborts":  {func(s *site, other *kgo.Client) { s.end(other, kgo.TryAbort) }, true, []string{"job"}},
		"the other commits": {func(s *site, other *kgo.Client) { s.end(other, kgo.TryCommit) }, false, []string{"checkout", "job"}},
		"the other is open": {func(*site, *kgo.Client) {}, true, nil},
	} {
		t.Run(name, func(t *testing.T) {
			onOrders(t, func(s *site) {
				job, other := s.live(keyed("a", "job")), s.writer("checkout")
				s.must(other.BeginTransaction())
				s.must(other.ProduceSync(s.t.Context(), keyed("b", "checkout")).FirstErr())
				id, _, err := job.ProducerID(s.t.Context())
				s.must(err)
				s.command(0, "repair --topic=orders --save --backup=saved.jsonl")
				s.end(job, kgo.TryAbort)
				c.end(s, other)
				time.Sleep(time.Second)
				command := restoreAll + " --include=unknown"
				if c.refused {
					selection := fmt.Sprint("--producer-id ", id)
					s.command(0, dryRunOf(command), "would restore nothing", selection+" (transactional ID live)")
					s.command(1, command, selection)
					s.mustShow("orders", 0)
					s.command(1, command+" --producer-id=77", "the backup has no transaction")
					command += " " + selection
				}
				s.command(0, command, "Records restored: 1")
				s.mustShow("orders", 0, c.want...)
				if c.refused { // the other producer's records still need their own answer
					s.command(1, restoreAll+" --include=unknown", "(transactional ID checkout)")
					s.mustShow("orders", 0, c.want...)
				}
			})
		})
	}
}

func TestAnAnswerOnProvenRecordsDoesNotReachAnotherProducer(t *testing.T) {
	onOrders(t, func(s *site) {
		app, other := s.writer("app"), s.writer("checkout")
		s.leaveOpen(app, kgo.TryCommit, keyed("a", "committed"))
		s.begin(other, "orders", 0, 1)
		s.command(0, "repair --topic=orders --save --backup=saved.jsonl")
		s.abortNext(app)
		s.end(other, kgo.TryAbort)
		time.Sleep(time.Second)
		s.command(1, restoreAll+" --include=unknown", "(transactional ID app)", "(transactional ID checkout)")
		s.mustShow("orders", 0)
	})
}
