package probe

import (
	"context"
	"errors"
	"reflect"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/diagnose/setup"
	"github.com/lso-exporter/lso-exporter/judge/grant"
)

// topicBroker responds with one error code for the topic of a Metadata request, or fails.
type topicBroker struct {
	collector.Client
	code int16
	err  error
}

func (b topicBroker) Request(_ context.Context, _ int32, req kmsg.Request) (kmsg.Response, error) {
	topic := req.(*kmsg.MetadataRequest).Topics[0].Topic
	return &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{{Topic: topic, ErrorCode: b.code}}}, b.err
}

func TestATopicIsAbsentOnlyIfKafkaSaysSo(t *testing.T) {
	for _, c := range []struct {
		name   string
		broker topicBroker
		answer setup.Answer
		absent bool
	}{
		{"exists", topicBroker{}, setup.Answer{Allowed: 1}, false},
		{"unknown", topicBroker{code: kerr.UnknownTopicOrPartition.Code}, setup.Answer{}, true},
		{"denied", topicBroker{code: kerr.TopicAuthorizationFailed.Code}, setup.Answer{Denied: []grant.Name{{Text: "orders"}}}, false},
		{"no response", topicBroker{err: errors.New("reset")}, setup.Answer{Failure: "broker 1 did not answer Metadata"}, false},
	} {
		p := &Prober{client: c.broker, brokers: []int32{1}, timeout: time.Minute}
		want := setup.TopicAnswer{Answer: c.answer, Absent: c.absent}
		if got := p.findTopic(t.Context(), "orders"); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", c.name, got, want)
		}
	}
}
