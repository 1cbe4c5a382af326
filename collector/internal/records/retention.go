package records

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/internal/forecast"
	"github.com/lso-exporter/lso-exporter/lag"
)

// ReadRetention returns the retention of the topics on which groups wait, with the
// timestamps of their next records. It sends nothing while no group is behind.
func (r *Reader) ReadRetention(ctx context.Context, round *broker.Round, topo *topology.Topology, waits []forecast.Wait) map[string]lag.Retention {
	now := round.Now()
	maps.DeleteFunc(r.retention, func(_ string, t *retention) bool { return now.Sub(t.used) > tieringAge })
	if r.retention == nil {
		r.retention = make(map[string]*retention)
	}
	searches := make(map[int]*forecast.Search)
	for _, w := range waits {
		i, ok := topo.Index(w.Topic, w.Partition)
		if !ok {
			continue
		}
		if searches[i] == nil {
			searches[i] = &forecast.Search{}
			if id, t := topo.TopicAt(i).ID, r.retention[w.Topic]; t == nil || t.id != id {
				r.retention[w.Topic] = &retention{id: id}
			}
			r.retention[w.Topic].used = now
		}
		searches[i].Waits = append(searches[i].Waits, w)
	}
	r.readProperties(ctx, round, now)
	r.readStamps(ctx, round, topo, searches)
	if len(r.retention) == 0 {
		return nil
	}
	result := make(map[string]lag.Retention, len(r.retention))
	for name, t := range r.retention {
		result[name] = t.Retention
	}
	return result
}

// readProperties reads the topics in use together, once one of them is due.
func (r *Reader) readProperties(ctx context.Context, round *broker.Round, now time.Time) {
	var names []string
	due := false
	for name, t := range r.retention {
		if now.Sub(t.read) > tieringAge {
			t.Read = false
		}
		if t.used.Equal(now) && (!t.Denied || t.due(now)) {
			names, due = append(names, name), due || t.due(now)
		}
	}
	if !due {
		return
	}
	slices.Sort(names)
	for part := range slices.Chunk(names, kafka.MaxConfigs) {
		for _, name := range part {
			r.retention[name].sent = now
		}
		req := kafka.DescribeConfigs(kmsg.ConfigResourceTypeTopic, part, policyProperty, timeProperty, bytesProperty, remoteStorageProperty)
		broker.Send(ctx, round.Caller(broker.Lookup, broker.Groups), round.Any(), req, func(resp *kmsg.DescribeConfigsResponse, _ broker.Origin) {
			for _, resource := range resp.Resources {
				if t := r.retention[resource.ResourceName]; t != nil {
					t.apply(resource, now)
				}
			}
		})
	}
}

// readStamps continues the searches and stores their results. Views share the old maps of
// stamps, so it builds new ones.
func (r *Reader) readStamps(ctx context.Context, round *broker.Round, topo *topology.Topology, searches map[int]*forecast.Search) {
	var active []int
	for i, s := range searches {
		t, p := r.retention[topo.TopicAt(i).Name], &topo.Partitions[i]
		limit, limited := t.Time.Get()
		s.Retention, s.Stamps = limit, t.Stamps[p.Number]
		if t.Read && t.Deletes && limited && p.LogStart.OK() && p.HighWatermark.OK() {
			s.Trim(p.LogStart.Offset, p.HighWatermark.Offset)
			active = append(active, i)
		}
	}
	slices.Sort(active)
	open := make(map[int]time.Time)
	for pass := 0; pass < maxPasses && len(active) > 0 && (pass == 0 || round.Unhurried()); pass++ {
		next, perLeader, now := make(map[int]time.Time), make(map[lag.BrokerID]int), round.Now()
		active = slices.DeleteFunc(active, func(i int) bool {
			timestamp, wanted := searches[i].Next(now)
			if _, failed := open[i]; !wanted || failed || perLeader[topo.Partitions[i].Leader] == maxTimestamps {
				return true
			}
			perLeader[topo.Partitions[i].Leader]++
			next[i] = timestamp
			return false
		})
		r.lookUp(ctx, round, topo, active, open, func(i int) time.Time { return next[i] },
			func(i int, d lag.Dating) { searches[i].Add(d, topo.Partitions[i].HighWatermark.Offset) })
	}
	replaced := make(map[*retention]bool)
	for i, s := range searches {
		t := r.retention[topo.TopicAt(i).Name]
		if !replaced[t] {
			replaced[t], t.Stamps = true, make(map[int32][]lag.Stamp, len(t.Stamps))
		}
		t.Stamps[topo.Partitions[i].Number] = s.Stamps
	}
}
