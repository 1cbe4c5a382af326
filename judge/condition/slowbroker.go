package condition

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/judge/delay"
	"github.com/lso-exporter/lso-exporter/lag"
)

// TooSlow holds while a broker responds so late that no sweep has time for the requests behind some page.
// Kafka's clients tolerate such a broker, so nothing else shows that these pages are lost. The name of its
// alert begins with KafkaCoordinator, because users' Alertmanager routes match only a few prefixes.
var TooSlow = &Kind{
	Name: "broker_too_slow", Alert: "KafkaCoordinatorOrLeaderSlow", Level: Broker, Critical: true, Timing: WallTime,
	Summary:  "responds too slowly to be monitored",
	Impact:   "Some of its partitions, groups or transactions cannot page.",
	NextStep: "Check the broker's request queue, disks and network.",
	Meaning:  "For 5 minutes, a broker has been so slow that the exporter could not read its partitions, groups or transactions in any sweep.",
	Runbook:  "broker-too-slow",
	finder:   func() func(*evaluation) { return make(slowBrokers).find },
}

// unwatched is what cannot page without some request.
type unwatched int

const (
	itsPartitions unwatched = iota
	itsGroups
	itsReaders
	itsBlockers
	itsProducers
)

var unwatchedTexts = [...]string{
	itsPartitions: "the partitions that it leads",
	itsGroups:     "the groups that it coordinates",
	itsReaders:    "the groups that read its partitions",
	itsBlockers:   "the deadlines and hangs of open transactions",
	itsProducers:  "the aborts of the producers that it coordinates",
}

func unwatchedWithout(api lag.API) []unwatched {
	switch api {
	case lag.APIHighWatermark, lag.APILastStable: // the other requests for groups and blockers come after these
		return []unwatched{itsPartitions, itsGroups, itsBlockers}
	case lag.APIDescribeProducers, lag.APIListTransactions, lag.APIDescribeTransactions, lag.APILastStableAgain:
		return []unwatched{itsBlockers}
	case lag.APILogStart, lag.APIFetch:
		return []unwatched{itsReaders}
	case lag.APITransactionLogEnds, lag.APITransactionLog:
		return []unwatched{itsProducers}
	}
	return []unwatched{itsGroups}
}

// slowBrokers holds the brokers for which every recent sweep has dropped a request.
type slowBrokers map[lag.BrokerID]*slowBroker

type slowBroker struct {
	unfit     map[lag.API]unfitSpan // the requests that were not sent since they first missed their turn
	lastUnfit time.Time             // of any request
	// paged is when the problem behind its page began, or zero. The page lasts while any request misses its
	// turn, because one that is sent now and then would end and begin it again.
	paged time.Time
	named []unwatched // by that page
}

// An unfitSpan lasts from the end of the first sweep in which a request missed its turn to the start of the last.
// The broker has been slow for at least that long.
type unfitSpan struct{ first, last time.Time }

func (m slowBrokers) find(s *evaluation) {
	maps.DeleteFunc(m, func(id lag.BrokerID, _ *slowBroker) bool { return s.hasReadBroker(id) })
	for _, slow := range s.SlowBrokers {
		if m[slow.ID] == nil {
			m[slow.ID] = &slowBroker{unfit: make(map[lag.API]unfitSpan)}
		}
		m[slow.ID].observe(slow, s.View)
	}
	for _, id := range slices.Sorted(maps.Keys(m)) {
		if c, holds := m[id].condition(s.Ended); holds {
			c.Broker = strconv.Itoa(int(id))
			s.put(c)
		}
	}
}

// hasReadBroker reports whether a broker was neither slow nor silent. One that has left the cluster has nothing to read.
func (s *evaluation) hasReadBroker(id lag.BrokerID) bool {
	silent := func(m lag.Miss) bool { return m.Silent() && m.Resource == lag.BrokerResource(int32(id)) }
	return !slices.ContainsFunc(s.SlowBrokers, func(b lag.SlowBroker) bool { return b.ID == id }) && !slices.ContainsFunc(s.Missed, silent)
}

func (b *slowBroker) observe(slow lag.SlowBroker, view *lag.View) {
	for _, api := range slow.Sent {
		delete(b.unfit, api)
	}
	for _, api := range slow.Unfit {
		span, known := b.unfit[api]
		if !known {
			span.first = view.Ended
		}
		span.last = view.Started
		b.unfit[api], b.lastUnfit = span, view.Ended
	}
	if view.Ended.Sub(b.lastUnfit) > lag.SlowCycle*view.Period {
		*b = slowBroker{unfit: make(map[lag.API]unfitSpan)}
	}
}

func (b *slowBroker) condition(now time.Time) (c Condition, holds bool) {
	var first time.Time
	subjects := slices.Clone(b.named)
	for api, span := range b.unfit {
		subjects = append(subjects, unwatchedWithout(api)...)
		if lasted := span.last.Sub(span.first); lasted > c.For {
			c.For, first = lasted, span.first
		}
	}
	slices.Sort(subjects)
	subjects = slices.Compact(subjects)
	if b.paged.IsZero() && c.For >= brokerRestart {
		b.paged = first
	}
	if c.Excused = b.paged.IsZero(); !c.Excused {
		c.For, b.named = now.Sub(b.paged), subjects
	}
	c.delay(delay.Threshold, brokerRestart)
	texts := make([]string, len(subjects))
	for i, subject := range subjects {
		texts[i] = unwatchedTexts[subject]
	}
	c.Detail = "Not watched: " + strings.Join(texts, "; ") + "."
	return c, len(subjects) > 0
}
