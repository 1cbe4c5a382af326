package logread

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TopicConfig is what a topic does with the records that it receives.
type TopicConfig struct {
	Compacted, LogAppendTime bool
	// RetentionMs is negative if records do not expire.
	RetentionMs int64
}

// TopicConfig reads the configuration of a partition's topic from its leader.
func (c *Cluster) TopicConfig(ctx context.Context, tp TopicPartition) (TopicConfig, error) {
	l, err := c.leadership(tp)
	if err != nil {
		return TopicConfig{}, err
	}
	req := &kmsg.DescribeConfigsRequest{Version: 4, Resources: []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: tp.Topic}}}
	resp, err := request[*kmsg.DescribeConfigsResponse](ctx, c.Source, l.leader, req)
	switch {
	case err != nil:
	case len(resp.Resources) != 1:
		err = errMalformed
	case resp.Resources[0].ErrorCode == kerr.TopicAuthorizationFailed.Code:
		err = errors.New("not authorized; grant the DescribeConfigs ACL on the topic")
	default:
		err = kerr.ErrorForCode(resp.Resources[0].ErrorCode)
	}
	if err != nil {
		return TopicConfig{}, fmt.Errorf("read the configuration of %q: %w", tp.Topic, err)
	}
	values := make(map[string]string)
	for _, entry := range resp.Resources[0].Configs {
		if entry.Value != nil {
			values[entry.Name] = *entry.Value
		}
	}
	config := TopicConfig{Compacted: strings.Contains(values["cleanup.policy"], "compact"), LogAppendTime: values["message.timestamp.type"] == "LogAppendTime"}
	if config.RetentionMs, err = strconv.ParseInt(values["retention.ms"], 10, 64); err != nil || !strings.Contains(values["cleanup.policy"], "delete") {
		config.RetentionMs = -1
	}
	return config, nil
}
