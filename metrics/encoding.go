package metrics

import (
	"bytes"
	"encoding/binary"
	"math"
	"strconv"
	"strings"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// encoding is an exposition format that this package writes directly. Building a
// dto.Metric for each sample would cost more than the sweep. A property test holds
// the output equal to client_golang's.
type encoding int

const (
	plainText encoding = iota
	openMetrics
	protobuf
)

// encodingOf returns the encoding of a negotiated format, if there is one.
func encodingOf(format expfmt.Format) (encoding, bool) {
	switch format.FormatType() {
	case expfmt.TypeTextPlain:
		return plainText, true
	case expfmt.TypeOpenMetrics:
		return openMetrics, !strings.Contains(string(format), "version=2")
	case expfmt.TypeProtoDelim:
		return protobuf, true
	}
	return 0, false
}

// label is a label pair with its text form, name="value".
type label struct {
	name, value string
	text        []byte
}

var labelEscaper = strings.NewReplacer(`\`, `\\`, "\n", `\n`, `"`, `\"`)

func newLabel(name, value string) *label {
	l := &label{name: name, text: make([]byte, 0, len(name)+len(`=""`)+len(value))}
	l.set(value)
	return l
}

// set replaces the value, and reuses the memory of the text.
func (l *label) set(value string) {
	l.value = value
	l.text = append(l.text[:0], l.name...)
	l.text = append(l.text, `="`...)
	l.text = append(l.text, labelEscaper.Replace(value)...)
	l.text = append(l.text, '"')
}

// family returns the metric's family without samples.
func (s *source) family() *dto.MetricFamily {
	kind := dto.MetricType_GAUGE
	if s.Type == Counter {
		kind = dto.MetricType_COUNTER
	}
	return &dto.MetricFamily{Name: new(s.Name), Help: new(s.Help()), Type: &kind}
}

// sample returns one sample in client_golang's form.
func (s *source) sample(labels []*label, value float64) *dto.Metric {
	m := &dto.Metric{Gauge: &dto.Gauge{Value: &value}}
	if s.Type == Counter {
		m = &dto.Metric{Counter: &dto.Counter{Value: &value}}
	}
	for _, l := range labels {
		m.Label = append(m.Label, &dto.LabelPair{Name: &l.name, Value: new(l.value)})
	}
	return m
}

// header returns what precedes the samples of a family. Only protobuf needs their
// size in bytes.
func (e encoding) header(s *source, size int) []byte {
	family := s.family()
	if e == protobuf {
		fields, err := proto.Marshal(family)
		must(err)
		return append(binary.AppendUvarint(nil, uint64(len(fields)+size)), fields...)
	}
	format := expfmt.TypeTextPlain
	if e == openMetrics {
		format = expfmt.TypeOpenMetrics
	}
	// expfmt refuses a family without samples, so one is added and cut off.
	var b bytes.Buffer
	family.Metric = []*dto.Metric{s.sample(nil, 0)}
	must(expfmt.NewEncoder(&b, expfmt.NewFormat(format)).Encode(family))
	return b.Bytes()[:bytes.LastIndex(b.Bytes(), []byte(s.Name))]
}

// appendSample appends one encoded sample.
func (e encoding) appendSample(b []byte, s *source, labels []*label, value float64) []byte {
	if e == protobuf {
		return appendMessage(b, s.Type, labels, value)
	}
	b = append(b, s.Name...)
	separator := byte('{')
	for _, l := range labels {
		b, separator = append(append(b, separator), l.text...), ','
	}
	if len(labels) > 0 {
		b = append(b, '}')
	}
	b = append(b, ' ')
	// From a million on, the format has an exponent.
	if whole := int64(value); float64(whole) != value || math.Abs(value) >= 1e6 {
		b = strconv.AppendFloat(b, value, 'g', -1, 64)
	} else {
		b = strconv.AppendInt(b, whole, 10)
		if e == openMetrics {
			b = append(b, ".0"...)
		}
	}
	return append(b, '\n')
}

// Field numbers of metrics.proto.
const (
	familyMetric                            = 4
	metricLabel, metricGauge, metricCounter = 1, 2, 3
	pairName, pairValue                     = 1, 2
	sampleValue                             = 1
)

// appendMessage appends a sample as one element of MetricFamily.metric. Prometheus asks for this
// format if native histograms are on. test/bench/README.md has the cost of leaving it to promhttp.
func appendMessage(b []byte, t Type, labels []*label, value float64) []byte {
	const valueSize = 1 + 8
	fieldSize := func(content int) int { return 1 + protowire.SizeBytes(content) }
	pairSize := func(l *label) int { return fieldSize(len(l.name)) + fieldSize(len(l.value)) }
	begin := func(field protowire.Number, size int) []byte {
		return protowire.AppendVarint(protowire.AppendTag(b, field, protowire.BytesType), uint64(size))
	}
	size := fieldSize(valueSize)
	for _, l := range labels {
		size += fieldSize(pairSize(l))
	}
	b = begin(familyMetric, size)
	for _, l := range labels {
		b = begin(metricLabel, pairSize(l))
		b = append(begin(pairName, len(l.name)), l.name...)
		b = append(begin(pairValue, len(l.value)), l.value...)
	}
	if t == Counter {
		b = begin(metricCounter, valueSize)
	} else {
		b = begin(metricGauge, valueSize)
	}
	return protowire.AppendFixed64(protowire.AppendTag(b, sampleValue, protowire.Fixed64Type), math.Float64bits(value))
}

// must panics on the error of an operation in memory, which is a bug.
func must(err error) {
	if err != nil {
		panic("metrics: " + err.Error())
	}
}
