package histories

import (
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/histories/check"
	"github.com/lso-exporter/lso-exporter/test/kit"
	"github.com/lso-exporter/lso-exporter/test/oracle"
)

// fleetingTopic is created, written to, deleted, and created again.
const fleetingTopic = "fleeting"

// renew recreates the topic until the history ends. A group commits offsets on each incarnation. A
// paused broker could apply a request to a later incarnation, so creations go only to running
// brokers and deletions use the topic ID.
func (c *client) renew() {
	at := partition{Topic: fleetingTopic}
	reader := &consumer{client: c, group: "fleeting-group", position: map[partition]int64{}}
	for !c.over {
		c.pause(c.some(100*time.Millisecond, 8*time.Second))
		if c.over || !c.createFleeting() {
			return
		}
		for till := c.since() + c.some(3*time.Second, 25*time.Second); c.since() < till; {
			c.pause(c.some(50*time.Millisecond, 2*time.Second))
			b := batch{at: at, producer: check.NoProducer, sequence: -1, acks: -1, version: 11, values: c.values(c.name, 1+c.random.IntN(4)), timestamp: c.sim.Now().UnixMilli()}
			c.ledger.Wrote(at, nil, false, b.values...)
			if base, err := c.produce(b); err == nil && c.chance(2) {
				reader.position[at] = base + c.random.Int64N(int64(len(b.values))+1)
				reader.commit(at)
			}
		}
		if !c.deleteFleeting() {
			return
		}
	}
}

// createFleeting creates the topic, and retries until that is confirmed.
func (c *client) createFleeting() bool {
	var replicas []int32
	first := int32(c.random.IntN(brokers))
	for r := range int32(brokers) {
		replicas = append(replicas, (first+r)%brokers+1)
	}
	req := kit.CreateTopics(kit.Placed(fleetingTopic, replicas))
	req.TimeoutMillis = 2000
	act := oracle.Act{Kind: oracle.CreateTopic, Topic: fleetingTopic, Replicas: [][]int32{replicas}, MinInSync: 2}
	return c.change(act, kerr.TopicAlreadyExists, func() error {
		broker := c.anyBroker()
		if c.sim.State(kafka.BrokerID(broker)) != simbroker.Running {
			return errNowhere
		}
		resp, err := send[*kmsg.CreateTopicsResponse](c, broker, 7, req)
		if err != nil {
			return err
		}
		c.ids[fleetingTopic] = resp.Topics[0].TopicID
		return kerr.ErrorForCode(resp.Topics[0].ErrorCode)
	})
}

// deleteFleeting deletes the topic, and retries until that is confirmed.
func (c *client) deleteFleeting() bool {
	req := kmsg.NewPtrDeleteTopicsRequest()
	req.TimeoutMillis = 2000
	t := kmsg.NewDeleteTopicsRequestTopic()
	t.TopicID = c.ids[fleetingTopic]
	req.Topics = append(req.Topics, t)
	c.forget(fleetingTopic)
	return c.change(oracle.Act{Kind: oracle.DeleteTopic, Topic: fleetingTopic}, kerr.UnknownTopicID, func() error {
		resp, err := send[*kmsg.DeleteTopicsResponse](c, c.anyBroker(), 6, req)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(resp.Topics[0].ErrorCode)
	})
}

// change retries a topic change until a response confirms it. If a retry gets the error done, an
// earlier request without a response has succeeded, and change records that.
func (c *client) change(act oracle.Act, done error, do func() error) bool {
	withoutResponse := false
	for ; !c.over; c.pause(c.some(20*time.Millisecond, time.Second)) {
		if !withoutResponse {
			act.Sent = c.sim.Now()
		}
		err := do()
		switch {
		case err == nil:
			return true
		case err == done && withoutResponse:
			act.Answered = c.sim.Now()
			c.witness.Add(act)
			return true
		case errors.Is(err, errNoResponse), err == kerr.RequestTimedOut:
			withoutResponse = true
		case !later(err):
			c.t.Errorf("%s: %s: %v", c.name, act.Kind, err)
			return false
		}
	}
	if withoutResponse {
		c.witness.Add(act)
	}
	return false
}
