// Package incident keeps a bounded, in-memory history of abnormal stalls.
package incident

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// The limits of a History.
const (
	maxEnded = 200  // ended incidents
	maxOpen  = 1000 // open incidents; further ones start when there is space
	maxNames = 100  // partitions, and groups, listed per incident
)

// Ending is how an incident ended.
type Ending string

// The endings. An incident can also end with any lag.TransactionResult.
const (
	// BeforeDeadline: the producer committed or aborted, or was fenced.
	BeforeDeadline Ending = "before_deadline"
	// AtDeadline: it was open until about its deadline, and probably ended by timeout.
	AtDeadline Ending = "at_deadline"
	// MarkerWritten: a repair or a later transaction ended a hanging one.
	MarkerWritten Ending = "marker_written"
	Unknown       Ending = "unknown"
)

// Partition names a partition.
type Partition struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
}

// Incident is one transaction that held partitions for abnormally long.
type Incident struct {
	ID              int         `json:"id"`
	Start           time.Time   `json:"start"`
	End             time.Time   `json:"end,omitzero"`
	Ending          Ending      `json:"ending,omitempty"`
	TransactionalID string      `json:"transactional_id,omitempty"`
	Verdict         lag.Verdict `json:"verdict"`
	Deadline        time.Time   `json:"deadline,omitzero"`
	Partitions      []Partition `json:"partitions"`
	Groups          []string    `json:"blocked_groups"`

	application string
	state       lag.TransactionState
	seen        time.Time // the last sweep in which it held a partition
	holding     int       // how many partitions it still holds
	unwatched   bool      // a partition was deleted or left the scope
}

// History turns views into incidents. The zero value is empty and ready. It is safe
// for concurrent use.
type History struct {
	mu          sync.Mutex
	held        map[Partition]*Incident
	open, ended []*Incident // oldest first
	count       int
}

// Observe applies the next view and returns the incidents that started or ended with
// it. A stall is abnormal from threshold on, unless that is usual for its application.
func (h *History) Observe(view *lag.View, threshold time.Duration) (changed []Incident) {
	h.mu.Lock()
	defer h.mu.Unlock()
	known, unseen := h.count, h.held
	h.held = make(map[Partition]*Incident, len(unseen))
	usual := make(map[string]time.Duration)
	for _, topic := range view.Topics {
		for j := range topic.Partitions {
			p := &topic.Partitions[j]
			if d, ok := p.UsualTransaction.Get(); ok {
				usual[p.Application] = d
			}
			if at := (Partition{topic.Name, p.Number}); p.LastStable.IsKnown() {
				h.observePartition(unseen[at], at, p, view.Ended, threshold)
				delete(unseen, at)
			}
		}
	}
	for at, i := range unseen {
		if view.Complete() {
			i.holding, i.unwatched = i.holding-1, true
		} else {
			h.held[at] = i
		}
	}
	for _, i := range h.open {
		if i.holding == 0 {
			i.End, i.Ending = view.Ended, i.ending(view)
			h.ended = append(h.ended, i)
		}
		if i.holding == 0 || i.ID > known {
			changed = append(changed, *i)
		}
	}
	h.open = slices.DeleteFunc(h.open, func(i *Incident) bool { return i.holding == 0 })
	h.ended = slices.DeleteFunc(h.ended, func(i *Incident) bool { return i.wasCheckpoint(usual[i.application]) })
	h.ended = slices.Delete(h.ended, 0, max(0, len(h.ended)-maxEnded))
	return changed
}

// observePartition continues, releases or starts the incident i of a partition.
func (h *History) observePartition(i *Incident, at Partition, p *lag.PartitionView, now time.Time, threshold time.Duration) {
	if i != nil && p.StalledFor == 0 {
		i.holding--
		return
	}
	if i == nil {
		if !p.Held(threshold) && !p.NearTimeout() {
			return
		}
		if i = h.incidentOf(p, now); i == nil {
			return
		}
		i.holding++
		i.Partitions = appendNew(i.Partitions, at)
	}
	h.held[at], i.seen = i, now
	if b := p.Blocker; b != nil {
		i.update(b, p.Application, at.Topic)
	}
}

// incidentOf returns the open incident of a partition's transaction, or a new one. It
// returns nil if too many are open.
func (h *History) incidentOf(p *lag.PartitionView, now time.Time) *Incident {
	age := p.StalledFor
	if b := p.Blocker; b != nil {
		for _, i := range h.open {
			if b.TransactionalID != "" && i.TransactionalID == b.TransactionalID && i.Verdict == b.Verdict {
				return i
			}
		}
		if b.AgeSource == lag.AgeByCoordinator {
			age = b.Age
		}
	}
	if len(h.open) == maxOpen {
		return nil
	}
	h.count++
	i := &Incident{ID: h.count, Start: now.Add(-age), Verdict: lag.Unknown, Groups: []string{}}
	h.open = append(h.open, i)
	return i
}

// update applies a lookup. A failed lookup erases nothing.
func (i *Incident) update(b *lag.Blocker, application, topic string) {
	i.TransactionalID, i.application = cmp.Or(b.TransactionalID, i.TransactionalID), application
	if b.Verdict != lag.Unknown {
		i.Verdict, i.state = b.Verdict, b.State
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
	case i.unwatched:
		return Unknown
	case i.Verdict.NeedsRepair():
		return MarkerWritten
	case view.TransactionLog != nil:
		for _, e := range view.TransactionLog.Ended {
			// A later transaction of the same ID is shorter than the incident.
			if took, _ := e.Duration.Get(); e.ID == i.TransactionalID && took > i.seen.Sub(i.Start)/2 {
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
// normal cycle, before that cycle was learned.
func (i *Incident) wasCheckpoint(usual time.Duration) bool {
	return (i.Ending == BeforeDeadline || i.Ending == Ending(lag.Committed)) && i.seen.Sub(i.Start) <= usual+usual/10
}

// List returns the open incidents and then the ended ones, each newest first.
func (h *History) List() []Incident {
	h.mu.Lock()
	defer h.mu.Unlock()
	var list []Incident
	for _, i := range slices.Backward(slices.Concat(h.ended, h.open)) {
		list = append(list, *i)
	}
	return list
}
