package histories

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/test/oracle"
)

// consumerProperties give consumer protocol groups the same session timeout as classic groups.
var consumerProperties = map[string]string{
	"group.consumer.session.timeout.ms":        fmt.Sprint(sessionTimeout.Milliseconds()),
	"group.consumer.min.session.timeout.ms":    "1000",
	"group.consumer.heartbeat.interval.ms":     fmt.Sprint((sessionTimeout / 4).Milliseconds()),
	"group.consumer.min.heartbeat.interval.ms": "1000",
}

// joinConsumers joins with the consumer protocol (KIP-848), whose heartbeat responses carry the
// assignment.
func (p *pipeline) joinConsumers() error {
	if p.member == "" {
		p.member, p.heard = fmt.Sprintf("%s-%016x", p.name, p.random.Uint64()), p.sim.Now()
	}
	p.generation, p.position, p.reported = 0, map[partition]int64{}, false
	return p.beat()
}

// beat sends a consumer protocol heartbeat. Epoch 0 joins the group. It sends a full request if
// its owned partitions changed or a response may have been lost, because only that returns the
// assignment again. It runs between transactions, so it revokes partitions immediately.
func (p *pipeline) beat() error {
	req := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	req.Group, req.MemberID, req.MemberEpoch = pipelineGroup, p.member, p.generation
	joins := p.generation == 0
	if joins || !p.reported {
		req.RebalanceTimeoutMillis = int32((2 * sessionTimeout).Milliseconds())
		req.SubscribedTopicNames = []string{inputTopic}
		req.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
		if list := p.assigned(); len(list) > 0 {
			t := kmsg.NewConsumerGroupHeartbeatRequestTopic()
			t.TopicID = p.ids[inputTopic]
			for _, at := range list {
				t.Partitions = append(t.Partitions, at.Index)
			}
			req.Topics = append(req.Topics, t)
		}
	}
	if p.coordinator(ofGroup, pipelineGroup) < 0 {
		return errNowhere
	}
	sent := p.sim.Now()
	resp, err := toCoordinator[*kmsg.ConsumerGroupHeartbeatResponse](p.client, ofGroup, pipelineGroup, 1, req)
	if err == nil {
		err = p.settle(ofGroup, pipelineGroup, resp.ErrorCode)
	}
	if err != nil {
		p.reported = false
		if joins { // it may have
			p.witness.Add(oracle.Act{Kind: oracle.JoinGroup, Group: pipelineGroup, Member: p.member, Topics: []string{inputTopic}, Sent: sent})
		}
		return err
	}
	p.reported = true
	p.generation = resp.MemberEpoch
	p.known()
	p.heard = sent // the response may have been delayed
	if resp.Assignment == nil {
		return nil
	}
	target := map[partition]bool{}
	for _, t := range resp.Assignment.Topics {
		if t.TopicID != p.ids[inputTopic] {
			p.t.Errorf("%s: assigned partitions of topic id %x", p.name, t.TopicID)
		}
		for _, n := range t.Partitions {
			target[partition{Topic: inputTopic, Index: n}] = true
		}
	}
	for at := range target {
		if _, owned := p.position[at]; !owned {
			p.position[at], p.reported = -1, false
		}
	}
	for at := range p.position {
		if !target[at] {
			delete(p.position, at)
			p.reported = false
		}
	}
	return nil
}

// consumerHeartbeat is heartbeat for the consumer protocol. It reports a change, such as a
// revocation, immediately.
func (p *pipeline) consumerHeartbeat() error {
	for range 4 {
		if p.reported && p.sim.Now().Sub(p.heard) < sessionTimeout/4 {
			break
		}
		err := p.beat()
		switch {
		case err == nil:
		case later(err):
			return nil // the next may reach it
		default: // unless it is unknown, it is still a member, which joins again
			p.expelled(err)
			return errRejoin
		}
	}
	for _, at := range p.assigned() {
		if p.position[at] < 0 {
			if !p.resumeAt(at) {
				return errRejoin
			}
		}
	}
	return nil
}

// leaveConsumers leaves a group by the consumer protocol.
func (p *pipeline) leaveConsumers() {
	req := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	req.Group, req.MemberID, req.MemberEpoch = pipelineGroup, p.member, -1
	resp, err := toCoordinator[*kmsg.ConsumerGroupHeartbeatResponse](p.client, ofGroup, pipelineGroup, 1, req)
	if err != nil || resp.ErrorCode != 0 {
		p.gone(time.Time{})
	}
}
