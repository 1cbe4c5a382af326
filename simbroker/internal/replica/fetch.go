package replica

import (
	"cmp"
	"slices"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// fetches serves sessionless fetches.
type fetches struct {
	*partitions
	// ofFollowers holds the last fetch of each follower that had to wait: a newer
	// one ends its wait.
	ofFollowers map[kafka.BrokerID]*fetch
}

// fetch is a fetch that may have to wait (rule D7).
type fetch struct {
	among *partitions
	req   FetchRequest
	done  func(FetchResult) // nil once completed
	parts []*partition      // those of the request as they were last found, nil where not hosted
	timer *clock.Timer
	due   bool // completes in the next event
}

// isFollower reports whether the fetch counts as an acknowledgement.
func (f *fetch) isFollower() bool { return f.req.ReplicaID >= 0 }

// fetch responds immediately, or when enough data is available.
func (fs *fetches) fetch(req FetchRequest, done func(FetchResult)) {
	f := &fetch{among: fs.partitions, req: req, done: done, parts: make([]*partition, len(req.Partitions))}
	if f.isFollower() {
		if older := fs.ofFollowers[req.ReplicaID]; older != nil {
			older.ready()
		}
	}
	result, enough := f.read(nil, true)
	if enough || req.MaxWait <= 0 || len(req.Partitions) == 0 {
		done(result)
		return
	}
	f.wait()
	if f.isFollower() {
		fs.ofFollowers[req.ReplicaID] = f
	}
}

func (f *fetch) wait() {
	for i, p := range f.parts {
		if p != nil {
			p.readers = slices.DeleteFunc(p.readers, func(r reader) bool { return r.fetch.over() })
			p.readers = append(p.readers, reader{f, i})
		}
	}
	f.timer = f.among.deps.Clock.After(f.req.MaxWait, f.respond)
}

// ready completes the fetch in the next event, with the data available then.
func (f *fetch) ready() {
	if !f.due && f.done != nil {
		f.due = true
		f.among.later(f.respond)
	}
}

func (f *fetch) respond() {
	if f.done == nil {
		return
	}
	f.timer.Stop()
	result, _ := f.read(nil, false)
	done := f.done
	f.done = nil
	done(result)
}

// read reads all partitions into a reusable slice. If acknowledge is set, it
// records a follower's fetch offsets, after taking the offsets for the
// response. It also reports whether the fetch can complete now.
func (f *fetch) read(into []FetchedPartition, acknowledge bool) (result FetchResult, enough bool) {
	left := min(f.req.MaxBytes, f.among.cfg.FetchMaxBytes)
	atLeastOne := true
	size := 0
	result.Partitions = again(into, len(f.req.Partitions))
	for i := range f.req.Partitions {
		got := &result.Partitions[i]
		f.readPartition(i, left, atLeastOne, got)
		if n := got.Records.Size(); n > 0 {
			size += n
			left = max(0, left-n)
			atLeastOne = false
		}
		if got.Err != nil || got.Diverging != nil || got.Preferred != kafka.NoBroker {
			enough = true
		} else if acknowledge && f.isFollower() {
			f.acknowledge(i, got.LogEndOffset)
		}
	}
	return result, enough || size >= f.req.MinBytes
}

func (f *fetch) acknowledge(i int, leaderEnd kafka.Offset) {
	at := &f.req.Partitions[i]
	f.parts[i].followerFetched(f.req.ReplicaID, at.Offset, at.LogStartOffset, leaderEnd)
}

func (f *fetch) readPartition(i, left int, atLeastOne bool, got *FetchedPartition) {
	at := &f.req.Partitions[i]
	*got = FetchedPartition{
		Partition: at.Partition, LeaderEpoch: -1, Leader: kafka.NoBroker, Preferred: kafka.NoBroker,
		HighWatermark: kafka.NoOffset, LastStableOffset: kafka.NoOffset, LogStartOffset: kafka.NoOffset, LogEndOffset: kafka.NoOffset,
	}
	p, err := f.find(i)
	if err != nil {
		got.Err = err
		if p != nil {
			got.Leader, got.LeaderEpoch = p.state.Leader, p.state.LeaderEpoch
		}
		return
	}
	log := p.log
	start, end := log.LogStartOffset(), log.LogEndOffset()
	got.Preferred = f.preferred(p, at.Offset)
	if got.Preferred != kafka.NoBroker {
		got.HighWatermark, got.LastStableOffset, got.LogStartOffset = log.HighWatermark(), log.LastStableOffset(), start
		return
	}
	if at.LastFetchedEpoch >= 0 {
		got.Diverging, got.Err = diverging(log, at)
		if got.Err != nil || got.Diverging != nil {
			f.tellRange(got, start, end)
			if got.Err == nil {
				got.HighWatermark, got.LastStableOffset, got.LogStartOffset = log.HighWatermark(), log.LastStableOffset(), start
			}
			return
		}
	}
	read := commitlog.Read{
		From: at.Offset, Bound: f.bound(log), MaxBytes: min(at.MaxBytes, left), AtLeastOne: atLeastOne, Cut: f.req.Cut,
		Aborted: !f.readsToEnd() && f.req.Isolation == ReadCommitted,
	}
	got.Records, got.Aborted, got.Err = log.Read(read)
	if got.Err != nil {
		f.tellRange(got, start, end)
		return
	}
	got.HighWatermark, got.LastStableOffset, got.LogStartOffset = log.HighWatermark(), log.LastStableOffset(), start
	got.LogEndOffset = end
}

// preferred returns the preferred read replica: an ISR member in the consumer's
// rack that has the offset. Ties go to the longest log, then the most recently
// caught up, then the highest ID. NoBroker keeps the consumer on the leader.
func (f *fetch) preferred(p *partition, offset kafka.Offset) kafka.BrokerID {
	b := f.among
	if !b.cfg.RackAware || f.req.Rack == "" || p.role != Leader || f.readsToEnd() || b.deps.Metadata.Rack(b.id) == f.req.Rack {
		return kafka.NoBroker
	}
	best, found := kafka.NoBroker, (*follower)(nil)
	for _, id := range slices.Sorted(slices.Values(p.state.ISR)) {
		r := p.leadership.follower(id)
		if r == nil || b.deps.Metadata.Rack(id) != f.req.Rack || r.logEnd < offset || r.logStart > offset {
			continue
		}
		if found == nil || cmp.Or(cmp.Compare(r.logEnd, found.logEnd), cmp.Compare(r.lastCaughtUpMs, found.lastCaughtUpMs)) >= 0 {
			best, found = id, r
		}
	}
	return best
}

// tellRange sets the leader's log start and end offsets in a response to a
// follower.
func (f *fetch) tellRange(got *FetchedPartition, start, end kafka.Offset) {
	if f.isFollower() {
		got.LogStartOffset, got.LogEndOffset = start, end
	}
}

// find checks that this replica may serve the fetch of one partition. On an
// error p is the partition if it is hosted.
func (f *fetch) find(i int) (p *partition, err error) {
	at := &f.req.Partitions[i]
	p = f.parts[i]
	if p == nil || p.role == NotHosted {
		if p, err = f.among.lookup(at.Partition); err != nil {
			return nil, err
		}
		f.parts[i] = p
	}
	if at.TopicID != (kafka.TopicID{}) && at.TopicID != p.state.TopicID {
		return nil, kafka.ErrInconsistentTopicID
	}
	if err := p.checkEpoch(at.CurrentLeaderEpoch); err != nil {
		return p, err
	}
	if p.role != Leader && (f.isFollower() || !f.req.FromFollowers) {
		return p, kafka.ErrNotLeaderOrFollower
	}
	if f.isFollower() && p.leadership.follower(f.req.ReplicaID) == nil {
		return p, kafka.ErrNotLeaderOrFollower
	}
	return p, nil
}

// readsToEnd reports whether the fetch may read unreplicated records. Brokers
// and replica ID -3 may (rule D1).
func (f *fetch) readsToEnd() bool { return f.isFollower() || f.req.ReplicaID == FutureReplica }

func (f *fetch) bound(log *commitlog.Log) kafka.Offset {
	switch {
	case f.readsToEnd():
		return log.LogEndOffset()
	case f.req.Isolation == ReadCommitted:
		return log.LastStableOffset()
	}
	return log.HighWatermark()
}

// diverging returns the point where the fetcher's log diverges from this one,
// or nil (KIP-595). It returns OFFSET_OUT_OF_RANGE if that cannot be
// determined.
func diverging(log *commitlog.Log, at *FetchPartition) (*commitlog.EpochEnd, error) {
	end := log.EndOfEpoch(at.LastFetchedEpoch)
	if end == commitlog.UndefinedEpochEnd || at.Offset < log.LogStartOffset() {
		return nil, kafka.ErrOffsetOutOfRange
	}
	if end.Epoch < at.LastFetchedEpoch || end.EndOffset < at.Offset {
		departs := end
		return &departs, nil
	}
	return nil, nil
}

// over implements reader's fetch.
func (f *fetch) over() bool { return f.done == nil }

// changed implements reader's fetch. Enough data may have arrived.
func (f *fetch) changed(index int) {
	if f.done != nil && !f.due && f.enough(index) {
		f.ready()
	}
}

// enough reports whether a change to one partition ends the wait.
func (f *fetch) enough(index int) bool {
	at := &f.req.Partitions[index]
	p, err := f.find(index)
	if err != nil || at.Offset > p.log.LogEndOffset() {
		return true
	}
	if at.LastFetchedEpoch >= 0 {
		if d, err := diverging(p.log, at); d != nil || err != nil {
			return true
		}
	}
	n := f.available(p, at)
	if n == 0 || n >= int64(f.req.MinBytes) || len(f.req.Partitions) == 1 {
		return n > 0 && n >= int64(f.req.MinBytes)
	}
	total := int64(0)
	for i, p := range f.parts {
		if p != nil {
			total += f.available(p, &f.req.Partitions[i])
		}
	}
	return total >= int64(f.req.MinBytes)
}

// available returns the bytes that the fetch could read from a partition, up to
// the partition's limit. A bound in a later segment always counts as enough.
func (f *fetch) available(p *partition, at *FetchPartition) int64 {
	n := p.log.Available(at.Offset, f.bound(p.log))
	if n > manyBytes {
		return int64(f.req.MinBytes)
	}
	return min(n, int64(at.MaxBytes))
}

// again returns space for n values, reusing the unused array if they fit. It
// drops a large array, because few fetches cover that many partitions.
func again[T any](unused []T, n int) []T {
	if n <= cap(unused) && cap(unused) <= fewPartitions {
		return unused[:n]
	}
	return make([]T, n)
}

// fewPartitions is the partition count that most fetches stay within.
const fewPartitions = 64

// manyBytes is more than any segment holds.
const manyBytes = 1 << 40
