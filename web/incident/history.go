// Package incident keeps a bounded, in-memory history of abnormal stalls, Kafka faults, skipped records,
// removed committed offsets, stopped groups, and every alert that was due. An alert or a stop joins the incident
// of its cause. Those whose cause is no incident form incidents of their own.
package incident

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// Ending is how an incident ended.
type Ending string

// The endings. An incident can also end with any lag.TransactionResult, and a hang with the
// lag.HangResult of its records.
const (
	// BeforeDeadline: the producer committed or aborted, or was fenced.
	BeforeDeadline Ending = "before_deadline"
	// AtDeadline: it was open until about its deadline, and probably ended by timeout.
	AtDeadline Ending = "at_deadline"
	// MarkerWritten: a repair or a later transaction ended a hanging one.
	MarkerWritten Ending = "marker_written"
	Unknown       Ending = "unknown"
	// KafkaRecovered: the incident is a Kafka fault, and no application waits any more.
	KafkaRecovered Ending = "kafka_recovered"
	// RecordsSkipped: the incident is no stall, but a group that skipped records.
	RecordsSkipped Ending = "records_skipped"
	// OffsetsRemoved: the incident is no stall, but committed offsets that expired or were deleted.
	OffsetsRemoved Ending = "offsets_removed"
	// Merged: the incident was a stop that has turned out to belong to another incident. Only the log has it.
	Merged Ending = "merged"
	// GroupRecovered: the incident consists of alerts or stops, and the last ended because its group works again.
	GroupRecovered Ending = "group_recovered"
	// AlertEnded: the incident consists of alerts, and nothing shows that the last ended by a recovery.
	AlertEnded Ending = "alert_ended"
)

// Partition names a partition.
type Partition struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
}

// Incident is one transaction that held partitions for abnormally long, a Kafka fault, what one group
// skipped or lost on a topic, or the alerts and stops of some other problem.
type Incident struct {
	// ID rises with each incident, and is at least the time of its first view in microseconds. So no later
	// process reuses it, and it fits a JSON number.
	ID              int         `json:"id"`
	Start           time.Time   `json:"start"`
	End             time.Time   `json:"end,omitzero"`
	Ending          Ending      `json:"ending,omitempty"`
	TransactionalID string      `json:"transactional_id,omitempty"`
	Verdict         lag.Verdict `json:"verdict,omitempty"`
	// Outcome is that of a hang's open records. It is merged if its partitions differ.
	Outcome    lag.Outcome      `json:"transaction_outcome,omitempty"`
	Deadline   time.Time        `json:"deadline,omitzero"`
	Partitions []Partition      `json:"partitions"`
	Groups     []string         `json:"blocked_groups"`
	Skipped    []history.Skip   `json:"skipped,omitempty"`
	Removed    *history.Removal `json:"removed,omitempty"`
	Records    []Records        `json:"records,omitempty"`
	Settled    []proof.Settled  `json:"settled,omitempty"`
	Outage     *Outage          `json:"outage,omitempty"`
	// Alert and Summary are the name and the title of the last alert that was due for it. No ticket replaces a page.
	Alert   string `json:"alert,omitempty"`
	Summary string `json:"summary,omitempty"`
	// Alerts are in the order in which they became due. They can outlast the incident of their cause.
	// OmittedAlerts counts those beyond the limits.
	Alerts        []Alert `json:"alerts,omitempty"`
	OmittedAlerts int     `json:"omitted_alerts,omitempty"`
	// Stops are those for which no alert was due.
	Stops []Stop `json:"stops,omitempty"`
	// FailedIDs are the transactional IDs behind its alerts on an application, and FailedTopics their known topics.
	FailedIDs    []string `json:"failed_transactional_ids,omitempty"`
	FailedTopics []string `json:"failed_topics,omitempty"`

	own     *own    // nil unless it consists of alerts and stops
	due     int     // how many of its alerts are still due, and of its stops still last
	urgency urgency // of its most urgent alert

	application string
	hangs       map[hangKey]bool
	lastWrite   proof.LastWrite // of its hang
	outcomes    map[Partition]lag.Outcome
	state       lag.TransactionState
	seen        time.Time // the last sweep in which it held a partition
	holding     int       // how many partitions it still holds
	unproven    bool      // a partition was released without evidence that the transaction ended
}

// Applications returns the application of an incident's transaction, which is empty if it is unknown, or
// those that waited for Kafka.
func (i *Incident) Applications() []string {
	if i.Outage != nil {
		return i.Outage.Applications
	}
	return []string{i.application}
}

// lastedUntil reports whether an incident, which may be nil, had not ended before a time.
func (i *Incident) lastedUntil(t time.Time) bool {
	return i != nil && (i.End.IsZero() || !i.End.Before(t))
}

// hold is a partition of an open incident, as it was last read.
type hold struct {
	*Incident
	cluster string
	topic   lag.TopicID
	lso     lag.Offset
	existed time.Time // the last view that listed its partition, or could not have listed it
}

// History turns views into incidents. The zero value is empty and ready. It is safe
// for concurrent use.
type History struct {
	mu          sync.Mutex
	held        map[Partition]*hold
	open, ended []*Incident // oldest first; open has only stalls
	fault       *Incident   // the open Kafka fault, or nil
	ofAlerts    []*Incident // the open incidents that consist of alerts
	due         map[alert.Key]*dueAlert
	stops       map[condition.Subject]*openStop
	lastID      int
	dropped     int
	results     results
}

// addResults records the new results of ended hangs, and returns the incidents that they change.
func (h *History) addResults(ends []lag.EndedHang, now time.Time) (changed []Incident) {
	var touched []*Incident
	before := h.results
	for _, records := range h.results.update(ends) {
		i := h.incidentOfHang(records, now)
		i.Records = withRecords(i.Records, records)
		touched = slicesx.AppendNew(touched, i)
	}
	h.noteSettled(ends, before)
	for _, i := range h.ended {
		if len(i.Records) > 0 {
			i.Ending = h.results.endingOf(i)
		}
	}
	for _, i := range touched {
		changed = append(changed, *i)
	}
	return changed
}

// incidentOfHang returns the incident of an ended hang. One that never held the LSO of a view
// gets a new incident.
func (h *History) incidentOfHang(r Records, now time.Time) *Incident {
	for _, i := range slices.Backward(slices.Concat(h.ended, h.open)) {
		if i.hangs[r.hangKey] {
			return i
		}
	}
	h.lastID++
	i := &Incident{
		ID: h.lastID, Start: now, End: now, TransactionalID: r.transactionalID, Verdict: lag.Hanging,
		Partitions: []Partition{{r.Topic, r.Partition}}, Groups: []string{}, hangs: map[hangKey]bool{r.hangKey: true},
	}
	h.ended = append(h.ended, i)
	return i
}

// continues returns the incident of a partition that is still held. Otherwise it releases
// the partition and returns nil. Only an LSO that advanced in the same log shows that the
// transaction ended. Retention advances it too, but only to the log start offset.
func (before *hold) continues(now *hold, p *lag.PartitionView) *Incident {
	if before == nil {
		return nil
	}
	sameLog := now.cluster == before.cluster && now.topic == before.topic && now.lso >= before.lso
	deleted := p.LogStart == lag.KnownInt(now.lso)
	if sameLog && p.Below && (now.lso == before.lso || deleted) {
		return before.Incident
	}
	before.holding--
	before.unproven = before.unproven || !sameLog || now.lso == before.lso || deleted
	return nil
}

// abnormalStall returns the condition by which a held partition is an incident, or nil. due is the kind of
// an alert that is due on the partition, or nil.
func abnormalStall(at Partition, p *lag.PartitionView, judged *condition.Set, due *condition.Kind, threshold time.Duration) *condition.Condition {
	subject := condition.OfPartition(at.Topic, at.Partition)
	stall := judged.Find(condition.Stalled, subject)
	if due != nil {
		return cmp.Or(stall, judged.Find(due, subject))
	}
	if stall == nil || !stall.Holds() || stall.AwaitsKafka() { // a Kafka fault is one incident
		return nil
	}
	if verdict := stall.Cause.Verdict; stall.For < threshold && !verdict.NeedsRepair() && verdict != lag.Overdue && !p.NearTimeout() {
		return nil
	}
	return stall
}

// start adds a partition to the incident of its stall, which may be nil. It returns that incident, or nil.
func (h *History) start(at Partition, stall *condition.Condition, now time.Time) *Incident {
	if stall == nil {
		return nil
	}
	i := h.incidentOf(stall, now)
	if i != nil {
		i.holding++
		i.Partitions = appendNew(i.Partitions, at)
	}
	return i
}

// incidentOf returns the open incident of a stall's transaction, or a new one. It returns
// nil if too many are open.
func (h *History) incidentOf(stall *condition.Condition, now time.Time) *Incident {
	for _, i := range h.open {
		if id := stall.Cause.TransactionalID; id != "" && i.TransactionalID == id && i.Verdict == stall.Cause.Verdict && i.holding > 0 {
			return i
		}
	}
	if len(h.open) == maxOpen {
		return nil
	}
	h.lastID++
	i := &Incident{ID: h.lastID, Start: now.Add(-stall.For), Verdict: lag.Unknown, Groups: []string{}, hangs: make(map[hangKey]bool)}
	h.open = append(h.open, i)
	return i
}

// update applies a lookup. A failed lookup erases nothing.
func (i *Incident) update(p *lag.PartitionView, topic string) {
	b := p.Blocker
	if b == nil {
		return
	}
	i.TransactionalID, i.application = cmp.Or(b.TransactionalID, i.TransactionalID), p.Application
	if b.Verdict != lag.Unknown {
		i.Verdict, i.state = b.Verdict, b.State
	}
	if b.Verdict.NeedsRepair() {
		outcome, _ := b.Outcome()
		i.setOutcome(Partition{topic, p.Number}, outcome)
		producer, _ := b.Producer.Get()
		if start, known := producer.Start.Get(); known {
			i.hangs[hangKey{topic, p.Number, start}] = true
			i.lastWrite = proof.LastWrite{ProducerID: int64(producer.ID), ProducerEpoch: int16(producer.Epoch), TimestampMs: producer.LastTimestamp.UnixMilli()}
		}
	}
	if deadline, ok := b.Deadline.Get(); ok {
		i.Deadline = deadline
	}
	if topic == "__consumer_offsets" {
		return // its groups are stored there, not blocked
	}
	for _, group := range b.Groups {
		i.Groups = appendNew(i.Groups, group)
	}
}

// setOutcome records the outcome in one partition, and sums up those of all.
func (i *Incident) setOutcome(at Partition, outcome lag.Outcome) {
	if i.outcomes == nil {
		i.outcomes = make(map[Partition]lag.Outcome)
	}
	if i.outcomes[at] == outcome {
		return
	}
	i.outcomes[at] = outcome
	var all lag.Evidence
	for _, o := range i.outcomes {
		all.Committed = all.Committed || o == lag.OutcomeCommitted || o == lag.OutcomeMerged
		all.Aborted = all.Aborted || o == lag.OutcomeAborted || o == lag.OutcomeMerged
		all.Incomplete = all.Incomplete || o == lag.OutcomeUnknown
	}
	i.Outcome = all.Summary()
}

// appendNew only appends, so the copies that callers hold stay valid.
func appendNew[T comparable](list []T, item T) []T {
	if len(list) == maxNames || slices.Contains(list, item) {
		return list
	}
	return append(list, item)
}

// ending determines how the incident ended, in the first view without it.
func (i *Incident) ending(view *lag.View) Ending {
	switch {
	case len(i.Records) > 0:
		return Ending(worstResult(i.Records))
	case i.unproven:
		return Unknown
	case i.Verdict.NeedsRepair():
		return MarkerWritten
	case view.TransactionLog != nil:
		for _, e := range view.TransactionLog.Ended {
			// A later transaction of the same ID is shorter than the incident.
			if e.ID == i.TransactionalID && e.Duration.OrZero() > i.seen.Sub(i.Start)/2 {
				return Ending(e.Result)
			}
		}
	}
	switch {
	case i.state == lag.PrepareCommit:
		return Ending(lag.Committed)
	case i.state == lag.PrepareAbort:
		return Ending(lag.Aborted)
	case i.Deadline.IsZero():
		return Unknown
	case view.Ended.Before(i.Deadline):
		return BeforeDeadline
	case i.Deadline.Sub(i.seen) <= 2*view.Period:
		return AtDeadline
	}
	return Unknown
}

// wasCheckpoint reports whether an ended incident turned out to be an application's
// normal cycle, before that cycle was learned. One with an alert or a stop stays, because on-call may look for it.
func (i *Incident) wasCheckpoint(usual map[string]time.Duration) bool {
	if i.urgency != silent || len(i.Stops) > 0 || i.Ending != BeforeDeadline && i.Ending != Ending(lag.Committed) {
		return false
	}
	cycle := usual[i.application]
	return i.seen.Sub(i.Start) <= cycle+cycle/10
}

// List returns the open incidents and then the ended ones, each newest first.
func (h *History) List() []Incident {
	h.mu.Lock()
	defer h.mu.Unlock()
	var list []Incident
	for _, i := range slices.Backward(h.all()) {
		list = append(list, *i)
	}
	return list
}

// all returns the ended incidents and then the open ones, each oldest first. A Kafka fault is the last.
func (h *History) all() []*Incident {
	open := slices.Concat(h.open, h.ofAlerts)
	slices.SortFunc(open, func(a, b *Incident) int { return a.ID - b.ID })
	if h.fault != nil {
		open = append(open, h.fault)
	}
	return slices.Concat(h.ended, open)
}
