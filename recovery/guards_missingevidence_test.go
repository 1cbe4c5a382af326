package recovery_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

// This file checks that a restore never does more with less evidence, or with an answer on another producer.

// hide lets only another principal describe a topic.
func hide(s *harness.Site, topic string) {
	_, err := s.Admin.CreateACLs(s.T.Context(), kadm.NewACLs().Topics(topic).Operations(kadm.OpRead).Allow("User:other").ResourcePatternType(kadm.ACLPatternLiteral))
	s.Must(err)
	time.Sleep(time.Second)
}

func TestARestoreSkipsOutputWhoseOffsetCommitsItCannotCheck(t *testing.T) {
	const save = "repair --topic=orders --save --backup=saved.jsonl"
	for name, prepare := range map[string]func(*numbered){
		"denied at the restore": func(n *numbered) { n.Command(0, save); n.denyRead(offsetsTopic) },
		"hidden at the restore": func(n *numbered) { n.Command(0, save); hide(n.Site, offsetsTopic) },
		"denied throughout":     func(n *numbered) { n.denyRead(offsetsTopic); n.Command(0, save) },
		"denied at the backup":  func(n *numbered) { grant := n.denyRead(offsetsTopic); n.Command(0, save); grant() },
		"a version 2 backup":    func(n *numbered) { n.Command(0, save); asVersion2(n.Site) },
		"another cluster":       func(n *numbered) { n.Command(0, save); editBackup(n.Site, `"cluster_id":"`, `"cluster_id":"x`) },
	} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				n := newNumbered(t, 2, harness.Fragile, "orders")
				processInput(n.Site, n.producer, 1)
				n.EndOffline(n.producer, kgo.TryCommit)
				processInput(n.Site, n.producer, 2)
				prepare(n)
				n.End(n.producer, kgo.TryAbort)
				time.Sleep(time.Second)
				n.Command(1, restoreAll+" --topic=orders", "--include reprocessed")
				mustShow(n.Site, "orders", 0)
				n.Command(0, restoreAll+" --topic=orders --to=0 --include=reprocessed", "Records restored: 1")
				mustShow(n.Site, "orders", 0, "output-1")
			})
		})
	}
}

func TestARepairAsksAboutOutputWhoseOffsetCommitsItCannotCheck(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, harness.Fragile, "orders")
		loseOutputAndOffsets(n.Site, n.producer)
		n.denyRead(offsetsTopic)
		plan := n.Command(1, n.executing("repair --range=orders:0:0"), "has the application processed its input again", "needs the Read ACL on "+offsetsTopic)
		mustShow(n.Site, "orders", 0)
		n.Command(0, n.executing(only(n.Site, plan, "--commit")))
		mustShow(n.Site, "orders", 0, "output-1")
	})
}

func TestOffsetCommitsThatKafkaHasForgottenAreInDoubt(t *testing.T) {
	const producerExpiration = 24 * time.Hour
	onOrders(t, func(s *harness.Site) {
		loseOutputAndOffsets(s, s.Writer("app"))
		compactStateLog(s)
		time.Sleep(producerExpiration + time.Hour)
		s.Command(1, "repair --range=orders:0:0", "did the application commit, and not produce again")
	})
}

func TestATransactionWithoutOffsetCommitsNeedsNoAccessToThem(t *testing.T) {
	for _, command := range []string{restoreAll, "repair --range=orders:0:0 --execute --backup=other.jsonl"} {
		harness.InDirectory(t, func(t *testing.T) {
			n := newNumbered(t, 2, harness.Fragile, "orders")
			n.Commit("billing", "orders", 0, 0)
			n.denyRead(offsetsTopic)
			n.LeaveOpen(n.producer, kgo.TryCommit, harness.Keyed("a", "1"))
			n.Command(0, "repair --topic=orders --save --backup=saved.jsonl")
			abortNext(n.Site, n.producer)
			n.Command(0, command)
			mustShow(n.Site, "orders", 0, "1")
		})
	}
}

func TestAPartOfARestoreFailsIfItSkipsDoubtfulRecords(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		writer := s.Writer("app")
		s.LeaveOpen(writer, kgo.TryCommit, harness.Keyed("a", "1"))
		processInput(s, writer, 1)
		s.EndOffline(writer, kgo.TryCommit)
		s.Command(0, "repair --topic=orders --save --backup=saved.jsonl")
		abortByHand(s, "orders")
		abortByHand(s, offsetsTopic)
		s.Command(1, restoreAll+" --to=9", "Records restored: 1", "--include reprocessed")
	})
}

func TestAHiddenSourceCountsAsOpen(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, harness.Fragile, "orders", "copies")
		n.LeaveOpen(n.producer, kgo.TryCommit, harness.Keyed("a", "1"))
		n.Command(0, "repair --topic=orders --save --backup=saved.jsonl")
		hide(n.Site, "orders")
		n.Command(1, restoreAll+" --topic=copies", "--include open")
		mustShow(n.Site, "copies", 0)
	})
}

func TestKeysOfAnUnknownPartitionCountAreSkipped(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragile(t, "")
		s.Create("orders", harness.Fragile, harness.Fragile)
		s.Configure("orders", "cleanup.policy", "compact")
		lose(s, harness.Keyed("a", "1"))
		editBackup(s, `"partition_count":2,`, "")
		s.Command(1, restoreAll, "--include repartitioned")
		mustShow(s, "orders", 0)
	})
}

func TestACommitThatCannotBeComparedWithCopiesIsRefused(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		n := newNumbered(t, 2, harness.Fragile, "orders")
		n.LeaveOpen(n.producer, kgo.TryCommit, harness.Keyed("a", "1"))
		compactStateLog(n.Site)
		n.Command(0, "repair --topic=orders --save --backup=saved.jsonl")
		n.Command(0, restoreAll+" --include=open --include=unknown")
		withoutConfigs := kadm.NewACLs().Topics("orders").Operations(kadm.OpRead, kadm.OpWrite).Allow("User:ANONYMOUS")
		_, err := n.Admin.CreateACLs(t.Context(), withoutConfigs.ResourcePatternType(kadm.ACLPatternLiteral))
		n.Must(err)
		time.Sleep(time.Second)
		n.Command(1, n.executing("repair --range=orders:0:0 --commit"), "DescribeConfigs")
	})
}

func TestARestoreRefusesOneAnswerForSeveralProducers(t *testing.T) {
	for name, c := range map[string]struct {
		end     func(s *harness.Site, other *kgo.Client)
		refused bool
		want    []string
	}{
		"the other aborts":  {func(s *harness.Site, other *kgo.Client) { s.End(other, kgo.TryAbort) }, true, []string{"job"}},
		"the other commits": {func(s *harness.Site, other *kgo.Client) { s.End(other, kgo.TryCommit) }, false, []string{"checkout", "job"}},
		"the other is open": {func(*harness.Site, *kgo.Client) {}, true, nil},
	} {
		t.Run(name, func(t *testing.T) {
			onOrders(t, func(s *harness.Site) {
				job, other := liveWriter(s, harness.Keyed("a", "job")), s.Writer("checkout")
				s.Must(other.BeginTransaction())
				s.Must(other.ProduceSync(s.T.Context(), harness.Keyed("b", "checkout")).FirstErr())
				id, _, err := job.ProducerID(s.T.Context())
				s.Must(err)
				s.Command(0, "repair --topic=orders --save --backup=saved.jsonl")
				s.End(job, kgo.TryAbort)
				c.end(s, other)
				time.Sleep(time.Second)
				command := restoreAll + " --include=unknown"
				if c.refused {
					selection := fmt.Sprint("--producer-id ", id)
					s.Command(0, dryRunOf(command), "would restore nothing", selection+" (transactional ID live)")
					s.Command(1, command, selection)
					mustShow(s, "orders", 0)
					s.Command(1, command+" --producer-id=77", "the backup has no transaction")
					command += " " + selection
				}
				s.Command(0, command, "Records restored: 1")
				mustShow(s, "orders", 0, c.want...)
				if c.refused { // the other producer's records still need their own answer
					s.Command(1, restoreAll+" --include=unknown", "(transactional ID checkout)")
					mustShow(s, "orders", 0, c.want...)
				}
			})
		})
	}
}

func TestAnAnswerOnProvenRecordsDoesNotReachAnotherProducer(t *testing.T) {
	onOrders(t, func(s *harness.Site) {
		app, other := s.Writer("app"), s.Writer("checkout")
		s.LeaveOpen(app, kgo.TryCommit, harness.Keyed("a", "committed"))
		s.Begin(other, "orders", 0, 1)
		s.Command(0, "repair --topic=orders --save --backup=saved.jsonl")
		abortNext(s, app)
		s.End(other, kgo.TryAbort)
		time.Sleep(time.Second)
		s.Command(1, restoreAll+" --include=unknown", "(transactional ID app)", "(transactional ID checkout)")
		mustShow(s, "orders", 0)
	})
}
