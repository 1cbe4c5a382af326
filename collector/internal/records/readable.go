package records

import (
	"cmp"
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	// fetchBytes is the usual limit per partition: a few markers or one batch suffice.
	fetchBytes = 32 << 10
	// LargeFetchBytes is the limit after a batch did not fit. It covers the default
	// max.message.bytes.
	LargeFetchBytes = 1<<20 + 4<<10
)

func maxBytes(want lag.WantedFetch) int32 {
	if want.Large {
		return LargeFetchBytes
	}
	return fetchBytes
}

// ReadReadable adds Fetches to the partitions of topo, for as many of wants, in order
// of priority, as fit into MaxFetchBytes per leader and isolation level.
func (r *Reader) ReadReadable(ctx context.Context, round *broker.Round, topo *topology.Topology, wants []lag.WantedFetch) {
	c := round.Caller(broker.Optional, broker.Groups)
	for _, isolation := range []int8{kafka.ReadCommitted, 0} {
		indexes, wanted := choose(topo, wants, isolation != kafka.ReadCommitted)
		r.learnTiering(ctx, round, topo, indexes)
		requests := r.batch(topo, indexes, func(batch []int) kmsg.Request {
			// A broker returns a batch of any size if it is the first in the response.
			slices.SortStableFunc(batch, func(a, b int) int { return cmp.Compare(maxBytes(wanted[b]), maxBytes(wanted[a])) })
			req := newFetch(isolation)
			for _, i := range batch {
				addPartition(req, topo.KeyAt(i), topo.Partitions[i].LeaderEpoch, int64(wanted[i].From), maxBytes(wanted[i]))
			}
			return req
		})
		broker.SendAll(ctx, c, requests, func(resp *kmsg.FetchResponse, from broker.Origin) { applyFetch(c, topo, from.Broker, resp, wanted) })
		r.passAborted(ctx, c, topo, wanted)
	}
}

// choose picks at most one position per partition, since a request can name it once.
func choose(topo *topology.Topology, wants []lag.WantedFetch, uncommitted bool) (indexes []int, wanted map[int]lag.WantedFetch) {
	wanted = make(map[int]lag.WantedFetch)
	bytes := make(map[lag.BrokerID]int32)
	for _, want := range wants {
		i, ok := topo.Index(want.Topic, want.Partition)
		if _, taken := wanted[i]; !ok || taken || want.Uncommitted != uncommitted {
			continue
		}
		if leader := topo.Partitions[i].Leader; bytes[leader]+maxBytes(want) <= MaxFetchBytes {
			bytes[leader] += maxBytes(want)
			indexes, wanted[i] = append(indexes, i), want
		}
	}
	return indexes, wanted
}

func applyFetch(c broker.Caller, topo *topology.Topology, leader int32, resp *kmsg.FetchResponse, wanted map[int]lag.WantedFetch) {
	if resp.ErrorCode != 0 {
		c.ReportCode(lag.BrokerResource(leader), lag.APIFetch, resp.ErrorCode)
		return
	}
	total := 0
	for _, t := range resp.Topics {
		for _, result := range t.Partitions {
			total += len(result.RecordBatches)
		}
	}
	full := total > MaxFetchBytes-LargeFetchBytes
	for _, t := range resp.Topics {
		for _, result := range t.Partitions {
			i, led := topo.LedBy(leader, t.Topic, result.Partition)
			want, requested := wanted[i]
			if !led || !requested {
				continue
			}
			p := &topo.Partitions[i]
			f := lag.Fetch{From: want.From, Until: want.From, Failed: kafka.KindOfCode(result.ErrorCode)}
			switch result.ErrorCode {
			case 0:
				f = count(&result, want, p)
				f.Large = f.Until == f.From && !(full && len(result.RecordBatches) == 0)
			case kerr.OffsetOutOfRange.Code: // retention deleted it during the sweep
			default:
				reportRefusal(c, leader, t.Topic, lag.APIFetch, result.ErrorCode)
			}
			p.Fetches = append(p.Fetches, f)
		}
	}
}
