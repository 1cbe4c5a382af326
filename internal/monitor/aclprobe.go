package monitor

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/judge/denial"
	"github.com/lso-exporter/lso-exporter/internal/lag/outage"
	"github.com/lso-exporter/lso-exporter/lag"
)

// aclProbeTimeout limits each probe. A broker answers from memory, and no verdict depends on it.
const aclProbeTimeout = 3 * time.Second

// probeACLs returns the denials that a running exporter with this configuration gets, and that a short
// diagnosis can miss. It reads no log directories, and may meet no stall. A probe that fails shows nothing.
func probeACLs(ctx context.Context, client collector.Client, c config.Config, view *lag.View) (denials []lag.Miss) {
	broker, found := respondingBroker(view)
	if !found {
		return nil
	}
	send := func(req kmsg.Request) kmsg.Response {
		ctx, cancel := context.WithTimeout(ctx, aclProbeTimeout)
		defer cancel()
		resp, err := client.Request(ctx, broker, req)
		if err != nil {
			return nil
		}
		return resp
	}
	var denied []lag.Resource
	options := collectorOptions(c)
	if !slices.Contains(options.Disabled, collector.Transactions) || !options.NoReadableLag {
		denied = slices.DeleteFunc(unreadableTopics(send, view), func(topic lag.Resource) bool {
			return options.ReadWithheld != nil && options.ReadWithheld(topic.Name)
		})
	}
	if options.LogDirs && logDirsDenied(send) {
		denied = append(denied, lag.Resource{Type: lag.ResourceCluster})
	}
	for _, resource := range denied {
		denials = append(denials, lag.Miss{Kind: lag.MissUnauthorized, Subject: resource.String(), Count: 1, Resource: resource, API: denial.Probe})
	}
	return denials
}

// respondingBroker returns a broker that the sweep had no error from.
func respondingBroker(view *lag.View) (id int32, found bool) {
	cluster, _ := view.Cluster.Get()
	for _, b := range cluster.Brokers {
		silent := func(m lag.Miss) bool { return m.Resource == lag.BrokerResource(int32(b.ID)) && m.Silent() }
		if !slices.ContainsFunc(view.Missed, silent) {
			return int32(b.ID), true
		}
	}
	return 0, false
}

// unreadableTopics returns the view's topics without the Read ACL. It requests the producers of a partition
// that cannot exist. Any broker will do, because authorization comes first.
func unreadableTopics(send func(kmsg.Request) kmsg.Response, view *lag.View) (topics []lag.Resource) {
	const noPartition = -1
	req := kmsg.NewPtrDescribeProducersRequest()
	for i := range view.Topics {
		// Of the internal topics, only this one can stall.
		if t := &view.Topics[i]; !t.Internal || t.Name == outage.OffsetsTopic {
			req.Topics = append(req.Topics, kmsg.DescribeProducersRequestTopic{Topic: t.Name, Partitions: []int32{noPartition}})
		}
	}
	if len(req.Topics) == 0 {
		return nil
	}
	resp, responded := send(req).(*kmsg.DescribeProducersResponse)
	if !responded {
		return nil
	}
	for _, t := range resp.Topics {
		if len(t.Partitions) > 0 && t.Partitions[0].ErrorCode == kerr.TopicAuthorizationFailed.Code {
			topics = append(topics, lag.TopicResource(t.Topic))
		}
	}
	return topics
}

// logDirsDenied requests the log directories without any topic.
func logDirsDenied(send func(kmsg.Request) kmsg.Response) bool {
	req := kmsg.NewPtrDescribeLogDirsRequest()
	req.Topics = []kmsg.DescribeLogDirsRequestTopic{}
	resp, responded := send(req).(*kmsg.DescribeLogDirsResponse)
	if !responded {
		return false
	}
	withoutCode := resp.ErrorCode == 0 && len(resp.Dirs) == 0 // a denial before version 3
	return withoutCode || resp.ErrorCode == kerr.ClusterAuthorizationFailed.Code
}
