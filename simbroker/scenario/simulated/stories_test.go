package simulated_test

import (
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario/simulated"
)

// stories run applications with faults, deletions and competing instances.
var stories = map[string]string{
	"an answer is cut": `topic T1
insert S1 6
fault cut_answers apis=Produce bytes=3 times=1 => F1
send-at-least-once S1 T1-0 => 6 written
tally T1 of S1 => 0 once, 0 lost, 6 doubled
`,
	"answers trickle": `topic T1
fault trickle_answers apis=ListOffsets bytes=1 every=1h => F1
ListOffsets ru T1-0 LATEST => no answer
heal F1
fault trickle_answers apis=ListOffsets bytes=1 every=1ms => F2
ListOffsets ru T1-0 LATEST => 0
`,
	"two faults hold one marker": `topic T1
fault hold_markers T1 => F1
fault hold_markers T1-0 => F2
aborter X1 T1-0 transactions=1 every=1 => 10 written, 1 aborted
wait 1s
heal F1
wait 1s
T1-0 LEO/HWM/LSO => 10/10/0
heal F2
await T1-0 LEO/HWM/LSO => 11/11/11
`,
	"an outbox wakes": `topic T1
insert S1 3
outbox S1 T1-0 pause=sent => 3 written, paused L1
outbox S1 T1-0 => 3 written
insert S1 3
wake L1 => 6 written
tally T1 of S1 => 3 once, 0 lost, 3 doubled
`,
	"the log starts later, on an old broker": `vendor kafka-2.8
topic T1
insert S1 6
send-once S1 T1-0 => 6 written
DeleteRecords T1-0 2 => ok low watermark 2
at-least-once G1 T1-0 S2 => 4 handled
at-least-once kept T1-0 S3 batch=1 crash=committed => 1 handled, crashed
tally T1 of S1 => 4 once, 2 lost, 0 doubled
`,
	"one instance is no storm": `topic T1
storm X1 T1-0 instances=1 turns=2 => 1 started, 2 written, 2 committed
`,
	"a resumed instance keeps its user": `property authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
property super.users=User:ANONYMOUS
topic T1
insert S1 2
acl allow U1 WRITE topic T1* => ok
as U1 send-once S1 T1-0 batch=1 pause=sent => 1 written, paused L1
acl deny * WRITE topic * => ok
wake L1 => 1 written, failed TOPIC_AUTHORIZATION_FAILED(29)
`,
}

func TestStories(t *testing.T) {
	for name, text := range stories {
		t.Run(name, func(t *testing.T) {
			s, err := scenario.Parse("story", text)
			if err != nil {
				t.Fatal(err)
			}
			config, err := simulated.Config(s)
			if err != nil {
				t.Fatal(err)
			}
			config.Clock = simbroker.Simulated(time.Unix(1_800_000_000, 0))
			cluster, err := simbroker.Start(config)
			if err != nil {
				t.Fatal(err)
			}
			defer cluster.Close()
			result, err := s.Run(t.Context(), simulated.New(cluster), scenario.Options{Given: config.Properties})
			if err == nil {
				err = result.Err()
			}
			if err != nil {
				t.Error(err)
			}
		})
	}
}
