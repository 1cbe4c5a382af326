package alertoracle

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/test/internal/rawclient"
)

// producer is one session of a transactional ID. A transaction covers partitions 0 and 1 of one topic.
type producer struct {
	*world
	session rawclient.Producer
	output  *topic // of the open transaction; nil between transactions
	written int64  // the offset after the open transaction's last record; 0 for none
}

func (w *world) initProducer(name string) *producer {
	return w.initProducerFor(name, transactionTimeout)
}

func (w *world) initProducerFor(name string, timeout time.Duration) *producer {
	p := &producer{world: w, session: rawclient.Producer{TransactionalID: name}}
	p.send(p.session.Init(timeout))
	return p
}

func (p *producer) send(req kmsg.Request) kmsg.Response { return send(p.client, req, p.session.Apply) }

// begin opens a transaction, unless a transaction is open.
func (p *producer) begin(topic string) {
	p.send(p.session.AddPartitions(topic, 0, 1))
	p.output = p.topics[topic]
}

func (p *producer) inTransaction() bool { return p.output != nil }

// write appends one record to each partition, and returns the offset after that record. All
// partitions have the same offsets.
func (p *producer) write(topic string) (end int64) {
	for n := range partitions {
		p.written = p.writeTo(topic, n)
	}
	return p.written
}

func (p *producer) writeTo(topic string, partition int) (end int64) {
	resp := p.send(p.session.Produce(rawclient.Records(1, p.sim.Now()), topic, int32(partition)))
	return resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0].BaseOffset + 1
}

// end commits or aborts the transaction. Groups then read the committed records, but not the marker.
func (p *producer) end(commit bool) {
	p.send(p.session.End(commit))
	if commit && p.written > 0 {
		for n := range partitions {
			p.output.extend(n, p.written)
		}
	}
	p.output = nil
	p.written = 0
}

// transact commits a transaction with one record for each partition.
func (p *producer) transact(topic string) {
	p.begin(topic)
	p.write(topic)
	p.end(true)
}
