package kafka

import (
	"context"
	"errors"
	"fmt"
	"net"
	"testing"

	"github.com/lso-exporter/lso-exporter/collector/security"
	"github.com/lso-exporter/lso-exporter/lag"
)

func TestCauseText(t *testing.T) {
	for _, c := range []struct {
		err  error
		want string
	}{
		{&net.OpError{Op: "dial", Err: &net.DNSError{Name: "kafka-1", Err: "no such host", IsNotFound: true}}, "the name kafka-1 does not resolve"},
		{&net.DNSError{Name: "kafka-1", Err: "server misbehaving"}, "the name kafka-1 could not be looked up (server misbehaving)"},
		{fmt.Errorf("unable to dial: %w", context.DeadlineExceeded), "timed out"},
		{errors.Join(ErrAPIMissing, errors.New("broker is too old")), ErrAPIMissing.Error()},
		{fmt.Errorf("broker -2147483648: %w", errors.New("odd")), "odd"},
	} {
		if got := causeText(c.err); got != c.want {
			t.Errorf("%v: %s, want %s", c.err, got, c.want)
		}
	}
	secured := &security.Error{Kind: security.KindTLS, Text: "said already"}
	if got := explain(fmt.Errorf("dial: %w", secured), "a:1", ""); KindOfError(got) != lag.MissTLS {
		t.Errorf("%v is %s", got, KindOfError(got))
	}
}
