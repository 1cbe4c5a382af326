package wire

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/controller"
)

// alterConfigs serves AlterConfigs, the non-incremental API, which unsets every
// property that the request omits. Errors are per resource.
func (c *call) alterConfigs(req *kmsg.AlterConfigsRequest) {
	errs := make([]error, len(req.Resources))
	var alterations []controller.ConfigAlteration
	var requested []int // their indexes in the request
	for i, r := range req.Resources {
		set := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: r.ResourceType, ResourceName: r.ResourceName}
		for _, config := range r.Configs {
			set.Configs = append(set.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: config.Name, Value: config.Value})
		}
		alteration, err := c.alteration(set)
		if err != nil {
			errs[i] = err
			continue
		}
		alteration.Replace = true
		alterations, requested = append(alterations, alteration), append(requested, i)
	}
	received := func(results []controller.ConfigResult) {
		for i, r := range results {
			errs[requested[i]] = r.Err
		}
		resp := kmsg.NewPtrAlterConfigsResponse()
		for i, r := range req.Resources {
			resource := kmsg.NewAlterConfigsResponseResource()
			resource.ResourceType, resource.ResourceName = r.ResourceType, r.ResourceName
			resource.ErrorCode, resource.ErrorMessage = codeOf(errs[i]), messageOf(errs[i])
			resp.Resources = append(resp.Resources, resource)
		}
		c.send(resp)
	}
	if len(alterations) == 0 {
		received(nil)
		return
	}
	c.cluster().AlterConfigs(alterations, req.ValidateOnly, received)
}

func refuseAlterConfigs(req *kmsg.AlterConfigsRequest, code int16) kmsg.Response {
	resp := kmsg.NewPtrAlterConfigsResponse()
	for _, r := range req.Resources {
		resource := kmsg.NewAlterConfigsResponseResource()
		resource.ResourceType, resource.ResourceName, resource.ErrorCode = r.ResourceType, r.ResourceName, code
		resp.Resources = append(resp.Resources, resource)
	}
	return resp
}
