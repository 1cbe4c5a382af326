package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/recovery/backup"
	"github.com/lso-exporter/lso-exporter/internal/recovery/logread"
	"github.com/lso-exporter/lso-exporter/internal/recovery/produce"
)

// selection returns the transactions that the request selects.
func (req Request) selection(clusterID string) ([]*saved, error) {
	var all []*saved
	partition, restricted := req.SourcePartition.Get()
	for _, t := range req.Transactions {
		switch {
		case req.SourceTopic != "" && t.Topic != req.SourceTopic, restricted && t.Partition != partition:
			continue
		case t.ClusterID != clusterID && req.Topic == "":
			return nil, fmt.Errorf("the backup is from cluster %q, but this is %q: check the bootstrap servers, or name the destination with --topic", t.ClusterID, clusterID)
		case req.Topic != "" && len(all) > 0 && all[0].SourceTopic != t.Topic:
			return nil, errors.New("the backup has several topics: select the one for --topic with --source-topic")
		}
		all = append(all, &saved{backup: t, Item: &Item{
			SourceTopic: t.Topic, Topic: cmp.Or(req.Topic, t.Topic), Partition: t.Partition, ProducerID: t.ProducerID, StartOffset: t.StartOffset, Boundary: t.Boundary,
		}})
	}
	if len(all) == 0 {
		return nil, errors.New("the backup has no transaction in --source-topic and --source-partition: run without them to list its content")
	}
	return all, nil
}

// newDestination returns a destination without records. An internal topic is never read.
func newDestination(ctx context.Context, cluster *logread.Cluster, tp logread.TopicPartition) (*destination, error) {
	d := &destination{
		digest: partitionDigest(cluster.ID, cluster.TopicID(tp.Topic), tp), lastGap: -1, budget: logread.Unlimited(),
		abortedRuns: make(map[int64]bool), ownRuns: make(map[int64]bool),
		open: make(map[int64]*openTransaction), writers: make(map[int64]bool), lastCopy: make(map[int64]int64), keys: make(map[fingerprint]int32),
		equal: equalRecords{suspected: make(map[int32]int32), only: make(map[int64]map[int32]int32)},
	}
	if internal(tp.Topic) {
		return d, nil
	}
	var err error
	d.config, err = cluster.TopicConfig(ctx, tp)
	if err == nil {
		d.Partition, err = cluster.Partition(ctx, tp)
	}
	return d, err
}

// load indexes the records of a saved transaction, also those that are not selected: an
// earlier run can have copied them. It returns the timestamp of the last.
func (d *destination) load(ctx context.Context, source logread.Source, w *produce.Writer, s *saved, req Request) (lastMs int64, err error) {
	const reportEvery = 1024 // records
	from, _ := req.From.Get()
	to, limited := req.To.Get()
	nowMs := time.Now().UnixMilli()
	for r, err := range s.backup.Records {
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return 0, err
		}
		if len(s.records)%reportEvery == 0 {
			source.Report("reading the saved records of %s at offset %d", s.backup.TopicPartition(), r.Offset)
		}
		s.records = append(s.records, &record{
			of: s, offset: r.Offset, lineStart: r.Line.Start, lineLength: uint32(r.Line.Length),
			content: contentFingerprint(r.Record, d.config), key: d.addKey(r.Key),
			epoch: r.ProducerEpoch, outcome: outcomeOf(r.Outcome), selected: r.Offset >= from && (!limited || r.Offset <= to),
			flaw: d.flawOf(w, r, nowMs),
		})
		lastMs = r.TimestampMs
	}
	d.saved = append(d.saved, s)
	d.records = append(d.records, s.records...)
	return lastMs, nil
}

func (d *destination) addKey(key []byte) int32 {
	index, known := d.keyOf(key)
	if known || !d.config.Compacted {
		return index
	}
	index = int32(len(d.newest))
	d.keys[keyFingerprint(key)] = index
	d.newest = append(d.newest, noValue)
	return index
}

func (d *destination) flawOf(w *produce.Writer, r backup.Record, nowMs int64) flaw {
	const noTimestamp = -1
	switch {
	case d.Partition == nil, w == nil: // nothing is written
	case d.config.Compacted && r.Key == nil:
		return keyless
	case !w.Fits(r.Record, r.Codec, d.config.MaxBatchBytes):
		return tooLarge
	case d.config.LogAppendTime || r.TimestampMs == noTimestamp:
	case nowMs-r.TimestampMs > d.config.MaxPastMs:
		return tooOld
	case r.TimestampMs-nowMs > d.config.MaxFutureMs:
		return tooNew
	case d.config.RetentionMs >= 0 && nowMs-r.TimestampMs > d.config.RetentionMs:
		return expired
	}
	return flawless
}

// start prepares the first read, once all transactions are loaded and their origin is checked.
func (d *destination) start() {
	slices.SortStableFunc(d.records, func(a, b *record) int { return cmp.Compare(a.offset, b.offset) })
	d.todo = slices.Clone(d.records)
	d.source = d.saved[0].source
	d.local = !slices.ContainsFunc(d.saved, func(s *saved) bool { return !s.local })
	if d.local && len(d.records) > 0 {
		d.next = d.records[0].offset
	}
}
