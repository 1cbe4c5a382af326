package command

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/simbroker"
)

const restoreAll = "restore --execute --backup saved.jsonl"

// bothWays runs a test for a restore and for a rewrite. hang leaves committed records for the command.
func bothWays(t *testing.T, test func(s *site, hang func(...*kgo.Record), command string)) {
	for _, command := range []string{restoreAll, repairAll} {
		t.Run(strings.Fields(command)[0], func(t *testing.T) {
			inDirectory(t, func(t *testing.T) {
				s := newOrders(t)
				hang := s.lose
				if command == repairAll {
					hang = func(records ...*kgo.Record) { s.merge("app", records...) }
				}
				test(s, hang, command)
			})
		})
	}
}

func newOrders(t *testing.T) *site {
	s := newFragile(t, "")
	s.create("orders", fragile)
	return s
}

func dryRunOf(command string) string { return strings.Replace(command, " --execute", "", 1) }

// stamped returns a record that equals every other one with the same key and value.
func stamped(key, value string) *kgo.Record {
	r := keyed(key, value)
	r.Timestamp = time.Now().Truncate(24 * time.Hour)
	return r
}

func (s *site) commitAs(id string, records ...*kgo.Record) {
	s.t.Helper()
	cl := s.writer(id)
	s.must(cl.BeginTransaction())
	s.must(cl.ProduceSync(s.t.Context(), records...).FirstErr())
	s.end(cl, kgo.TryCommit)
	time.Sleep(time.Second)
}

// forgetRestores makes the IDs of all restores expire.
func (s *site) forgetRestores() {
	listed, err := s.admin.ListTransactions(s.t.Context(), nil, nil)
	s.must(err)
	for _, id := range listed.TransactionalIDs() {
		if strings.HasPrefix(id, "lso-exporter-restore-") {
			s.cluster.Install(simbroker.ForgetTransactionalID{ID: id})
		}
	}
	time.Sleep(time.Second)
}

func (s *site) purge() {
	_, err := s.admin.DeleteRecords(s.t.Context(), kadm.Offsets{"orders": {0: {Topic: "orders", At: -1}}})
	s.must(err)
}

// unchecked returns saved.jsonl in version 3, which has no checksums and so can be edited.
func (s *site) unchecked() []byte {
	content, err := os.ReadFile("saved.jsonl")
	s.must(err)
	content = regexp.MustCompile(`,"crc32c":"\w*"|,"proven_earlier":true`).ReplaceAll(content, nil)
	return []byte(strings.ReplaceAll(string(content), `"version":4`, `"version":3`))
}

// asVersion2 removes what release 33b05fb7 did not save.
func (s *site) asVersion2() {
	content := regexp.MustCompile(`,"proof":\{"proof_version".*`).ReplaceAll(s.unchecked(), []byte("}"))
	content = regexp.MustCompile(`,"(topic_id|partition_count|saved_ms|codec)":[^,}]*|,"open_offsets":\[[^]]*]`).ReplaceAll(content, nil)
	s.must(os.WriteFile("saved.jsonl", []byte(strings.ReplaceAll(string(content), `"version":3`, `"version":2`)), 0o600))
}

func TestABusyTopicKeepsItsUpdatesAndFinishes(t *testing.T) {
	for _, transactional := range []bool{false, true} {
		bothWays(t, func(s *site, hang func(...*kgo.Record), command string) {
			s.configure("orders", "cleanup.policy", "compact")
			want := make(map[string]string)
			var old []*kgo.Record
			for n := range 400 {
				old = append(old, keyed(fmt.Sprint(n), "old"))
				want[fmt.Sprint(n)] = "old"
			}
			hang(old...)
			// Each transaction of the command takes as long as several updates.
			s.cluster.Install(simbroker.DelayRequests{APIs: []kmsg.Key{kmsg.AddPartitionsToTxn}, Delay: 300 * time.Millisecond})
			running, stop := context.WithCancel(s.t.Context())
			stopped := make(chan error)
			go func() { stopped <- s.update(running, transactional, want) }()
			s.command(0, command)
			stop()
			s.must(<-stopped)
			got := make(map[string]string)
			for _, r := range s.visible("orders", 0) {
				got[string(r.Key)] = string(r.Value)
			}
			if values := slices.Collect(maps.Values(want)); !maps.Equal(got, want) || !slices.Contains(values, "old") || !slices.Contains(values, "new") {
				s.t.Errorf("the table is\n%v\nwant\n%v", got, want)
			}
		})
	}
}

// update gives one key of a table the value "new" every 100 ms.
func (s *site) update(running context.Context, transactional bool, table map[string]string) error {
	cl := s.client
	if transactional {
		cl = s.writer("updater")
	}
	for _, n := range rand.New(rand.NewPCG(1, 0)).Perm(len(table)) {
		var err error
		if transactional {
			err = cl.BeginTransaction()
		}
		if err == nil {
			err = cl.ProduceSync(s.t.Context(), keyed(fmt.Sprint(n), "new")).FirstErr()
		}
		time.Sleep(100 * time.Millisecond)
		if err == nil && transactional {
			err = cl.EndTransaction(s.t.Context(), kgo.TryCommit)
		}
		table[fmt.Sprint(n)] = "new"
		if err != nil || running.Err() != nil {
			return err
		}
	}
	return nil
}

func TestAnApplicationsEqualRecordIsNoCopy(t *testing.T) {
	for _, timestamps := range []string{"CreateTime", "LogAppendTime"} {
		bothWays(t, func(s *site, hang func(...*kgo.Record), command string) {
			s.configure("orders", "message.timestamp.type", timestamps)
			hang(stamped("a", "sold"), stamped("b", "other"))
			s.commitAs("other", stamped("a", "sold"))
			s.command(0, command)
			s.mustShow("orders", 0, "sold", "sold", "other")
		})
	}
	bothWays(t, func(s *site, hang func(...*kgo.Record), command string) {
		s.configure("orders", "cleanup.policy", "compact")
		hang(stamped("door", "locked"), stamped("door", "open"))
		s.commitAs("other", stamped("door", "locked"))
		s.start(s.t.Context(), command)
		s.mustShow("orders", 0, "locked")
	})
}

func TestSelectionsOfEqualRecordsAreDistinguished(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		s.lose(stamped("a", "v"), stamped("a", "v"), stamped("a", "v"))
		s.command(0, restoreAll+" --from 2", "Records restored: 1")
		s.command(1, restoreAll+" --from 2 --source-topic orders", "already visible")
		s.command(0, restoreAll+" --to 0", "Records restored: 1")
		s.command(0, restoreAll, "Records restored: 1")
		s.mustShow("orders", 0, "v", "v", "v")
	})
}

func TestACopyKeepsItsAgeAcrossBackups(t *testing.T) {
	for order, want := range map[[2]string][]string{{"older", "newer"}: {"100", "250"}, {"newer", "older"}: {"250"}} {
		inDirectory(t, func(t *testing.T) {
			s := newCompacted(t)
			s.lose(keyed("balance", "100"))
			s.must(os.Rename("saved.jsonl", "older"))
			s.lose(keyed("balance", "250"))
			s.must(os.Rename("saved.jsonl", "newer"))
			for _, file := range order {
				s.start(t.Context(), "restore --execute --backup "+file)
			}
			s.mustShow("orders", 0, want...)
		})
	}
}

// Release 33b05fb7 committed the copies of a rewrite first, with an ID that lists nothing.
func TestRunsOfTheEarlierReleaseAreNotRepeated(t *testing.T) {
	const earlierID = "lso-exporter-restore-0123456789abcdef"
	for _, state := range []string{"committed", "expired", "interrupted"} {
		bothWays(t, func(s *site, hang func(...*kgo.Record), command string) {
			hang(stamped("a", "1"), stamped("a", "1"), stamped("b", "2"))
			cl := s.writer(earlierID)
			s.must(cl.BeginTransaction())
			s.must(cl.ProduceSync(s.t.Context(), stamped("a", "1"), stamped("a", "1"), stamped("b", "2")).FirstErr())
			if state != "interrupted" {
				s.end(cl, kgo.TryCommit)
				time.Sleep(time.Second)
			}
			if state == "expired" {
				s.forgetRestores()
			}
			s.start(s.t.Context(), command)
			s.mustShow("orders", 0, "1", "1", "2")
		})
	}
}

func TestAnEqualRecordOfAnUnlistedProducerNeedsADecision(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		s.merge("app", stamped("a", "sold"), stamped("b", "other"))
		s.commitAs("gone", stamped("a", "sold"))
		s.cluster.Install(simbroker.ForgetTransactionalID{ID: "gone"})
		s.command(1, repairAll, "pass --rewrite")
		s.command(0, repairAll+" --rewrite", "WARNING: Skipped 1", "--include unverified")
		s.command(0, restoreAll+" --include unverified", "Records restored: 1")
		s.mustShow("orders", 0, "sold", "other", "sold")
	})
}

func TestACommitIsRefusedForRecordsWithCopies(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := play(t, "upgrade-within-an-epoch")
		s.command(0, "repair --all --save --backup saved.jsonl")
		s.command(0, restoreAll+" --include open --include unknown")
		s.command(1, "repair --all --commit --execute --backup second.jsonl", "would duplicate them: pass --abort")
	})
}

// atCommit selects the request that commits copies. The dry run's EndTxn comes before any Produce.
func atCommit() func(kmsg.Key) bool {
	produced := false
	return func(key kmsg.Key) bool {
		produced = produced || key == kmsg.Produce
		return produced && key == kmsg.EndTxn
	}
}

func TestAnyLaterRepairFinishesAKilledRewrite(t *testing.T) {
	for name, c := range map[string]struct {
		meanwhile func(*site)
		again     string
	}{
		"without its backup": {func(*site) {}, "repair --transactional-id app --execute --backup other.jsonl"},
		"after the timeout":  {func(*site) { time.Sleep(time.Hour) }, "repair --topic orders --execute --backup other.jsonl"},
		"after the IDs":      {func(s *site) { time.Sleep(time.Hour); s.forgetRestores() }, repairAll},
		"by restore":         {func(*site) {}, restoreAll},
	} {
		t.Run(name, func(t *testing.T) {
			inDirectory(t, func(t *testing.T) {
				s := newOrders(t)
				s.merge("app", keyed("a", "1"), keyed("b", "2"))
				s.interrupt(repairAll, atCommit(), func(kill func()) { kill() })
				s.mustShow("orders", 0)
				s.command(0, "repair --all", "Deliver the records")
				c.meanwhile(s)
				s.command(0, c.again)
				s.mustShow("orders", 0, "1", "2")
				s.command(0, repairAll, "Nothing to repair")
			})
		})
	}
}

func TestDeletedOriginalsNeedConsent(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		s.lose(keyed("a", "1"))
		s.purge()
		s.command(1, restoreAll, "WARNING: Skipped 1: the originals and their marker are deleted")
		s.mustShow("orders", 0)
		s.command(0, restoreAll+" --include deleted")
		s.command(1, restoreAll+" --include deleted", "already visible")
		s.mustShow("orders", 0, "1")
	})
}

// The backup names the marker that repair planned, which it may never have written.
func TestThePlannedMarkerProvesNothing(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		s.leaveOpen(s.writer("app"), kgo.TryCommit, keyed("a", "1"))
		s.interrupt(repairAll, func(key kmsg.Key) bool { return key == kmsg.WriteTxnMarkers }, func(kill func()) { kill() })
		s.abortByHand("orders")
		_, err := s.admin.DeleteRecords(t.Context(), kadm.Offsets{"orders": {0: {Topic: "orders", At: 1}}})
		s.must(err)
		s.command(0, restoreAll, "Records restored: 1")
	})
}

func TestAChangedTopicNeedsConsent(t *testing.T) {
	recreate := func(s *site) {
		_, err := s.admin.DeleteTopics(s.t.Context(), "orders")
		s.must(err)
		time.Sleep(5 * time.Second)
		s.create("orders", fragile)
		s.configure("orders", "cleanup.policy", "compact")
		s.commitAs("other", keyed("a", "new"), keyed("c", "x"))
	}
	for name, c := range map[string]struct {
		change  func(*site)
		include string
		want    []string
	}{
		"re-created":            {recreate, "recreated", []string{"new", "x", "2"}},
		"re-created, version 2": {func(s *site) { s.asVersion2(); recreate(s) }, "recreated --include reprocessed", []string{"new", "x", "2"}},
		"repartitioned": {func(s *site) {
			_, err := s.admin.CreatePartitions(s.t.Context(), 1, "orders")
			s.must(err)
			time.Sleep(5 * time.Second)
		}, "repartitioned", []string{"1", "2"}},
	} {
		t.Run(name, func(t *testing.T) {
			inDirectory(t, func(t *testing.T) {
				s := newCompacted(t)
				s.lose(keyed("a", "1"), keyed("b", "2"))
				c.change(s)
				s.command(1, restoreAll, "WARNING: Skipped 2", "--include "+strings.Fields(c.include)[0])
				s.command(0, restoreAll+" --include "+c.include)
				s.command(1, restoreAll+" --include "+c.include, "already visible")
				s.mustShow("orders", 0, c.want...)
			})
		})
	}
}

// process writes an output record and an offset commit to the open transaction of "app".
func (s *site) process(cl *kgo.Client, offset int64) {
	s.t.Helper()
	s.must(cl.BeginTransaction())
	s.must(cl.ProduceSync(s.t.Context(), keyed("k", fmt.Sprint("output-", offset))).FirstErr())
	s.commitInput(cl, "orders", offset)
}

// commitInput adds an offset commit to the live transaction.
func (s *site) commitInput(cl *kgo.Client, topic string, offset int64) {
	s.t.Helper()
	id, epoch, err := cl.ProducerID(s.t.Context())
	s.must(err)
	if !cl.OptValue(kgo.MaxVersions).(*kversion.Versions).HasKey(kmsg.ShareFetch.Int16()) { // transaction version 1
		_, err = (&kmsg.AddOffsetsToTxnRequest{TransactionalID: "app", ProducerID: id, ProducerEpoch: epoch, Group: "billing"}).RequestWith(s.t.Context(), cl)
		s.must(err)
	}
	sent, err := (&kmsg.TxnOffsetCommitRequest{TransactionalID: "app", ProducerID: id, ProducerEpoch: epoch, Group: "billing", Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: topic, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: offset}}}},
	}).RequestWith(s.t.Context(), cl)
	s.must(err)
	s.must(kerr.ErrorForCode(sent.Topics[0].Partitions[0].ErrorCode))
}

func TestOutputIsNotRestoredIfItsOffsetsWereAborted(t *testing.T) {
	for _, selection := range []string{"--topic orders", "--all", "--all version 2"} {
		inDirectory(t, func(t *testing.T) {
			s := newOrders(t)
			cl := s.writer("app")
			s.process(cl, 1)
			s.endOffline(cl, kgo.TryCommit)
			s.process(cl, 2)
			s.command(1, "diagnose", "offset commits lack their marker too", "a copy would duplicate the output")
			flags, old := strings.CutSuffix(selection, " version 2")
			s.command(0, "repair --save --backup saved.jsonl "+flags)
			if old {
				s.asVersion2()
			}
			s.end(cl, kgo.TryAbort)
			time.Sleep(time.Second)
			s.command(1, restoreAll, "WARNING: Skipped 1", "may have processed that input again")
			s.mustShow("orders", 0)
			s.command(0, restoreAll+" --include reprocessed")
			s.mustShow("orders", 0, "output-1")
		})
	}
}

// Only the live transaction's offsets are aborted, so nobody repeats the committed output.
func TestOutputIsRestoredIfItsOffsetsWereCommitted(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		cl := s.writer("app")
		s.process(cl, 1)
		s.endOffline(cl, kgo.TryCommit)
		s.command(0, "repair --topic __consumer_offsets --execute --backup offsets.jsonl")
		s.process(cl, 2)
		s.command(0, "repair --all --save --backup saved.jsonl")
		s.end(cl, kgo.TryAbort)
		time.Sleep(time.Second)
		s.command(0, restoreAll)
		s.mustShow("orders", 0, "output-1")
	})
}

func TestMergedOutputAndOffsetsAreDecidedTogether(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		cl := s.writer("app")
		for offset, how := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort} {
			s.process(cl, int64(offset))
			s.endOffline(cl, how)
		}
		s.command(1, "repair --topic orders --execute --backup saved.jsonl", "offset commits are open too")
		s.command(0, "repair --transactional-id app --rewrite --execute --backup saved.jsonl", "may have processed their input again")
		s.command(1, repairAll, "Decision needed")
		s.mustShow("orders", 0)
		s.command(0, "repair --transactional-id app --commit --execute --backup saved.jsonl")
		s.mustShow("orders", 0, "output-0")
		s.command(0, repairAll, "Nothing to repair")
	})
}

func TestAChangelogMustBeRestoredBeforeItsApplicationStarts(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		const topic, advice = "app-counts-changelog", "which the application reads only when it starts"
		s := newFragile(t, "")
		s.create(topic, fragile)
		cl := s.writer("app")
		s.leaveOpen(cl, kgo.TryCommit, record(topic, 0, "1"))
		s.begin(cl, topic, 0, 1)
		s.command(1, "diagnose", advice)
		s.command(0, "repair --all --save --backup saved.jsonl")
		s.end(cl, kgo.TryAbort)
		time.Sleep(time.Second)
		s.command(0, dryRunOf(restoreAll), "WARNING: "+topic, advice, "read_uncommitted consumers")
	})
}

// savedRecords returns the records of a backup, without their offsets.
func (s *site) savedRecords(path string) (records []logread.Record) {
	file, err := backup.Open(path)
	s.must(err)
	defer file.Close()
	for r, err := range file.Transactions[0].Records {
		s.must(err)
		r.Offset = 0
		records = append(records, r.Record)
	}
	return records
}

// The copies' marker never arrives, so that a second backup shows them as the log has them.
func TestCopiesAreExact(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		const microseconds = 1_798_000_000_000_000
		s := newOrders(t)
		s.configure("orders", "message.timestamp.after.max.ms", "9223372036854775807")
		odd := keyed("k", "v")
		odd.Headers = []kgo.RecordHeader{{Key: "id\xff\xfe", Value: []byte("x")}}
		s.lose(odd, keyed("k", "v"))
		content := s.unchecked() // franz-go cannot produce the timestamp
		content = regexp.MustCompile(`"offset":1,"timestamp_ms":\d+`).ReplaceAll(content, fmt.Append(nil, `"offset":1,"timestamp_ms":`, microseconds))
		s.must(os.WriteFile("saved.jsonl", content, 0o600))
		s.cluster.Install(simbroker.DropMarkers{Topic: "orders"})
		s.command(1, restoreAll, "repair it if it hangs")
		s.command(0, "repair --all --save --backup copies.jsonl")
		got := s.savedRecords("copies.jsonl")
		if !reflect.DeepEqual(got, s.savedRecords("saved.jsonl")) || got[0].Headers[0].Key != "id\xff\xfe" || got[1].TimestampMs != microseconds {
			t.Errorf("the copies are %+v", got)
		}
	})
}

func randomText(size int) string {
	data := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data)
	return string(data)
}

func TestBatchesRespectTheTopicsLimit(t *testing.T) {
	for limit, values := range map[string][]string{
		"100000":  slices.Repeat([]string{randomText(20_000)}, 10),
		"1048588": {"small", randomText(1_048_000), "small", strings.Repeat("compressible", 120_000)},
	} {
		inDirectory(t, func(t *testing.T) {
			s := newOrders(t)
			s.configure("orders", "max.message.bytes", limit)
			cl := connect(t, s.cluster, kgo.TransactionalID("app"), kgo.ProducerBatchMaxBytes(2<<20), kgo.ProducerBatchCompression(kgo.GzipCompression()))
			s.must(cl.BeginTransaction())
			for _, v := range values {
				s.must(cl.ProduceSync(t.Context(), keyed("k", v)).FirstErr())
			}
			s.endOffline(cl, kgo.TryCommit)
			s.leaveOpen(cl, kgo.TryAbort, keyed("k", "withdrawn"))
			s.command(0, repairAll)
			if got := s.visible("orders", 0); !slices.EqualFunc(got, values, func(r *kgo.Record, v string) bool { return string(r.Value) == v }) {
				t.Errorf("the %d visible records differ from the %d committed ones", len(got), len(values))
			}
		})
	}
}

func TestTheDryRunChecksTheTopicsLimits(t *testing.T) {
	for _, setting := range []string{"max.message.bytes", "message.timestamp.before.max.ms"} {
		bothWays(t, func(s *site, hang func(...*kgo.Record), command string) {
			hang(keyed("k", randomText(2000)))
			s.configure("orders", setting, "1000")
			s.command(0, dryRunOf(command), "the topic would reject", "raise its "+setting)
			s.command(1, command, "raise its "+setting)
		})
	}
}

func TestTheDryRunChecksPermissions(t *testing.T) {
	for want, denied := range map[string]*kadm.ACLBuilder{
		"Alter ACL on the cluster":       kadm.NewACLs().Clusters().Operations(kadm.OpAlter, kadm.OpClusterAction),
		"Write ACL on the topic":         kadm.NewACLs().Topics("orders").Operations(kadm.OpWrite),
		"Write ACL on transactional IDs": kadm.NewACLs().TransactionalIDs("*").Operations(kadm.OpWrite),
	} {
		inDirectory(t, func(t *testing.T) {
			s := newFragileWith(t, "", map[string]string{
				"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found": "true",
			})
			s.create("orders", fragile)
			s.merge("app", keyed("a", "1"))
			before, err := s.admin.ListEndOffsets(t.Context(), "orders")
			s.must(err)
			for _, acl := range []*kadm.ACLBuilder{
				kadm.NewACLs().Clusters().Topics("*").TransactionalIDs("*").Operations(kadm.OpAll).Allow("User:ANONYMOUS"), denied.Deny("User:ANONYMOUS"),
			} {
				_, err = s.admin.CreateACLs(t.Context(), acl.ResourcePatternType(kadm.ACLPatternLiteral))
				s.must(err)
				time.Sleep(time.Second)
			}
			s.mustLack(s.command(0, "repair --all", "pass the --credentials of a principal with the "+want, "Refused: 1."), "grant")
			s.command(1, repairAll, want)
			if after, _ := s.admin.ListEndOffsets(t.Context(), "orders"); after["orders"][0].Offset != before["orders"][0].Offset {
				t.Errorf("without the %s, repair wrote to the topic", want)
			}
		})
	}
}

// A quota slows the requests down like this, and all records need more than one timeout.
func TestASlowRestoreUsesSeveralTransactions(t *testing.T) {
	bothWays(t, func(s *site, hang func(...*kgo.Record), command string) {
		var records []*kgo.Record
		var values []string
		for n := range 100 {
			values = append(values, fmt.Sprint(n, randomText(400)))
			records = append(records, keyed("k", values[n]))
		}
		hang(records...)
		s.configure("orders", "max.message.bytes", "1000")
		s.cluster.Install(simbroker.DelayRequests{APIs: []kmsg.Key{kmsg.Produce}, Delay: 5 * time.Second})
		s.command(0, command, "records are written")
		s.mustShow("orders", 0, values...)
	})
}
