package fault

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/simbroker/wire"
)

// document is the JSON form of a fault. Kind determines which other fields apply.
type document struct {
	Kind            string         `json:"fault"`
	Broker          kafka.BrokerID `json:"broker,omitempty"`
	Topic           string         `json:"topic,omitempty"`
	Partitions      []int32        `json:"partitions,omitempty"`
	APIs            []string       `json:"apis,omitempty"`
	Delay           duration       `json:"delay,omitempty"`
	Error           string         `json:"error,omitempty"`
	Times           int            `json:"times,omitempty"`
	Unaware         duration       `json:"unaware,omitempty"`
	Loading         duration       `json:"loading,omitempty"`
	TransactionalID string         `json:"transactional_id,omitempty"`
	Bytes           int            `json:"bytes,omitempty"`
	Every           duration       `json:"every,omitempty"`
	By              duration       `json:"by,omitempty"`
}

// duration is encoded in Go's notation, such as 1m30s or -5m.
type duration time.Duration

// UnmarshalText implements encoding.TextUnmarshaler.
func (d *duration) UnmarshalText(text []byte) error {
	parsed, err := time.ParseDuration(string(text))
	*d = duration(parsed)
	return err
}

// MarshalText implements encoding.TextMarshaler.
func (d duration) MarshalText() ([]byte, error) { return []byte(time.Duration(d).String()), nil }

// kindSpec holds the JSON fields and the constructor of one kind of fault.
type kindSpec struct {
	fields []string
	build  func(document) (Fault, error)
}

var kinds = map[string]kindSpec{
	"hold_markers": {[]string{"topic", "partitions"}, func(d document) (Fault, error) {
		return HoldMarkers{d.Topic, d.Partitions}, nil
	}},
	"drop_markers": {[]string{"topic", "partitions"}, func(d document) (Fault, error) {
		return DropMarkers{d.Topic, d.Partitions}, nil
	}},
	"hold_fetches": {[]string{"broker", "topic", "partitions"}, func(d document) (Fault, error) {
		return HoldFetches{d.Broker, d.Topic, d.Partitions}, nil
	}},
	"delay_requests": {[]string{"broker", "apis", "delay"}, func(d document) (Fault, error) {
		apis, err := parseAPIs(d.APIs)
		return DelayRequests{d.Broker, apis, time.Duration(d.Delay)}, err
	}},
	"fail_requests": {[]string{"broker", "apis", "error", "times"}, func(d document) (Fault, error) {
		apis, err := parseAPIs(d.APIs)
		return FailRequests{d.Broker, apis, kafka.Error(d.Error), d.Times}, err
	}},
	"delay_loading": {[]string{"broker", "topic", "partitions", "unaware", "loading"}, func(d document) (Fault, error) {
		return DelayLoading{d.Broker, d.Topic, d.Partitions, time.Duration(d.Unaware), time.Duration(d.Loading)}, nil
	}},
	"lose_requests": {[]string{"broker", "apis"}, func(d document) (Fault, error) {
		apis, err := parseAPIs(d.APIs)
		return LoseRequests{d.Broker, apis}, err
	}},
	"trickle_answers": {[]string{"broker", "apis", "bytes", "every"}, func(d document) (Fault, error) {
		apis, err := parseAPIs(d.APIs)
		return TrickleAnswers{d.Broker, apis, d.Bytes, time.Duration(d.Every)}, err
	}},
	"cut_answers": {[]string{"broker", "apis", "bytes", "times"}, func(d document) (Fault, error) {
		apis, err := parseAPIs(d.APIs)
		return CutAnswers{d.Broker, apis, d.Bytes, d.Times}, err
	}},
	"skew_clock": {[]string{"broker", "by"}, func(d document) (Fault, error) {
		return SkewClock{d.Broker, time.Duration(d.By)}, nil
	}},
	"cut_off": {[]string{"broker"}, func(d document) (Fault, error) { return CutOff{d.Broker}, nil }},
	"forget_transactional_id": {[]string{"transactional_id"}, func(d document) (Fault, error) {
		return ForgetTransactionalID{d.TransactionalID}, nil
	}},
}

// Parse decodes and validates a fault in JSON form.
func Parse(data []byte) (Fault, error) {
	var given map[string]json.RawMessage
	if err := json.Unmarshal(data, &given); err != nil || given == nil {
		return nil, fmt.Errorf(`not a JSON object; expected one such as {"fault": "hold_markers", "topic": "orders"}%s`, syntaxPosition(err))
	}
	var d document
	if err := d.set("fault", given["fault"]); err != nil {
		return nil, err
	}
	kind, ok := kinds[d.Kind]
	if !ok {
		return nil, fmt.Errorf("unknown kind %q; expected one of %s", d.Kind, strings.Join(slices.Sorted(maps.Keys(kinds)), ", "))
	}
	for _, field := range slices.Sorted(maps.Keys(given)) {
		if field != "fault" && !slices.Contains(kind.fields, field) {
			return nil, fmt.Errorf("%s has no field %s; valid fields: %s", d.Kind, field, strings.Join(kind.fields, ", "))
		}
		if err := d.set(field, given[field]); err != nil {
			return nil, err
		}
	}
	f, err := kind.build(d)
	if err == nil {
		err = Check(f)
	}
	return f, err
}

// syntaxPosition describes a JSON syntax error. It returns "" for any other error.
func syntaxPosition(err error) string {
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		return fmt.Sprintf(" (%v, at byte %d)", syntax, syntax.Offset)
	}
	return ""
}

// set decodes a value into the named field. A nil value leaves the field unchanged.
func (d *document) set(field string, value json.RawMessage) error {
	const text, number, period = "a string", "an integer", `a duration string such as "5s"`
	target := map[string]struct {
		value    any
		expected string
	}{
		"fault":            {&d.Kind, text},
		"broker":           {&d.Broker, "an integer broker ID"},
		"topic":            {&d.Topic, text},
		"partitions":       {&d.Partitions, "a list of integers, such as [0, 2]"},
		"apis":             {&d.APIs, `a list of names, such as ["Produce", "Fetch"]`},
		"delay":            {&d.Delay, period},
		"error":            {&d.Error, text},
		"times":            {&d.Times, number},
		"unaware":          {&d.Unaware, period},
		"loading":          {&d.Loading, period},
		"transactional_id": {&d.TransactionalID, text},
		"bytes":            {&d.Bytes, number},
		"every":            {&d.Every, period},
		"by":               {&d.By, `a duration string such as "5m" or "-5m"`},
	}[field]
	if value == nil {
		return nil
	}
	if err := json.Unmarshal(value, target.value); err != nil {
		return fmt.Errorf("field %s: invalid value %s; expected %s", field, value, target.expected)
	}
	return nil
}

// parseAPIs converts Kafka API names to keys.
func parseAPIs(names []string) ([]kmsg.Key, error) {
	var keys []kmsg.Key
	for _, name := range names {
		key, ok := wire.APINamed(name)
		if !ok {
			return nil, fmt.Errorf("apis: unsupported API %q; expected a Kafka API name such as ListOffsets", name)
		}
		keys = append(keys, key)
	}
	return keys, nil
}

// Marshal encodes a fault as the JSON that Parse accepts.
func Marshal(f Fault) ([]byte, error) { return json.Marshal(documentOf(f)) }

func documentOf(f Fault) document {
	switch f := f.(type) {
	case HoldMarkers:
		return document{Kind: "hold_markers", Topic: f.Topic, Partitions: f.Partitions}
	case DropMarkers:
		return document{Kind: "drop_markers", Topic: f.Topic, Partitions: f.Partitions}
	case HoldFetches:
		return document{Kind: "hold_fetches", Broker: f.Broker, Topic: f.Topic, Partitions: f.Partitions}
	case DelayRequests:
		return document{Kind: "delay_requests", Broker: f.Broker, APIs: apiNames(f.APIs), Delay: duration(f.Delay)}
	case FailRequests:
		return document{Kind: "fail_requests", Broker: f.Broker, APIs: apiNames(f.APIs), Error: string(f.Err), Times: f.Times}
	case DelayLoading:
		return document{
			Kind: "delay_loading", Broker: f.Broker, Topic: f.Topic, Partitions: f.Partitions,
			Unaware: duration(f.Unaware), Loading: duration(f.Loading),
		}
	case LoseRequests:
		return document{Kind: "lose_requests", Broker: f.Broker, APIs: apiNames(f.APIs)}
	case TrickleAnswers:
		return document{Kind: "trickle_answers", Broker: f.Broker, APIs: apiNames(f.APIs), Bytes: f.Bytes, Every: duration(f.Every)}
	case CutAnswers:
		return document{Kind: "cut_answers", Broker: f.Broker, APIs: apiNames(f.APIs), Bytes: f.Bytes, Times: f.Times}
	case SkewClock:
		return document{Kind: "skew_clock", Broker: f.Broker, By: duration(f.By)}
	case CutOff:
		return document{Kind: "cut_off", Broker: f.Broker}
	case ForgetTransactionalID:
		return document{Kind: "forget_transactional_id", TransactionalID: f.ID}
	}
	panic(fmt.Sprintf("fault %T has no document", f))
}

func apiNames(keys []kmsg.Key) []string {
	var names []string
	for _, key := range keys {
		names = append(names, key.Name())
	}
	return names
}
