package share

import (
	"errors"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/replica"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Member identifies the requesting member and its session epoch.
type Member struct {
	GroupID  string
	MemberID string
	Epoch    int32
	// Client identifies the connection, if closing it should end the session (see
	// Disconnected).
	Client any
	// Check rejects partitions that do not exist or that the client may not read.
	// Nil accepts all.
	Check func(kafka.TopicPartition) error
}

func (m Member) key() memberKey { return memberKey{m.GroupID, m.MemberID} }

// FetchRequest acknowledges records and then acquires new ones for a member
// (ShareFetch).
type FetchRequest struct {
	Member
	MaxWait    time.Duration
	MinBytes   int
	MaxBytes   int
	MaxRecords int
	// Exact limits the result to MaxRecords. Otherwise whole batches are
	// returned.
	Exact bool
	// BatchSize is the record count from which a range is split at the log's
	// batch boundaries on first delivery.
	BatchSize int
	// Add and Forget change the session's partitions.
	Add, Forget []TopicPartition
	Acks        []Ack
	AckRules
}

// FetchedPartition is the fetch result for one partition.
type FetchedPartition struct {
	TopicPartition
	Err      error
	AckErr   error
	Records  commitlog.Records
	Acquired []Run // ranges in Records that the member acquired
}

// FetchResult is the response to a FetchRequest. It includes all partitions for
// a new session, and otherwise only those with something to report.
type FetchResult struct {
	Partitions   []FetchedPartition
	LockDuration time.Duration // acquisition lock timeout
}

// Fetch serves ShareFetch. It waits up to MaxWait for something to acquire.
// Errors: SHARE_SESSION_NOT_FOUND, SHARE_SESSION_LIMIT_REACHED,
// INVALID_SHARE_SESSION_EPOCH, INVALID_REQUEST, UNKNOWN_SERVER_ERROR while a
// topic of the session does not exist.
func (b *Broker) Fetch(req FetchRequest, done func(FetchResult, error)) {
	s, err := b.session(req.key(), req.Epoch)
	switch {
	case err == nil && s == nil && acknowledges(req.Acks):
		err = kafka.ErrInvalidRequest // the member cannot have acquired anything yet
	case err == nil && s == nil:
		s, err = b.open(req.key(), req.Client)
	}
	if err != nil {
		done(FetchResult{}, err)
		return
	}
	f := &fetch{broker: b, req: req, done: done, acks: b.acknowledge(req.Member, req.AckRules, req.Acks)}
	switch {
	case req.Epoch == finalEpoch:
		b.closeSession(req.key())
	case req.Renews: // renewed locks must not expire during the wait
		s.update(req.Add, req.Forget)
	default:
		s.update(req.Add, req.Forget)
		if !b.knowsTopics(s) {
			done(FetchResult{}, kafka.ErrUnknownServerError)
			return
		}
		f.wanted = rotated(s.partitions, req.Epoch)
		f.deadline = b.clk.Now()
		if req.MinBytes > 0 {
			f.deadline = f.deadline.Add(req.MaxWait)
		}
	}
	f.try()
}

// knowsTopics reports whether all topics of a session exist. Kafka fails
// unexpectedly if one does not.
func (b *Broker) knowsTopics(s *session) bool {
	return !slices.ContainsFunc(s.partitions, func(p TopicPartition) bool {
		_, known := b.env.Topic(p.TopicID)
		return !known
	})
}

func acknowledges(acks []Ack) bool {
	return slices.ContainsFunc(acks, func(a Ack) bool { return len(a.Batches) > 0 })
}

// rotated lets each partition come first in turn.
func rotated(partitions []TopicPartition, epoch int32) []TopicPartition {
	if len(partitions) == 0 {
		return nil
	}
	n := int(epoch) % len(partitions)
	return slices.Concat(partitions[n:], partitions[:n])
}

// fetch is a ShareFetch that may have to wait.
type fetch struct {
	broker   *Broker
	req      FetchRequest
	done     func(FetchResult, error) // nil once completed
	acks     []FetchedPartition       // acknowledgement results
	wanted   []TopicPartition
	deadline time.Time
	round    int // attempt number
	due      bool
}

// again retries the fetch in the next event.
func (f *fetch) again() {
	if f.done != nil && !f.due {
		f.due = true
		f.broker.clk.After(0, func() {
			f.due = false
			if f.done != nil {
				f.try()
			}
		})
	}
}

// giveUp completes a pending fetch with no records.
func (f *fetch) giveUp() {
	if f.waits() {
		f.respond(nil)
	}
}

// waits reports whether the fetch is still pending.
func (f *fetch) waits() bool { return f.done != nil }

// try reads the available records, or waits for some.
func (f *fetch) try() {
	f.round++
	got, read := f.positions()
	if len(read) == 0 || f.req.MaxRecords <= 0 || f.req.MaxBytes <= 0 {
		f.settle(got, len(got) == len(f.wanted) || len(read) > 0)
		return
	}
	round := f.round
	send := replica.FetchRequest{
		ReplicaID: replica.ConsumerReplica,
		MaxWait:   max(0, f.deadline.Sub(f.broker.clk.Now())),
		MinBytes:  min(f.req.MinBytes, f.req.MaxBytes),
		MaxBytes:  f.req.MaxBytes,
	}
	if f.broker.env.Settings(f.req.GroupID).ReadCommitted {
		send.Isolation = replica.ReadCommitted
	}
	for _, r := range read {
		send.Partitions = append(send.Partitions, replica.FetchPartition{
			Partition: r.name, Offset: r.partition.position(), MaxBytes: f.req.MaxBytes,
			CurrentLeaderEpoch: -1, LastFetchedEpoch: -1, LogStartOffset: kafka.NoOffset,
		})
	}
	f.broker.env.Replicas.Fetch(send, func(result replica.FetchResult) {
		if f.done != nil && f.round == round {
			f.take(got, read, send, result)
		}
	})
}

// reading is a partition of which something is read.
type reading struct {
	name      kafka.TopicPartition
	partition *partition
}

// positions returns the failed partitions and the readable ones. Partitions at
// their in-flight limit are in neither list.
func (f *fetch) positions() (failed []FetchedPartition, read []reading) {
	for _, tp := range f.wanted {
		name, p, err := f.broker.resolve(f.req.Member, tp, f.broker.find)
		if err != nil {
			failed = append(failed, FetchedPartition{TopicPartition: tp, Err: err})
			continue
		}
		p.waiting = append(slices.DeleteFunc(p.waiting, func(w waiter) bool { return !w.waits() || w == f }), f)
		if !p.full() {
			read = append(read, reading{name, p})
		}
	}
	return failed, read
}

// take acquires the fetched records. It responds if there are any, or on an
// error.
func (f *fetch) take(got []FetchedPartition, read []reading, send replica.FetchRequest, result replica.FetchResult) {
	left, enough := f.req.MaxRecords, false
	for i, r := range read {
		from := &result.Partitions[i]
		to := FetchedPartition{TopicPartition: TopicPartition{r.partition.key.TopicID, r.name.Partition}}
		p, err := f.broker.find(r.partition.key, r.name)
		switch {
		case err != nil:
			to.Err, enough = err, true
		case p != r.partition: // leadership was lost and regained during the wait
		case errors.Is(from.Err, kafka.ErrOffsetOutOfRange):
			status, _ := f.broker.env.Replicas.Status(r.name) // it was found
			p.raise(status.LogStartOffset)
			enough = true
		case from.Err != nil:
			to.Err, enough = from.Err, true
		default:
			acquired, count := r.partition.acquire(acquisition{
				member: f.req.MemberID, from: send.Partitions[i].Offset, max: left, exact: f.req.Exact, batchSize: f.req.BatchSize,
				records: from.Records, aborted: from.Aborted,
			})
			left -= count
			if count > 0 {
				to.Acquired, to.Records, enough = acquired, from.Records, true
			}
		}
		got = append(got, to)
	}
	f.settle(got, enough)
}

// settle responds if there is enough data or the deadline has passed. Otherwise
// it retries, first waiting for new data if nothing was readable.
func (f *fetch) settle(got []FetchedPartition, enough bool) {
	left := f.deadline.Sub(f.broker.clk.Now())
	switch {
	case enough || left <= 0:
		f.respond(got)
	case len(got) < len(f.wanted): // some are full
		round := f.round
		f.broker.clk.After(left, func() {
			if f.done != nil && f.round == round {
				f.respond(got)
			}
		})
	default:
		f.again()
	}
}

func (f *fetch) respond(got []FetchedPartition) {
	done := f.done
	f.done = nil
	if f.req.Epoch != firstEpoch {
		got = slices.DeleteFunc(got, func(p FetchedPartition) bool { return p.Err == nil && len(p.Acquired) == 0 })
	}
	for _, ack := range f.acks {
		if i := slices.IndexFunc(got, func(p FetchedPartition) bool { return p.TopicPartition == ack.TopicPartition }); i >= 0 {
			got[i].AckErr = ack.AckErr
		} else {
			got = append(got, ack)
		}
	}
	done(FetchResult{Partitions: got, LockDuration: f.broker.env.Settings(f.req.GroupID).LockDuration}, nil)
}

// resolve finds a partition by its topic's ID, for a member that may have it.
func (b *Broker) resolve(m Member, tp TopicPartition, find func(Key, kafka.TopicPartition) (*partition, error)) (kafka.TopicPartition, *partition, error) {
	topic, ok := b.env.Topic(tp.TopicID)
	if !ok {
		return kafka.TopicPartition{}, nil, kafka.ErrUnknownTopicID
	}
	name := kafka.TopicPartition{Topic: topic, Partition: tp.Partition}
	if m.Check != nil {
		if err := m.Check(name); err != nil {
			return name, nil, err
		}
	}
	p, err := find(Key{m.GroupID, tp.TopicID, tp.Partition}, name)
	return name, p, err
}

// acknowledge applies a member's acknowledgements, partition by partition.
func (b *Broker) acknowledge(m Member, rules AckRules, acks []Ack) []FetchedPartition {
	var results []FetchedPartition
	for _, ack := range acks {
		tp := TopicPartition{ack.TopicID, ack.Partition}
		if len(ack.Batches) == 0 {
			continue
		}
		results = append(results, FetchedPartition{TopicPartition: tp, AckErr: b.acknowledgeOne(m, rules, tp, ack.Batches)})
	}
	return results
}

func (b *Broker) acknowledgeOne(m Member, rules AckRules, tp TopicPartition, batches []AckBatch) error {
	if !rules.valid(batches) {
		return kafka.ErrInvalidRequest
	}
	_, p, err := b.resolve(m, tp, func(k Key, name kafka.TopicPartition) (*partition, error) {
		if b.partitions[k] == nil { // no member has received any of its records
			return nil, kafka.ErrUnknownTopicOrPartition
		}
		return b.find(k, name)
	})
	if err != nil {
		return err
	}
	return p.acknowledge(m.MemberID, batches)
}

// AckRequest acknowledges records (ShareAcknowledge).
type AckRequest struct {
	Member
	Acks []Ack
	AckRules
}

// AckedPartition is the acknowledgement result for one partition.
type AckedPartition struct {
	TopicPartition
	Err error
}

// Acknowledge serves ShareAcknowledge. Errors: SHARE_SESSION_NOT_FOUND,
// INVALID_SHARE_SESSION_EPOCH.
func (b *Broker) Acknowledge(req AckRequest) ([]AckedPartition, time.Duration, error) {
	if req.Epoch == firstEpoch {
		return nil, 0, kafka.ErrInvalidShareSessionEpoch
	}
	if _, err := b.session(req.key(), req.Epoch); err != nil {
		return nil, 0, err
	}
	var results []AckedPartition
	for _, r := range b.acknowledge(req.Member, req.AckRules, req.Acks) {
		results = append(results, AckedPartition{r.TopicPartition, r.AckErr})
	}
	if req.Epoch == finalEpoch {
		b.closeSession(req.key())
	}
	return results, b.env.Settings(req.GroupID).LockDuration, nil
}
