package command

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/simbroker"
)

// An installation is a cluster and an exporter, with what diagnose --setup must say of them.
type installation struct {
	name   string
	vendor string
	// acls are the exporter's. Nil allows everything.
	acls      []string
	hiddenLog bool
	shard     config.Shard
	// settings are separated by spaces, and follow --collector.txnlog unless they turn it off.
	settings string
	// lost has the rows other than "page", as "result: ID ID; result: ID".
	lost string
}

const (
	sidecarNames = `--scope.kind=auto --groups.include=shop\.billing --topics.include=shop\..*|__consumer_offsets`
	ownIDs       = `--scope.kind=transactional-id --scope.transactional-ids=shop\..*`
	teamNames    = `--topics.include=shop\..* --groups.include=shop\..*`
)

var teamACLs = []string{readShop, "DescribeConfigs --topic shop.", "Describe --group shop.", "Describe --transactional-id shop."}

var installations = []installation{
	{name: "everything", acls: allACLsBut()},
	{name: "default settings", settings: withoutLog, lost: "off: aborts"},
	{name: "no Read on topics", acls: allACLsBut(readShop), settings: withoutLog, lost: "partly: hang group_stopped retention; none: timeouts undelivered; off: aborts"},
	{name: "no Read on topics, but on the log", acls: allACLsBut(readShop), lost: "partly: hang group_stopped retention; none: undelivered"},
	{name: "Read withheld", acls: allACLsBut(readShop), settings: withoutLog + ` --topics.without-read=shop\..*`, lost: "partly: hang group_stopped retention; none: timeouts undelivered; off: aborts"},
	{name: "no Describe on topics", acls: allACLsBut(describeTopics, readShop, readOffsets, readLog), lost: "partly: offset_commit; none: stall hang deadline timeouts aborts undelivered group_stopped retention"},
	{name: "no Describe on groups", acls: allACLsBut(describeGroups), lost: "none: group_stopped retention"},
	{name: "no Describe on IDs", acls: allACLsBut(describeIDs), settings: withoutLog, lost: "partly: hang undelivered; none: deadline timeouts; off: aborts"},
	{name: "no Describe on the cluster", acls: allACLsBut(describeCluster), lost: "partly: hang"},
	{name: "no Read on the log", acls: allACLsBut(readLog), lost: "partly: undelivered; none: aborts"},
	{name: "no Read on the offsets", acls: allACLsBut(readOffsets), lost: "partly: hang"},
	{name: "no DescribeConfigs on topics", acls: allACLsBut(topicConfigs), lost: "none: retention"},
	{name: "no other DescribeConfigs", acls: allACLsBut(clusterConfigs, groupConfigs), lost: "partly: retention"},
	{name: "prefixed ACLs", acls: teamACLs, settings: withoutLog, lost: "partly: stall hang deadline timeouts offset_commit undelivered group_stopped retention; off: aborts"},
	{name: "prefixed ACLs and filters", acls: teamACLs, settings: withoutLog + " " + teamNames, lost: "partly: hang deadline timeouts offset_commit undelivered retention; off: aborts"},
	{name: "a scope of IDs", acls: teamACLs, settings: ownIDs + " " + teamNames, lost: "partly: hang undelivered; off: aborts offset_commit group_stopped retention"},
	{name: "a scope of IDs on unnamed topics", acls: teamACLs, settings: ownIDs,
		lost: "partly: stall hang deadline timeouts undelivered; none: offset_commit; off: aborts group_stopped retention"},
	{name: "Kafka 2.8", vendor: "kafka-2.8", settings: withoutLog, lost: "partly: hang undelivered; none: deadline timeouts; off: aborts"},
	{name: "Kafka 2.8 with its log", vendor: "kafka-2.8", lost: "partly: hang undelivered; none: deadline"},
	{name: "Kafka 3.0", vendor: "kafka-3.0"},
	{name: "Redpanda's APIs", vendor: "redpanda"},
	{name: "Event Hubs' APIs", vendor: "event-hubs", lost: "partly: hang undelivered; none: deadline; unknown: timeouts aborts"},
	{name: "a hidden log", hiddenLog: true, lost: "partly: hang undelivered; none: aborts"},
	{name: "external authorization", settings: "--kafka.authorization=external", lost: "partly: hang"},
	{name: "no lookups", settings: withoutLog + " --no-collector.transactions", lost: "partly: undelivered; off: hang deadline timeouts aborts"},
	{name: "only the log", settings: "--no-collector.transactions", lost: "partly: undelivered; off: hang deadline"},
	{name: "no groups", settings: "--no-collector.groups", lost: "off: group_stopped retention"},
	{name: "no offsets", settings: "--no-collector.offsets --no-collector.audit"},
	{name: "no fetches", settings: withoutLog + " --no-groups.readable-lag --no-transactions.outcomes", lost: "partly: group_stopped retention; off: timeouts aborts undelivered"},
	{name: "no timestamps", settings: "--no-groups.time-index --no-groups.pending-commits", lost: "off: retention"},
	{name: "only transactions", settings: "--alerts.only-transactions", lost: "off: group_stopped retention"},
	{name: "only transactions, without fetches", settings: withoutLog + " --alerts.only-transactions --no-groups.readable-lag", lost: "off: timeouts aborts group_stopped retention"},
	{name: "only transactions, in a sidecar", settings: sidecarNames + " --alerts.only-transactions", lost: "partly: offset_commit; off: aborts group_stopped retention"},
	{name: "slow sweeps", settings: withoutLog + " --sweep.interval=1m --transactions.look-up-after=1m", lost: "off: aborts"},
	{name: "late lookups", settings: "--transactions.look-up-after=5m", lost: "partly: hang deadline undelivered"},
	{name: "ephemeral groups", settings: "--alerts.ephemeral-groups=.*", lost: "partly: group_stopped retention"},
	{name: "groups that are soon abandoned", settings: "--alerts.group-seen=5m", lost: "partly: group_stopped"},
	{name: "a topic filter", settings: teamNames + " --no-groups.pending-commits", lost: "off: offset_commit"},
	{name: "a sidecar", settings: sidecarNames, lost: "partly: offset_commit; off: aborts"},
	{name: "the first shard", shard: config.Shard{Index: 0, Count: 2}, lost: "off: offset_commit"},
	{name: "another shard", shard: config.Shard{Index: 1, Count: 2}, lost: "off: aborts"},
	{name: "only groups", settings: withoutLog + " --no-collector.offsets --no-collector.transactions", lost: "partly: stall offset_commit undelivered; off: hang deadline timeouts aborts"},
}

// A cause makes an incident happen on a shop, and says which alert is its own page.
type cause struct {
	name, id string
	// alert is the page, and topic its label, if it has one.
	alert, topic string
	// within is longer than that page takes with default settings.
	within time.Duration
	// begin starts the incident. If repeat is not 0, it runs again at that interval.
	begin  func(s secured)
	repeat time.Duration
}

// The application reads shop.orders, and writes shop.invoices in transactions.
const (
	shopInput, shopOutput = "shop.orders", "shop.invoices"
	shopGroup, shopID     = "shop.billing", "shop.billing-0"
)

var causes = []cause{{
	name: "a frozen producer", id: "stall", alert: "KafkaLSOStalled", topic: shopOutput, within: 13 * time.Minute,
	begin: func(s secured) { s.begin(s.producer(shopID, time.Hour), shopOutput, 0, 1) },
}, {
	name: "a lost marker", id: "hang", alert: "KafkaTransactionHanging", topic: shopOutput, within: 5 * time.Minute,
	begin: func(s secured) { s.loseMarker() },
}, {
	name: "a forgotten ID", id: "hang", alert: "KafkaTransactionOwnerless", topic: shopOutput, within: 5 * time.Minute,
	begin: func(s secured) {
		s.begin(s.producer(shopID, time.Hour), shopOutput, 0, 1)
		s.cluster.Install(simbroker.ForgetTransactionalID{ID: shopID})
	},
}, {
	name: "a forgotten offset commit", id: "hang", alert: "KafkaTransactionOwnerless", topic: "__consumer_offsets", within: 5 * time.Minute,
	begin: func(s secured) {
		s.leaveOffsetOpen()
		s.cluster.Install(simbroker.ForgetTransactionalID{ID: shopID})
	},
}, {
	name: "a late checkpoint", id: "deadline", alert: "KafkaTransactionNearTimeout", topic: shopOutput, within: 7 * time.Minute,
	begin: func(s secured) { s.begin(s.producer(shopID, 8*time.Minute), shopOutput, 0, 1) },
}, {
	name: "slow transactions", id: "timeouts", alert: "KafkaProducersNotCommitting", within: 14 * time.Minute, repeat: 80 * time.Second,
	begin: func(s secured) { s.begin(s.producer(shopID, time.Minute), shopOutput, 0, 1) },
}, {
	name: "a poison record", id: "aborts", alert: "KafkaProducersNotCommitting", within: 13 * time.Minute, repeat: 40 * time.Second,
	begin: func(s secured) {
		producer := s.producer(shopID, time.Minute)
		s.begin(producer, shopOutput, 0, 1)
		s.end(producer, kgo.TryAbort)
	},
}, {
	name: "an open offset commit", id: "offset_commit", alert: "KafkaLSOStalled", topic: "__consumer_offsets", within: 13 * time.Minute,
	begin: secured.leaveOffsetOpen,
}, {
	name: "a wrong marker", id: "undelivered", alert: "KafkaTransactionUndelivered", topic: shopOutput, within: 6 * time.Minute,
	begin: func(s secured) {
		producer := s.loseMarker()
		time.Sleep(4 * time.Minute)
		s.begin(producer, shopOutput, 0, 1)
		s.end(producer, kgo.TryAbort)
	},
}, {
	name: "a dead consumer", id: "group_stopped", alert: "KafkaGroupStopped", topic: shopInput, within: 9 * time.Minute, repeat: 20 * time.Second,
	begin: func(s secured) { s.produce(shopInput, 0, 1) },
}, {
	name: "a short retention", id: "retention", alert: "KafkaGroupRetentionImminent", topic: shopInput, within: 18 * time.Minute, repeat: 20 * time.Second,
	begin: func(s secured) { s.produce(shopInput, 0, 1) },
}, {
	name: "a dead consumer of a quiet topic", id: "group_stopped", alert: "KafkaGroupStopped", topic: shopInput, within: 9 * time.Minute,
	begin: func(s secured) { s.produce(shopInput, 0, 1) },
}, {
	name: "a short retention on a quiet topic", id: "retention", alert: "KafkaGroupRetentionImminent", topic: shopInput, within: 18 * time.Minute,
	begin: func(s secured) { s.produce(shopInput, 0, 1) },
}}

// Every incident happens in every installation. A row that says "page" must get its page, and one that
// says "none" or "off" must not.
func TestSetupPredictsThePages(t *testing.T) {
	for _, i := range matrix.Sample(installations, 6) {
		for _, c := range causes {
			if !i.canHave(c) {
				continue
			}
			t.Run(i.name+"/"+c.name, func(t *testing.T) {
				inDirectory(t, func(t *testing.T) {
					s := i.start(t)
					said := resultsOf(t, s.diagnoseExporter("--setup", "--output=json"))
					if want := i.results(); !maps.Equal(said, want) {
						t.Errorf("want the results %v:\n%s", want, s.diagnoseExporter("--setup").stdout)
					}
					switch result, paged := said[c.id], s.pages(c); {
					case result == "page" && !paged:
						t.Errorf("no %s came, although the report said so:\n%s", c.alert, s.diagnoseExporter().stdout)
					case (result == "none" || result == "off") && paged:
						t.Errorf("%s came, although the report said %s", c.alert, result)
					}
				})
			})
		}
	}
}

func TestSetupSaysTheSameWithoutAnExporter(t *testing.T) {
	for _, i := range installations {
		t.Run(i.name, func(t *testing.T) {
			inDirectory(t, func(t *testing.T) {
				s := i.start(t)
				if i.vendor != "event-hubs" { // a scope of IDs finds its partitions by an open transaction
					s.begin(s.producer(shopID, time.Minute), shopOutput, 0, 1)
				}
				text := s.diagnose(append(i.flags(), "--setup")...)
				if got, want := resultsOf(t, s.diagnose(append(i.flags(), "--setup", "--output=json")...)), i.results(); !maps.Equal(got, want) {
					t.Errorf("want the results %v:\n%s", want, text.stdout)
				}
				const screen = 26
				if lines := strings.Count(text.stdout, "\n"); lines > screen {
					t.Errorf("%d lines:\n%s", lines, text.stdout)
				}
			})
		})
	}
}

// canHave reports whether an incident can happen within the part that an installation answers for.
func (i installation) canHave(c cause) bool {
	switch {
	case c.topic == shopInput:
		return i.shard.Owns(shopGroup)
	case i.vendor == "event-hubs": // these brokers have no transactions
		return false
	case c.topic == shopOutput, c.id == "timeouts":
		return i.shard.Owns(shopOutput)
	case c.id == "hang": // on __consumer_offsets, which has a row of its own
		return i.results()["offset_commit"] == "page"
	}
	return true
}

var incidentIDs = strings.Fields("stall hang deadline timeouts aborts offset_commit undelivered group_stopped retention")

func (i installation) results() map[string]string {
	results := make(map[string]string)
	for _, id := range incidentIDs {
		results[id] = "page"
	}
	for part := range strings.SplitSeq(i.lost, "; ") {
		result, ids, _ := strings.Cut(part, ": ")
		for id := range strings.FieldsSeq(ids) {
			results[id] = result
		}
	}
	return results
}

// resultsOf reads the JSON of diagnose --setup, and checks its exit status and its fixes.
func resultsOf(t *testing.T, d commandResult) map[string]string {
	t.Helper()
	var report struct {
		Incidents []struct{ ID, Result, Reason, Fix string }
	}
	if err := json.Unmarshal([]byte(d.stdout), &report); err != nil {
		t.Fatalf("%v in %+v", err, d)
	}
	results := make(map[string]string)
	for _, row := range report.Incidents {
		results[row.ID] = row.Result
		if row.Reason == "" || (row.Fix == "") != (row.Result == "page") {
			t.Errorf("want a reason, and a fix unless it pages: %+v", row)
		}
	}
	status, all := 0, slices.Collect(maps.Values(results))
	if slices.Contains(all, "partly") || slices.Contains(all, "none") {
		status = 1
	} else if slices.Contains(all, "unknown") {
		status = 2
	}
	if d.status != status {
		t.Errorf("exit status %d for %v", d.status, results)
	}
	return results
}

func (i installation) flags() []string {
	flags := append(strings.Fields(i.settings), `--groups.commit-intervals=shop\..* 10s`)
	if i.shard.Partial() {
		flags = append(flags, fmt.Sprint("--shard.index=", i.shard.Index), fmt.Sprint("--shard.count=", i.shard.Count))
	}
	if !slices.Contains(flags, withoutLog) {
		flags = append(flags, "--collector.txnlog")
	}
	return flags
}

// start returns the installation after its application has worked for two minutes. Only broker 2 has
// shopOutput, and only broker 1 the coordinators.
func (i installation) start(t *testing.T) secured {
	properties := map[string]string{
		"transaction.state.log.num.partitions": "1", "offsets.topic.num.partitions": "1",
		"transaction.max.timeout.ms": "3600000", "log.retention.ms": "1200000",
	}
	if i.acls == nil {
		properties["allow.everyone.if.no.acl.found"] = "true"
	}
	s := newSecuredWith(t, i.vendor, properties)
	s.grant(i.acls...)
	s.create(shopOutput, fragile)
	s.create("__consumer_offsets", []int32{1})
	if i.hiddenLog {
		hideLog(t, s.cluster)
	}
	if i.vendor == "event-hubs" {
		s.client = s.connect(kgo.DisableIdempotentWrite())
	}
	s.produce(shopInput, 0, 1)
	s.commit(shopGroup, shopInput, 0, 1)
	s.base = newSite(t, s.cluster, i.flags()...).base
	if i.vendor != "event-hubs" {
		s.create("__transaction_state", []int32{1})
		producer := s.producer(shopID, 5*time.Minute)
		s.begin(producer, shopOutput, 0, 1)
		time.Sleep(15 * time.Second)
		s.end(producer, kgo.TryCommit)
	}
	for offset := range int64(12) {
		s.produce(shopInput, 0, 1)
		s.commit(shopGroup, shopInput, 0, offset+2)
		time.Sleep(10 * time.Second)
	}
	return s
}

// loseMarker commits a transaction whose marker does not arrive, and returns its producer.
func (s secured) loseMarker() *kgo.Client {
	producer := s.producer(shopID, 15*time.Minute)
	s.leaveOpen(producer, kgo.TryCommit, record(shopOutput, 0, "v"))
	return producer
}

// leaveOffsetOpen commits an offset in a transaction that stays open.
func (s secured) leaveOffsetOpen() {
	producer := s.connect(kgo.TransactionalID(shopID), kgo.TransactionTimeout(time.Hour), kgo.MaxVersions(kversion.V2_8_0()))
	id, epoch, err := producer.ProducerID(s.t.Context())
	s.must(err)
	_, err = (&kmsg.AddOffsetsToTxnRequest{TransactionalID: shopID, ProducerID: id, ProducerEpoch: epoch, Group: shopGroup}).RequestWith(s.t.Context(), producer)
	s.must(err)
	sent, err := (&kmsg.TxnOffsetCommitRequest{TransactionalID: shopID, ProducerID: id, ProducerEpoch: epoch, Group: shopGroup, Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: shopInput, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: 1}}}},
	}).RequestWith(s.t.Context(), producer)
	s.must(err)
	s.must(kerr.ErrorForCode(sent.Topics[0].Partitions[0].ErrorCode))
}

// pages causes an incident, and reports whether its own page becomes due.
func (s secured) pages(c cause) bool {
	const step = 20 * time.Second
	for passed := time.Duration(0); passed < c.within; passed += step {
		if passed == 0 || c.repeat > 0 && passed%c.repeat == 0 {
			c.begin(s)
		}
		time.Sleep(step)
		for series := range s.scrape() {
			has := func(label, value string) bool { return strings.Contains(series, label+`="`+value+`"`) }
			due := strings.HasPrefix(series, "kafka_alert_seconds{") && has("due", "true") && has("severity", "critical")
			if due && has("alertname", c.alert) && (c.topic == "" || has("topic", c.topic)) {
				return true
			}
		}
	}
	return false
}
