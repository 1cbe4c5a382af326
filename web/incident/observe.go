package incident

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
)

// Changes are the news of one view.
type Changes struct {
	// Incidents have started or ended, or have a new result.
	Incidents []Incident
	// Alerts have become due or ended.
	Alerts []AlertChange
}

// AlertChange is an alert with the ID of its incident.
type AlertChange struct {
	Incident int
	Alert
}

// Observe applies the next result. A stall or a Kafka fault is an incident once it has lasted for threshold,
// or at once if its transaction is in trouble or its alert is due.
func (h *History) Observe(result judge.Result, threshold time.Duration) Changes {
	view, judged := result.View, result.Conditions
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lastID = max(h.lastID, int(view.Ended.UnixMicro()))
	if h.stops == nil {
		h.stops, h.due = make(map[condition.Subject]*openStop), make(map[alert.Key]*dueAlert)
	}
	changed := h.observeStalls(result, threshold)
	faultIsDue := slices.ContainsFunc(dueIn(result.Alerts), func(a alert.Alert) bool { return a.Kind == condition.Unavailable })
	if faultIsDue {
		threshold = 0
	}
	changed = append(changed, h.observeFault(view, threshold)...)
	if view.Failure == "" {
		changed = append(changed, h.addResults(view.EndedHangs, view.Ended)...)
	}
	changed = append(changed, h.addChecks(view)...)
	changed = append(changed, h.addSkips(judged.Forecasts.Skips)...)
	changed = append(changed, h.addRemovals(judged.Removals, view.Ended)...)
	changes := Changes{Incidents: changed}
	homes := &homes{History: h, view: view}
	homes.beginStops(result)
	h.observeAlerts(result, homes, &changes)
	h.endStops(view)
	h.settleOwn(homes.begun, view.Ended, &changes)
	h.evict()
	return changes
}

// dueOnHeldPartitions returns the kind of some due alert on each partition that a transaction holds.
func dueOnHeldPartitions(alerts *alert.Set) map[Partition]*condition.Kind {
	kinds, due := make(map[Partition]*condition.Kind), dueIn(alerts)
	for n := range due {
		if a := &due[n]; ofHeldPartition(a) {
			kinds[partitionOf(a)] = a.Kind
		}
	}
	return kinds
}

// observeStalls returns the incidents of stalls that start or end with a result.
func (h *History) observeStalls(result judge.Result, threshold time.Duration) (changed []Incident) {
	view, due := result.View, dueOnHeldPartitions(result.Alerts)
	known, unseen := h.lastID, h.held
	h.held = make(map[Partition]*hold, len(unseen))
	usual := make(map[string]time.Duration)
	cluster, described := view.Cluster.Get()
	listed := make(map[Partition]bool) // of unseen, whether or not their offsets were read
	unreadable := make(map[string]bool)
	for _, topic := range view.Topics {
		if topic.Unreadable {
			unreadable[topic.Name] = true
		}
		for j := range topic.Partitions {
			p := &topic.Partitions[j]
			if d, ok := p.UsualTransaction.Get(); ok {
				usual[p.Application] = d
			}
			at := Partition{topic.Name, p.Number}
			if unseen[at] != nil {
				listed[at] = true
			}
			lso, read := p.LastStable.Get()
			if !read || !p.Below && unseen[at] == nil {
				continue
			}
			now := hold{cluster: cluster.ID, topic: topic.ID, lso: lso, existed: view.Ended}
			now.Incident = unseen[at].continues(&now, p)
			if now.Incident == nil {
				now.Incident = h.start(at, abnormalStall(at, p, result.Conditions, due[at], threshold), view.Ended)
			}
			delete(unseen, at)
			if now.Incident != nil {
				h.held[at], now.seen = new(now), view.Ended
				now.update(p, topic.Name)
			}
		}
	}
	for at, held := range unseen {
		if !described || listed[at] || unreadable[at.Topic] {
			held.existed = view.Ended
		}
		if alert.Deleted(view, held.existed) {
			held.holding, held.unproven = held.holding-1, true
		} else {
			h.held[at] = held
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
	h.ended = slices.DeleteFunc(h.ended, func(i *Incident) bool { return i.wasCheckpoint(usual) })
	return changed
}
