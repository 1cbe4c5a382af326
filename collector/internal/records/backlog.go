package records

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// These limits bound the memory of a sweep, whatever the backlog and the number of brokers. The following sweeps
// read the rest.
const (
	// maxTailPasses limits the Fetch requests of the full size per leader and sweep. Smaller ones can be more.
	maxTailPasses  = 8
	tailFetchBytes = 1 << 20 // per partition
	// passBytes limits the responses of all leaders to one pass.
	passBytes     = fullResponses * MaxFetchBytes
	fullResponses = 3
	// maxTailRecords is 75,000 transactions, which take about 100 MiB until the sweep has been judged. It
	// exceeds what one pass can bring, so every leader gets a share.
	maxTailRecords = 150_000
)

// A reading is what one sweep has read from the transaction log.
type reading struct {
	records []lag.TransactionRecord
	codes   map[int32]int16 // the last error code of each partition with a response
	// backlog has the offsets that are left in each partition that was served. It is 0 at the end of the log.
	backlog map[int32]int64
}

func (r *reading) full() bool { return len(r.records) >= maxTailRecords }

// catchUp reads from the tail's position towards the end of each partition, as far as the limits allow.
func (t *Tail) catchUp(ctx context.Context, c broker.Caller, leaders topology.Coordinators) *reading {
	r := &reading{records: slices.Grow([]lag.TransactionRecord(nil), t.lastCount), codes: make(map[int32]int16), backlog: make(map[int32]int64)}
	maps.DeleteFunc(t.quotas, func(_ int32, q quota) bool { return !q.limits(c.Now()) })
	wanted := t.byLeader(leaders, c.Number)
	maps.DeleteFunc(wanted, func(leader int32, _ []int32) bool { return t.quotas[leader].pauses(c.Now()) })
	passes := maxTailPasses * max(len(wanted), fullResponses) / fullResponses
	for pass := 0; pass < passes && len(wanted) > 0 && !r.full(); pass++ {
		requests := t.requests(leaders, wanted)
		clear(wanted)
		broker.SendAll(ctx, c.As(lag.APITransactionLog), requests, func(resp *kmsg.FetchResponse, from broker.Origin) {
			behind := t.apply(r, c, resp, from.Broker)
			q, limited := t.quotas[from.Broker]
			switch {
			case resp.ThrottleMillis > 0:
				t.quotas[from.Broker] = q.throttled(c.Now(), time.Duration(resp.ThrottleMillis)*time.Millisecond)
			case len(behind) == 0:
			case limited:
				t.quotas[from.Broker] = q.exhausted()
			default:
				wanted[from.Broker] = behind
			}
		})
	}
	t.lastCount = len(r.records)
	t.reportBacklog(r, c, leaders)
	return r
}

// byLeader returns the partitions that have a position and a leader. A broker fills its response in the order
// of the request, so that order rotates with the sweeps.
func (t *Tail) byLeader(leaders topology.Coordinators, sweep int) map[int32][]int32 {
	partitions := make(map[int32][]int32)
	for n, term := range leaders {
		if t.hasPosition(int32(n)) && term.Leader >= 0 {
			partitions[int32(term.Leader)] = append(partitions[int32(term.Leader)], int32(n))
		}
	}
	for leader, list := range partitions {
		first := sweep % len(list)
		partitions[leader] = slices.Concat(list[first:], list[:first])
	}
	return partitions
}

func (t *Tail) requests(leaders topology.Coordinators, wanted map[int32][]int32) broker.Requests {
	requests := make(broker.Requests)
	for leader, partitions := range wanted {
		req := newFetch(0)
		req.MaxBytes = min(req.MaxBytes, passBytes/int32(len(wanted)))
		if q, limited := t.quotas[leader]; limited {
			req.MaxBytes = min(req.MaxBytes, q.allowance)
		}
		for _, n := range partitions {
			addPartition(req, lag.TopicPartition{Topic: kafka.TransactionStateTopic, Partition: n}, leaders[n].Epoch, t.next[n], tailFetchBytes)
		}
		requests.Add(leader, req)
	}
	return requests
}

// apply decodes a leader's response, and returns the partitions that have more to read. A throttled response
// has no partitions and no error.
func (t *Tail) apply(r *reading, c broker.Caller, resp *kmsg.FetchResponse, leader int32) (behind []int32) {
	if resp.ErrorCode != 0 {
		t.reportCode(c, lag.BrokerResource(leader), lag.APITransactionLog, resp.ErrorCode)
		return nil
	}
	for _, topic := range resp.Topics {
		for _, result := range topic.Partitions {
			n := result.Partition
			r.codes[n] = result.ErrorCode
			t.decode(r, c, &result)
			if result.ErrorCode != 0 || !t.hasPosition(n) {
				continue
			}
			r.backlog[n] = max(result.HighWatermark-t.next[n], 0)
			if r.backlog[n] > 0 {
				behind = append(behind, n)
			}
		}
	}
	return behind
}

// atEnd reports whether a partition was read to its end.
func (r *reading) atEnd(partition int32) bool {
	left, served := r.backlog[partition]
	return served && left == 0
}

// reportBacklog counts an error for each partition that a limit has kept from being read to its end. Any other
// cause has been counted already.
func (t *Tail) reportBacklog(r *reading, c broker.Caller, leaders topology.Coordinators) {
	for n, term := range leaders {
		if r.atEnd(int32(n)) || r.codes[int32(n)] != 0 {
			continue
		}
		m := lag.Miss{Resource: stateTopic, API: lag.APITransactionLog}
		if _, limited := t.quotas[int32(term.Leader)]; limited {
			m.Kind = lag.MissThrottled
			m.Detail = "broker " + strconv.Itoa(int(term.Leader)) + " throttles Fetch; raise the consumer_byte_rate of this client's quota"
			c.Report(m)
		} else if r.backlog[int32(n)] > 0 {
			m.Kind = lag.MissDeadline
			m.Detail = "the transaction log has more records than one sweep reads; if that lasts, lower sweep.interval"
			c.Report(m)
		}
	}
}
