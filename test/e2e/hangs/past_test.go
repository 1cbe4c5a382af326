package hangs

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
)

const stateTopic = "__transaction_state"

// past is what a producer did before the outage. The epoch of a long-running one began before
// the last compaction of the coordinator's log.
type past string

const (
	young    past = "new"
	steady   past = "long-running without earlier aborts"
	aborting past = "long-running with a third aborted"
)

var pasts = []past{young, steady, aborting}

// sinceCompaction leaves several commits beyond the allowance for clock skew. In production it
// is usually hours.
const sinceCompaction = 75 * time.Second

func (i *incident) playPast() {
	all, _ := i.partitions()
	transact := func(p *producer) {
		p.write(i.topic, all)
		if p.past == aborting && p.random.IntN(3) == 0 {
			p.conclude(lag.OutcomeAborted, "abort")
		} else {
			p.conclude(lag.OutcomeCommitted, "commit")
		}
	}
	i.each(func(p *producer) {
		if p.past != young && p.call("init") {
			transact(p)
		}
	})
	i.awaitCompletion()
	i.compactStateLog()
	until := time.Now().Add(sinceCompaction)
	i.each(func(p *producer) {
		for ; p.past != young && time.Now().Before(until); time.Sleep(time.Duration(p.random.IntN(6000)) * time.Millisecond) {
			transact(p)
		}
	})
	i.each(func(p *producer) {
		if p.past == young && p.call("init") {
			for range p.random.IntN(3) {
				p.write(i.topic, all)
				p.end()
			}
		}
	})
}

// compactStateLog rolls segments until the log cleaner has removed every transaction's start.
func (r *run) compactStateLog() {
	configure := func(op kadm.IncrementalOp) {
		altered, err := r.admin.AlterTopicConfigs(r.t.Context(), []kadm.AlterConfig{
			{Op: op, Name: "segment.ms", Value: new("500")}, {Op: op, Name: "min.cleanable.dirty.ratio", Value: new("0")},
		}, stateTopic)
		r.must(err)
		r.must(altered[0].Err)
	}
	configure(kadm.SetConfig)
	r.await("compaction", func() bool {
		const ids = 10 // their hashes are consecutive, so they reach every partition
		for n := range ids {
			req := kmsg.NewPtrInitProducerIDRequest()
			req.TransactionalID, req.TransactionTimeoutMillis = new(fmt.Sprint("roll-", n)), 60_000
			if resp, err := req.RequestWith(r.t.Context(), r.client); err != nil || resp.ErrorCode != 0 {
				return false
			}
		}
		return !slices.Contains(r.loggedStates(), kmsg.TransactionStateOngoing)
	})
	configure(kadm.DeleteConfig)
}

// loggedStates returns the state of each record in the coordinator's log. No partition may be empty.
func (r *run) loggedStates() (states []kmsg.TransactionState) {
	ends, err := r.admin.ListEndOffsets(r.t.Context(), stateTopic)
	r.must(err)
	client := r.newClient(kgo.ConsumeTopics(stateTopic))
	defer client.Close()
	for unread := ends[stateTopic]; len(unread) > 0; {
		client.PollFetches(r.t.Context()).EachRecord(func(record *kgo.Record) {
			var value kmsg.TxnMetadataValue
			r.must(value.ReadFrom(record.Value))
			states = append(states, value.State)
			if record.Offset+1 >= unread[record.Partition].Offset {
				delete(unread, record.Partition)
			}
		})
	}
	return states
}
