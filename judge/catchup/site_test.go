package catchup_test

import (
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// A site runs the command on the simulated clock. Its topic orders has two partitions.
type site struct {
	*harness.Site
	background sync.WaitGroup
}

// run runs a test with its own site.
func run(t *testing.T, name string, test func(*site)) { runWith(t, name, nil, test) }

// runWith is run with further properties of the brokers.
func runWith(t *testing.T, name string, properties map[string]string, test func(*site)) {
	t.Run(name, func(t *testing.T) {
		memnet.Test(t, func(t *testing.T) {
			s := &site{Site: harness.NewUnmonitored(t, properties)}
			t.Cleanup(s.background.Wait)
			s.Create("orders", harness.Everywhere(1), harness.Everywhere(2))
			test(s)
		})
	})
}

// after runs a step once, and every runs it at an interval, until the test ends.
func (s *site) after(d time.Duration, step func()) { s.repeat(d, 1, func(int) { step() }) }

func (s *site) every(d time.Duration, step func(n int)) { s.repeat(d, -1, step) }

func (s *site) repeat(d time.Duration, times int, step func(n int)) {
	s.background.Go(func() {
		for n := 1; n <= times || times < 0; n++ {
			select {
			case <-s.T.Context().Done():
				return
			case <-time.After(d):
				step(n)
			}
		}
	})
}

// end returns the LSO of a partition of orders.
func (s *site) end(partition int32) int64 {
	ends, err := s.Admin.ListCommittedOffsets(s.T.Context(), "orders")
	s.Must(err)
	return ends["orders"][partition].Offset
}

// transact writes a transaction of n records to orders-0, and waits for its marker.
func (s *site) transact(n int, how kgo.TransactionEndTry) {
	writer := s.Writer("invoicing-0")
	s.Begin(writer, "orders", 0, n)
	s.End(writer, how)
	time.Sleep(time.Second)
}

// produceToLeader writes n records to partition 0 of a topic, without waiting for its followers.
func (s *site) produceToLeader(topic string, n int) {
	producer := harness.Connect(s.T, s.Cluster, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite(), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	for range n {
		s.Must(producer.ProduceSync(s.T.Context(), harness.Record(topic, 0, "v")).FirstErr())
	}
}

// join adds a member to billing that reads nothing, and waits for its assignment.
func (s *site) join(topics ...string) *kgo.Client {
	member := harness.Connect(s.T, s.Cluster, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics(topics...), kgo.DisableAutoCommit(), kgo.Balancers(kgo.RangeBalancer()))
	time.Sleep(10 * time.Second)
	return member
}

// commitAs commits an offset of orders as a member.
func (s *site) commitAs(member *kgo.Client, partition int32, offset int64) {
	member.CommitOffsetsSync(s.T.Context(), map[string]map[int32]kgo.EpochOffset{"orders": {partition: {Epoch: -1, Offset: offset}}}, nil)
}

// deleteBelow moves the log start offset of orders-0.
func (s *site) deleteBelow(offset int64) {
	var below kadm.Offsets
	below.Add(kadm.Offset{Topic: "orders", At: offset})
	deleted, err := s.Admin.DeleteRecords(s.T.Context(), below)
	s.Must(err)
	s.Must(deleted.Error())
}

// An outcome is the result of a command, and the simulated time that it took.
type outcome struct {
	harness.Result
	t    *testing.T
	took time.Duration
}

// wait runs the command. Unlike flags, the further arguments may have spaces.
func wait(s *harness.Site, flags string, further ...string) outcome {
	began := time.Now()
	arguments := strings.Fields("wait --bootstrap-server " + strings.Join(s.Cluster.Bootstrap(), ",") + " " + flags)
	return outcome{harness.Run(s.T.Context(), nil, "", append(arguments, further...)...), s.T, time.Since(began)}
}

// wait waits for billing.
func (s *site) wait(flags string) outcome { return wait(s.Site, "--group billing "+flags) }

// slack is how long after an event the command may end: one pause between sweeps, one more for a Fetch, and the
// time of the requests.
const slack = 5 * time.Second

// exits requires an exit status, at a time, and some texts on standard output.
func (o outcome) exits(status int, at time.Duration, texts ...string) outcome {
	o.t.Helper()
	if o.Status != status || o.took < at || o.took > at+slack {
		o.t.Errorf("exit status %d after %v, want %d after %v\n%s%s", o.Status, o.took, status, at, o.Stderr, o.Stdout)
	}
	for _, text := range texts {
		if !strings.Contains(o.Stdout, text) {
			o.t.Errorf("%q is not in\n%s", text, o.Stdout)
		}
	}
	return o
}

// showed requires a line of progress.
func (o outcome) showed(expression string) {
	o.t.Helper()
	if !regexp.MustCompile("(?m)^" + expression + "$").MatchString(o.Stderr) {
		o.t.Errorf("no line of progress matches %s in\n%s", expression, o.Stderr)
	}
}
