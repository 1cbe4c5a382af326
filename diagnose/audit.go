package diagnose

import (
	"fmt"
	"strconv"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Audit lists configuration risks to exactly-once. It does not affect the status.
type Audit struct {
	// At is when the audit ran. It is absent if no audit has run.
	At *time.Time `json:"at,omitempty"`
	// Failure is the error if nothing could be read.
	Failure string    `json:"failure,omitempty"`
	Checks  []Finding `json:"checks"`
}

// Finding is the result of one check.
type Finding struct {
	Check  lag.CheckName   `json:"check"`
	Result lag.CheckResult `json:"result"`
	// Value is the value found, in the property's unit.
	Value    string   `json:"value,omitempty"`
	Subjects []string `json:"subjects,omitempty"`
	// Unchecked counts the resources that could not be read, and Gap is the reason.
	Unchecked int     `json:"unchecked,omitempty"`
	Gap       lag.Gap `json:"gap,omitempty"`

	// These are empty for a check that passed.
	Headline    string `json:"headline,omitempty"`
	Consequence string `json:"consequence,omitempty"`
	Remedy      string `json:"remedy,omitempty"`
}

// auditTexts are a check's subject, headline, risk and fix.
type auditTexts struct {
	subject     string
	weak        func(*Finding) string
	consequence string
	remedy      string
}

// valued formats a finding's value.
func valued(form string) func(*Finding) string {
	return func(f *Finding) string { return fmt.Sprintf(form, f.Value) }
}

// listed formats a finding's subjects.
func listed(form string) func(*Finding) string {
	return func(f *Finding) string { return fmt.Sprintf(form, enumerate(f.Subjects)) }
}

// checkTexts has the texts of every check.
var checkTexts = map[lag.CheckName]auditTexts{
	lag.TransactionStateReplication: {
		"replicas of " + stateTopic, valued(stateTopic + " has a partition with %s of 3 replicas"),
		"One broker failure can stop its transactions from ending. Losing the last replica loses their outcomes, and unfinished transactions hang.",
		"Reassign its partitions to three replicas, and set transaction.state.log.replication.factor=3.",
	},
	lag.TransactionStateMinInSync: {
		"in-sync replicas of " + stateTopic, valued(stateTopic + " has min.insync.replicas=%s"),
		"One broker failure can lose an acknowledged commit, leaving it visible in only some partitions.",
		"Set min.insync.replicas=2 on the topic.",
	},
	lag.ConsumerOffsetsReplication: {
		"replicas of " + offsetsTopic, valued(offsetsTopic + " has a partition with %s of 3 replicas"),
		"Losing the last replica loses committed offsets, so groups reprocess or skip records.",
		"Reassign its partitions to three replicas, and set offsets.topic.replication.factor=3.",
	},
	lag.ConsumerOffsetsMinInSync: {
		"in-sync replicas of " + offsetsTopic, valued(offsetsTopic + " has min.insync.replicas=%s"),
		"One broker failure can lose a committed offset, and the input is then processed twice.",
		"Set min.insync.replicas=2 on the topic.",
	},
	lag.Coordinators: {
		"leaders of " + stateTopic + " and " + offsetsTopic, listed("no leader: %s"),
		"The affected transactional IDs and groups have no coordinator. Transactions cannot end or time out, and groups cannot commit.",
		"Bring back a broker that holds a replica in sync.",
	},
	lag.FragilePartitions: {
		"partitions that transactions write to", listed("transactions write to partitions that can be lost with one broker: %s"),
		"Committed records can be lost. If that broker is offline when a marker is due, the transaction hangs.",
		"Use three replicas and min.insync.replicas=2.",
	},
	lag.UncleanElection: {
		"unclean election", listed("unclean.leader.election.enable=true on %s"),
		"An out-of-sync replica can become leader. That loses committed records, and lost markers reopen finished transactions.",
		"Set it to false. Trigger an unclean election manually when there is no alternative.",
	},
	lag.MaxTransactionTimeout: {
		"the longest transaction", func(f *Finding) string {
			ms, err := strconv.ParseInt(f.Value, 10, 64)
			if err != nil {
				panic("diagnose: transaction.max.timeout.ms is " + f.Value)
			}
			return fmt.Sprintf("transaction.max.timeout.ms=%s allows transactions of %s", f.Value, text.Span(time.Duration(ms)*time.Millisecond))
		},
		"A producer that dies during a transaction can block its partitions for that long.",
		"Keep it above the checkpoint interval plus the longest outage of any two-phase sink such as Flink, which loses records unless it is restored from its checkpoint before the deadline. Otherwise lower it to the largest transaction.timeout.ms in use.",
	},
	lag.Verification: {
		"verification", listed("transaction.partition.verification.enable=false on %s"),
		"A write that arrives after its transaction has ended creates a hanging transaction.",
		"Set it to true. Brokers have it since Kafka 3.6, also with ZooKeeper (KIP-890).",
	},
	lag.TransactionVersion: {
		"transaction.version", valued("the finalized transaction.version is %s"),
		"Transactions share a producer epoch, so a late write can join the next transaction or hang.",
		"Once all brokers run Kafka 4.0, which needs KRaft, upgrade the feature transaction.version to 2 with kafka-features.sh (KIP-890).",
	},
	lag.GroupVersion: {
		"group.version", valued("the finalized group.version is %s"),
		"Groups can only use the classic protocol, in which a rebalance stops all members at once, in the middle of their transactions.",
		"Once all brokers run Kafka 4.0, which needs KRaft, upgrade the feature group.version to 1 with kafka-features.sh (KIP-848).",
	},
	lag.ProofRetention: {
		"how long " + stateTopic + " keeps proof", valued(stateTopic + " has min.compaction.lag.ms=%s"),
		"After that, only a running exporter or its transactions.proof_directory can show whether a hanging transaction was committed.",
		"Set min.compaction.lag.ms=259200000 (3 days) on the topic. Each transaction per second then takes about 160 MiB per replica, and a new coordinator must load its share before it responds.",
	},
	lag.UndeclaredReadUncommitted: {
		"the isolation level of groups", listed("groups read transactional topics with read_uncommitted: %s"),
		"They have committed offsets inside open transactions, so they also process records that are later aborted.",
		"Set isolation.level=read_committed in their consumers. If read_uncommitted is intended, add them to groups.read_uncommitted.",
	},
}

// proofLifetime says how long __transaction_state keeps the records of a transaction.
func proofLifetime(c lag.Compaction) string {
	const transactionBytes = 640 // measured with the Java client
	least := "can be compacted as soon as its segment rolls"
	if c.MinLag > 0 {
		least = fmt.Sprintf("lasts for %s, and at least until its segment rolls", text.Span(c.MinLag))
	}
	return fmt.Sprintf("The proof of an outcome %s: after %s, or at %s MiB (about %s at ten transactions per second in that partition).",
		least, text.Span(c.SegmentTime), text.Number(int(c.SegmentBytes>>20)), text.Span(time.Duration(c.SegmentBytes/transactionBytes/10)*time.Second))
}

// gapSentences has a sentence for every gap.
var gapSentences = map[lag.Gap]string{
	lag.GapNoDescribeConfigsOnCluster: "it needs the DescribeConfigs ACL on the cluster",
	lag.GapNoDescribeConfigsOnTopic:   "it needs the DescribeConfigs ACL on the topics",
	lag.GapNoReadOnTopic:              "it needs the Read ACL on the topics",
	lag.GapNotListed:                  "the topic does not exist yet, or its Describe ACL is missing",
	lag.GapNoLeader:                   "a partition has no leader",
	lag.GapAPIMissing:                 "the brokers do not support it",
	lag.GapUnreachable:                "a broker did not respond",
	lag.GapBudget:                     "the audit reached its size or time limit",
	lag.GapError:                      "a broker returned an error",
	lag.GapGroupsNotRead:              "a shard, a disabled collector or a missing Describe ACL hides groups",
}

// replicationSettings has the broker property behind each check on the replicas of an internal topic, and
// what fails without that topic.
var replicationSettings = map[lag.CheckName]struct{ property, consequence string }{
	lag.TransactionStateReplication: {"transaction.state.log.replication.factor", "no transaction can start"},
	lag.ConsumerOffsetsReplication:  {"offsets.topic.replication.factor", "no group can join or commit"},
}

// tooFewBrokers continues the headline on a missing internal topic, if Kafka's defaults would keep this
// cluster from creating it. It is empty otherwise.
func (r *reporter) tooFewBrokers(f Finding) string {
	const defaultReplicas = 3
	setting, applies := replicationSettings[f.Check]
	brokers := r.report.Cluster.Brokers
	tooFew := brokers != 0 && brokers < defaultReplicas
	if !applies || f.Gap != lag.GapNotListed || !tooFew {
		return ""
	}
	return fmt.Sprintf(". The cluster lists only %s. If %s has its default of %d, Kafka cannot create the topic, and %s",
		text.Count(brokers, "broker"), setting.property, defaultReplicas, setting.consequence)
}

// addedIn continues the headline on a check that old brokers do not support.
var addedIn = map[lag.CheckName]string{
	lag.FragilePartitions: ". The check needs Kafka 2.8",
	lag.Verification:      ". Kafka 3.6 adds verification, also with ZooKeeper. Without it, a late write creates a hanging transaction",
}

// findings fills in the audit.
func (r *reporter) findings() {
	out := &r.report.Audit
	out.Checks = []Finding{}
	a := r.audited
	if a == nil {
		return
	}
	out.At, out.Failure = &a.At, a.Failure
	for _, c := range a.Checks {
		texts, ok := checkTexts[c.Name]
		if !ok {
			panic(fmt.Sprintf("diagnose: no texts for the check %q", c.Name))
		}
		f := Finding{Check: c.Name, Result: c.Result, Value: c.Value, Subjects: c.Subjects, Unchecked: c.Unchecked, Gap: c.Gap}
		switch c.Result {
		case lag.Weak:
			f.Headline, f.Consequence, f.Remedy = quote.Printable(texts.weak(&f)), texts.consequence, texts.remedy
			if compaction, known := a.StateCompaction.Get(); known && c.Name == lag.ProofRetention {
				f.Consequence = proofLifetime(compaction) + " " + f.Consequence
			}
			if c.Unchecked > 0 {
				f.Headline += fmt.Sprintf(" (and %s not checked: %s)", text.Number(c.Unchecked), gapSentences[c.Gap])
			}
		case lag.NotChecked:
			f.Headline = fmt.Sprintf("not checked: %s; %s", texts.subject, gapSentences[c.Gap]) + r.tooFewBrokers(f)
			if c.Gap == lag.GapAPIMissing {
				f.Headline += addedIn[c.Name]
			}
		}
		out.Checks = append(out.Checks, f)
	}
}
