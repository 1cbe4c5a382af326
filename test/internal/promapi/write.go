package promapi

import (
	"bytes"
	"io"
	"maps"
	"math"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/klauspost/compress/snappy"
	dto "github.com/prometheus/client_model/go"
	"google.golang.org/protobuf/encoding/protowire"
)

// A Series has one value per scrape, or NaN for none. Its labels include __name__.
type Series struct {
	Labels map[string]string
	Values []float64
	// Histograms replaces Values in the series of a native histogram. It has nil for no sample.
	Histograms []*dto.Histogram
}

// staleMarker is the NaN with which Prometheus ends a series.
const staleMarker uint64 = 0x7ff0000000000002

// The field numbers of the remote write protocol.
const (
	requestSeries               = 1
	seriesLabels, seriesSamples = 1, 2
	seriesHistograms            = 4
	labelName, labelValue       = 1, 2
	sampleValue, sampleTime     = 1, 2
)

// Write stores up to an hour of scrapes in a Prometheus that has --web.enable-remote-write-receiver.
// Unlike promtool's backfill, it ends a series where a scrape lacks it, as Prometheus does.
func Write(t testing.TB, address string, start time.Time, interval time.Duration, all []Series) {
	t.Helper()
	var request []byte
	for _, s := range all {
		request = appendField(request, requestSeries, s.encode(start, interval))
	}
	resp, err := http.Post("http://"+address+"/api/v1/write", "application/x-protobuf", bytes.NewReader(snappy.Encode(nil, request)))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusNoContent {
		reason, _ := io.ReadAll(resp.Body) // the status is enough to fail
		t.Fatalf("write series: %s: %s", resp.Status, reason)
	}
}

func (s Series) encode(start time.Time, interval time.Duration) (message []byte) {
	for _, name := range slices.Sorted(maps.Keys(s.Labels)) {
		label := appendField(nil, labelName, []byte(name))
		message = appendField(message, seriesLabels, appendField(label, labelValue, []byte(s.Labels[name])))
	}
	for i, value := range s.Values {
		at := start.Add(time.Duration(i) * interval)
		switch {
		case !math.IsNaN(value):
			message = appendSample(message, at, math.Float64bits(value))
		case i > 0 && !math.IsNaN(s.Values[i-1]):
			message = appendSample(message, at, staleMarker)
		}
	}
	for i, h := range s.Histograms {
		if h != nil {
			message = appendField(message, seriesHistograms, encodeHistogram(h, start.Add(time.Duration(i)*interval)))
		}
	}
	return message
}

func appendSample(series []byte, at time.Time, bits uint64) []byte {
	sample := appendVarint(appendFloat(nil, sampleValue, bits), sampleTime, uint64(at.UnixMilli()))
	return appendField(series, seriesSamples, sample)
}

func appendFloat(message []byte, field protowire.Number, bits uint64) []byte {
	return protowire.AppendFixed64(protowire.AppendTag(message, field, protowire.Fixed64Type), bits)
}

func appendVarint(message []byte, field protowire.Number, value uint64) []byte {
	return protowire.AppendVarint(protowire.AppendTag(message, field, protowire.VarintType), value)
}

func appendField(message []byte, field protowire.Number, content []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(message, field, protowire.BytesType), content)
}
