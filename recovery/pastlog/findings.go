package pastlog

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

const (
	// clearingCommits is how many commits of its producer in a partition show that an abort has ended no
	// older hang there. The last one's marker has ended any such hang. The marker of the one before dates the
	// partition's elections even if the last one's is lost, which the timestamps of records cannot do.
	clearingCommits = 2
	// leadIn is how far the read continues before the period, to find those commits for its first aborts.
	leadIn = 5 * time.Minute
)

// findings is what one partition of the transaction log shows. It takes the records newest first, so its
// size depends only on the number of aborts, and on a limited number of IDs.
type findings struct {
	Options
	since time.Time

	timedOut []lag.EndedTransaction
	// completed has the timeouts whose PrepareAbort record, which names the topics, comes next. It is keyed
	// by transactional ID.
	completed map[string]lag.EndedTransaction
	// committedOffsets has the transactional IDs that have committed input offsets.
	committedOffsets map[string]bool
	// lastCommits has the time of each application's last commit.
	lastCommits map[string]time.Time
	// outputs are those of the commits. applications has that of some of their IDs, because a match is slow.
	outputs      lag.Outputs
	applications map[string]string
	// longest has the longest aborted transaction of each partition.
	longest map[logread.TopicPartition]time.Duration
	// uncleared has the number of commits that the oldest abort of each writer still lacks.
	uncleared map[writer]int

	// oldest is the time of the last record that was read, or zero. err is why the read has ended there.
	oldest time.Time
	bytes  logread.Budget
	err    error
}

// A writer is a producer in one partition.
type writer struct {
	logread.TopicPartition
	producerID int64
}

func newFindings(o Options, since time.Time) *findings {
	return &findings{
		Options: o, since: since, completed: make(map[string]lag.EndedTransaction),
		longest: make(map[logread.TopicPartition]time.Duration), uncleared: make(map[writer]int),
		committedOffsets: make(map[string]bool), lastCommits: make(map[string]time.Time),
		outputs: make(lag.Outputs), applications: make(map[string]string),
	}
}

// add applies the next older record, and reports whether older ones matter.
func (f *findings) add(t evidence.Transition) (more bool) {
	f.oldest = t.Appended
	inPeriod := !t.Appended.Before(f.since)
	switch {
	case t.State == kmsg.TransactionStatePrepareCommit:
		f.addOffsets(t)
		f.addOutputs(t)
		f.addCommit(t)
	case t.State == kmsg.TransactionStateCompleteAbort && inPeriod:
		f.noteTimeout(t)
	case t.State == kmsg.TransactionStatePrepareAbort && inPeriod:
		f.addTimeout(t)
		f.addAbort(t)
	}
	return inPeriod || len(f.uncleared) > 0 && f.since.Sub(t.Appended) < leadIn
}

func (f *findings) addOffsets(t evidence.Transition) {
	for _, topic := range t.Topics {
		if topic.Topic == outage.OffsetsTopic && len(f.committedOffsets) < lag.MaxOffsetUses {
			f.committedOffsets[t.TransactionalID] = true
		}
	}
}

func (f *findings) addOutputs(t evidence.Transition) {
	application, matched := f.applications[t.TransactionalID]
	if !matched {
		application = f.Application(t.TransactionalID)
	}
	if len(f.applications) < lag.MaxOffsetUses {
		f.applications[t.TransactionalID] = application
	}
	if _, hasLater := f.lastCommits[application]; !hasLater && len(f.lastCommits) < lag.MaxOffsetUses {
		f.lastCommits[application] = t.Appended
	}
	var outputs []lag.Output
	for _, topic := range t.Topics {
		outputs = lag.AppendOutputs(outputs, topic.Topic, topic.Partitions)
	}
	f.outputs.Add(lag.Writer{Application: application, ID: t.TransactionalID}, outputs...)
}

func (f *findings) addCommit(t evidence.Transition) {
	if len(f.uncleared) == 0 {
		return
	}
	if f.since.Sub(t.Appended) >= leadIn {
		return // its marker is too old to date an election
	}
	for _, tp := range t.Partitions() {
		if w := (writer{tp, t.ProducerID}); f.uncleared[w] > 1 {
			f.uncleared[w]--
		} else {
			delete(f.uncleared, w)
		}
	}
}

func (f *findings) addAbort(t evidence.Transition) {
	for _, tp := range t.Partitions() {
		if !f.OnlyTimeouts && (f.AbortsOn == nil || f.AbortsOn(tp.Topic)) {
			f.longest[tp] = max(f.longest[tp], t.Appended.Sub(startOf(t)))
			f.uncleared[writer{tp, t.ProducerID}] = clearingCommits
		}
	}
}

func (f *findings) noteTimeout(t evidence.Transition) {
	r := lag.TransactionRecord{
		State: lag.CompleteAbort, Start: startOf(t), LastUpdate: time.UnixMilli(t.LastUpdateTimestamp),
		Timeout: time.Duration(t.TimeoutMillis) * time.Millisecond,
	}
	if r.Result() == lag.TimedOut {
		f.completed[t.TransactionalID] = lag.EndedTransaction{ID: t.TransactionalID, Result: lag.TimedOut, Timeout: r.Timeout, Logged: t.Appended}
	}
}

// addTimeout keeps the timeout that a PrepareAbort record belongs to, if its topics are selected.
func (f *findings) addTimeout(t evidence.Transition) {
	e, timedOut := f.completed[t.TransactionalID]
	if !timedOut {
		return
	}
	delete(f.completed, t.TransactionalID)
	for _, topic := range t.Topics {
		e.AbortedOn = append(e.AbortedOn, topic.Topic)
	}
	isOwn := func(topic string) bool { return topic != outage.OffsetsTopic && f.TimeoutsOn(topic) } // as in the sweeps
	selected := f.TimeoutsOn == nil || slices.ContainsFunc(e.AbortedOn, isOwn)
	if selected {
		e.Application = f.Application(e.ID)
		f.timedOut = append(f.timedOut, e)
	}
}

// startOf returns the start of a transaction. A record without one counts as its own start.
func startOf(t evidence.Transition) time.Time {
	if t.StartTimestamp < 0 {
		return t.Appended
	}
	return time.UnixMilli(t.StartTimestamp)
}

// aborts sums up the aborted transactions of each partition.
func (f *findings) aborts() map[logread.TopicPartition]evidence.Aborts {
	mayEndOlderHang := make(map[logread.TopicPartition]bool)
	for w := range f.uncleared {
		mayEndOlderHang[w.TopicPartition] = true
	}
	all := make(map[logread.TopicPartition]evidence.Aborts)
	for tp, longest := range f.longest {
		all[tp] = evidence.Aborts{Since: f.since.Add(-leadIn), Longest: longest, MayEndOlderHang: mayEndOlderHang[tp]}
	}
	return all
}
