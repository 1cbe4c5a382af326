package wire

import (
	"fmt"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/acl"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/controller"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/simbroker/property"
)

// resourceTypes maps Kafka's codes to the alterable resource types. There are
// no loggers, and client metrics keep their defaults.
var resourceTypes = map[kmsg.ConfigResourceType]property.Resource{
	kmsg.ConfigResourceTypeTopic:       property.Topic,
	kmsg.ConfigResourceTypeBroker:      property.Broker,
	kmsg.ConfigResourceTypeGroupConfig: property.Group,
}

// checkConfigs returns the authorization error, if any, for a resource's
// configuration.
func (c *call) checkConfigs(op acl.Operation, kind property.Resource, name string) error {
	switch {
	case kind == property.Topic && !c.may(op, acl.Topic, name):
		return denied(kafka.ErrTopicAuthorizationFailed)
	case kind == property.Group && !c.may(op, acl.Group, name):
		return denied(kafka.ErrGroupAuthorizationFailed)
	case kind == property.Broker && !c.mayCluster(op):
		return denied(kafka.ErrClusterAuthorizationFailed)
	}
	return nil
}

// checkOwnBroker rejects changes to another broker's configuration. Each broker
// alters its own.
func (c *call) checkOwnBroker(kind property.Resource, name string) error {
	if kind != property.Broker || name == "" {
		return nil
	}
	id, err := strconv.ParseInt(name, 10, 32)
	if err != nil {
		return invalidRequest("Node id must be an integer, but it is: " + name)
	}
	if own := c.broker.ID; int64(own) != id {
		return invalidRequest(fmt.Sprintf("Unexpected broker id, expected %d, but received %s", own, name))
	}
	return nil
}

func configChange(name string, op controller.ConfigOp, value *string) controller.ConfigChange {
	return controller.ConfigChange{Name: name, Op: op, Value: stringOf(value), Null: value == nil}
}
