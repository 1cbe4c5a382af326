package collector

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
)

// exporterUser is the principal of the collector's requests.
const exporterUser = "exporter"

const (
	onTopics  = kmsg.ACLResourceTypeTopic
	onGroups  = kmsg.ACLResourceTypeGroup
	onIDs     = kmsg.ACLResourceTypeTransactionalId
	onCluster = kmsg.ACLResourceTypeCluster
)

// allowAll allows everything except access to __consumer_offsets, which would otherwise
// appear in the samples of every test with a group.
func (c *cluster) allowAll() {
	for _, resource := range []kmsg.ACLResourceType{onTopics, onGroups, onIDs, onCluster} {
		c.createACL(kmsg.ACLPermissionTypeAllow, kmsg.ACLOperationAll, resource, "*")
	}
	c.hide(onTopics, kafka.ConsumerOffsetsTopic)
}

// allowOnly replaces the allow ACLs of a resource type.
func (c *cluster) allowOnly(resource kmsg.ACLResourceType, pattern string) {
	c.deleteACLs(kmsg.ACLPermissionTypeAllow, resource, nil)
	c.createACL(kmsg.ACLPermissionTypeAllow, kmsg.ACLOperationAll, resource, pattern)
}

// hide denies Describe.
func (c *cluster) hide(resource kmsg.ACLResourceType, pattern string) {
	c.deny(kmsg.ACLOperationDescribe, resource, pattern)
}

func (c *cluster) deny(operation kmsg.ACLOperation, resource kmsg.ACLResourceType, pattern string) {
	c.createACL(kmsg.ACLPermissionTypeDeny, operation, resource, pattern)
}

// reveal deletes the deny ACLs with a resource name.
func (c *cluster) reveal(resource kmsg.ACLResourceType, name string) {
	c.deleteACLs(kmsg.ACLPermissionTypeDeny, resource, &name)
}

// createACL creates an ACL for the exporter. The pattern is a name, "prefix*" or "*".
func (c *cluster) createACL(permission kmsg.ACLPermissionType, operation kmsg.ACLOperation, resource kmsg.ACLResourceType, pattern string) {
	acl := kmsg.CreateACLsRequestCreation{
		ResourceType: resource, ResourceName: pattern, ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
		Principal: "User:" + exporterUser, Host: "*", Operation: operation, PermissionType: permission,
	}
	if resource == onCluster {
		acl.ResourceName = "kafka-cluster"
	} else if prefix, ok := strings.CutSuffix(pattern, "*"); ok && prefix != "" {
		acl.ResourceName, acl.ResourcePatternType = prefix, kmsg.ACLResourcePatternTypePrefixed
	}
	req := &kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{acl}}
	admin(c, req, func(r *kmsg.CreateACLsResponse) int16 { return r.Results[0].ErrorCode })
}

func (c *cluster) deleteACLs(permission kmsg.ACLPermissionType, resource kmsg.ACLResourceType, name *string) {
	req := &kmsg.DeleteACLsRequest{Version: 3, Filters: []kmsg.DeleteACLsRequestFilter{{
		ResourceType: resource, ResourceName: name, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
		Operation: kmsg.ACLOperationAny, PermissionType: permission,
	}}}
	admin(c, req, func(r *kmsg.DeleteACLsResponse) int16 { return r.Results[0].ErrorCode })
}
