package diagnose

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

const restoreTheSink = "If the producer is a two-phase sink such as Flink and is down, restore it from its checkpoint now."

// stepsOf returns the steps for a scene's first transaction, with their commands.
func stepsOf(s scene) []string {
	t := s.watch().Report().Transactions[0]
	return slices.Concat(t.Remedy, t.Commands)
}

func TestAnUnidentifiedTransactionRestoresItsSinkFirst(t *testing.T) {
	for _, reason := range lag.Reasons() {
		for name, change := range map[string]func(*lag.PartitionView){
			"with a producer ID":    func(*lag.PartitionView) {},
			"without a producer ID": func(p *lag.PartitionView) { p.Blocker.Producer = lag.Optional[lag.Producer]{} },
			"just seen":             func(p *lag.PartitionView) { p.StalledFor, p.Blocker.Age = 0, time.Second },
		} {
			steps := stepsOf(once(func(v *lag.View) {
				unknownFor(reason)(v)
				change(partition(v, "orders", 3))
			}))
			if !strings.HasPrefix(steps[0], restoreTheSink) || !strings.Contains(steps[0], "Do not restart any other producer") {
				t.Errorf("%s, %s: the steps are %q", reason, name, steps)
			}
		}
	}
}

func TestTheOrderOfStepsOnKafka28FollowsTheEvidence(t *testing.T) {
	const save, repair, wait, stop, abort = "--save", "Try the repair", "Confirm that it hangs", "stop the producer", "Abort it, using"
	for name, c := range map[string]struct {
		evidence lag.Evidence
		want     []string
	}{
		"unknown":          {lag.Evidence{Incomplete: true}, []string{restoreTheSink, repair, wait, stop, save, abort, "kafka-transactions.sh"}},
		"aborted":          {lag.Evidence{Aborted: true}, []string{repair, wait, stop, save, abort, "kafka-transactions.sh"}},
		"maybe committed":  {lag.Evidence{Incomplete: true, Suspect: true}, []string{save, restoreTheSink, repair, "lso-exporter repair"}},
		"partly committed": {lag.Evidence{Incomplete: true, Committed: true}, []string{save, restoreTheSink, repair, "lso-exporter repair"}},
		"committed":        {lag.Evidence{Committed: true}, []string{save, repair, "lso-exporter repair"}},
		"merged":           {lag.Evidence{Committed: true, Aborted: true}, []string{save, repair, "lso-exporter repair"}},
	} {
		s := once(unknownFor(lag.ReasonAPIMissing))
		s.evidence = &c.evidence
		if steps := stepsOf(s); !slices.EqualFunc(steps, c.want, strings.Contains) {
			t.Errorf("%s: the steps are %q, want %q", name, steps, c.want)
		}
	}
}

// Kept proof can show a commit although the cluster hides the coordinators' log.
func TestAHiddenLogOffersNoAbortOfCommittedRecords(t *testing.T) {
	for _, committed := range []bool{false, true} {
		s := once(func(v *lag.View) {
			unknownFor(lag.ReasonNoTransactionState)(v)
			v.LogAccess = lag.LogAbsent
		}).audited(&lag.Audit{At: noon, Sight: lag.Sight{AllTransactionalIDs: lag.Known(true)}})
		s.evidence = &lag.Evidence{Committed: committed, Incomplete: !committed}
		if steps := strings.Join(stepsOf(s), "\n"); strings.Contains(steps, " abort --topic") == committed {
			t.Errorf("committed: %t, but the steps are:\n%s", committed, steps)
		}
	}
}

func TestOnlyACommandThatChangesKafkaAsksForAnAdministrator(t *testing.T) {
	for name, c := range map[string]struct {
		entry func(*lag.View)
		asks  bool
	}{
		"abort":       {unknownFor(lag.ReasonAPIMissing), true},
		"termination": {func(v *lag.View) { held(v, "orders", 3, blocker(lag.OngoingTransaction, lag.Ongoing, time.Hour)) }, true},
		"dry run":     {func(v *lag.View) { held(v, "orders", 3, blocker(lag.Hanging, lag.Empty, time.Hour)) }, false},
	} {
		s := once(c.entry).about(func(o *Options) { o.CommandConfig = "exporter.properties" })
		if steps := strings.Join(stepsOf(s), "\n"); strings.Contains(steps, asAdministrator) != c.asks {
			t.Errorf("%s: the steps are:\n%s", name, steps)
		}
	}
}

func TestNoCommandThatChangesKafkaHasTheExportersFile(t *testing.T) {
	for name, entry := range map[string]func(*lag.View){
		"kafka-acls.sh": refused(lag.Miss{Resource: lag.TopicResource("orders")}, "TOPIC_AUTHORIZATION_FAILED"),
		"abort":         unknownFor(lag.ReasonAPIMissing),
		"termination":   func(v *lag.View) { held(v, "orders", 3, blocker(lag.OngoingTransaction, lag.Ongoing, time.Hour)) },
		"reset":         func(v *lag.View) { group(v, "billing", "orders", 3, 20000, lag.StateAhead) },
	} {
		text := over(2*time.Minute, entry).about(func(o *Options) { o.CommandConfig, o.Unending = "exporter.properties", true }).report()
		changing := regexp.MustCompile(`--command-config (\S+) (--add|abort|forceTerminate|--reset-offsets)`).FindStringSubmatch(text)
		if changing == nil || changing[1] != "admin.properties" {
			t.Errorf("%s: the report is:\n%s", name, text)
		}
	}
}

func TestTheAuditNamesTheVersionThatAddsVerification(t *testing.T) {
	for gap, names := range map[lag.Gap]bool{lag.GapAPIMissing: true, lag.GapNoDescribeConfigsOnCluster: false} {
		audit := &lag.Audit{At: noon, Checks: []lag.Check{{Name: lag.Verification, Result: lag.NotChecked, Unchecked: 3, Gap: gap}}}
		if text := once(func(*lag.View) {}).audited(audit).flat(); strings.Contains(text, "Kafka 3.6 adds verification, also with ZooKeeper") != names {
			t.Errorf("%s: %s", gap, text)
		}
	}
}

func TestNoReportListsTransactionsOnABrokerThatCannot(t *testing.T) {
	for name, entry := range map[string]func(*lag.View){
		"pending offsets": func(v *lag.View) {
			group(v, "billing", "orders", 3, 9123, lag.StateUndetermined)
			v.Groups[0].Pending = []lag.PendingCommit{{Topic: "orders", Partition: 3, For: time.Minute}}
		},
		"aborted records": func(v *lag.View) {
			row := group(v, "billing", "orders", 3, 9123, lag.StateCaughtUp)
			row.Readable, row.OnlyAborted = lag.KnownInt[lag.Count](0), true
		},
	} {
		const list = "kafka-transactions.sh --bootstrap-server kafka-1:9092,kafka-2:9092 list"
		checkWords(t, name+": "+stood(entry).report(), []string{list}, []string{"Kafka 3.0"})
		old := stood(func(v *lag.View) {
			entry(v)
			v.Missed = []lag.Miss{{Kind: lag.MissAPIMissing, API: lag.APIListTransactions, Subject: "broker 1", Count: 1}}
		})
		checkWords(t, name+": "+old.report(), []string{"needs Kafka 3.0 or later"}, []string{list})
	}
}
