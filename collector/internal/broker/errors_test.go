package broker

import (
	"fmt"
	"slices"
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
)

// Errors of a resource are summed, except that each unsupported API is listed.
func TestErrorsOfAResource(t *testing.T) {
	e := newErrors()
	for _, api := range []lag.API{lag.APIOffsetFetch, lag.APIFetch, lag.APIOffsetFetch} {
		e.Add(CodeError(lag.BrokerResource(1), api, 35), Groups)
		e.Add(CodeError(lag.BrokerResource(1), api, -1))
	}
	var got []string
	for _, m := range e.List() {
		got = append(got, fmt.Sprintf("%s %s %d %s %d", m.Kind, m.Subject, m.Count, m.API, m.Code))
	}
	if want := []string{"api_missing broker 1 1 Fetch 35", "api_missing broker 1 2 OffsetFetch 35", "other broker 1 3 OffsetFetch -1"}; !slices.Equal(got, want) {
		t.Errorf("errors %q, want %q", got, want)
	}
	if !e.Has(lag.MissOther, lag.BrokerResource(1)) || e.Has(lag.MissOther, lag.BrokerResource(2)) || e.Failed(Groups) {
		t.Errorf("counted %v, failed %v", e.misses, e.failed)
	}
}
