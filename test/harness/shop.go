package harness

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/simbroker"
)

// The names of an Installation's application.
const (
	ShopInput, ShopOutput = "shop.orders", "shop.invoices"
	ShopGroup, ShopID     = "shop.billing", "shop.billing-0"
)

// An Installation is a cluster and an exporter, with what diagnose --setup must say of them.
type Installation struct {
	Name   string
	Vendor string
	// ACLs are the exporter's. Nil allows everything.
	ACLs      []string
	HiddenLog bool
	Shard     config.Shard
	// Settings are separated by spaces, and follow --collector.txnlog unless they turn it off.
	Settings string
	// Lost has the rows other than "page", as "result: ID ID; result: ID".
	Lost string
}

// WithInstallation runs a test on an installation whose application works.
func WithInstallation(t *testing.T, i Installation, test func(Secured)) {
	InDirectory(t, func(t *testing.T) { test(i.Start(t)) })
}

// Flags returns the exporter's flags.
func (i Installation) Flags() []string {
	flags := append(strings.Fields(i.Settings), `--groups.commit-intervals=shop\..* 10s`)
	if i.Shard.Partial() {
		flags = append(flags, fmt.Sprint("--shard.index=", i.Shard.Index), fmt.Sprint("--shard.count=", i.Shard.Count))
	}
	if !slices.Contains(flags, WithoutLog) {
		flags = append(flags, "--collector.txnlog")
	}
	return flags
}

// Start returns the installation after its application has worked for two minutes. Only broker 2 has
// ShopOutput, and only broker 1 the coordinators.
func (i Installation) Start(t *testing.T) Secured {
	properties := map[string]string{
		"transaction.state.log.num.partitions": "1", "offsets.topic.num.partitions": "1",
		"transaction.max.timeout.ms": "3600000", "log.retention.ms": "1200000",
	}
	if i.ACLs == nil {
		properties["allow.everyone.if.no.acl.found"] = "true"
	}
	s := NewSecuredWith(t, i.Vendor, properties)
	s.Grant(i.ACLs...)
	s.Create(ShopOutput, Fragile)
	s.Create("__consumer_offsets", []int32{1})
	if i.HiddenLog {
		HideLog(t, s.Cluster)
	}
	if i.Vendor == "event-hubs" {
		s.Client = s.Connect(kgo.DisableIdempotentWrite())
	}
	s.Produce(ShopInput, 0, 1)
	s.Commit(ShopGroup, ShopInput, 0, 1)
	s.URL = NewSite(t, s.Cluster, i.Flags()...).URL
	if i.Vendor != "event-hubs" {
		s.Create("__transaction_state", []int32{1})
		producer := s.Producer(ShopID, 5*time.Minute)
		s.Begin(producer, ShopOutput, 0, 1)
		time.Sleep(15 * time.Second)
		s.End(producer, kgo.TryCommit)
	}
	for offset := range int64(12) {
		s.Produce(ShopInput, 0, 1)
		s.Commit(ShopGroup, ShopInput, 0, offset+2)
		time.Sleep(10 * time.Second)
	}
	return s
}

// A Cause makes an incident happen in an Installation, and says which alert is its own page.
type Cause struct {
	Name, ID string
	// Alert is the page, and Topic its label, if it has one.
	Alert, Topic string
	// within is longer than that page takes with default settings.
	within time.Duration
	// begin starts the incident. If repeat is not 0, it runs again at that interval.
	begin  func(s Secured)
	repeat time.Duration
}

// Causes has the incidents for which diagnose --setup says whether they page.
var Causes = []Cause{{
	Name: "a frozen producer", ID: "stall", Alert: "KafkaLSOStalled", Topic: ShopOutput, within: 13 * time.Minute,
	begin: func(s Secured) { s.Begin(s.Producer(ShopID, time.Hour), ShopOutput, 0, 1) },
}, {
	Name: "a lost marker", ID: "hang", Alert: "KafkaTransactionHanging", Topic: ShopOutput, within: 5 * time.Minute,
	begin: func(s Secured) { s.LoseMarker() },
}, {
	Name: "a forgotten ID", ID: "hang", Alert: "KafkaTransactionOwnerless", Topic: ShopOutput, within: 5 * time.Minute,
	begin: func(s Secured) {
		s.Begin(s.Producer(ShopID, time.Hour), ShopOutput, 0, 1)
		s.Cluster.Install(simbroker.ForgetTransactionalID{ID: ShopID})
	},
}, {
	Name: "a forgotten offset commit", ID: "hang", Alert: "KafkaTransactionOwnerless", Topic: "__consumer_offsets", within: 5 * time.Minute,
	begin: func(s Secured) {
		s.leaveOffsetOpen()
		s.Cluster.Install(simbroker.ForgetTransactionalID{ID: ShopID})
	},
}, {
	Name: "a late checkpoint", ID: "deadline", Alert: "KafkaTransactionNearTimeout", Topic: ShopOutput, within: 7 * time.Minute,
	begin: func(s Secured) { s.Begin(s.Producer(ShopID, 8*time.Minute), ShopOutput, 0, 1) },
}, {
	Name: "slow transactions", ID: "timeouts", Alert: "KafkaProducersNotCommitting", within: 14 * time.Minute, repeat: 80 * time.Second,
	begin: func(s Secured) { s.Begin(s.Producer(ShopID, time.Minute), ShopOutput, 0, 1) },
}, {
	Name: "a poison record", ID: "aborts", Alert: "KafkaProducersNotCommitting", within: 13 * time.Minute, repeat: 40 * time.Second,
	begin: func(s Secured) {
		producer := s.Producer(ShopID, time.Minute)
		s.Begin(producer, ShopOutput, 0, 1)
		s.End(producer, kgo.TryAbort)
	},
}, {
	Name: "an open offset commit", ID: "offset_commit", Alert: "KafkaLSOStalled", Topic: "__consumer_offsets", within: 13 * time.Minute,
	begin: Secured.leaveOffsetOpen,
}, {
	Name: "a wrong marker", ID: "undelivered", Alert: "KafkaTransactionUndelivered", Topic: ShopOutput, within: 6 * time.Minute,
	begin: func(s Secured) {
		producer := s.LoseMarker()
		time.Sleep(4 * time.Minute)
		s.Begin(producer, ShopOutput, 0, 1)
		s.End(producer, kgo.TryAbort)
	},
}, {
	Name: "a dead consumer", ID: "group_stopped", Alert: "KafkaGroupStopped", Topic: ShopInput, within: 9 * time.Minute, repeat: 20 * time.Second,
	begin: func(s Secured) { s.Produce(ShopInput, 0, 1) },
}, {
	Name: "a short retention", ID: "retention", Alert: "KafkaGroupRetentionImminent", Topic: ShopInput, within: 18 * time.Minute, repeat: 20 * time.Second,
	begin: func(s Secured) { s.Produce(ShopInput, 0, 1) },
}, {
	Name: "a dead consumer of a quiet topic", ID: "group_stopped", Alert: "KafkaGroupStopped", Topic: ShopInput, within: 9 * time.Minute,
	begin: func(s Secured) { s.Produce(ShopInput, 0, 1) },
}, {
	Name: "a short retention on a quiet topic", ID: "retention", Alert: "KafkaGroupRetentionImminent", Topic: ShopInput, within: 18 * time.Minute,
	begin: func(s Secured) { s.Produce(ShopInput, 0, 1) },
}}

// LoseMarker commits a transaction whose marker does not arrive, and returns its producer.
func (s Secured) LoseMarker() *kgo.Client {
	producer := s.Producer(ShopID, 15*time.Minute)
	s.LeaveOpen(producer, kgo.TryCommit, Record(ShopOutput, 0, "v"))
	return producer
}

// leaveOffsetOpen commits an offset in a transaction that stays open.
func (s Secured) leaveOffsetOpen() {
	producer := s.Connect(kgo.TransactionalID(ShopID), kgo.TransactionTimeout(time.Hour), kgo.MaxVersions(kversion.V2_8_0()))
	id, epoch, err := producer.ProducerID(s.T.Context())
	s.Must(err)
	_, err = (&kmsg.AddOffsetsToTxnRequest{TransactionalID: ShopID, ProducerID: id, ProducerEpoch: epoch, Group: ShopGroup}).RequestWith(s.T.Context(), producer)
	s.Must(err)
	sent, err := (&kmsg.TxnOffsetCommitRequest{TransactionalID: ShopID, ProducerID: id, ProducerEpoch: epoch, Group: ShopGroup, Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: ShopInput, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: 1}}}},
	}).RequestWith(s.T.Context(), producer)
	s.Must(err)
	s.Must(kerr.ErrorForCode(sent.Topics[0].Partitions[0].ErrorCode))
}

// Pages causes an incident, and reports whether its own page becomes due.
func (s Secured) Pages(c Cause) bool {
	const step = 20 * time.Second
	for passed := time.Duration(0); passed < c.within; passed += step {
		if passed == 0 || c.repeat > 0 && passed%c.repeat == 0 {
			c.begin(s)
		}
		time.Sleep(step)
		for series := range s.Scrape() {
			has := func(label, value string) bool { return strings.Contains(series, label+`="`+value+`"`) }
			due := strings.HasPrefix(series, "kafka_alert_seconds{") && has("due", "true") && has("severity", "critical")
			if due && has("alertname", c.Alert) && (c.Topic == "" || has("topic", c.Topic)) {
				return true
			}
		}
	}
	return false
}

// Later returns the cause with more time for its page.
func (c Cause) Later(by time.Duration) Cause {
	c.within += by
	return c
}
