package simbroker_test

import (
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Every kind of fault survives encoding and decoding.
func TestFaultDocuments(t *testing.T) {
	for document, want := range map[string]simbroker.Fault{
		`{"fault":"hold_markers","topic":"orders","partitions":[0,2]}`:             simbroker.HoldMarkers{Topic: "orders", Partitions: []int32{0, 2}},
		`{"fault":"drop_markers"}`:                                                 simbroker.DropMarkers{},
		`{"fault":"hold_fetches","broker":2,"topic":"orders"}`:                     simbroker.HoldFetches{Broker: 2, Topic: "orders"},
		`{"fault":"delay_requests","apis":["ListOffsets","Fetch"],"delay":"5s"}`:   simbroker.DelayRequests{APIs: []kmsg.Key{kmsg.ListOffsets, kmsg.Fetch}, Delay: 5 * time.Second},
		`{"fault":"fail_requests","broker":1,"error":"NOT_COORDINATOR","times":3}`: simbroker.FailRequests{Broker: 1, Err: kafka.ErrNotCoordinator, Times: 3},
		`{"fault":"delay_loading","topic":"__transaction_state","partitions":[3],"unaware":"140ms","loading":"60ms"}`: simbroker.DelayLoading{
			Topic: "__transaction_state", Partitions: []int32{3}, Unaware: 140 * time.Millisecond, Loading: 60 * time.Millisecond,
		},
		`{"fault":"lose_requests","broker":2}`:                                 simbroker.LoseRequests{Broker: 2},
		`{"fault":"trickle_answers","apis":["Fetch"],"bytes":10,"every":"1s"}`: simbroker.TrickleAnswers{APIs: []kmsg.Key{kmsg.Fetch}, Bytes: 10, Every: time.Second},
		`{"fault":"cut_answers","times":1,"bytes":7}`:                          simbroker.CutAnswers{Bytes: 7, Times: 1},
		`{"fault":"cut_off","broker":3}`:                                       simbroker.CutOff{Broker: 3},
		`{"fault":"skew_clock","broker":3,"by":"-5m0s"}`:                       simbroker.SkewClock{Broker: 3, By: -5 * time.Minute},
		`{"fault":"forget_transactional_id","transactional_id":"x"}`:           simbroker.ForgetTransactionalID{ID: "x"},
	} {
		got, err := simbroker.ParseFault([]byte(document))
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %#v, %v, want %#v", document, got, err, want)
		}
		if written, err := simbroker.Document(want); err != nil || string(written) != document {
			t.Errorf("%#v is written as %s, %v, want %s", want, written, err, document)
		}
	}
}

func TestInvalidFaultDocuments(t *testing.T) {
	for _, tt := range []struct{ document, want string }{
		{`hold markers`, `not a JSON object; expected one such as {"fault": "hold_markers", "topic": "orders"} (invalid character 'h' looking for beginning of value, at byte 1)`},
		{`["hold_markers"]`, `not a JSON object; expected one`},
		{`null`, `not a JSON object; expected one`},
		{`{"fault":"hold_markers"} {}`, `not a JSON object; expected one`},
		{`{"fault":7}`, `field fault: invalid value 7; expected a string`},
		{`{"fault":"hold_markers","topic":7}`, `field topic: invalid value 7; expected a string`},
		{`{"fault":"hold_markers","partitions":0}`, `field partitions: invalid value 0; expected a list of integers, such as [0, 2]`},
		{`{"fault":"hold_markers","partitions":[-1]}`, `partitions: invalid partition -1; expected non-negative integers`},
		{`{"fault":"hold_fetches","broker":1.5}`, `field broker: invalid value 1.5; expected an integer broker ID`},
		{`{"fault":"cut_off","broker":-1}`, `invalid broker -1`},
		{`{"fault":"hold_markers","topics":["orders"]}`, `hold_markers has no field topics; valid fields: topic, partitions`},
		{`{"fault":"hold_markers","Topic":"orders"}`, `hold_markers has no field Topic; valid fields: topic, partitions`},
		{`{"fault":"fail_requests","error":"NOT_COORDINATOR","times":-1}`, `invalid times -1; expected a positive count`},
		{`{"fault":"delay_loading"}`, `unaware and loading are missing`},
		{`{"fault":"delay_loading","unaware":"0s","loading":"0s"}`, `unaware and loading are missing`},
		{`{"fault":"delay_loading","unaware":"5s","topic":"orders"}`, `topic "orders" has no coordinators; expected __transaction_state`},
		{`{"fault":"trickle_answers","every":"1s"}`, `invalid bytes 0; expected at least 1`},
		{`{"fault":"trickle_answers","bytes":5}`, `every is missing`},
		{`{"fault":"cut_answers","bytes":-1}`, `invalid bytes -1`},
		{`{"fault":"skew_clock"}`, `by is missing`},
		{`{"topic":"orders"}`, `unknown kind ""`},
		{`{"fault":"hold_markers","delay":"5s"}`, "hold_markers has no field delay; valid fields: topic, partitions"},
		{`{"fault":"delay_requests"}`, "delay is missing"},
		{`{"fault":"delay_requests","delay":"5"}`, `field delay: invalid value "5"; expected a duration string such as "5s"`},
		{`{"fault":"delay_requests","delay":"-5s"}`, "expected a positive duration"},
		{`{"fault":"delay_requests","delay":"5s","apis":["List"]}`, `unsupported API "List"`},
		{`{"fault":"fail_requests","error":"BROKEN"}`, `unknown error "BROKEN"`},
		{`{"fault":"forget_transactional_id"}`, "transactional_id is missing"},
	} {
		if f, err := simbroker.ParseFault([]byte(tt.document)); !errors.Is(err, simbroker.ErrFaultDocument) || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %v, %v, want %s", tt.document, f, err, tt.want)
		}
	}
}

// A fault that can never apply is rejected.
func TestInapplicableFaultsAreRejected(t *testing.T) {
	s := simulated(t, small)
	for _, tt := range []struct {
		fault simbroker.Fault
		want  string
		is    error
	}{
		{simbroker.FailRequests{Err: "NOPE"}, `fail requests with NOPE: unknown error "NOPE"`, nil},
		{simbroker.FailRequests{}, `unknown error ""`, nil},
		{simbroker.DelayRequests{Delay: -time.Second}, "invalid delay -1s; expected a positive duration", nil},
		{simbroker.DelayRequests{}, "delay is missing", nil},
		{simbroker.LoseRequests{APIs: []kmsg.Key{999}}, "unsupported API Unknown (999)", nil},
		{simbroker.TrickleAnswers{}, "invalid bytes 0", nil},
		{simbroker.SkewClock{Broker: 2}, "by is missing", nil},
		{simbroker.HoldMarkers{Partitions: []int32{-1}}, "partitions: invalid partition -1", nil},
		{simbroker.CutOff{Broker: 9}, "broker 9: no such broker (IDs are 1 to 3)", simbroker.ErrUnknownBroker},
		{simbroker.HoldFetches{Broker: 9}, "broker 9: no such broker", simbroker.ErrUnknownBroker},
		{simbroker.ForgetTransactionalID{ID: "x"}, "no such transactional ID", simbroker.ErrUnknownTransactionalID},
	} {
		if _, err := s.Inject(tt.fault); err == nil || !strings.Contains(err.Error(), tt.want) || tt.is != nil && !errors.Is(err, tt.is) {
			t.Errorf("%#v: %v, want %s", tt.fault, err, tt.want)
		}
		func() {
			defer func() {
				if said, ok := recover().(string); !ok || !strings.Contains(said, tt.want) {
					t.Errorf("%#v: Install says %v", tt.fault, said)
				}
			}()
			s.Install(tt.fault)
		}()
	}
	if left := s.Faults(); left != nil {
		t.Errorf("installed %v", left)
	}
}

// A snapshot shows state that no request exposes.
func TestSnapshot(t *testing.T) {
	s := simulated(t, small)
	s.createTopic("t", 2)
	p := s.begin("x", time.Minute)
	s.mustProduce(2, "t", -1, 2, p)
	s.must(s.Kill(3))
	got := s.Snapshot()
	if len(got.Brokers) != 3 || got.Brokers[0].State != "running" || got.Brokers[2].State != "killed" {
		t.Errorf("brokers %+v", got.Brokers)
	}
	var logs []simbroker.LogState
	for _, topic := range got.Topics {
		if topic.Name == "t" {
			logs = topic.Partitions[0].Logs
		}
	}
	if want := []simbroker.LogState{{Broker: 2, HighWatermark: 2, LogEndOffset: 2}}; !reflect.DeepEqual(logs, want) {
		t.Errorf("logs %+v, want %+v", logs, want)
	}
	if len(got.Transactions) != 1 || got.Transactions[0].State != "Ongoing" || !reflect.DeepEqual(got.Transactions[0].Partitions, []string{"t-0"}) {
		t.Errorf("transactions %+v", got.Transactions)
	}
}
