package produce

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

var errMalformed = errors.New("the response does not match the request")

// Connect opens the connection to a partition's leader. That can take seconds while a bootstrap
// broker is down, which must not pass between the last check of a marker and WriteMarker.
func (w *Writer) Connect(ctx context.Context, tp logread.TopicPartition) error {
	return w.cluster.Retry(ctx, func() error {
		leader, err := w.cluster.Leader(tp)
		if err != nil {
			return err
		}
		onlyBrokers := &kmsg.MetadataRequest{Version: metadataVersion, Topics: []kmsg.MetadataRequestTopic{}}
		_, err = logread.Request[*kmsg.MetadataResponse](ctx, w.source, leader, onlyBrokers)
		return err
	})
}

// WriteMarker ends a producer's open transaction in one partition. It sends the request once, because
// a retry could arrive long after the caller's checks. After an error, the marker may still have been written.
//
// It uses the epochs that the partition already has. A higher producer epoch could end the producer's
// next transaction, and a higher coordinator epoch would fence the real coordinator.
func (w *Writer) WriteMarker(ctx context.Context, tp logread.TopicPartition, p logread.Producer, marker logread.Marker) error {
	leader, err := w.cluster.Leader(tp)
	if err != nil {
		return err
	}
	req := &kmsg.WriteTxnMarkersRequest{Version: writeMarkersVersion, Markers: []kmsg.WriteTxnMarkersRequestMarker{{
		ProducerID:       p.ProducerID,
		ProducerEpoch:    int16(p.ProducerEpoch),
		CoordinatorEpoch: max(0, p.CoordinatorEpoch),
		Committed:        marker == logread.Commit,
		Topics:           []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: tp.Topic, Partitions: []int32{tp.Number}}},
	}}}
	resp, err := logread.Request[*kmsg.WriteTxnMarkersResponse](ctx, w.source, leader, req)
	if err != nil {
		return err
	}
	if len(resp.Markers) != 1 || len(resp.Markers[0].Topics) != 1 || len(resp.Markers[0].Topics[0].Partitions) != 1 {
		return errMalformed
	}
	return kerr.ErrorForCode(resp.Markers[0].Topics[0].Partitions[0].ErrorCode)
}
