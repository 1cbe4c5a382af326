package lag

import (
	"maps"
	"slices"
	"time"
)

// TransactionRecord is one record of __transaction_state: a state change of a
// transactional ID.
type TransactionRecord struct {
	ID          string
	Application string
	// State is empty for the tombstone of an expired ID.
	State TransactionState

	// Appended is the record's timestamp and Start the transaction's start. LastUpdate is
	// when the last decision was persisted: in a Complete* record it is the time of
	// Prepare*, not of the markers. All use the coordinator's clock and are zero if
	// absent.
	Appended, Start, LastUpdate time.Time
	Timeout                     time.Duration

	// Partitions is the number of partitions in the record. A Complete* record has no partitions, so the
	// count of an ended transaction comes from its Prepare* record.
	Partitions int
	// AbortedOn has the topics of a PrepareAbort record, and is nil otherwise.
	AbortedOn []string
}

// TransactionResult is how a transaction ended.
type TransactionResult string

// The results. The log does not distinguish a fenced producer from a producer that aborted.
const (
	Committed TransactionResult = "committed"
	Aborted   TransactionResult = "aborted"
	TimedOut  TransactionResult = "timed_out"
)

// TransactionResults lists every result.
func TransactionResults() []TransactionResult {
	return []TransactionResult{Committed, Aborted, TimedOut}
}

// EndedTransaction is a transaction whose completion was found in the log.
type EndedTransaction struct {
	ID          string
	Application string
	Result      TransactionResult
	// Timeout is the producer's transaction.timeout.ms, or 0 if it is unknown.
	Timeout time.Duration

	// Logged is when the transaction log recorded the end, by the coordinator's clock. It is zero if a Fetch found it.
	Logged time.Time

	// Duration is the time from start to completion. Completion is the time from the
	// decision to completion. Each is unknown if clock skew between two coordinators
	// makes it negative.
	Duration, Completion OptionalInt[time.Duration]
	// Partitions is the number of partitions written. It is unknown if the Prepare*
	// record was not read.
	Partitions OptionalInt[int]
	// AbortedOn has topics in which the transaction was aborted. It is nil after a commit, or if none is known.
	AbortedOn []string
}

// LogAccess says whether Kafka lets the txnlog collector read __transaction_state.
type LogAccess int

// The kinds of access.
const (
	// LogNotRefused: Kafka has not refused the topic. A request may have failed, or the collector may be off.
	LogNotRefused LogAccess = iota
	// LogAbsent: Kafka says that the topic does not exist. That is normal until a cluster has its first
	// transactional ID. A hosted service may never show the topic.
	LogAbsent
	// LogDenied: the principal lacks the Describe or the Read ACL on the topic.
	LogDenied
)

// TransactionLog summarizes the __transaction_state records of one sweep.
type TransactionLog struct {
	Ended []EndedTransaction
	// Initialized holds the application of each InitProducerId.
	Initialized []string
	// TakenOver is like Initialized, for the IDs that another producer was using.
	TakenOver []string
	// TakenOverIDs has the application of each of those IDs.
	TakenOverIDs map[string]string
	// Applications are the applications of all records, sorted.
	Applications []string
}

// logTracker holds each transaction in Prepare*, by ID.
type logTracker map[string]preparation

// preparation is what a Prepare* record has, and its Complete* record lacks.
type preparation struct {
	partitions int
	abortedOn  []string
}

// record applies one record.
func (m logTracker) record(r *TransactionRecord, log *TransactionLog) {
	p, prepared := m[r.ID]
	if r.State.Preparing() {
		m[r.ID] = preparation{r.Partitions, r.AbortedOn}
		return
	}
	delete(m, r.ID)
	switch r.State {
	case Empty:
		log.Initialized = append(log.Initialized, r.Application)
	case CompleteCommit, CompleteAbort:
		if isEmptyAbort(r, p.partitions, prepared) {
			return
		}
		e := EndedTransaction{
			ID: r.ID, Application: r.Application, Result: r.Result(), Timeout: r.Timeout, Logged: r.Appended,
			Duration: since(r.Start, r.Appended), Completion: since(r.LastUpdate, r.Appended),
		}
		if prepared {
			e.Partitions, e.AbortedOn = KnownInt(p.partitions), p.abortedOn
		}
		log.Ended = append(log.Ended, e)
	}
}

// isEmptyAbort reports whether a producer aborted without an open transaction. With
// transaction protocol 2 this writes records too, with no partition and a decision time
// equal to the start time.
func isEmptyAbort(r *TransactionRecord, partitions int, prepared bool) bool {
	if r.State != CompleteAbort {
		return false
	}
	if prepared {
		return partitions == 0
	}
	return r.Start.Equal(r.LastUpdate)
}

// Result returns the result of a Complete* record.
func (r *TransactionRecord) Result() TransactionResult {
	switch hasDeadline := !r.Start.IsZero() && r.Timeout > 0; {
	case r.State == CompleteCommit:
		return Committed
	case hasDeadline && r.LastUpdate.Sub(r.Start) >= r.Timeout:
		return TimedOut
	}
	return Aborted
}

// since returns to − from. It is unknown if a time is zero or the difference is
// negative.
func since(from, to time.Time) OptionalInt[time.Duration] {
	if from.IsZero() || to.IsZero() || to.Before(from) {
		return OptionalInt[time.Duration]{}
	}
	return KnownInt(to.Sub(from))
}

// observeLog fills in the view's TransactionLog.
func (t *Tracker) observeLog(view *View, records []TransactionRecord) {
	if len(records) == 0 {
		return
	}
	view.TransactionLog = &TransactionLog{}
	for _, r := range t.takeovers.observe(records, view.Ended) {
		addTakeover(view.TransactionLog, r)
	}
	applications := make(map[string]bool)
	for i := range records {
		t.log.record(&records[i], view.TransactionLog)
		applications[records[i].Application] = true
	}
	view.TransactionLog.Applications = slices.Sorted(maps.Keys(applications))
}

func addTakeover(l *TransactionLog, r *TransactionRecord) {
	if l.TakenOverIDs == nil {
		l.TakenOverIDs = make(map[string]string)
	}
	l.TakenOver, l.TakenOverIDs[r.ID] = append(l.TakenOver, r.Application), r.Application
}
