// Package logdirs reads the sizes of the brokers' log directories.
package logdirs

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lso-exporter/lso-exporter/collector/internal/admin"
	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/collector/internal/topology"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Read returns the log directories, by broker and path. The size of a directory covers all
// topics; its list of topics covers those in topo.
func Read(ctx context.Context, c broker.Caller, topo *topology.Topology) []lag.LogDir {
	return slices.Concat(broker.Each(c.Round, c.Brokers(), func(id int32) (dirs []lag.LogDir) {
		described, failure := admin.Call(ctx, c, id, lag.APIDescribeLogDirs, func(ctx context.Context, client *kadm.Client) (kadm.DescribedLogDirs, error) {
			return client.DescribeBrokerLogDirs(ctx, id, nil)
		})
		if failure == "" && len(described) == 0 { // before version 3, a denial has no error code
			c.ReportCode(lag.BrokerResource(id), lag.APIDescribeLogDirs, kerr.ClusterAuthorizationFailed.Code)
		}
		for _, dir := range described.Sorted() {
			if dir.Err != nil {
				c.Report(lag.Miss{Kind: lag.MissOther, Resource: lag.BrokerResource(id), API: lag.APIDescribeLogDirs, Detail: fmt.Sprintf("log directory %q: %v", dir.Dir, dir.Err)})
				continue
			}
			dirs = append(dirs, summarize(dir, topo))
		}
		return dirs
	})...)
}

func summarize(dir kadm.DescribedLogDir, topo *topology.Topology) lag.LogDir {
	d := lag.LogDir{
		Broker: lag.BrokerID(dir.Broker), Path: dir.Dir, Bytes: dir.Size(), TopicBytes: make(map[string]int64),
		VolumeBytes: kafka.NonNegative[int64](dir.TotalBytes), UsableBytes: kafka.NonNegative[int64](dir.UsableBytes),
	}
	dir.Topics.Each(func(p kadm.DescribedLogDirPartition) {
		if topo.Monitors(p.Topic) {
			d.TopicBytes[p.Topic] += p.Size
		}
	})
	return d
}
