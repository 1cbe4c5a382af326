package wire

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/acl"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/controller"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// updateFeatures serves UpdateFeatures (KIP-584). It changes all levels or
// none. It requires ALTER on the cluster.
//
// v0: allow-downgrade flag. v1: upgrade type. On success, v0 and v1 return a
// result per feature, and v2 returns none.
func (c *call) updateFeatures(req *kmsg.UpdateFeaturesRequest) {
	if !c.mayCluster(acl.Alter) {
		resp := kmsg.NewPtrUpdateFeaturesResponse()
		resp.ErrorCode, resp.ErrorMessage = codeOf(kafka.ErrClusterAuthorizationFailed), fullMessageOf(kafka.ErrClusterAuthorizationFailed)
		c.send(resp)
		return
	}
	var updates []controller.FeatureUpdate
	for _, f := range req.FeatureUpdates {
		u := controller.FeatureUpdate{Name: f.Feature, Level: f.MaxVersionLevel, Type: controller.UpgradeType(f.UpgradeType)}
		if req.Version == 0 {
			u.Type = controller.Upgrade
			if f.AllowDowngrade {
				u.Type = controller.SafeDowngrade
			}
		}
		updates = append(updates, u)
	}
	c.cluster().UpdateFeatures(updates, req.ValidateOnly, func(err error) {
		resp := kmsg.NewPtrUpdateFeaturesResponse()
		resp.ErrorCode, resp.ErrorMessage = codeOf(err), messageOf(err)
		if err == nil && req.Version < 2 {
			for _, u := range updates {
				none := "NONE"
				result := kmsg.NewUpdateFeaturesResponseResult()
				result.Feature, result.ErrorMessage = u.Name, &none
				resp.Results = append(resp.Results, result)
			}
		}
		c.send(resp)
	})
}

func refuseUpdateFeatures(_ *kmsg.UpdateFeaturesRequest, code int16) kmsg.Response {
	resp := kmsg.NewPtrUpdateFeaturesResponse()
	resp.ErrorCode = code
	return resp
}
