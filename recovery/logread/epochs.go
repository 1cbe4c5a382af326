package logread

import (
	"context"
	"errors"
	"maps"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector"
)

// EpochEnd is the offset after a leader epoch's last record, or the reason why it is unknown.
type EpochEnd struct {
	Offset int64
	// Epoch is the requested epoch, or the last one before it that the leader's log has.
	Epoch int32
	Err   error
}

// EpochEnds returns where a leader epoch of each partition ends in the current leader's log. It sends
// one request per leader, and needs only the Describe ACL. The offset is -1 if the leader has no
// record of the epoch.
func (c *Cluster) EpochEnds(ctx context.Context, epochs map[TopicPartition]int32) map[TopicPartition]EpochEnd {
	found := make(map[TopicPartition]EpochEnd)
	byLeader := make(map[int32][]TopicPartition)
	for tp := range epochs {
		leader, err := c.Leader(tp)
		found[tp] = EpochEnd{Err: err}
		if err == nil {
			byLeader[leader] = append(byLeader[leader], tp)
		}
	}
	for leader, partitions := range byLeader {
		resp, err := Request[*kmsg.OffsetForLeaderEpochResponse](ctx, c.Source, leader, c.epochRequest(partitions, epochs))
		for _, tp := range partitions {
			found[tp] = epochEndOf(tp, resp, err)
		}
	}
	return found
}

// LastElections returns where the current leader epoch of each partition begins, at the cost of
// EpochEnds. Losing a marker takes a leader election, so only a transaction that starts before that
// offset can have lost one.
func (c *Cluster) LastElections(ctx context.Context, partitions []TopicPartition) map[TopicPartition]EpochEnd {
	found := make(map[TopicPartition]EpochEnd)
	previous := make(map[TopicPartition]int32)
	for _, tp := range partitions {
		l, err := c.leadership(tp)
		found[tp] = EpochEnd{Err: err}
		if err == nil && l.epoch > 0 {
			previous[tp] = l.epoch - 1
		}
	}
	maps.Copy(found, c.EpochEnds(ctx, previous))
	return found
}

// EpochStart returns the offset at which a leader epoch began, or -1 if the leader does not say. The
// leader forgets the epochs of deleted records, so the log start offset means "there or earlier".
func (p *Partition) EpochStart(ctx context.Context, epoch int32) (int64, error) {
	end := p.EpochBefore(ctx, epoch)
	return end.Offset, end.Err
}

// EpochBefore is like EpochStart, and also names the epoch that ended at that offset.
func (p *Partition) EpochBefore(ctx context.Context, epoch int32) (end EpochEnd) {
	if epoch == 0 {
		return end
	}
	err := p.cluster.Retry(ctx, func() error {
		end = p.cluster.EpochEnds(ctx, map[TopicPartition]int32{p.TopicPartition: epoch - 1})[p.TopicPartition]
		if errors.Is(end.Err, collector.ErrAPIMissing) {
			end = EpochEnd{Offset: -1}
		}
		return end.Err
	})
	end.Err = err
	return end
}

func (c *Cluster) epochRequest(partitions []TopicPartition, epochs map[TopicPartition]int32) *kmsg.OffsetForLeaderEpochRequest {
	byTopic := make(map[string][]kmsg.OffsetForLeaderEpochRequestTopicPartition)
	for _, tp := range partitions {
		l, _ := c.leadership(tp) // the caller has found its leader
		byTopic[tp.Topic] = append(byTopic[tp.Topic], kmsg.OffsetForLeaderEpochRequestTopicPartition{
			Partition: tp.Number, CurrentLeaderEpoch: l.epoch, LeaderEpoch: epochs[tp],
		})
	}
	const consumer = -1
	req := &kmsg.OffsetForLeaderEpochRequest{Version: 4, ReplicaID: consumer}
	for topic, list := range byTopic {
		req.Topics = append(req.Topics, kmsg.OffsetForLeaderEpochRequestTopic{Topic: topic, Partitions: list})
	}
	return req
}

func epochEndOf(tp TopicPartition, resp *kmsg.OffsetForLeaderEpochResponse, failure error) EpochEnd {
	if failure != nil {
		return EpochEnd{Err: readError(tp, failure)}
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if t.Topic == tp.Topic && p.Partition == tp.Number {
				return EpochEnd{p.EndOffset, p.LeaderEpoch, readError(tp, kerr.ErrorForCode(p.ErrorCode))}
			}
		}
	}
	return EpochEnd{Err: readError(tp, errMalformed)}
}
