package producer

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

const (
	// followFor is how long a partition is followed after an abort. It spans a restart backoff.
	followFor = 10 * time.Minute
	// UnusualAge is the age from which a transaction is suspect, unless it is usual for its application.
	UnusualAge = 2 * time.Minute
	// clearedFor is how long a commit spares a partition further requests. The page on a producer
	// that begins to time out just then is later by as much.
	clearedFor = 2 * time.Minute
)

// endingTracker finds transactions that time out, without the transaction log. A Fetch shows whether a
// transaction was aborted. Healthy partitions must not cost that request, so a Fetch needs a suspicion
// first.
type endingTracker struct {
	rested    bool // the LSO did not move in the previous sweep
	suspected bool // a transaction looked like a timeout, and none has looked healthy since
	cleared   *time.Time
	// failing holds the producers that have not committed since a recent abort.
	// While it has any, the partition is followed: every end of a transaction is fetched.
	failing []failingProducer
}

// failingProducer is a producer whose last transaction on a partition was aborted.
type failingProducer struct {
	producer        lag.ProducerID
	id, application string // empty if no lookup has identified the producer
	aborted         time.Time
}

func (e *endingTracker) followed() bool { return len(e.failing) > 0 }

// lastRead is a partition as the sweeps so far have read it.
type lastRead struct {
	lso, hwm lag.OptionalInt[lag.Offset]
	below    bool
	lookedUp bool // the transaction that holds the LSO was looked up
}

// sign is what the offsets suggest about the transactions that have moved an LSO.
type sign uint8

const (
	noSign       sign = iota
	healthySign       // they were too short to be seen, or ended before their deadline
	shortTimeout      // a transaction ended before its lookup, as it would with a timeout of ten seconds
	lateEnd           // a transaction ended at about its deadline, or after an unusual time, as when a restart aborts the transaction
)

// heldBy returns the transaction that held the last LSO, or nil if it was not identified.
func (m *partition) heldBy() *holder {
	h := m.holder
	if h == nil || h.deadline.IsZero() {
		return nil
	}
	if m.last.below && h.lso == m.last.lso.OrZero() {
		return h
	}
	return nil
}

// signOf rates the move of the LSO to an offset.
func (m *partition) signOf(lso lag.Offset, at time.Time, period time.Duration) sign {
	held, recent := m.heldBy(), m.holder
	switch {
	case held != nil && !at.Before(held.deadline):
		return lateEnd
	case held != nil && !m.ordinary && held.age >= UnusualAge:
		return lateEnd
	case held != nil, !m.last.below:
		return healthySign
	case m.last.lookedUp:
		return noSign // the lookup found no deadline, so an abort would name nobody
	case recent != nil && recent.timeout > lag.IntervalPeriods*period && at.Sub(recent.seen) < clearedFor:
		return healthySign // a transaction of that producer would be looked up before it times out
	case m.ending.rested, lso == m.last.hwm.OrZero()+1:
		// Transactions that are shorter than a sweep move the LSO in every sweep, and by more than a marker.
		return shortTimeout
	}
	return noSign
}

// wantsEnding reports whether a move of the LSO is worth a Fetch.
func (m *partition) wantsEnding(lso lag.Offset, at time.Time, period time.Duration) bool {
	e := &m.ending
	advanced := lag.KnownBelow(m.last.lso, lag.KnownInt(lso))
	inBackoff := e.cleared != nil && at.Before(*e.cleared)
	if !advanced || inBackoff {
		return false
	}
	sign := m.signOf(lso, at, period)
	secondShortTimeout := sign == shortTimeout && e.suspected
	return e.followed() || sign == lateEnd || secondShortTimeout
}

// WantEndings returns the fetches that show whether transactions have timed out. It changes nothing.
func (t *Tracker) WantEndings(s *lag.Sample) (wants []lag.WantedEnding) {
	for i := range s.Topics {
		topic, tracked := &s.Topics[i], t.topics.Continued(&s.Topics[i])
		if tracked == nil || topic.Internal {
			continue
		}
		for j := range topic.Partitions {
			p := &topic.Partitions[j]
			m := tracked.Partition(p.Number)
			if m == nil {
				continue
			}
			if !m.last.below && !m.ending.followed() {
				continue // no transaction was open, and no producer is failing
			}
			lso, logStart, _, known := p.Pinned()
			if !known || lso == logStart.OrZero() {
				continue // there is no marker below the LSO to fetch
			}
			if !m.wantsEnding(lso, p.LastStable.Within.Answered, t.settings.Period) {
				continue
			}
			want := lag.WantedEnding{Topic: topic.Name, Partition: p.Number, From: m.last.lso.OrZero()}
			if m.last.below {
				want.From, want.Held = min(m.last.hwm.OrZero(), lso-1), m.last.lso
			}
			want.From = max(want.From, logStart.OrZero())
			wants = append(wants, want)
		}
	}
	return wants
}

// WantBlocker reports whether a partition's open transaction should be looked up at once. A
// transaction that times out after ten seconds may be gone by the next sweep.
func (t *Tracker) WantBlocker(topic string, number int32) bool {
	m := t.topics.Topic(topic).Partition(number)
	return m != nil && m.ending.followed()
}

// observeEnding applies a sweep that has read the LSO, before the rest of the state does. It returns the
// transactions whose end a Fetch has shown.
func (m *partition) observeEnding(topic string, sampled *lag.Partition, lso lag.Offset, period time.Duration) []lag.EndedTransaction {
	e, at := &m.ending, sampled.LastStable.Within.Answered
	moved := lag.KnownBelow(m.last.lso, lag.KnownInt(lso))
	if moved {
		switch m.signOf(lso, at, period) {
		case healthySign:
			e.suspected = false
		case shortTimeout:
			e.suspected = true
		}
	}
	outlastedSweep := e.rested || m.last.lookedUp
	stalled := m.last.below && outlastedSweep
	if moved && !stalled {
		m.flowed += period
	}
	e.rested = !moved
	e.failing = slices.DeleteFunc(e.failing, func(f failingProducer) bool { return at.Sub(f.aborted) > followFor })
	if sampled.Ending == nil {
		return nil
	}
	return e.apply(topic, sampled.Ending, m.heldBy(), at)
}

// apply returns the ended transactions that a Fetch proves. held may be nil.
func (e *endingTracker) apply(topic string, result *lag.Ending, held *holder, at time.Time) (ended []lag.EndedTransaction) {
	if result.Failed {
		e.failing = nil
		e.cleared = new(at.Add(followFor)) // the broker logs each denied request
		return nil
	}
	if producer, aborted := result.Aborted.Get(); aborted {
		f := e.follow(producer)
		f.aborted = at
		if held != nil {
			f.id, f.application = held.id, held.application
			ended = append(ended, held.aborted(topic, result.Marked, at))
		}
	} else if held != nil {
		ended = append(ended, lag.EndedTransaction{ID: held.id, Application: held.application, Result: lag.Committed, CommittedOn: []string{topic}})
		// A restart can give a transactional ID another producer ID.
		e.failing = slices.DeleteFunc(e.failing, func(f failingProducer) bool { return f.id == held.id })
	}
	committed := func(f failingProducer) bool { return slices.Contains(result.Committers, f.producer) }
	for _, f := range e.failing {
		if committed(f) && f.id != "" {
			ended = append(ended, lag.EndedTransaction{ID: f.id, Application: f.application, Result: lag.Committed, CommittedOn: []string{topic}})
		}
	}
	e.failing = slices.DeleteFunc(e.failing, committed)
	if !e.followed() {
		e.cleared = new(at.Add(clearedFor))
	}
	return ended
}

// follow returns a producer's entry in failing, which it adds if necessary. A sweep adds at most
// one entry, so followFor bounds the list.
func (e *endingTracker) follow(producer lag.ProducerID) *failingProducer {
	i := slices.IndexFunc(e.failing, func(f failingProducer) bool { return f.producer == producer })
	if i < 0 {
		i = len(e.failing)
		e.failing = append(e.failing, failingProducer{producer: producer})
	}
	return &e.failing[i]
}

// aborted returns the transaction after its abort. Without the marker's time, the sweep's is the
// best that is known.
func (h *holder) aborted(topic string, marked lag.Optional[time.Time], seen time.Time) lag.EndedTransaction {
	e := lag.EndedTransaction{ID: h.id, Application: h.application, Result: lag.Aborted, Timeout: h.timeout, Duration: lag.KnownInt(h.age), AbortedOn: []string{topic}}
	if marked.IsKnown() {
		seen = marked.OrZero()
	}
	if !seen.Before(h.deadline) {
		e.Result = lag.TimedOut
	}
	return e
}
