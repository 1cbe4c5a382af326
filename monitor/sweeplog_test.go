package monitor

import (
	"bytes"
	"testing"

	"github.com/rs/zerolog"

	"github.com/lso-exporter/lso-exporter/lag"
)

// The sweep outcome is logged when it changes.
func TestSweepLog(t *testing.T) {
	var out bytes.Buffer
	l := &sweepLog{logger: zerolog.New(&out)}
	complete := &lag.View{Topics: []lag.TopicView{{Partitions: make([]lag.PartitionView, 3)}}, Groups: make([]lag.GroupView, 2)}
	hung := &lag.View{Missed: []lag.Miss{{Kind: lag.MissTimeout, Subject: "broker 2", Count: 1, Detail: "no answer"}}}
	hungAgain := &lag.View{Missed: []lag.Miss{{Kind: lag.MissTimeout, Subject: "broker 2", Count: 7}}}
	suspended := &lag.View{Missed: []lag.Miss{{Kind: lag.MissSuspended, Subject: "broker 2", Count: 1}}}
	dead := &lag.View{Failure: "connection refused", Missed: suspended.Missed}
	deadAgain := &lag.View{Failure: "connection reset"}
	refused := &lag.View{Failure: "login refused", Missed: []lag.Miss{{Kind: lag.MissAuthentication, Subject: "broker 2", Count: 1}}}
	hiddenLog := &lag.View{Missed: []lag.Miss{{Kind: lag.MissUnauthorized, Subject: "topic __transaction_state", Resource: lag.TopicResource("__transaction_state"), API: lag.APIMetadata}}}
	for _, view := range []*lag.View{complete, complete, hung, hungAgain, suspended, dead, deadAgain, refused, refused, hiddenLog, complete} {
		l.observe(view)
	}
	want := `{"level":"info","topics":1,"partitions":3,"groups":2,"took":"0s","message":"sweep complete"}
{"level":"warn","missed":["broker 2: timeout (no answer)"],"misses":1,"message":"sweep incomplete"}
{"level":"warn","missed":["broker 2: suspended"],"misses":1,"message":"sweep incomplete"}
{"level":"error","reason":"connection refused","message":"no broker reachable"}
{"level":"error","reason":"login refused","message":"no broker reachable"}
{"level":"warn","missed":["topic __transaction_state: unauthorized"],"misses":1,"message":"sweep incomplete"}
{"level":"info","topics":1,"partitions":3,"groups":2,"took":"0s","message":"sweep complete"}
`
	if out.String() != want {
		t.Errorf("got\n%s\nwant\n%s", &out, want)
	}
}
