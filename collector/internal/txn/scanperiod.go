package txn

import (
	"context"
	"maps"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector/internal/broker"
	"github.com/lso-exporter/lso-exporter/collector/internal/kafka"
	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	// scanPeriodProperty is how often a coordinator aborts timed-out transactions.
	scanPeriodProperty = "transaction.abort.timed.out.transaction.cleanup.interval.ms"
	// scanPeriodAge is how long its value, or a denial, is cached.
	scanPeriodAge = time.Hour
)

type scanPeriod struct {
	period lag.OptionalInt[time.Duration]
	read   time.Time
}

// scanPeriods caches the property by coordinator.
type scanPeriods map[int32]scanPeriod

// fill sets the ScanPeriod of transactions. It asks only coordinators that have a
// transaction past its deadline, because the value matters for no other.
func (s scanPeriods) fill(ctx context.Context, c broker.Caller, found []lag.Transaction) {
	now := c.Now()
	maps.DeleteFunc(s, func(_ int32, p scanPeriod) bool { return now.Sub(p.read) > scanPeriodAge })
	requests := make(broker.Requests)
	for _, t := range found {
		id := int32(t.Coordinator)
		start, started := t.Start.Get()
		if _, cached := s[id]; !cached && t.State == lag.Ongoing && started && !now.Before(start.Add(t.Timeout)) {
			requests[id] = []kmsg.Request{kafka.DescribeConfigs(kmsg.ConfigResourceTypeBroker, []string{strconv.Itoa(int(id))}, scanPeriodProperty)}
		}
	}
	failures := broker.SendAll(ctx, c, requests, func(resp *kmsg.DescribeConfigsResponse, from broker.Origin) {
		s[from.Broker] = scanPeriod{read: now}
		for _, resource := range resp.Resources {
			if ms, err := strconv.Atoi(kafka.Config(resource, scanPeriodProperty)); err == nil && ms > 0 {
				s[from.Broker] = scanPeriod{lag.KnownInt(time.Duration(ms) * time.Millisecond), now}
			}
		}
	})
	for id, kind := range failures {
		if kind == lag.MissAPIMissing {
			s[id] = scanPeriod{read: now}
		}
	}
	for i := range found {
		found[i].ScanPeriod = s[int32(found[i].Coordinator)].period
	}
}
