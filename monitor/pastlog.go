package monitor

import (
	"github.com/lso-exporter/lso-exporter/recovery/pastlog"
)

// pastLogOptions returns how the transaction log from before the exporter's start is read.
func (m *Monitor) pastLogOptions() pastlog.Options {
	sweeps := collectorOptions(m.config)
	return pastlog.Options{
		Connect: m.secondClient(m.config), Application: sweeps.Application, Warn: m.warn,
		TimeoutsOn: sweeps.LogTopics, AbortsOn: sweeps.Topics, OnlyTimeouts: !m.config.Transactions.Outcomes,
	}
}
