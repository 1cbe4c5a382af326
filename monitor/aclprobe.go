package monitor

import (
	"context"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/judge/denial"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
	"github.com/lso-exporter/lso-exporter/monitor/probe"
)

// aclProbeTimeout limits each probe. A broker answers from memory, and no verdict depends on it.
const aclProbeTimeout = 3 * time.Second

// probeACLs returns the denials that a running exporter with this configuration counts, and that a short
// diagnosis can miss. It reads no log directories, and may meet no stall. A probe that fails shows nothing.
func probeACLs(ctx context.Context, client collector.Client, c config.Config, view *lag.View) (denials []lag.Miss) {
	prober := probe.New(client, view, aclProbeTimeout)
	if prober == nil {
		return nil
	}
	deny := func(resource lag.Resource) {
		denials = append(denials, lag.Miss{Kind: lag.MissUnauthorized, Subject: resource.String(), Count: 1, Resource: resource, API: denial.Probe})
	}
	options := collectorOptions(c)
	if !slices.Contains(options.Disabled, collector.Transactions) || !options.NoReadableLag {
		for _, topic := range prober.Read(ctx, topicsToRead(view, options)).Denied {
			deny(lag.TopicResource(topic.Text))
		}
	}
	if options.LogDirs && prober.LogDirsDenied(ctx) {
		deny(lag.Resource{Type: lag.ResourceCluster})
	}
	return denials
}

// topicsToRead returns the view's topics on which a denied Read would count as an error.
func topicsToRead(view *lag.View, o collector.Options) (topics []string) {
	for i := range view.Topics {
		t := &view.Topics[i]
		canStall := !t.Internal || t.Name == outage.OffsetsTopic
		if canStall && !t.Unreadable && (o.ReadWithheld == nil || !o.ReadWithheld(t.Name)) {
			topics = append(topics, t.Name)
		}
	}
	return topics
}
