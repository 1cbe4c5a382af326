package wire

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/acl"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// createACLs serves CreateAcls by forwarding it to the controller. Errors are
// per binding. It requires ALTER on the cluster, and returns SECURITY_DISABLED
// without an authorizer. If any binding has a filter-only value, all fail with
// UNKNOWN_SERVER_ERROR.
func (c *call) createACLs(req *kmsg.CreateACLsRequest) {
	if err := c.checkACLs(acl.Alter); err != nil {
		c.send(unmadeACLs(req, codeOf(err), messageOf(err)))
		return
	}
	bindings := make([]acl.Binding, len(req.Creations))
	for i, requested := range req.Creations {
		b, ok := aclWords(requested.ResourceType, requested.ResourcePatternType, requested.Operation, requested.PermissionType)
		if !ok {
			c.hangUp()
			return
		}
		if isForFilters(b) {
			c.refuse(kafka.ErrUnknownServerError)
			return
		}
		b.Name, b.Principal, b.Host = requested.ResourceName, requested.Principal, requested.Host
		bindings[i] = b
	}
	c.cluster().CreateACLs(bindings, func(errs []error) {
		resp := kmsg.NewPtrCreateACLsResponse()
		for _, err := range errs {
			result := kmsg.NewCreateACLsResponseResult()
			result.ErrorCode, result.ErrorMessage = codeOf(err), messageOf(err)
			resp.Results = append(resp.Results, result)
		}
		c.send(resp)
	})
}

// isForFilters reports whether a binding has a value that is valid only in
// filters. Kafka fails on such a binding.
func isForFilters(b acl.Binding) bool {
	return b.ResourceType == acl.AnyResource || b.Operation == acl.AnyOperation || b.Permission == acl.AnyPermission ||
		b.PatternType == acl.AnyPattern || b.PatternType == acl.Match
}

func unmadeACLs(req *kmsg.CreateACLsRequest, code int16, message *string) kmsg.Response {
	resp := kmsg.NewPtrCreateACLsResponse()
	for range req.Creations {
		result := kmsg.NewCreateACLsResponseResult()
		result.ErrorCode, result.ErrorMessage = code, message
		resp.Results = append(resp.Results, result)
	}
	return resp
}

func refuseCreateACLs(req *kmsg.CreateACLsRequest, code int16) kmsg.Response {
	return unmadeACLs(req, code, nil)
}
