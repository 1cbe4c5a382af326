package node

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/fault"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/network"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/replica"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// nothing is the metadata of a cluster without topics.
type nothing struct{}

func (nothing) Exists(kafka.TopicPartition) bool { return false }
func (nothing) Unfenced(kafka.BrokerID) bool     { return true }
func (nothing) Rack(kafka.BrokerID) string       { return "" }

// Follower fetches reuse one call. A fetch abandoned because its leader paused or died
// gets its own response or none. Each later fetch gets exactly one response.
func TestFetchesBetweenBrokers(t *testing.T) {
	loop := clock.NewSimulated(time.UnixMilli(1_700_000_000_000))
	brokers := &registry{Network: network.New(loop, time.Millisecond)}
	for id := kafka.BrokerID(1); id <= 2; id++ {
		n := &Node{Port: network.NewPort(loop), ID: id}
		n.Alive = true
		n.Replicas = replica.New(id, replica.DefaultConfig(), replica.Deps{Clock: n.Host, Metadata: nothing{}})
		brokers.all = append(brokers.all, n)
	}
	follower, leader := brokers.all[0], brokers.all[1]
	p := peers{follower, brokers, fault.NewSet(0), map[kafka.BrokerID]*fetchCall{}}
	var responses []string
	fetch := func(topic string) {
		at := replica.FetchPartition{Partition: kafka.TopicPartition{Topic: topic}}
		p.Fetch(leader.ID, replica.FetchRequest{ReplicaID: follower.ID, Partitions: []replica.FetchPartition{at}}, func(r replica.FetchResult, err error) {
			if err != nil {
				responses = append(responses, fmt.Sprint(topic, " ", err))
				return
			}
			responses = append(responses, fmt.Sprint(topic, " ", r.Partitions[0].Partition, " ", r.Partitions[0].Err))
		})
	}
	expect := func(step string, want ...string) {
		t.Helper()
		loop.Advance(10 * time.Millisecond)
		if !slices.Equal(responses, want) {
			t.Errorf("%s: got responses %q, want %q", step, responses, want)
		}
		if leader.Pending() > 0 && !leader.Host.Paused() {
			t.Errorf("%s: %d calls wait for a response", step, leader.Pending())
		}
		responses = nil
	}
	fetch("a")
	expect("a fetch", "a a-0 UNKNOWN_TOPIC_OR_PARTITION")
	fetch("b")
	expect("the next", "b b-0 UNKNOWN_TOPIC_OR_PARTITION")

	leader.Host.Pause()
	fetch("c")
	expect("a paused leader")
	fetch("d")
	expect("a fetch after one that is given up")
	leader.Host.Resume()
	expect("a leader that is resumed", "c c-0 UNKNOWN_TOPIC_OR_PARTITION", "d d-0 UNKNOWN_TOPIC_OR_PARTITION")

	leader.Host.Pause()
	fetch("e")
	expect("a paused leader")
	leader.Die()
	expect("a leader that dies", "e BROKER_NOT_AVAILABLE")
	fetch("f")
	expect("a dead leader", "f BROKER_NOT_AVAILABLE")
	leader.Alive = true
	fetch("g")
	expect("a leader that is back", "g g-0 UNKNOWN_TOPIC_OR_PARTITION")

	fetch("h")
	follower.Die()
	follower.Alive = true
	fetch("i")
	expect("a follower that has died", "i i-0 UNKNOWN_TOPIC_OR_PARTITION")
}
