package pastlog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// Limits of the reads.
const (
	// throttledBudget is what remains of the budget once a broker has throttled a Fetch. The sweeps and other
	// clients share that quota, and need it more.
	throttledBudget = 4 << 20
	// stepTimeout ends a step that a slow or throttling broker prolongs. What remains has then failed once.
	stepTimeout = 5 * time.Minute
)

var (
	errLimit     = fmt.Errorf("the limit is %d MiB", logBudget>>20)
	errThrottled = errors.New("a broker throttles Fetch")
)

// lasts reports whether another attempt would end in the same way.
func lasts(err error) bool {
	causes := []error{errLimit, errThrottled, logread.ErrBudget, logread.ErrNoAccess, collector.ErrAPIMissing, evidence.ErrElectionDeleted}
	return slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) })
}

// A worker makes the reads that are due, once. It holds the lock only to use the search.
type worker struct {
	Options
	mu     *sync.Mutex
	search *search
	client *quotaWatch
	// unconnected is why there is no client.
	unconnected error
}

// A quotaWatch is a client that notices a throttled Fetch.
type quotaWatch struct {
	logread.Client
	throttled bool
}

func (q *quotaWatch) Request(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	resp, err := q.Client.Request(ctx, broker, req)
	if fetch, ok := resp.(*kmsg.FetchResponse); ok && err == nil && fetch.ThrottleMillis > 0 {
		q.throttled = true
	}
	return resp, err
}

func (w *worker) locked(use func(*search)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	use(w.search)
}

func (w *worker) run(ctx context.Context) {
	client, closeClient, err := w.Connect()
	if w.unconnected = err; err == nil {
		defer closeClient()
	}
	w.client = &quotaWatch{Client: &logread.Paced{Client: client}}
	for _, step := range []func(context.Context){w.readLogs, w.findElections} {
		limited, cancel := context.WithTimeout(ctx, stepTimeout)
		step(limited)
		cancel()
	}
}

// stopped reports whether the reader was stopped. The next one repeats the read, so its failure does not count.
func stopped(ctx context.Context) bool { return errors.Is(ctx.Err(), context.Canceled) }

// connect reads the metadata of some topics.
func (w *worker) connect(ctx context.Context, topics ...string) (*logread.Cluster, error) {
	if w.unconnected != nil {
		return &logread.Cluster{}, w.unconnected
	}
	source := logread.Frugal(w.client)
	source.Only = topics
	return source.Connect(ctx)
}

// A logPartition is a partition of the transaction log that is about to be read.
type logPartition struct {
	number int32
	log    *logread.Partition
	// offsets is the number of offsets in the period.
	offsets int64
	err     error
}

// readLogs reads the smallest partitions first, so that the others get the budget that those leave.
func (w *worker) readLogs(ctx context.Context) {
	var due []int32
	w.locked(func(s *search) { due = s.dueLogs() })
	if len(due) == 0 {
		return
	}
	cluster, err := w.connect(ctx, evidence.StateTopic)
	var partitions []logPartition
	for _, n := range due {
		p := logPartition{number: n, err: err}
		if err == nil {
			p.err = w.locate(ctx, cluster, &p)
		}
		partitions = append(partitions, p)
	}
	slices.SortStableFunc(partitions, func(a, b logPartition) int { return cmp.Compare(a.offsets, b.offsets) })
	for _, p := range partitions {
		found := w.readLog(ctx, p)
		if stopped(ctx) {
			return
		}
		w.locked(func(s *search) { s.addLog(p.number, found) })
	}
}

func (w *worker) locate(ctx context.Context, cluster *logread.Cluster, p *logPartition) (err error) {
	if p.log, err = cluster.Partition(ctx, logread.TopicPartition{Topic: evidence.StateTopic, Number: p.number}); err != nil {
		return err
	}
	if p.log.HighWatermark == p.log.LogStart {
		return nil
	}
	first, err := p.log.OffsetAt(ctx, w.search.since().UnixMilli())
	p.offsets = p.log.HighWatermark - first
	return err
}

func (w *worker) readLog(ctx context.Context, p logPartition) *findings {
	found := newFindings(w.Options, w.search.since())
	if found.err = p.err; p.err != nil || p.offsets <= 0 {
		return found
	}
	var share logread.Budget
	throttledBefore := w.client.throttled
	w.locked(func(s *search) {
		if throttledBefore {
			s.budget = min(s.budget, throttledBudget)
		}
		share = s.share()
	})
	left := share
	for t, err := range evidence.TransitionsIn(ctx, p.log, &left) {
		if found.err = err; err != nil || !found.add(t) {
			break
		}
		if w.client.throttled && !throttledBefore {
			found.err = errThrottled
			break
		}
	}
	found.bytes = share - left
	switch {
	case found.err != nil && w.client.throttled:
		found.err = errThrottled
	case errors.Is(found.err, logread.ErrBudget):
		found.err = errLimit
	}
	return found
}

// findElections sends one request to each leader, and further ones only for the partitions that have had an election.
func (w *worker) findElections(ctx context.Context) {
	var due map[logread.TopicPartition]evidence.Aborts
	w.locked(func(s *search) { due = s.dueAborts() })
	if len(due) == 0 {
		return
	}
	partitions := slices.SortedFunc(maps.Keys(due), logread.TopicPartition.Compare)
	var topics []string
	for _, tp := range partitions {
		topics = append(topics, tp.Topic)
	}
	cluster, connectErr := w.connect(ctx, slices.Compact(topics)...)
	last := cluster.LastElections(ctx, partitions)
	for _, tp := range partitions {
		var found []Election
		err := cmp.Or(connectErr, last[tp].Err)
		switch {
		case connectErr == nil && errors.Is(err, logread.ErrNoAccess):
			err = nil // the topic is deleted, or one that this exporter may not describe and so does not watch
		case err == nil && last[tp].Offset > 0:
			found, err = electionsOf(ctx, cluster, tp, due[tp])
		}
		if stopped(ctx) {
			return
		}
		w.locked(func(s *search) { s.addElections(tp, found, err) })
	}
}

func electionsOf(ctx context.Context, cluster *logread.Cluster, tp logread.TopicPartition, aborts evidence.Aborts) (found []Election, err error) {
	log, err := cluster.Partition(ctx, tp)
	if err != nil {
		return nil, err
	}
	elections, err := aborts.Elections(ctx, log)
	for _, e := range elections {
		found = append(found, Election{Election: e, TopicPartition: tp, ClusterID: cluster.ID, TopicID: cluster.TopicID(tp.Topic), Since: aborts.Since})
	}
	return found, err
}
