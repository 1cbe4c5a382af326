// Package storyline describes the demo's workload as data: the topics, the
// applications that use them and their timing. The workload covers every situation
// that a consumer lag exporter must distinguish. The caller supplies a cluster and
// runs it. The demo uses TCP clients, and a benchmark runs in process on a simulated
// clock.
package storyline

import (
	"fmt"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/scenario/workload"
)

// Chapter describes the workload on one topic.
type Chapter struct{ Topic, Text string }

// Chapters are the parts of the storyline. They run concurrently.
var Chapters = []Chapter{
	{"orders", "an exactly-once pipeline turns orders into invoices: healthy"},
	{"payments", "group settlement is slow, then catches up: its LSO lag is real"},
	{"shipments", "transaction carrier-sync is left open: it blocks group dispatch"},
	{"ledger", "ledger-import committed, but hangs: it blocks group bookkeeping until retention"},
	{"balances", "bookkeeping writes it exactly once: group reporting starves, and looks caught up"},
	{"returns", "group refunds is stuck on one record: no transaction blocks it"},
	{"campaigns", "an application aborts half its transactions: offsets with nothing to read"},
	{"audit", "the follower periodically stops fetching: HWM stays behind LEO"},
}

// Properties returns the broker properties that the storyline needs in addition
// to Kafka's defaults. Small internal topics and short rebalances and timeouts
// let the demo show results quickly.
func Properties(brokers int) map[string]string {
	replicas := fmt.Sprint(min(brokers, 3))
	return map[string]string{
		"offsets.topic.num.partitions":                                "5",
		"offsets.topic.replication.factor":                            replicas,
		"transaction.state.log.num.partitions":                        "5",
		"transaction.state.log.replication.factor":                    replicas,
		"transaction.state.log.min.isr":                               "1",
		"group.initial.rebalance.delay.ms":                            "0",
		"transaction.abort.timed.out.transaction.cleanup.interval.ms": "1000",
		"transaction.remove.expired.transaction.cleanup.interval.ms":  "3600000",
		"auto.create.topics.enable":                                   "false",
	}
}

// Story is the storyline on a cluster. Its applications connect through the seed
// brokers. Each part repeats independently.
type Story struct {
	Topics []Topic

	// Applications with a steady workload.
	Producers []workload.Producer
	Consumers []workload.Consumer
	Invoicing workload.Pipeline
	Mailer    workload.Transactor
	// Bookkeeping is the pipeline that LedgerImport blocks.
	Bookkeeping workload.Pipeline
	// Retention holds retention.ms of the topics that do not have the default.
	Retention map[string]time.Duration

	// Readable is the initial period in which shipments can be consumed, so that
	// its group commits offsets. After it, CarrierSync starts abandoning transactions.
	// LedgerImport leaves a hanging transaction after the first records of ledger.
	Readable     time.Duration
	CarrierSync  workload.Leaver
	LedgerImport Hang

	Settlement Settlement
	Refunds    Refunds
	Held       Held
}

// Topic is a topic to create. The audit topic has two replicas if there are at
// least two brokers, so that a follower can be stalled. The ledger topic has one, so
// that it can miss a marker.
type Topic struct {
	Name                 string
	Partitions, Replicas int
}

// Hang describes a hanging transaction in a partition.
type Hang struct {
	Topic           string
	Partition       int32
	TransactionalID string
	Records         int
}

// Settlement is a group that alternates between falling behind and catching up.
type Settlement struct {
	Slow, Fast       workload.Consumer
	SlowFor, FastFor time.Duration
}

// Refunds is a group that commits slowly for a while and then gets stuck on one
// record.
type Refunds struct {
	Reading    workload.Consumer
	ReadingFor time.Duration
}

// Held describes followers that alternate between fetching and stalling. Each
// stall is well below replica.lag.time.max.ms.
type Held struct {
	Topic              string
	Fetching, Standing time.Duration
}

// Of returns the storyline for a cluster with the given number of brokers.
func Of(brokers int, seeds []string) Story {
	replicas := min(brokers, 3)
	settlement := workload.Consumer{Seeds: seeds, Group: "settlement", Topic: "payments"}
	// Payments arrive at 20 per second. The group falls over two minutes behind and recovers
	// gradually, because only a backlog of over a minute has a time to catch up.
	slow, fast := settlement, settlement
	slow.Batch, slow.Work = 5, time.Second
	fast.Batch, fast.Work = 30, time.Second
	return Story{
		Topics: []Topic{
			{"orders", 3, replicas}, {"invoices", 3, replicas}, {"payments", 1, replicas}, {"shipments", 1, replicas},
			{"ledger", 1, 1}, {"returns", 1, replicas}, {"campaigns", 1, replicas}, {"audit", 1, min(replicas, 2)},
			{"balances", 1, replicas},
		},
		Producers: []workload.Producer{
			{Seeds: seeds, Topic: "orders", Every: 20 * time.Millisecond},
			{Seeds: seeds, Topic: "payments", Every: 50 * time.Millisecond},
			{Seeds: seeds, Topic: "shipments", Every: 100 * time.Millisecond},
			{Seeds: seeds, Topic: "ledger", Every: 500 * time.Millisecond},
			{Seeds: seeds, Topic: "returns", Every: time.Second},
			{Seeds: seeds, Topic: "audit", Every: 100 * time.Millisecond, LeaderOnly: true},
		},
		Consumers: []workload.Consumer{
			{Seeds: seeds, Group: "dispatch", Topic: "shipments"},
			{Seeds: seeds, Group: "reporting", Topic: "balances"},
			{Seeds: seeds, Group: "mailing", Topic: "campaigns"},
			{Seeds: seeds, Group: "compliance", Topic: "audit"},
		},
		Invoicing: workload.Pipeline{
			Seeds: seeds, Group: "invoicing", From: "orders", To: "invoices",
			TransactionalID: "invoicing-0", Work: 50 * time.Millisecond,
		},
		Bookkeeping: workload.Pipeline{Seeds: seeds, Group: "bookkeeping", From: "ledger", To: "balances", TransactionalID: "bookkeeping-0"},
		Retention:   map[string]time.Duration{"ledger": 6 * time.Hour},
		Mailer: workload.Transactor{
			Seeds: seeds, Topic: "campaigns", TransactionalID: "mailer", Records: 5,
			Work: 200 * time.Millisecond, Pause: 300 * time.Millisecond, AbortEvery: 2,
		},
		Readable: 2 * time.Second,
		CarrierSync: workload.Leaver{
			Seeds: seeds, Topic: "shipments", TransactionalID: "carrier-sync", Records: 3,
			Timeout: 40 * time.Second, Pause: 20 * time.Second,
		},
		LedgerImport: Hang{Topic: "ledger", TransactionalID: "ledger-import", Records: 4},
		Settlement:   Settlement{Slow: slow, Fast: fast, SlowFor: 3 * time.Minute, FastFor: 6 * time.Minute},
		Refunds:      Refunds{workload.Consumer{Seeds: seeds, Group: "refunds", Topic: "returns"}, 5 * time.Second},
		Held:         Held{Topic: "audit", Fetching: 15 * time.Second, Standing: 10 * time.Second},
	}
}
