// Package controller implements the simulated cluster's quorum controller. It owns the
// metadata: topics, partitions, replicas, ISR, ELR, leaders, leader epochs, broker
// registrations, configurations, ACLs, user credentials and producer ID blocks. It
// elects leaders and fences brokers that miss their heartbeats. It publishes changes
// as Updates. Each broker's Agent applies them to its own, slightly delayed, Image.
//
//	Agent of a broker ──── request ───▶ Controller
//	      Image ◀──────── Update ────────── Image
//
// Each kind of metadata has its own manager, as in Kafka. The managers share the image
// and the pending update. Only the broker manager calls another one, because a broker
// that joins or leaves changes partitions.
//
// The controller is a state machine on the cluster's event loop and responds
// immediately. The network adds the latency. The controller never fails or pauses.
// Multi-node quorums and delegation tokens are not simulated, and quotas are not
// enforced.
package controller

import (
	"encoding/base64"
	"math/rand/v2"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/simbroker/property"
)

// producerIDBlock is how many producer IDs a broker gets at a time (rule G0).
const producerIDBlock = 1000

// Controller owns the cluster metadata. Its methods must be called from events.
type Controller struct {
	*metadata
	*brokerControl
	*topicControl
	*partitionControl
	*configControl
	*featureControl
	*securityControl
	*quotaControl
	clk clock.Clock

	nextProducerID kafka.ProducerID
}

// New returns the controller of a new cluster, formatted with the given feature
// levels. static holds the properties common to all brokers. The seed
// determines topic IDs and the placement of first replicas. publish sends an
// update to a broker and must preserve the order of updates.
func New(clk clock.Clock, static property.Values, features map[string]int16, seed uint64, publish func(to kafka.BrokerID, u *Update)) *Controller {
	m := &metadata{image: newImage(), config: property.NewConfig(static), publish: publish}
	random := rand.New(rand.NewPCG(seed, 0))
	partitions := &partitionControl{m}
	c := &Controller{
		metadata:         m,
		brokerControl:    &brokerControl{metadata: m, clk: clk, partitions: partitions, sessions: make(map[kafka.BrokerID]*clock.Timer)},
		topicControl:     &topicControl{m, random},
		partitionControl: partitions,
		configControl:    &configControl{m},
		featureControl:   &featureControl{m, SupportedFeatures()},
		securityControl:  &securityControl{m},
		quotaControl:     &quotaControl{make(map[string]Quota)},
		clk:              clk,
	}
	id := newID(random)
	c.image.clusterID = base64.RawURLEncoding.EncodeToString(id[:])
	c.image.features.Levels = make(map[string]int16)
	for name, level := range features {
		if level > 0 {
			c.image.features.Levels[name] = level
		}
	}
	c.image.offset = 0
	if c.image.usesELR() {
		// Kafka stores min.insync.replicas in the metadata once ELR depends on it.
		c.setConfig(ConfigState{ConfigResource{Type: property.Broker}, property.Values{"min.insync.replicas": c.config.String("min.insync.replicas")}})
		c.commit()
	}
	c.scheduleElections()
	return c
}

// AllocateProducerIDs allocates a block of producer IDs and returns its first
// ID and its size.
func (c *Controller) AllocateProducerIDs() (first kafka.ProducerID, count int64) {
	first = c.nextProducerID
	c.nextProducerID += producerIDBlock
	return first, producerIDBlock
}

// scheduleElections runs periodic elections: preferred leader elections, and
// unclean ones where they are allowed.
func (c *Controller) scheduleElections() {
	balance := time.Duration(c.config.Int("leader.imbalance.check.interval.seconds")) * time.Second
	c.every(balance, func() {
		if c.config.Bool("auto.leader.rebalance.enable") {
			c.ElectLeaders(PreferredElection, nil)
		}
	})
	c.every(c.config.Duration("unclean.leader.election.interval.ms"), func() {
		c.electMissing()
		c.commit()
	})
}

func (c *Controller) every(d time.Duration, f func()) {
	c.clk.After(d, func() {
		f()
		c.every(d, f)
	})
}
