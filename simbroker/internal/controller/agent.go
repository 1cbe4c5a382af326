package controller

import (
	"errors"

	"github.com/lso-exporter/lso-exporter/simbroker/clock"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/acl"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/simbroker/property"
)

// Link delivers a broker's request to the controller and the reply to the
// broker, each in a separate event. Requests arrive in order. A reply arrives
// after all updates that were published before it. Messages from a broker that
// dies may be lost.
type Link func(request func(*Controller) (reply func()))

// Agent is a broker's client of the controller. It registers the broker, sends
// heartbeats, keeps the broker's Image and configuration current, and forwards
// controller requests (KIP-590). Each done function is called once, from a
// later event, unless the broker dies.
type Agent struct {
	id      kafka.BrokerID
	clk     clock.Clock
	link    Link
	image   *Image
	config  *property.Config
	changed func(*Update)

	registration Registration
	epoch        int64  // 0 until registered
	stopped      func() // called when a controlled shutdown may end
	heartbeat    *clock.Timer
}

// NewAgent returns the agent for a newly started broker with the given static
// properties. It calls changed after applying each update to the image.
func NewAgent(r Registration, static property.Values, clk clock.Clock, link Link, changed func(*Update)) *Agent {
	return &Agent{
		id:           r.ID,
		clk:          clk,
		link:         link,
		image:        newImage(),
		config:       property.NewConfig(static),
		changed:      changed,
		registration: r,
	}
}

// Image returns the broker's current metadata. Every update changes it, so do
// not cache lookups across events.
func (a *Agent) Image() *Image { return a.image }

// Config returns the broker's configuration, dynamic changes included.
func (a *Agent) Config() *property.Config { return a.config }

// Epoch returns the broker epoch, or 0 before registration.
func (a *Agent) Epoch() int64 { return a.epoch }

// Start reads the metadata, then registers the broker. An image that is read
// before the registration may still show the broker as leader (rule G18).
func (a *Agent) Start() {
	a.link(func(c *Controller) func() {
		c.Subscribe(a.id)
		return func() { a.register() }
	})
}

// Update applies an update that the controller published.
func (a *Agent) Update(u *Update) {
	if a.image.offset < 0 && !u.Snapshot {
		return // the pending snapshot includes it
	}
	a.image.apply(u)
	a.config.SetDynamic(a.image.clusterConfig, a.image.brokerConfigs[a.id])
	a.changed(u)
}

func (a *Agent) register() {
	a.link(func(c *Controller) func() {
		epoch := c.Register(a.registration)
		return func() {
			a.epoch = epoch
			a.beat()
		}
	})
}

// beat sends a heartbeat, and the next one after broker.heartbeat.interval.ms.
func (a *Agent) beat() {
	a.heartbeat.Stop()
	a.heartbeat = a.clk.After(a.config.Duration("broker.heartbeat.interval.ms"), a.beat)
	h := Heartbeat{ID: a.id, Epoch: a.epoch, MetadataOffset: a.image.offset, WantShutDown: a.stopped != nil}
	a.link(func(c *Controller) func() {
		r, err := c.Heartbeat(h)
		return func() { a.beaten(h, r, err) }
	})
}

func (a *Agent) beaten(h Heartbeat, r HeartbeatResult, err error) {
	switch {
	case errors.Is(err, ErrStaleBrokerEpoch):
		// A paused broker's registration was replaced, which would require two
		// processes with one ID.
		panic("broker registered twice")
	case r.ShutDown:
		a.heartbeat.Stop()
		a.stopped()
	case h.WantShutDown:
		a.beat() // the image includes all updates that preceded the response
	}
}

// Stop requests a controlled shutdown. It calls done when the broker no longer
// leads any partition, passing the PreviousEpoch for the next start.
func (a *Agent) Stop(done func(epoch int64)) {
	a.stopped = func() { done(a.epoch) }
	if a.epoch != 0 {
		a.beat()
	}
}

// DescribeConfigs describes all or the named properties of a resource, using
// the broker's own image. It returns ErrInvalidRequest for a broker resource
// other than this broker or the cluster-wide default, and
// ErrUnknownTopicOrPartition for an unknown topic.
func (a *Agent) DescribeConfigs(r ConfigResource, names []string) ([]property.Entry, error) {
	switch r.Type {
	case property.Topic:
		t, ok := a.image.topics[r.Name]
		if !ok {
			return nil, kafka.ErrUnknownTopicOrPartition
		}
		return a.config.Topic(t.Config).Describe(names), nil
	case property.Group:
		return a.config.Group(a.image.groupConfigs[r.Name]).Describe(names), nil
	}
	if r.Name == "" {
		return property.DescribeClusterDefault(a.image.clusterConfig, names), nil
	}
	id, ok := r.broker()
	if !ok {
		return nil, refuse(kafka.ErrInvalidRequest, "Broker id must be an integer, but it is: %s", r.Name)
	}
	if id != a.id {
		return nil, refuse(kafka.ErrInvalidRequest, "Unexpected broker id, expected %d or empty string, but received %s", a.id, r.Name)
	}
	return a.config.Describe(names), nil
}

// Coordinator returns the coordinator for a key: the leader of the key's
// partition of topic (rules G0, G1, H1). topic is one of the two internal
// topics and is created if it is missing. The error is
// ErrCoordinatorNotAvailable until the partition has a live leader.
func (a *Agent) Coordinator(topic, key string) (*Broker, error) {
	t, ok := a.image.topics[topic]
	if !ok {
		a.createAutomatically(topic)
		return nil, kafka.ErrCoordinatorNotAvailable
	}
	partition := kafka.PartitionFor(key, int32(len(t.Partitions)))
	b, ok := a.image.Leader(kafka.TopicPartition{Topic: topic, Partition: partition})
	if !ok {
		return nil, kafka.ErrCoordinatorNotAvailable
	}
	return b, nil
}

// AutoCreate requests the creation of a topic named in a Metadata request, if
// auto.create.topics.enable is set or the topic is internal. It returns no
// result; the client retries.
func (a *Agent) AutoCreate(topic string) {
	if kafka.IsInternal(topic) || a.config.Bool("auto.create.topics.enable") {
		a.createAutomatically(topic)
	}
}

func (a *Agent) createAutomatically(topic string) {
	a.link(func(c *Controller) func() {
		c.CreateAutomatically(topic) // refused while there are too few brokers
		return nil
	})
}

// CreateTopics forwards to Controller.CreateTopics.
func (a *Agent) CreateTopics(topics []NewTopic, validateOnly bool, done func([]CreatedTopic)) {
	send(a, func(c *Controller) []CreatedTopic { return c.CreateTopics(topics, validateOnly) }, done)
}

// DeleteTopics forwards to Controller.DeleteTopics.
func (a *Agent) DeleteTopics(topics []TopicResult, done func([]TopicResult)) {
	send(a, func(c *Controller) []TopicResult { return c.DeleteTopics(topics) }, done)
}

// CreatePartitions forwards to Controller.CreatePartitions.
func (a *Agent) CreatePartitions(topics []MorePartitions, validateOnly bool, done func([]TopicResult)) {
	send(a, func(c *Controller) []TopicResult { return c.CreatePartitions(topics, validateOnly) }, done)
}

// ElectLeaders forwards to Controller.ElectLeaders.
func (a *Agent) ElectLeaders(kind Election, partitions []kafka.TopicPartition, done func([]PartitionResult)) {
	send(a, func(c *Controller) []PartitionResult { return c.ElectLeaders(kind, partitions) }, done)
}

// Reassign forwards to Controller.Reassign.
func (a *Agent) Reassign(r []Reassignment, done func([]PartitionResult)) {
	send(a, func(c *Controller) []PartitionResult { return c.Reassign(r) }, done)
}

// AlterConfigs forwards to Controller.AlterConfigs.
func (a *Agent) AlterConfigs(alterations []ConfigAlteration, validateOnly bool, done func([]ConfigResult)) {
	send(a, func(c *Controller) []ConfigResult { return c.AlterConfigs(alterations, validateOnly) }, done)
}

// AlterQuotas forwards to Controller.AlterQuotas.
func (a *Agent) AlterQuotas(alterations []QuotaAlteration, validateOnly bool, done func([]error)) {
	send(a, func(c *Controller) []error { return c.AlterQuotas(alterations, validateOnly) }, done)
}

// Quotas forwards to Controller.Quotas.
func (a *Agent) Quotas(done func([]Quota)) { send(a, (*Controller).Quotas, done) }

// UpdateFeatures forwards to Controller.UpdateFeatures.
func (a *Agent) UpdateFeatures(updates []FeatureUpdate, validateOnly bool, done func(error)) {
	send(a, func(c *Controller) error { return c.UpdateFeatures(updates, validateOnly) }, done)
}

// Unregister forwards to Controller.Unregister.
func (a *Agent) Unregister(id kafka.BrokerID, done func(error)) {
	send(a, func(c *Controller) error { return c.Unregister(id) }, done)
}

// CreateACLs forwards to Controller.CreateACLs.
func (a *Agent) CreateACLs(bindings []acl.Binding, done func([]error)) {
	send(a, func(c *Controller) []error { return c.CreateACLs(bindings) }, done)
}

// DeleteACLs forwards to Controller.DeleteACLs.
func (a *Agent) DeleteACLs(filters []acl.Filter, done func([][]acl.Binding)) {
	send(a, func(c *Controller) [][]acl.Binding { return c.DeleteACLs(filters) }, done)
}

// AlterCredentials forwards to Controller.AlterCredentials.
func (a *Agent) AlterCredentials(changes []CredentialChange, done func([]CredentialResult)) {
	send(a, func(c *Controller) []CredentialResult { return c.AlterCredentials(changes) }, done)
}

// AlterPartition forwards to Controller.AlterPartition.
func (a *Agent) AlterPartition(change ISRChange, done func(*Partition, error)) {
	a.link(func(c *Controller) func() {
		p, err := c.AlterPartition(a.id, change)
		return func() { done(p, err) }
	})
}

// AllocateProducerIDs forwards to Controller.AllocateProducerIDs.
func (a *Agent) AllocateProducerIDs(done func(first kafka.ProducerID, count int64)) {
	a.link(func(c *Controller) func() {
		first, count := c.AllocateProducerIDs()
		return func() { done(first, count) }
	})
}

func send[T any](a *Agent, request func(*Controller) T, done func(T)) {
	a.link(func(c *Controller) func() {
		result := request(c)
		return func() { done(result) }
	})
}
