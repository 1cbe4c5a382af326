package shard

import (
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/record"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Write appends records and replays them. done receives the client-facing
// result when replication succeeds or fails.
func (s *Shard) Write(b group.Batch, done func(error)) {
	s.append(b, func(base kafka.Offset) { s.takeBatch(b, base) }, done)
}

// Persist appends a classic group's record and the records that precede it. The
// group's members are already in memory.
func (s *Shard) Persist(records []group.Record, done func(error)) {
	s.append(s.Plain(records...), func(base kafka.Offset) { s.end = base + kafka.Offset(len(records)) }, done)
}

// Plain returns a batch outside of any transaction.
func (s *Shard) Plain(records ...group.Record) group.Batch {
	return group.Batch{
		Producer: kafka.Producer{ID: kafka.NoProducerID, Epoch: kafka.NoProducerEpoch},
		Records:  records,
		Timeout:  s.Config.OffsetCommitTimeout,
	}
}

// append appends a batch and applies it before responding, even if the log
// completes the append immediately.
func (s *Shard) append(b group.Batch, apply func(base kafka.Offset), done func(error)) {
	applied := false
	var early func()
	base, err := s.Env.Log.Append(s.Partition, b, func(err error) {
		response := func() {
			done(CoordinatorError(err))
			s.wake()
		}
		if applied {
			response()
		} else {
			early = response
		}
	})
	if err != nil {
		done(CoordinatorError(err))
		return
	}
	apply(base)
	applied = true
	if early != nil {
		early()
	}
}

// Mark appends a transaction marker and completes the producer's earlier
// pending commits.
func (s *Shard) Mark(m group.Marker, done func(error)) {
	s.Env.Log.AppendMarker(s.Partition, m, func(at kafka.Offset, err error) {
		// An appended marker takes effect even if its replication was not awaited.
		// A newer shard has already read it from the log.
		if at != kafka.NoOffset && s.Owned() {
			s.end = max(s.end, at+1)
			s.Offsets.ReplayMarker(m.Producer.ID, m.Commit, at)
		}
		done(err)
		s.wake()
	})
}

// Changes are records that are written together.
type Changes struct {
	Records []group.Record
	// Written, if not nil, is called when the records are appended, without
	// waiting for replication.
	Written func()
}

// WriteChanges writes the collected records. If there are none, it waits until
// earlier writes are replicated, because the response depends on them.
func (s *Shard) WriteChanges(w Changes, done func(error)) {
	if len(w.Records) == 0 {
		s.WhenReplicated(done)
		return
	}
	b := s.Plain(w.Records...)
	s.append(b, func(base kafka.Offset) {
		s.takeBatch(b, base)
		if w.Written != nil {
			w.Written()
		}
	}, done)
}

// Bury writes tombstones, if there are any.
func (s *Shard) Bury(tombstones []group.Record, done func(error)) {
	if len(tombstones) == 0 {
		done(nil)
		return
	}
	s.Write(s.Plain(tombstones...), done)
}

// Funeral returns the tombstones for a group and all its committed offsets.
func (s *Shard) Funeral(id string, g Group) []group.Record {
	var tombstones []group.Record
	for _, tp := range s.Offsets.Present(id) {
		tombstones = append(tombstones, group.Record{Key: record.OffsetKey(id, tp)})
	}
	return append(tombstones, g.Tombstones()...)
}

// CoordinatorError translates a log error into the error for the client.
func CoordinatorError(err error) error {
	switch err {
	case kafka.ErrUnknownTopicOrPartition, kafka.ErrNotEnoughReplicas, kafka.ErrRequestTimedOut:
		return kafka.ErrCoordinatorNotAvailable
	case kafka.ErrNotLeaderOrFollower, kafka.ErrKafkaStorageError:
		return kafka.ErrNotCoordinator
	case kafka.ErrMessageTooLarge, kafka.ErrRecordListTooLarge:
		return kafka.ErrUnknownServerError
	}
	return err
}
