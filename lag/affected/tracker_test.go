package affected_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/affected"
	"github.com/lso-exporter/lso-exporter/lag/grouplag"
	"github.com/lso-exporter/lso-exporter/lag/groupstate"
	"github.com/lso-exporter/lso-exporter/lag/outage"
	"github.com/lso-exporter/lso-exporter/lag/producer"
	"github.com/lso-exporter/lso-exporter/lag/stall"
	"github.com/lso-exporter/lso-exporter/lag/tracker"
	"github.com/lso-exporter/lso-exporter/test/lagtest"
)

var (
	offlineOutput      = outage.Replication{Key: outage.Key{Topic: "out", Partition: 1}, Leader: -1, Replicas: []int32{3}}
	offlineInput       = outage.Replication{Key: outage.Key{Topic: "t"}, Leader: -1, Replicas: []int32{3}}
	offlineCoordinator = outage.Replication{Key: outage.Key{Topic: outage.OffsetsTopic}, Leader: -1, Replicas: []int32{3}}
	inputBelowMinimum  = outage.Replication{Key: outage.Key{Topic: "t"}, Leader: 1, Replicas: []int32{1, 3}, InSync: []int32{1}, MinInSync: 2}
	suspectCoordinator = outage.Replication{Key: outage.Key{Topic: outage.OffsetsTopic}, Leader: 1, Replicas: []int32{1, 2, 3}, InSync: []int32{1}}
)

func degraded(partitions ...outage.Replication) outage.Reading {
	return outage.Reading{Brokers: []int32{1, 2}, Degraded: partitions, Coordinators: map[string]int{outage.OffsetsTopic: 1, outage.TransactionTopic: 1}}
}

func writing(id, topic string, partition int32) []lag.Transaction {
	return []lag.Transaction{{ID: id, Topics: []lag.TopicPartitions{{Topic: topic, Partitions: []int32{partition}}}}}
}

// Each fault lasts from minute 10 to minute 20, when the group g is judged.
func TestWhichGroupsAFaultExcuses(t *testing.T) {
	const begins, ends = 10, 20
	for name, c := range map[string]struct {
		fault        outage.Replication
		transactions []lag.Transaction
		// The last minutes with a commit, with input and with the group in the sample; 0 means to the end.
		commits, input, listed float64
		paused, waits          bool
	}{
		"its coordinator is offline":                {fault: offlineCoordinator, listed: begins, paused: true, waits: true},
		"it was deleted before that":                {fault: offlineCoordinator, listed: 7, paused: true},
		"it was idle before that":                   {fault: offlineCoordinator, input: 4, listed: begins, paused: true},
		"its input is offline":                      {fault: offlineInput, input: begins, waits: true},
		"it is deleted meanwhile":                   {fault: offlineInput, input: begins, listed: 18},
		"its input stops below the minimum ISR":     {fault: inputBelowMinimum, input: 12, waits: true},
		"it keeps reading below the minimum ISR":    {fault: inputBelowMinimum},
		"a suspicion outlasts its benefit":          {fault: suspectCoordinator, commits: begins, waits: true},
		"a suspected coordinator hides it":          {fault: suspectCoordinator, listed: begins, waits: true},
		"a commit refutes the suspicion":            {fault: suspectCoordinator, commits: 11},
		"its producer uses the topic":               {fault: offlineOutput, transactions: writing("g", "out", 0), commits: begins, paused: true, waits: true},
		"it has committed despite that":             {fault: offlineOutput, transactions: writing("g", "out", 0), commits: 11},
		"it had stopped before":                     {fault: offlineOutput, transactions: writing("g", "out", 0), commits: 6},
		"its transaction later lists the partition": {fault: offlineOutput, transactions: writing("g", "out", 1), commits: 15, paused: true, waits: true},
		"its other instances keep committing":       {fault: offlineOutput, transactions: writing("g", "out", 1)},
		"a similar name stops together with it":     {fault: offlineOutput, transactions: writing("g-sink", "out", 1), commits: 11, paused: true, waits: true},
		"a similar name alone":                      {fault: offlineOutput, transactions: writing("g-sink", "out", 1), commits: 15},
		"another application's producer":            {fault: offlineOutput, transactions: writing("sink", "out", 1), commits: begins},
	} {
		views := tracker.New(lag.Settings{Period: lagtest.Tick})
		var got outage.Set
		var end, position lag.Offset
		for seconds := 0.0; seconds <= ends*60; seconds += lagtest.Tick.Seconds() {
			until := func(minute float64) bool { return minute == 0 || seconds <= minute*60 }
			if until(c.input) {
				end += 5
			}
			if until(c.commits) {
				position = end
			}
			s := lagtest.Sample(seconds, lagtest.Topic(1, lagtest.Read(seconds, 0, 0, end, end, end)))
			if until(c.listed) {
				s.Groups = []lag.Group{lagtest.Committed(position)}
			}
			if !until(begins) {
				s.Availability, s.Unfinished = degraded(c.fault), c.transactions
			}
			got = views.Observe(s).Outages
		}
		paused, waits := got.Clock(outage.Group("g")).Paused(), got.Fault != nil && len(got.Fault.Groups) > 0
		if paused != c.paused || waits != c.waits {
			t.Errorf("%s: paused %t, waits %t", name, paused, waits)
		}
	}
}

func TestWhichTransactionsShowThatAProducerIsServed(t *testing.T) {
	for name, c := range map[string]struct {
		state          lag.TransactionState
		cycle, timeout time.Duration
		paused         bool
	}{
		"commits":                   {lag.CompleteCommit, time.Minute, time.Minute, false},
		"aborts":                    {lag.CompleteAbort, time.Minute, time.Minute, true},
		"a commit before the fault": {lag.CompleteCommit, time.Hour, time.Minute, true},
		"checkpoints":               {lag.Ongoing, time.Minute, time.Hour, false},
		"transaction timeouts":      {lag.Ongoing, time.Minute, time.Minute, true},
		"delivery timeouts":         {lag.Ongoing, affected.DeliveryTimeout, time.Hour, true},
	} {
		views := tracker.New(lag.Settings{Period: lagtest.Tick})
		var got outage.Set
		for now := time.Duration(0); now < 5*time.Minute; now += lagtest.Tick {
			s := lagtest.Sample(now.Seconds(), nil)
			s.Availability, s.RecentWriters = degraded(offlineOutput), writing("sink", "out", 0)
			d := &s.RecentWriters[0]
			d.State, d.Timeout, d.Start = c.state, c.timeout, lag.Known(lagtest.Start.Add(now.Truncate(c.cycle)))
			got = views.Observe(s).Outages
		}
		if paused := got.Clock(outage.Application("sink")).Paused(); paused != c.paused {
			t.Errorf("%s: paused %t", name, paused)
		}
	}
}

// Every hour, a job with a new name has one transaction.
func TestWritersAreForgotten(t *testing.T) {
	for topic, want := range map[string]int{"healthy": 1, offlineOutput.Topic: 25} {
		settings := new(lag.Settings{Period: time.Hour}.WithDefaults())
		outages := affected.New(settings, &stall.Tracker{}, producer.New(settings, nil), grouplag.New(), groupstate.New(settings, nil))
		for hour := range 72 {
			s := lagtest.Sample(float64(hour)*time.Hour.Seconds(), nil)
			s.Availability, s.Unfinished = degraded(offlineOutput), writing(fmt.Sprint("job", hour), topic, 0)
			view := lag.NewView(&s, settings.Period)
			outages.Begin(view, &s)
			outages.End(view, &s)
		}
		if writers := outages.Writers(); writers != want {
			t.Errorf("%d writers of %s remain, want %d", writers, topic, want)
		}
	}
}
