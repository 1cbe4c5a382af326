package simbroker

import (
	"errors"
	"fmt"

	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// ErrUnknownPartition is returned for a partition that does not exist.
var ErrUnknownPartition = errors.New("no such partition")

// File is a file of an exported partition.
type File = commitlog.File

// Export returns the leader's log of a partition as Kafka's .log and .txnindex
// files. Errors: ErrUnknownPartition, or ErrState without a leader.
func (c *Cluster) Export(tp kafka.TopicPartition) ([]File, error) {
	var files []File
	var exists bool
	c.loop.Do(func() {
		p, ok := c.shared.Controller.Image().Partition(tp)
		exists = ok
		if !exists {
			return
		}
		if b := c.broker(p.Leader); b != nil && b.Replicas != nil {
			files = b.Replicas.Export(tp)
		}
	})
	switch {
	case !exists:
		return nil, fmt.Errorf("%w: %s", ErrUnknownPartition, tp)
	case files == nil:
		return nil, fmt.Errorf("%s has no leader: %w", tp, ErrState)
	}
	return files, nil
}
