package lag

import (
	"fmt"
	"slices"
	"testing"
)

func TestOutputsAreBoundedAndKeepEachApplication(t *testing.T) {
	m := make(Outputs)
	m.Add(Writer{"billing", "billing-0"}, Output{Topic: "invoices"})
	for n := range 3 * maxWriters {
		m.Add(Writer{"sink", fmt.Sprint("sink-", n)}, Output{Topic: fmt.Sprint("topic-", n%(2*maxOutputs))})
	}
	if n := len(m[Writer{Application: "sink"}]); len(m) > maxWriters || n != maxOutputs+1 || !m.Truncated(Writer{Application: "sink"}) {
		t.Errorf("%d writers, and %d outputs of one", len(m), n)
	}
	if got := m[Writer{Application: "billing"}]; !slices.Equal(got, []Output{{Topic: "invoices"}}) {
		t.Errorf("an idle application has the outputs %v", got)
	}
}

func TestForgottenOutputsLeaveEveryWriterTruncated(t *testing.T) {
	m, billing := make(Outputs), Writer{"billing", "billing-0"}
	m.Add(billing, Output{Topic: "invoices"})
	for n := range maxWriters {
		m.Add(Writer{fmt.Sprint("sink-", n), "0"}, Output{Topic: "events"})
	}
	m.Add(billing, Output{Topic: "refunds"})
	if !m.Truncated(billing) {
		t.Errorf("the outputs %v count as complete", m[billing])
	}
}
