package condition

import (
	"fmt"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/judge/handover"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// Unavailable holds while applications wait for partitions that Kafka does not serve. The name of its
// alert begins with KafkaCoordinator, because users' Alertmanager routes match only a few prefixes.
//
// If no broker responds, LSOExporterBlind pages instead. Only the rules know whether any exporter reaches Kafka.
var Unavailable = &Kind{
	Name: "kafka_unavailable", Alert: "KafkaCoordinatorOrPartitionDown", Level: Cluster, Critical: true,
	Summary:  "cannot serve its applications",
	Impact:   "The pages of the applications that wait are delayed.",
	NextStep: "Restore the brokers, and leave the applications as they are.",
	Meaning:  "For 5 minutes, groups or transactions have waited for partitions without a leader or with too few in-sync replicas. It pages again if the fault spreads to the coordinators.",
	Runbook:  "kafka-unavailable",
	finder:   func() func(*evaluation) { return new(faultTracker).find },
}

// brokerRestart is how long a broker may take to restart. A shorter fault does not page, and faults
// that are closer together than this add up.
const brokerRestart = 5 * time.Minute

// sameStep is how far apart the coordinators and other partitions may fail or recover, and be one event.
const sameStep = 2 * time.Minute

// StartPeriod is how long a new exporter may need to find a problem that is older than the exporter.
// It spans two restarts of a pod in a crash loop, and a usual checkpoint interval.
const StartPeriod = 15 * time.Minute

// faultTracker has the downtime of each extent.
type faultTracker struct{ partitions, coordinators downtime }

func (m *faultTracker) find(s *evaluation) {
	if s.Outages.Reported() == nil {
		return
	}
	narrow, _ := m.partitions.condition(s, outage.SomePartitions)
	if wide, holds := m.coordinators.condition(s, outage.Coordinators); holds {
		beganTogether := s.Outages.Fault.Affects(outage.Coordinators) && narrow.Counted()-wide.Counted() <= sameStep
		narrow.delayWhile(beganTogether || wide.Due(), delay.MoreSpecific)
		s.put(wide)
	}
	s.put(narrow)
}

// downtime sums a series of faults.
type downtime struct {
	first, last time.Time     // the views with a fault
	counted     time.Duration // the time with a fault between them
}

// condition applies a view with some fault, and returns the condition of an extent. The missing brokers are
// its Episode, so that the steps of a rolling restart do not continue each other.
func (d *downtime) condition(s *evaluation, extent outage.Extent) (c Condition, holds bool) {
	c = Condition{Affects: extent, Episode: fmt.Sprint(s.Outages.MissingBrokers()), Handover: handover.Request{Unlearned: handover.Fault}}
	c.delay(delay.BrokerRestart, min(brokerRestart, s.policy.StoppedAlertsAfter))
	switch {
	case s.Outages.Fault.Affects(extent):
		d.add(s)
	case d.counted >= c.DueAfter() && s.Ended.Sub(d.last) < sameStep:
		// The page stays open while the other partitions recover, or until they page.
	default:
		c.delay(delay.MayBeIdle, delay.Open)
		c.Excused = !s.Outages.Presumed.Proven() // neither a fault nor a waiting client was seen
		if s.set.Observed > StartPeriod {
			c.Episode = "" // a later fault must not count from this exporter's start
		}
		return c, s.Outages.Presumed.Affects(extent)
	}
	c.For = s.Ended.Sub(d.first)
	c.Paused = c.For - d.counted
	return c, true
}

// add counts a view with a fault. A time in which no broker responded does not end the series.
func (d *downtime) add(s *evaluation) {
	switch gap := s.Ended.Sub(d.last); {
	case gap <= missedSweeps*s.Period:
		d.counted += gap
	case gap-s.Outages.Clock(outage.Everybody).PausedWithin(gap) > brokerRestart:
		*d = downtime{first: s.Ended}
	}
	d.last = s.Ended
}
