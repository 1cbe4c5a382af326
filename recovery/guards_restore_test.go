package recovery_test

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
	"github.com/lso-exporter/lso-exporter/test/harness"
)

const restoreAll = "restore --execute --backup saved.jsonl"

// bothWays runs a test for a restore and for a rewrite. hang leaves committed records for the command.
func bothWays(t *testing.T, test func(s *harness.Site, hang func(...*kgo.Record), command string)) {
	for _, command := range []string{restoreAll, repairAll} {
		t.Run(strings.Fields(command)[0], func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				s := harness.NewOrders(t)
				hang := func(records ...*kgo.Record) { lose(s, records...) }
				if command == repairAll {
					hang = func(records ...*kgo.Record) { merge(s, "app", records...) }
				}
				test(s, hang, command)
			})
		})
	}
}

func dryRunOf(command string) string { return strings.Replace(command, " --execute", "", 1) }

// stamped returns a record that equals every other one with the same key and value.
func stamped(key, value string) *kgo.Record {
	r := harness.Keyed(key, value)
	r.Timestamp = time.Now().Truncate(24 * time.Hour)
	return r
}

// forgetRestores makes the IDs of all restores expire.
func forgetRestores(s *harness.Site) {
	listed, err := s.Admin.ListTransactions(s.T.Context(), nil, nil)
	s.Must(err)
	for _, id := range listed.TransactionalIDs() {
		if strings.HasPrefix(id, "lso-exporter-restore-") {
			s.Cluster.Install(simbroker.ForgetTransactionalID{ID: id})
		}
	}
	time.Sleep(time.Second)
}

func purge(s *harness.Site) {
	_, err := s.Admin.DeleteRecords(s.T.Context(), kadm.Offsets{"orders": {0: {Topic: "orders", At: -1}}})
	s.Must(err)
}

// unchecked returns saved.jsonl in version 3, which has no checksums and so can be edited.
func unchecked(s *harness.Site) []byte {
	content, err := os.ReadFile("saved.jsonl")
	s.Must(err)
	content = regexp.MustCompile(`,"crc32c":"\w*"|,"proven_earlier":true`).ReplaceAll(content, nil)
	return []byte(strings.ReplaceAll(string(content), `"version":4`, `"version":3`))
}

// asVersion2 removes what release 33b05fb7 did not save.
func asVersion2(s *harness.Site) {
	content := regexp.MustCompile(`,"proof":\{"proof_version".*`).ReplaceAll(unchecked(s), []byte("}"))
	content = regexp.MustCompile(`,"(topic_id|partition_count|saved_ms|codec)":[^,}]*|,"open_offsets":\[[^]]*]`).ReplaceAll(content, nil)
	s.Must(os.WriteFile("saved.jsonl", []byte(strings.ReplaceAll(string(content), `"version":3`, `"version":2`)), 0o600))
}

func TestABusyTopicKeepsItsUpdatesAndFinishes(t *testing.T) {
	for _, transactional := range []bool{false, true} {
		bothWays(t, func(s *harness.Site, hang func(...*kgo.Record), command string) {
			s.Configure("orders", "cleanup.policy", "compact")
			want := make(map[string]string)
			var old []*kgo.Record
			for n := range 400 {
				old = append(old, harness.Keyed(fmt.Sprint(n), "old"))
				want[fmt.Sprint(n)] = "old"
			}
			hang(old...)
			// Each transaction of the command takes as long as several updates.
			s.Cluster.Install(simbroker.DelayRequests{APIs: []kmsg.Key{kmsg.AddPartitionsToTxn}, Delay: 300 * time.Millisecond})
			running, stop := context.WithCancel(s.T.Context())
			stopped := make(chan error)
			go func() { stopped <- update(s, running, transactional, want) }()
			s.Command(0, command)
			stop()
			s.Must(<-stopped)
			got := make(map[string]string)
			for _, r := range visible(s, "orders", 0) {
				got[string(r.Key)] = string(r.Value)
			}
			if values := slices.Collect(maps.Values(want)); !maps.Equal(got, want) || !slices.Contains(values, "old") || !slices.Contains(values, "new") {
				s.T.Errorf("the table is\n%v\nwant\n%v", got, want)
			}
		})
	}
}

// update gives one key of a table the value "new" every 100 ms.
func update(s *harness.Site, running context.Context, transactional bool, table map[string]string) error {
	cl := s.Client
	if transactional {
		cl = s.Writer("updater")
	}
	for _, n := range rand.New(rand.NewPCG(1, 0)).Perm(len(table)) {
		var err error
		if transactional {
			err = cl.BeginTransaction()
		}
		if err == nil {
			err = cl.ProduceSync(s.T.Context(), harness.Keyed(fmt.Sprint(n), "new")).FirstErr()
		}
		time.Sleep(100 * time.Millisecond)
		if err == nil && transactional {
			err = cl.EndTransaction(s.T.Context(), kgo.TryCommit)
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
		bothWays(t, func(s *harness.Site, hang func(...*kgo.Record), command string) {
			s.Configure("orders", "message.timestamp.type", timestamps)
			hang(stamped("a", "sold"), stamped("b", "other"))
			s.CommitAs("other", stamped("a", "sold"))
			s.Command(0, command)
			mustShow(s, "orders", 0, "sold", "sold", "other")
		})
	}
	bothWays(t, func(s *harness.Site, hang func(...*kgo.Record), command string) {
		s.Configure("orders", "cleanup.policy", "compact")
		hang(stamped("door", "locked"), stamped("door", "open"))
		s.CommitAs("other", stamped("door", "locked"))
		s.Run(s.T.Context(), command)
		mustShow(s, "orders", 0, "locked")
	})
}

func TestSelectionsOfEqualRecordsAreDistinguished(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		lose(s, stamped("a", "v"), stamped("a", "v"), stamped("a", "v"))
		s.Command(0, restoreAll+" --from 2", "Records restored: 1")
		s.Command(1, restoreAll+" --from 2 --source-topic orders", "already visible")
		s.Command(0, restoreAll+" --to 0", "Records restored: 1")
		s.Command(0, restoreAll, "Records restored: 1")
		mustShow(s, "orders", 0, "v", "v", "v")
	})
}

func TestACopyKeepsItsAgeAcrossBackups(t *testing.T) {
	for order, want := range map[[2]string][]string{{"older", "newer"}: {"100", "250"}, {"newer", "older"}: {"250"}} {
		harness.InDirectory(t, func(t *testing.T) {
			s := newCompacted(t)
			lose(s, harness.Keyed("balance", "100"))
			s.Must(os.Rename("saved.jsonl", "older"))
			lose(s, harness.Keyed("balance", "250"))
			s.Must(os.Rename("saved.jsonl", "newer"))
			for _, file := range order {
				s.Run(t.Context(), "restore --execute --backup "+file)
			}
			mustShow(s, "orders", 0, want...)
		})
	}
}

// Release 33b05fb7 committed the copies of a rewrite first, with an ID that lists nothing.
func TestRunsOfTheEarlierReleaseAreNotRepeated(t *testing.T) {
	const earlierID = "lso-exporter-restore-0123456789abcdef"
	for _, state := range []string{"committed", "expired", "interrupted"} {
		bothWays(t, func(s *harness.Site, hang func(...*kgo.Record), command string) {
			hang(stamped("a", "1"), stamped("a", "1"), stamped("b", "2"))
			cl := s.Writer(earlierID)
			s.Must(cl.BeginTransaction())
			s.Must(cl.ProduceSync(s.T.Context(), stamped("a", "1"), stamped("a", "1"), stamped("b", "2")).FirstErr())
			if state != "interrupted" {
				s.End(cl, kgo.TryCommit)
				time.Sleep(time.Second)
			}
			if state == "expired" {
				forgetRestores(s)
			}
			s.Run(s.T.Context(), command)
			mustShow(s, "orders", 0, "1", "1", "2")
		})
	}
}

func TestAnEqualRecordOfAnUnlistedProducerNeedsADecision(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		merge(s, "app", stamped("a", "sold"), stamped("b", "other"))
		s.CommitAs("gone", stamped("a", "sold"))
		s.Cluster.Install(simbroker.ForgetTransactionalID{ID: "gone"})
		s.Command(1, repairAll, "pass --rewrite")
		s.Command(0, repairAll+" --rewrite", "WARNING: Skipped 1", "--include unverified")
		s.Command(0, restoreAll+" --include unverified", "Records restored: 1")
		mustShow(s, "orders", 0, "sold", "other", "sold")
	})
}

func TestACommitIsRefusedForRecordsWithCopies(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := play(t, "upgrade-within-an-epoch")
		s.Command(0, "repair --all --save --backup saved.jsonl")
		s.Command(0, restoreAll+" --include open --include unknown")
		s.Command(1, "repair --all --commit --execute --backup second.jsonl", "would duplicate them: pass --abort")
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
		meanwhile func(*harness.Site)
		again     string
	}{
		"without its backup": {func(*harness.Site) {}, "repair --transactional-id app --execute --backup other.jsonl"},
		"after the timeout":  {func(*harness.Site) { time.Sleep(time.Hour) }, "repair --topic orders --execute --backup other.jsonl"},
		"after the IDs":      {func(s *harness.Site) { time.Sleep(time.Hour); forgetRestores(s) }, repairAll},
		"by restore":         {func(*harness.Site) {}, restoreAll},
	} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				s := harness.NewOrders(t)
				merge(s, "app", harness.Keyed("a", "1"), harness.Keyed("b", "2"))
				interrupt(s, repairAll, atCommit(), func(kill func()) { kill() })
				mustShow(s, "orders", 0)
				s.Command(0, "repair --all", "Deliver the records")
				c.meanwhile(s)
				s.Command(0, c.again)
				mustShow(s, "orders", 0, "1", "2")
				s.Command(0, repairAll, "Nothing to repair")
			})
		})
	}
}

func TestDeletedOriginalsNeedConsent(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		lose(s, harness.Keyed("a", "1"))
		purge(s)
		s.Command(1, restoreAll, "WARNING: Skipped 1: the originals and their marker are deleted")
		mustShow(s, "orders", 0)
		s.Command(0, restoreAll+" --include deleted")
		s.Command(1, restoreAll+" --include deleted", "already visible")
		mustShow(s, "orders", 0, "1")
	})
}

// The backup names the marker that repair planned, which it may never have written.
func TestThePlannedMarkerProvesNothing(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Keyed("a", "1"))
		interrupt(s, repairAll, func(key kmsg.Key) bool { return key == kmsg.WriteTxnMarkers }, func(kill func()) { kill() })
		abortByHand(s, "orders")
		_, err := s.Admin.DeleteRecords(t.Context(), kadm.Offsets{"orders": {0: {Topic: "orders", At: 1}}})
		s.Must(err)
		s.Command(0, restoreAll, "Records restored: 1")
	})
}

func TestAChangedTopicNeedsConsent(t *testing.T) {
	recreate := func(s *harness.Site) {
		_, err := s.Admin.DeleteTopics(s.T.Context(), "orders")
		s.Must(err)
		time.Sleep(5 * time.Second)
		s.Create("orders", harness.Fragile)
		s.Configure("orders", "cleanup.policy", "compact")
		s.CommitAs("other", harness.Keyed("a", "new"), harness.Keyed("c", "x"))
	}
	for name, c := range map[string]struct {
		change  func(*harness.Site)
		include string
		want    []string
	}{
		"re-created":            {recreate, "recreated", []string{"new", "x", "2"}},
		"re-created, version 2": {func(s *harness.Site) { asVersion2(s); recreate(s) }, "recreated --include reprocessed", []string{"new", "x", "2"}},
		"repartitioned": {func(s *harness.Site) {
			_, err := s.Admin.CreatePartitions(s.T.Context(), 1, "orders")
			s.Must(err)
			time.Sleep(5 * time.Second)
		}, "repartitioned", []string{"1", "2"}},
	} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				s := newCompacted(t)
				lose(s, harness.Keyed("a", "1"), harness.Keyed("b", "2"))
				c.change(s)
				s.Command(1, restoreAll, "WARNING: Skipped 2", "--include "+strings.Fields(c.include)[0])
				s.Command(0, restoreAll+" --include "+c.include)
				s.Command(1, restoreAll+" --include "+c.include, "already visible")
				mustShow(s, "orders", 0, c.want...)
			})
		})
	}
}

// processInput writes an output record and an offset commit to the open transaction of "app".
func processInput(s *harness.Site, cl *kgo.Client, offset int64) {
	s.T.Helper()
	s.Must(cl.BeginTransaction())
	s.Must(cl.ProduceSync(s.T.Context(), harness.Keyed("k", fmt.Sprint("output-", offset))).FirstErr())
	commitInput(s, cl, "orders", offset)
}

// commitInput adds an offset commit to the live transaction.
func commitInput(s *harness.Site, cl *kgo.Client, topic string, offset int64) {
	s.T.Helper()
	id, epoch, err := cl.ProducerID(s.T.Context())
	s.Must(err)
	if !cl.OptValue(kgo.MaxVersions).(*kversion.Versions).HasKey(kmsg.ShareFetch.Int16()) { // transaction version 1
		_, err = (&kmsg.AddOffsetsToTxnRequest{TransactionalID: "app", ProducerID: id, ProducerEpoch: epoch, Group: "billing"}).RequestWith(s.T.Context(), cl)
		s.Must(err)
	}
	sent, err := (&kmsg.TxnOffsetCommitRequest{TransactionalID: "app", ProducerID: id, ProducerEpoch: epoch, Group: "billing", Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: topic, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: offset}}}},
	}).RequestWith(s.T.Context(), cl)
	s.Must(err)
	s.Must(kerr.ErrorForCode(sent.Topics[0].Partitions[0].ErrorCode))
}

func TestOutputIsNotRestoredIfItsOffsetsWereAborted(t *testing.T) {
	for _, selection := range []string{"--topic orders", "--all", "--all version 2"} {
		harness.InDirectory(t, func(t *testing.T) {
			s := harness.NewOrders(t)
			cl := s.Writer("app")
			processInput(s, cl, 1)
			s.EndOffline(cl, kgo.TryCommit)
			processInput(s, cl, 2)
			s.Command(1, "diagnose", "offset commits lack their marker too", "a copy would duplicate the output")
			flags, old := strings.CutSuffix(selection, " version 2")
			s.Command(0, "repair --save --backup saved.jsonl "+flags)
			if old {
				asVersion2(s)
			}
			s.End(cl, kgo.TryAbort)
			time.Sleep(time.Second)
			s.Command(1, restoreAll, "WARNING: Skipped 1", "may have processed that input again")
			mustShow(s, "orders", 0)
			s.Command(0, restoreAll+" --include reprocessed")
			mustShow(s, "orders", 0, "output-1")
		})
	}
}

// Only the live transaction's offsets are aborted, so nobody repeats the committed output.
func TestOutputIsRestoredIfItsOffsetsWereCommitted(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		cl := s.Writer("app")
		processInput(s, cl, 1)
		s.EndOffline(cl, kgo.TryCommit)
		s.Command(0, "repair --topic __consumer_offsets --execute --backup offsets.jsonl")
		processInput(s, cl, 2)
		s.Command(0, "repair --all --save --backup saved.jsonl")
		s.End(cl, kgo.TryAbort)
		time.Sleep(time.Second)
		s.Command(0, restoreAll)
		mustShow(s, "orders", 0, "output-1")
	})
}

func TestMergedOutputAndOffsetsAreDecidedTogether(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		cl := s.Writer("app")
		for offset, how := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort} {
			processInput(s, cl, int64(offset))
			s.EndOffline(cl, how)
		}
		s.Command(1, "repair --topic orders --execute --backup saved.jsonl", "offset commits are open too")
		s.Command(0, "repair --transactional-id app --rewrite --execute --backup saved.jsonl", "may have processed their input again")
		s.Command(1, repairAll, "Decision needed")
		mustShow(s, "orders", 0)
		s.Command(0, "repair --transactional-id app --commit --execute --backup saved.jsonl")
		mustShow(s, "orders", 0, "output-0")
		s.Command(0, repairAll, "Nothing to repair")
	})
}

func TestAChangelogMustBeRestoredBeforeItsApplicationStarts(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		const topic, advice = "app-counts-changelog", "which the application reads only when it starts"
		s := harness.NewFragile(t, "")
		s.Create(topic, harness.Fragile)
		cl := s.Writer("app")
		s.LeaveOpen(cl, kgo.TryCommit, harness.Record(topic, 0, "1"))
		s.Begin(cl, topic, 0, 1)
		s.Command(1, "diagnose", advice)
		s.Command(0, "repair --all --save --backup saved.jsonl")
		s.End(cl, kgo.TryAbort)
		time.Sleep(time.Second)
		s.Command(0, dryRunOf(restoreAll), "WARNING: "+topic, advice, "read_uncommitted consumers")
	})
}

// savedRecords returns the records of a backup, without their offsets.
func savedRecords(s *harness.Site, path string) (records []logread.Record) {
	file, err := backup.Open(path)
	s.Must(err)
	defer file.Close()
	for r, err := range file.Transactions[0].Records {
		s.Must(err)
		r.Offset = 0
		records = append(records, r.Record)
	}
	return records
}

// The copies' marker never arrives, so that a second backup shows them as the log has them.
func TestCopiesAreExact(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		const microseconds = 1_798_000_000_000_000
		s := harness.NewOrders(t)
		s.Configure("orders", "message.timestamp.after.max.ms", "9223372036854775807")
		odd := harness.Keyed("k", "v")
		odd.Headers = []kgo.RecordHeader{{Key: "id\xff\xfe", Value: []byte("x")}}
		lose(s, odd, harness.Keyed("k", "v"))
		content := unchecked(s) // franz-go cannot produce the timestamp
		content = regexp.MustCompile(`"offset":1,"timestamp_ms":\d+`).ReplaceAll(content, fmt.Append(nil, `"offset":1,"timestamp_ms":`, microseconds))
		s.Must(os.WriteFile("saved.jsonl", content, 0o600))
		s.Cluster.Install(simbroker.DropMarkers{Topic: "orders"})
		s.Command(1, restoreAll, "repair it if it hangs")
		s.Command(0, "repair --all --save --backup copies.jsonl")
		got := savedRecords(s, "copies.jsonl")
		if !reflect.DeepEqual(got, savedRecords(s, "saved.jsonl")) || got[0].Headers[0].Key != "id\xff\xfe" || got[1].TimestampMs != microseconds {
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
		harness.InDirectory(t, func(t *testing.T) {
			s := harness.NewOrders(t)
			s.Configure("orders", "max.message.bytes", limit)
			cl := harness.Connect(t, s.Cluster, kgo.TransactionalID("app"), kgo.ProducerBatchMaxBytes(2<<20), kgo.ProducerBatchCompression(kgo.GzipCompression()))
			s.Must(cl.BeginTransaction())
			for _, v := range values {
				s.Must(cl.ProduceSync(t.Context(), harness.Keyed("k", v)).FirstErr())
			}
			s.EndOffline(cl, kgo.TryCommit)
			s.LeaveOpen(cl, kgo.TryAbort, harness.Keyed("k", "withdrawn"))
			s.Command(0, repairAll)
			if got := visible(s, "orders", 0); !slices.EqualFunc(got, values, func(r *kgo.Record, v string) bool { return string(r.Value) == v }) {
				t.Errorf("the %d visible records differ from the %d committed ones", len(got), len(values))
			}
		})
	}
}

func TestTheDryRunChecksTheTopicsLimits(t *testing.T) {
	for _, setting := range []string{"max.message.bytes", "message.timestamp.before.max.ms"} {
		bothWays(t, func(s *harness.Site, hang func(...*kgo.Record), command string) {
			hang(harness.Keyed("k", randomText(2000)))
			s.Configure("orders", setting, "1000")
			s.Command(0, dryRunOf(command), "the topic would reject", "raise its "+setting)
			s.Command(1, command, "raise its "+setting)
		})
	}
}

func TestTheDryRunChecksPermissions(t *testing.T) {
	for want, denied := range map[string]*kadm.ACLBuilder{
		"Alter ACL on the cluster":       kadm.NewACLs().Clusters().Operations(kadm.OpAlter, kadm.OpClusterAction),
		"Write ACL on the topic":         kadm.NewACLs().Topics("orders").Operations(kadm.OpWrite),
		"Write ACL on transactional IDs": kadm.NewACLs().TransactionalIDs("*").Operations(kadm.OpWrite),
	} {
		harness.InDirectory(t, func(t *testing.T) {
			s := harness.NewFragileWith(t, "", map[string]string{
				"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found": "true",
			})
			s.Create("orders", harness.Fragile)
			merge(s, "app", harness.Keyed("a", "1"))
			before, err := s.Admin.ListEndOffsets(t.Context(), "orders")
			s.Must(err)
			for _, acl := range []*kadm.ACLBuilder{
				kadm.NewACLs().Clusters().Topics("*").TransactionalIDs("*").Operations(kadm.OpAll).Allow("User:ANONYMOUS"), denied.Deny("User:ANONYMOUS"),
			} {
				_, err = s.Admin.CreateACLs(t.Context(), acl.ResourcePatternType(kadm.ACLPatternLiteral))
				s.Must(err)
				time.Sleep(time.Second)
			}
			s.MustLack(s.Command(0, "repair --all", "pass the --credentials of a principal with the "+want, "Refused: 1."), "grant")
			s.Command(1, repairAll, want)
			if after, _ := s.Admin.ListEndOffsets(t.Context(), "orders"); after["orders"][0].Offset != before["orders"][0].Offset {
				t.Errorf("without the %s, repair wrote to the topic", want)
			}
		})
	}
}

// A quota slows the requests down like this, and all records need more than one timeout.
func TestASlowRestoreUsesSeveralTransactions(t *testing.T) {
	bothWays(t, func(s *harness.Site, hang func(...*kgo.Record), command string) {
		var records []*kgo.Record
		var values []string
		for n := range 100 {
			values = append(values, fmt.Sprint(n, randomText(400)))
			records = append(records, harness.Keyed("k", values[n]))
		}
		hang(records...)
		s.Configure("orders", "max.message.bytes", "1000")
		s.Cluster.Install(simbroker.DelayRequests{APIs: []kmsg.Key{kmsg.Produce}, Delay: 5 * time.Second})
		s.Command(0, command, "records are written")
		mustShow(s, "orders", 0, values...)
	})
}
