package replica

import (
	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Export returns a partition's log files, or nil if the broker does not host it.
func (b *Broker) Export(tp kafka.TopicPartition) []commitlog.File {
	if p := b.get(tp); p != nil {
		return p.log.Export()
	}
	return nil
}
