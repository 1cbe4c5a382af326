package wire

import (
	"strings"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/acl"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/controller"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// client returns the request's sender for the authorizer.
func (c *call) client() acl.Client {
	return acl.Client{Principal: c.conn.Principal, Host: strings.TrimPrefix(c.conn.ClientHost, "/")}
}

// may reports whether the client is authorized for op on a resource.
func (c *call) may(op acl.Operation, kind acl.ResourceType, name string) bool {
	authorizer := c.broker.Authorizer
	return authorizer == nil || authorizer.Allows(c.client(), op, kind, name)
}

// mayCluster reports whether the client is authorized for op on the cluster.
func (c *call) mayCluster(op acl.Operation) bool { return c.may(op, acl.Cluster, acl.ClusterName) }

// maySome reports whether the client is authorized for op on any resource of a
// type.
func (c *call) maySome(op acl.Operation, kind acl.ResourceType) bool {
	authorizer := c.broker.Authorizer
	return authorizer == nil || authorizer.AllowsAny(c.client(), op, kind)
}

// authorizedOperations returns the client's allowed operations on a resource as
// a bit field, indexed by operation code (KIP-430).
func (c *call) authorizedOperations(kind acl.ResourceType, name string) int32 {
	operations := acl.Supported(kind)
	if authorizer := c.broker.Authorizer; authorizer != nil {
		operations = authorizer.Operations(c.client(), kind, name)
	}
	var bits int32
	for _, op := range operations {
		bits |= 1 << operationCodes[op]
	}
	return bits
}

// clusterOperations returns authorizedOperations for the cluster, or none if
// the client lacks DESCRIBE on it.
func (c *call) clusterOperations() int32 {
	if !c.mayCluster(acl.Describe) {
		return 0
	}
	return c.authorizedOperations(acl.Cluster, acl.ClusterName)
}

// checkTopic returns TOPIC_AUTHORIZATION_FAILED if the client is not
// authorized, UNKNOWN_TOPIC_OR_PARTITION if the topic does not exist, and
// otherwise nil.
func (c *call) checkTopic(op acl.Operation, topic string) error {
	if !c.may(op, acl.Topic, topic) {
		return kafka.ErrTopicAuthorizationFailed
	}
	if _, ok := c.image().Topic(topic); !ok {
		return kafka.ErrUnknownTopicOrPartition
	}
	return nil
}

// checkPartition is like checkTopic for one partition.
func (c *call) checkPartition(op acl.Operation, tp kafka.TopicPartition) error {
	if err := c.checkTopic(op, tp.Topic); err != nil {
		return err
	}
	if _, ok := c.image().Partition(tp); !ok {
		return kafka.ErrUnknownTopicOrPartition
	}
	return nil
}

// checkACLs returns an error if the client may not describe or alter ACLs.
func (c *call) checkACLs(op acl.Operation) error {
	if !c.mayCluster(op) {
		return denied(kafka.ErrClusterAuthorizationFailed)
	}
	if c.broker.Authorizer == nil {
		return &controller.Refusal{Err: kafka.ErrSecurityDisabled, Message: "No Authorizer is configured."}
	}
	return nil
}
