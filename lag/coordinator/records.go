package coordinator

import (
	"maps"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// logTracker holds each transaction in Prepare*, by ID.
type logTracker map[string]preparation

// preparation is what a Prepare* record has, and its Complete* record lacks.
type preparation struct {
	partitions             int
	abortedOn, committedOn []string
}

// record applies one record.
func (m logTracker) record(r *lag.TransactionRecord, log *lag.TransactionLog) {
	p, prepared := m[r.ID]
	if r.State.Preparing() {
		log.Outputs.Add(lag.Writer{Application: r.Application, ID: r.ID}, r.Outputs...)
		m[r.ID] = preparation{r.Partitions, r.AbortedOn, committedOn(r)}
		return
	}
	delete(m, r.ID)
	switch r.State {
	case lag.Empty:
		log.Initialized = append(log.Initialized, r.Application)
	case lag.CompleteCommit, lag.CompleteAbort:
		if isEmptyAbort(r, p.partitions, prepared) {
			return
		}
		e := lag.EndedTransaction{
			ID: r.ID, Application: r.Application, Result: r.Result(), Timeout: r.Timeout, Logged: r.Appended,
			Duration: since(r.Start, r.Appended), Completion: since(r.LastUpdate, r.Appended),
		}
		if prepared {
			e.Partitions, e.AbortedOn, e.CommittedOn = lag.KnownInt(p.partitions), p.abortedOn, p.committedOn
		}
		log.Ended = append(log.Ended, e)
	}
}

// committedOn returns the topics of a PrepareCommit record. Only those of a shared application are needed.
func committedOn(r *lag.TransactionRecord) (topics []string) {
	if r.State == lag.PrepareCommit && identity.Shared(r.Application) {
		for _, output := range r.Outputs {
			topics = append(topics, output.Topic)
		}
	}
	return topics
}

// isEmptyAbort reports whether a producer aborted without an open transaction. With
// transaction protocol 2 this writes records too, with no partition and a decision time
// equal to the start time.
func isEmptyAbort(r *lag.TransactionRecord, partitions int, prepared bool) bool {
	if r.State != lag.CompleteAbort {
		return false
	}
	if prepared {
		return partitions == 0
	}
	return r.Start.Equal(r.LastUpdate)
}

// since returns to − from. It is unknown if a time is zero or the difference is
// negative.
func since(from, to time.Time) lag.OptionalInt[time.Duration] {
	if from.IsZero() || to.IsZero() || to.Before(from) {
		return lag.OptionalInt[time.Duration]{}
	}
	return lag.KnownInt(to.Sub(from))
}

// observeLog fills in the view's TransactionLog.
func (t *Tracker) observeLog(view *lag.View, records []lag.TransactionRecord) {
	if len(records) == 0 {
		return
	}
	view.TransactionLog = &lag.TransactionLog{Outputs: make(lag.Outputs)}
	for _, r := range t.takeovers.observe(records, view.Ended) {
		addTakeover(view.TransactionLog, r)
	}
	applications := make(map[string]bool)
	for i := range records {
		t.prepared.record(&records[i], view.TransactionLog)
		applications[records[i].Application] = true
	}
	view.TransactionLog.Applications = slices.Sorted(maps.Keys(applications))
}

func addTakeover(l *lag.TransactionLog, r *lag.TransactionRecord) {
	if l.TakenOverIDs == nil {
		l.TakenOverIDs = make(map[string]string)
	}
	l.TakenOver, l.TakenOverIDs[r.ID] = append(l.TakenOver, r.Application), r.Application
}
