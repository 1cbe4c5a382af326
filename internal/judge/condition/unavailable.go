package condition

import (
	"time"

	"github.com/lso-exporter/lso-exporter/internal/judge/delay"
)

// Unavailable holds while applications wait for partitions that Kafka does not serve. The name of its
// alert begins like the names that the Alertmanager routes of earlier releases match.
//
// If no broker responds, LSOExporterBlind pages instead. Only the rules know whether any exporter reaches Kafka.
var Unavailable = &Kind{
	Name: "kafka_unavailable", Alert: "KafkaCoordinatorOrPartitionDown", Level: Cluster, Critical: true,
	Summary:  "cannot serve its applications",
	Impact:   "The applications that wait get no page of their own until Kafka has recovered.",
	NextStep: "Restore the brokers, and leave the applications as they are.",
	Meaning:  "For 5 minutes, groups or transactions have waited for partitions without a leader or with too few in-sync replicas.",
	Runbook:  "kafka-unavailable",
	finder:   func() func(*evaluation) { return new(downtime).find },
}

// brokerRestart is how long a broker may take to restart. A shorter fault does not page, and faults
// that are closer together than this add up.
const brokerRestart = 5 * time.Minute

// downtime sums a series of faults.
type downtime struct {
	first, last time.Time     // the views with a fault
	counted     time.Duration // the time with a fault between them
}

func (d *downtime) find(s *evaluation) {
	if s.Outages.Fault == nil {
		return
	}
	d.add(s.Ended, s.Period)
	lasted := s.Ended.Sub(d.first)
	c := Condition{For: lasted, Paused: lasted - d.counted}
	c.delay(delay.BrokerRestart, min(brokerRestart, s.policy.StoppedAlertsAfter))
	s.put(c)
}

func (d *downtime) add(at time.Time, period time.Duration) {
	switch gap := at.Sub(d.last); {
	case gap <= missedSweeps*period:
		d.counted += gap
	case gap > brokerRestart:
		*d = downtime{first: at}
	}
	d.last = at
}
