package result

import (
	"testing"

	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

var orders, payments = In(logread.TopicPartition{Topic: "orders"}).Of(7), In(logread.TopicPartition{Topic: "payments"}).Of(7)

func TestAnUnsettledEntryFailsFromItsDutyOn(t *testing.T) {
	const never = SettlingTransactions + 1
	for state, from := range map[State]struct{ required, other Duty }{
		Ready:          {never, never},
		Saved:          {never, never},
		Failed:         {Planning, Planning},
		Refused:        {SettlingSelection, never},
		Unread:         {SettlingSelection, never},
		Undelivered:    {Checking, SettlingTransactions},
		Exposed:        {Checking, SettlingTransactions},
		Contradicted:   {Checking, SettlingTransactions},
		Hanging:        {Checking, never},
		Open:           {Checking, never},
		Undecided:      {Checking, never},
		OffsetsAborted: {Checking, never},
		Purged:         {Checking, never},
		Unchecked:      {Checking, never},
	} {
		for required, first := range map[bool]Duty{true: from.required, false: from.other} {
			for duty := range never {
				c := Conclude(duty, []Entry{{Place: orders, State: Delivered}, {Place: payments, State: state, Required: required}})
				if c.Complete || (c.Err != nil) != (duty >= first) {
					t.Errorf("%s, required %t, duty %d: %+v", state, required, duty, c)
				}
			}
		}
	}
}

func TestCompleteNeedsAnAction(t *testing.T) {
	for state, want := range map[State]bool{Delivered: true, Aborted: true, LossAccepted: true, Settled: false} {
		c := Conclude(SettlingTransactions, []Entry{{Place: orders, State: state}, {Place: payments, State: Settled}})
		if c.Complete != want || c.Err != nil {
			t.Errorf("%s: %+v", state, c)
		}
	}
}

func TestAPartlyDeliveredTransactionIsNotCalledDelivered(t *testing.T) {
	c := Conclude(SettlingTransactions, []Entry{
		{Place: orders.At(0), State: Delivered},
		{Place: orders.At(9), State: Delivered},
		{Place: orders.At(0), State: Undecided, Doubt: Asked},
	})
	const want = `Delivered: orders-0 at offset 9.
Do not restore the delivered records again, because consumers would receive them twice.
Not settled:
   You must decide: orders-0 at offset 0.
`
	if got := c.Text(); got != want {
		t.Errorf("got\n%s", got)
	}
}
