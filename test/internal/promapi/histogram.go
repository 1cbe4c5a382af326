package promapi

import (
	"math"
	"time"

	dto "github.com/prometheus/client_model/go"
	"google.golang.org/protobuf/encoding/protowire"
)

// The field numbers of a native histogram in the remote write protocol.
const (
	histogramCount, histogramSum, histogramSchema  = 1, 3, 4
	histogramZeroThreshold, histogramZeroCount     = 5, 6
	histogramSpans, histogramDeltas, histogramTime = 11, 12, 15
	spanOffset, spanLength                         = 1, 2
)

// encodeHistogram encodes the native buckets of a histogram that has no negative observations.
func encodeHistogram(h *dto.Histogram, at time.Time) (message []byte) {
	message = appendVarint(message, histogramCount, h.GetSampleCount())
	message = appendFloat(message, histogramSum, math.Float64bits(h.GetSampleSum()))
	message = appendVarint(message, histogramSchema, protowire.EncodeZigZag(int64(h.GetSchema())))
	message = appendFloat(message, histogramZeroThreshold, math.Float64bits(h.GetZeroThreshold()))
	message = appendVarint(message, histogramZeroCount, h.GetZeroCount())
	for _, span := range h.PositiveSpan {
		offset := appendVarint(nil, spanOffset, protowire.EncodeZigZag(int64(span.GetOffset())))
		message = appendField(message, histogramSpans, appendVarint(offset, spanLength, uint64(span.GetLength())))
	}
	for _, delta := range h.PositiveDelta {
		message = appendVarint(message, histogramDeltas, protowire.EncodeZigZag(delta))
	}
	return appendVarint(message, histogramTime, uint64(at.UnixMilli()))
}
