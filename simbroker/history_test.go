package simbroker_test

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

var (
	seeds    = flag.Uint64("seeds", 30, "how many random histories to play")
	onlySeed = flag.Uint64("seed", 0, "play the history of this seed alone")
)

// history is a random history. Plain and transactional producers write to one
// partition with three replicas while brokers are paused, killed, stopped and
// started. It records the acknowledged outcomes.
type history struct {
	*story
	random *rand.Rand
	// gentle histories have at most one broker offline. In other histories, a
	// partition may be leaderless when its marker is due. Its transaction then
	// hangs, as in Kafka (rule G17), and its outcome is not guaranteed.
	gentle bool
	// next is the value of the next record: they are numbered.
	next int
	// kept holds the values that all replicas acknowledged. hidden and shown hold the values of
	// transactions that are known to be aborted and committed.
	kept, hidden, shown map[int]bool
	producers           []*player
}

// player is a transactional producer and the records of its open transaction.
type player struct {
	transaction
	ready bool // it has a producer ID
	wrote []int
	// unsure is set if a request's outcome is unknown. Kafka's clients then
	// reinitialize.
	unsure bool
}

// Under any broker failures, records acknowledged by all replicas are kept,
// offsets stay in order, and the replicas converge after recovery. With at most
// one broker offline, transactions are also atomic and all of them end.
func TestRandomHistories(t *testing.T) {
	first, last := uint64(1), *seeds
	if *onlySeed != 0 {
		first, last = *onlySeed, *onlySeed
	}
	committed := 0
	for seed := first; seed <= last; seed++ {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) { committed += playHistory(t, seed) })
	}
	if committed == 0 {
		t.Error("no history committed anything")
	}
}

// playHistory runs the history for a seed and returns the number of records
// known to be committed.
func playHistory(t *testing.T, seed uint64) int {
	properties := maps.Clone(small)
	properties["transaction.state.log.replication.factor"] = "3"
	properties["transaction.state.log.min.isr"] = "2"
	properties["min.insync.replicas"] = "2"
	c, err := simbroker.Start(simbroker.Config{Brokers: 3, Properties: properties, Clock: simbroker.Simulated(epoch), Seed: seed})
	if err != nil {
		t.Fatal(err)
	}
	h := &history{
		story: &story{Cluster: c, t: t}, random: rand.New(rand.NewPCG(seed, 9)),
		gentle: seed%2 == 0,
		kept:   map[int]bool{}, hidden: map[int]bool{}, shown: map[int]bool{},
	}
	h.createTopic("t", 1, 2, 3)
	for i := range 2 {
		h.producers = append(h.producers, &player{transaction: transaction{id: fmt.Sprintf("x%d", i)}})
	}
	for range 120 {
		h.step()
	}
	h.heal()
	h.check()
	if err := c.Close(); err != nil {
		t.Error(err)
	}
	return len(h.shown)
}

func (h *history) step() {
	id := kafka.BrokerID(1 + h.random.IntN(3))
	switch h.random.IntN(16) {
	case 0:
		h.takeOffline(h.Pause, id)
	case 1:
		h.takeOffline(h.Kill, id)
	case 2:
		h.takeOffline(h.Stop, id)
	case 3, 4:
		h.back(h.Resume, id)
	case 5, 6, 7:
		h.back(h.Cluster.Start, id)
	case 8:
		h.Advance(time.Duration(h.random.IntN(12000)) * time.Millisecond)
	case 9:
		h.plain()
	default:
		h.play(h.producers[h.random.IntN(len(h.producers))])
	}
}

// takeOffline takes a broker offline, if its state and the kind of history allow it.
func (h *history) takeOffline(act func(kafka.BrokerID) error, id kafka.BrokerID) {
	h.t.Helper()
	away := func(other kafka.BrokerID) bool { return h.State(other) != simbroker.Running }
	if h.gentle && slices.ContainsFunc(h.Brokers(), away) {
		return
	}
	if err := act(id); err != nil && !errors.Is(err, simbroker.ErrState) {
		h.t.Fatal(err)
	}
}

// back brings an offline broker back and lets it catch up.
func (h *history) back(act func(kafka.BrokerID) error, id kafka.BrokerID) {
	h.t.Helper()
	switch err := act(id); {
	case err == nil:
		h.Advance(3 * time.Second)
	case !errors.Is(err, simbroker.ErrState):
		h.t.Fatal(err)
	}
}

// send sends a request and waits two simulated seconds.
func send[R kmsg.Response](h *history, id kafka.BrokerID, req kmsg.Request, version int16) (R, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	req.SetVersion(version)
	resp, err := h.Request(ctx, id, req)
	if err != nil {
		var none R
		return none, err
	}
	return resp.(R), nil
}

// leader queries each broker until one knows the partition's leader.
func (h *history) leader() kafka.BrokerID {
	for _, id := range h.Brokers() {
		if h.State(id) != simbroker.Running {
			continue
		}
		req := kmsg.NewPtrMetadataRequest()
		topic := kmsg.NewMetadataRequestTopic()
		topic.Topic = new("t")
		req.Topics = append(req.Topics, topic)
		if resp, err := send[*kmsg.MetadataResponse](h, id, req, 12); err == nil && len(resp.Topics[0].Partitions) == 1 {
			if leader := resp.Topics[0].Partitions[0].Leader; leader > 0 {
				return kafka.BrokerID(leader)
			}
		}
	}
	return kafka.NoBroker
}

// write produces one numbered record with acks=-1.
func (h *history) write(p *player) (value int, err error) {
	value = h.next
	h.next++
	leader := h.leader()
	if leader == kafka.NoBroker {
		return value, kerr.LeaderNotAvailable
	}
	as := commitlog.Plainly()
	req := kmsg.NewPtrProduceRequest()
	req.Acks, req.TimeoutMillis = -1, 1500
	if p != nil {
		as = commitlog.Producing{Producer: p.producer, BaseSequence: p.sequence, Transactional: true}
		req.TransactionID = &p.id
		p.sequence++
	}
	topic := kmsg.NewProduceRequestTopic()
	topic.Topic = "t"
	partition := kmsg.NewProduceRequestTopicPartition()
	partition.Records = commitlog.Build(as, []commitlog.Record{{TimestampMs: h.Now().UnixMilli(), Value: fmt.Append(nil, value)}}).Raw
	topic.Partitions = append(topic.Partitions, partition)
	req.Topics = append(req.Topics, topic)
	resp, err := send[*kmsg.ProduceResponse](h, leader, req, 12)
	if err != nil {
		return value, err
	}
	return value, kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode)
}

func (h *history) plain() {
	if value, err := h.write(nil); err == nil {
		h.kept[value], h.shown[value] = true, true
	}
}

// play performs a producer's next action.
func (h *history) play(p *player) {
	switch {
	case !p.ready || p.unsure:
		h.initialise(p)
	case len(p.wrote) > 0 && h.random.IntN(3) == 0:
		h.finish(p, h.random.IntN(3) > 0)
	default:
		value, err := h.write(p)
		p.wrote = append(p.wrote, value)
		p.unsure = err != nil
		if err == nil {
			h.kept[value] = true
		}
	}
}

// find looks for the coordinator of a producer.
func (h *history) find(p *player) bool {
	for _, id := range h.Brokers() {
		if h.State(id) != simbroker.Running {
			continue
		}
		req := kmsg.NewPtrFindCoordinatorRequest()
		req.CoordinatorType, req.CoordinatorKeys = 1, []string{p.id}
		if resp, err := send[*kmsg.FindCoordinatorResponse](h, id, req, 6); err == nil && resp.Coordinators[0].ErrorCode == 0 {
			p.coordinator = kafka.BrokerID(resp.Coordinators[0].NodeID)
			return true
		}
	}
	return false
}

// initialise reinitializes the producer, which aborts its open transaction.
func (h *history) initialise(p *player) {
	if !h.find(p) {
		return
	}
	req := kmsg.NewPtrInitProducerIDRequest()
	req.TransactionalID, req.TransactionTimeoutMillis = &p.id, 60_000
	resp, err := send[*kmsg.InitProducerIDResponse](h, p.coordinator, req, 5)
	if err != nil || resp.ErrorCode != 0 {
		return
	}
	p.producer = kafka.Producer{ID: kafka.ProducerID(resp.ProducerID), Epoch: kafka.ProducerEpoch(resp.ProducerEpoch)}
	p.sequence, p.wrote, p.ready, p.unsure = 0, nil, true, false
}

// finish ends a transaction. The outcome is known only after a successful
// response.
func (h *history) finish(p *player, commit bool) {
	if !h.find(p) {
		return
	}
	req := kmsg.NewPtrEndTxnRequest()
	req.TransactionalID, req.Commit = p.id, commit
	req.ProducerID, req.ProducerEpoch = int64(p.producer.ID), int16(p.producer.Epoch)
	resp, err := send[*kmsg.EndTxnResponse](h, p.coordinator, req, 5)
	if err != nil || resp.ErrorCode != 0 {
		p.unsure = true
		return
	}
	for _, value := range p.wrote {
		if commit {
			h.shown[value] = true
		} else {
			h.hidden[value] = true
		}
	}
	p.producer = kafka.Producer{ID: kafka.ProducerID(resp.ProducerID), Epoch: kafka.ProducerEpoch(resp.ProducerEpoch)}
	p.sequence, p.wrote = 0, nil
}

// heal brings every broker back and waits until nothing is open any more.
func (h *history) heal() {
	for _, id := range h.Brokers() {
		switch h.State(id) {
		case simbroker.Paused:
			h.must(h.Resume(id))
		case simbroker.Killed, simbroker.Stopped:
			h.must(h.Cluster.Start(id))
		}
	}
	h.Advance(5 * time.Minute)
}

// check compares the acknowledged outcomes with the log.
func (h *history) check() {
	h.t.Helper()
	leader := h.leader()
	end := h.offset(leader, "t", -2, 0)
	for _, id := range h.Brokers() {
		if got := h.offset(id, "t", -2, 0); got != end {
			h.t.Errorf("log ends at %s at broker %d, at %s at the leader, broker %d", got, id, end, leader)
		}
	}
	all, committed := h.read(leader, 0), h.read(leader, 1)
	for _, value := range slices.Sorted(maps.Keys(h.kept)) {
		if !all[value] {
			h.t.Errorf("record %d was acknowledged by all replicas and is lost", value)
		}
	}
	if h.gentle {
		h.wantOffsets(leader, "t", end+"/"+end+"/"+end)
		h.checkOutcomes(committed)
	}
}

// checkOutcomes compares a read_committed consumer's records with the
// transaction outcomes.
func (h *history) checkOutcomes(committed map[int]bool) {
	h.t.Helper()
	for _, value := range slices.Sorted(maps.Keys(committed)) {
		if h.hidden[value] {
			h.t.Errorf("record %d was aborted and is read", value)
		}
	}
	for _, value := range slices.Sorted(maps.Keys(h.shown)) {
		if h.kept[value] && !committed[value] {
			h.t.Errorf("record %d was committed and is not read", value)
		}
	}
}

// read consumes the whole partition as a client does (rule D6).
func (h *history) read(leader kafka.BrokerID, isolation int8) map[int]bool {
	h.t.Helper()
	values := map[int]bool{}
	for offset := int64(0); ; {
		req := kmsg.NewPtrFetchRequest()
		req.ReplicaID, req.IsolationLevel, req.MaxBytes = -1, isolation, 1<<20
		topic := kmsg.NewFetchRequestTopic()
		topic.Topic = "t"
		partition := kmsg.NewFetchRequestTopicPartition()
		partition.FetchOffset, partition.PartitionMaxBytes, partition.CurrentLeaderEpoch, partition.LastFetchedEpoch = offset, 1<<20, -1, -1
		topic.Partitions = append(topic.Partitions, partition)
		req.Topics = append(req.Topics, topic)
		got := query[*kmsg.FetchResponse](h.story, leader, req, 12).Topics[0].Partitions[0]
		h.none(got.ErrorCode)
		if len(got.RecordBatches) == 0 {
			return values
		}
		offset = h.collect(values, got)
	}
}

// collect adds the values that a consumer would return from one response, and
// returns the next position.
func (h *history) collect(values map[int]bool, got kmsg.FetchResponseTopicPartition) (next int64) {
	h.t.Helper()
	begun := slices.Clone(got.AbortedTransactions)
	slices.SortFunc(begun, func(a, b kmsg.FetchResponseTopicPartitionAbortedTransaction) int {
		return cmp.Compare(a.FirstOffset, b.FirstOffset)
	})
	aborted := map[kafka.ProducerID]bool{}
	for raw := got.RecordBatches; len(raw) > 0; {
		one, rest, err := commitlog.Split(raw)
		h.must(err)
		batch, err := commitlog.Parse(one)
		h.must(err)
		raw, next = rest, int64(batch.LastOffset())+1
		for len(begun) > 0 && begun[0].FirstOffset <= int64(batch.LastOffset()) {
			aborted[kafka.ProducerID(begun[0].ProducerID)] = true
			begun = begun[1:]
		}
		if m, ok := batch.Marker(); ok {
			if !m.Commit {
				delete(aborted, batch.Producer.ID)
			}
			continue
		}
		if aborted[batch.Producer.ID] && batch.Attributes.IsTransactional() {
			continue
		}
		records, err := batch.Records()
		h.must(err)
		for _, r := range records {
			var value int
			if _, err := fmt.Sscan(string(r.Value), &value); err != nil {
				h.t.Fatal(err)
			}
			values[value] = true
		}
	}
	return next
}
