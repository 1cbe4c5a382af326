package records

import (
	"cmp"
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// AbortedBytes is how much a sweep reads, from all brokers together, to get past aborted records. At the
// default interval, 1 GB takes under three minutes, which is less than any alert waits.
const AbortedBytes = 64 << 20

// abortedRun is a Fetch of this sweep that ended among aborted records.
type abortedRun struct {
	partition, fetch int // indexes in the topology and in the partition's Fetches
	left             lag.Offset
	lso              lag.Offset
}

// abortedSearch continues such fetches. It holds one response at a time.
type abortedSearch struct {
	caller broker.Caller
	topo   *topology.Topology
	budget int
	// remote counts each leader's requests for runs that can be in tiered storage.
	remote map[lag.BrokerID]int
}

// passAborted looks for committed records behind the aborted records that some fetches have found.
//
// It first reads the last record below each LSO. If that is committed, the group has work, however long
// the run is. It then reads the runs, shortest first, so that an endless one starves no other.
func (r *Reader) passAborted(ctx context.Context, c broker.Caller, topo *topology.Topology, wanted map[int]lag.WantedFetch) {
	var runs []abortedRun
	for i, want := range wanted {
		p := &topo.Partitions[i]
		lso, _, _, _ := p.Pinned()
		for n, f := range p.Fetches {
			if want.PassAborted && f.Failed == "" && f.Committed == 0 && f.All > 0 && f.Until < lso {
				runs = append(runs, abortedRun{partition: i, fetch: n, left: lso - f.Until, lso: lso})
			}
		}
	}
	slices.SortFunc(runs, func(a, b abortedRun) int { return cmp.Or(cmp.Compare(a.left, b.left), a.partition-b.partition) })
	s := &abortedSearch{caller: c, topo: topo, budget: AbortedBytes, remote: make(map[lag.BrokerID]int)}
	for _, run := range runs {
		s.readLastRecord(ctx, run)
	}
	for _, run := range runs {
		s.readRun(ctx, run, r.mayBeTiered(topo, run.partition))
	}
}

// readLastRecord adds a Fetch of the end of a partition's stable records, if that has a committed record.
func (s *abortedSearch) readLastRecord(ctx context.Context, run abortedRun) {
	const recordAndMarker = 2
	p, from := &s.topo.Partitions[run.partition], run.lso-recordAndMarker
	if run.left <= recordAndMarker {
		return
	}
	if result := s.fetch(ctx, run.partition, from, fetchBytes); result != nil {
		if f := count(result, lag.WantedFetch{From: from}, p); f.Committed > 0 {
			p.Fetches = append(p.Fetches, f)
		}
	}
}

// readRun extends a Fetch to the next committed batch, which the next sweep counts.
func (s *abortedSearch) readRun(ctx context.Context, run abortedRun, mayBeTiered bool) {
	p := &s.topo.Partitions[run.partition]
	for f := &p.Fetches[run.fetch]; f.Until < run.lso; {
		if mayBeTiered {
			if s.remote[p.Leader] == maxRemoteBatches {
				return
			}
			s.remote[p.Leader]++
		}
		result := s.fetch(ctx, run.partition, f.Until, MaxFetchBytes)
		if result == nil || !skipAborted(result, f, run.lso) {
			return
		}
	}
}

// fetch returns nil after an error, and if the sweep has no bytes or time left. The first Fetch of the
// next sweep reports a lasting error code.
func (s *abortedSearch) fetch(ctx context.Context, i int, from lag.Offset, limit int32) (result *kmsg.FetchResponseTopicPartition) {
	if s.budget < MaxFetchBytes || !s.caller.Unhurried() {
		return nil
	}
	p, req := &s.topo.Partitions[i], newFetch(kafka.ReadCommitted)
	addPartition(req, s.topo.KeyAt(i), p.LeaderEpoch, int64(from), limit)
	broker.Send(ctx, s.caller, int32(p.Leader), req, func(resp *kmsg.FetchResponse, _ broker.Origin) {
		if len(resp.Topics) == 1 && len(resp.Topics[0].Partitions) == 1 && resp.Topics[0].Partitions[0].ErrorCode == 0 {
			result = &resp.Topics[0].Partitions[0]
			s.budget -= len(result.RecordBatches)
		}
	})
	return result
}

// skipAborted extends a Fetch over the markers and aborted batches at the start of a response. It reports
// whether the run may continue after the response.
func skipAborted(result *kmsg.FetchResponseTopicPartition, f *lag.Fetch, lso lag.Offset) (continues bool) {
	for b, err := range batchesOf(result, f.Until) {
		if err != nil || b.end() > lso || b.committed() {
			return false
		}
		if b.aborted {
			f.All += lag.Count(b.NumRecords)
		}
		f.Until = b.end()
		continues = true
	}
	return continues
}
