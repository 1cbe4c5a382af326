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
	"github.com/lso-exporter/lso-exporter/judge/forecast"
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
	searches := r.searchesOf(topo, waits, now)
	r.readProperties(ctx, round, now)
	if len(searches) > 0 {
		r.readStamps(ctx, round, topo, searches)
	}
	if len(r.retention) == 0 {
		return nil
	}
	result := make(map[string]lag.Retention, len(r.retention))
	for name, t := range r.retention {
		t.Offsets = r.offsets
		result[name] = t.Retention
	}
	return result
}

// searchesOf sorts waits into searches, by the partitions of the topology. It marks their
// topics as used.
func (r *Reader) searchesOf(topo *topology.Topology, waits []forecast.Wait, now time.Time) []search {
	if len(waits) == 0 {
		r.searches = nil
		return nil
	}
	if len(r.searches) != len(topo.Partitions) {
		r.searches = make([]search, len(topo.Partitions))
	}
	searches := r.searches
	for i := range searches {
		searches[i] = search{Search: forecast.Search{Waits: searches[i].Waits[:0]}}
	}
	var topic *topology.Topic
	var t *retention
	for _, w := range waits {
		if topic == nil || topic.Name != w.Topic { // a group's waits on a topic are adjacent
			topic = topo.Topic(w.Topic)
			if topic == nil {
				continue
			}
			t = r.retention[w.Topic]
			if t == nil || t.id != topic.ID {
				t = &retention{id: topic.ID}
				r.retention[w.Topic] = t
			}
			t.used = now
		}
		if i, ok := topo.IndexIn(topic, w.Partition); ok {
			searches[i].topic, searches[i].Waits = t, append(searches[i].Waits, w)
		}
	}
	return searches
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
		req := kafka.DescribeConfigs(kmsg.ConfigResourceTypeTopic, part, policyProperty, timeProperty, bytesProperty,
			tombstonesProperty, compactionLagProperty, remoteStorageProperty, redpandaStorageProperty)
		id := round.Any()
		if now.Sub(r.offsetsSent) >= offsetsAge {
			r.offsetsSent = now
			req.Resources = append(req.Resources, kafka.DescribeConfigs(kmsg.ConfigResourceTypeBroker, []string{strconv.Itoa(int(id))}, offsetsProperty).Resources...)
		}
		broker.Send(ctx, round.Caller(broker.Lookup, broker.Groups), id, req, func(resp *kmsg.DescribeConfigsResponse, _ broker.Origin) {
			for _, resource := range resp.Resources {
				if resource.ResourceType == kmsg.ConfigResourceTypeBroker {
					r.offsets = offsetRetention(resource)
				} else if t := r.retention[resource.ResourceName]; t != nil {
					t.apply(resource, now)
				}
			}
		})
	}
}

// readStamps continues the searches and stores their results.
func (r *Reader) readStamps(ctx context.Context, round *broker.Round, topo *topology.Topology, searches []search) {
	var active []int
	for i := range searches {
		s, t, p := &searches[i], searches[i].topic, &topo.Partitions[i]
		if t == nil {
			continue
		}
		limit, limited := t.Time.Get()
		s.Retention, s.Stamps = limit, t.Stamps[p.Number]
		if t.Read && t.Deletes && limited && p.LogStart.OK() && p.HighWatermark.OK() {
			s.Trim(p.LogStart.Offset, p.HighWatermark.Offset)
			active = append(active, i)
		}
	}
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
	for _, topic := range topo.Topics {
		storeStamps(searches[topic.First:topic.End], topo.Partitions[topic.First:topic.End])
	}
}

// storeStamps keeps the results of one topic's searches. Views share the old map of stamps, so any
// change needs a new one.
func storeStamps(searches []search, partitions []lag.Partition) {
	var topic *retention
	searched, changed := 0, false
	for i, s := range searches {
		if s.topic != nil {
			topic = s.topic
			searched++
			before, stored := topic.Stamps[partitions[i].Number]
			changed = changed || !stored || !slices.Equal(s.Stamps, before)
		}
	}
	if topic == nil || !changed && searched == len(topic.Stamps) {
		return
	}
	topic.Stamps = make(map[int32][]lag.Stamp, searched)
	for i, s := range searches {
		if s.topic != nil {
			topic.Stamps[partitions[i].Number] = s.Stamps
		}
	}
}
