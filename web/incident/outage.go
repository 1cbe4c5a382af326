package incident

import (
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// Outage is the part of an incident that only a Kafka fault has. It is immutable, because callers hold
// copies of the incident.
type Outage struct {
	// Brokers were missing at some time during the fault, and the producers of Applications waited.
	Brokers      []int32  `json:"brokers,omitempty"`
	Applications []string `json:"applications,omitempty"`
	// ExactlyOnce is set once a partition has returned from having no leader.
	ExactlyOnce ExactlyOnce `json:"exactly_once,omitzero"`
}

// observeFault applies the Kafka fault of a view, and returns its incident if that starts or ends. A fault
// is an incident once it has lasted for threshold.
func (h *History) observeFault(view *lag.View, threshold time.Duration) (changed []Incident) {
	outages := &view.Outages
	switch began := outages.Clock(outage.Anybody).Began(); {
	case h.fault == nil && outages.Fault != nil && view.Ended.Sub(began) >= threshold:
		h.fault = h.newOutage(began)
		h.fault.addFault(outages)
		changed = append(changed, *h.fault)
	case h.fault == nil:
	case outages.Fault != nil:
		h.fault.addFault(outages)
	case view.Failure == "":
		h.fault.End, h.fault.Ending = view.Ended, KafkaRecovered
		changed = h.addChecks(view) // the last partitions return with this view
		if checks := h.fault.Outage.ExactlyOnce.checks; len(checks) > 0 {
			h.fault.Outage = new(*h.fault.Outage)
			h.fault.Outage.ExactlyOnce = sumOf(checks)
		}
		h.ended = append(h.ended, h.fault)
		changed = append(changed, *h.fault)
		h.fault = nil
	}
	return changed
}

func (h *History) newOutage(began time.Time) *Incident {
	h.lastID++
	return &Incident{ID: h.lastID, Start: began, Partitions: []Partition{}, Groups: []string{}, Outage: &Outage{}}
}

// addFault adds the names of one view's fault to its incident.
func (i *Incident) addFault(outages *outage.Set) {
	o := *i.Outage
	for _, broker := range outages.MissingBrokers() {
		o.Brokers = appendNew(o.Brokers, broker)
	}
	for _, application := range outages.Fault.Applications {
		o.Applications = appendNew(o.Applications, application)
	}
	for _, group := range outages.Fault.Groups {
		i.Groups = appendNew(i.Groups, group)
	}
	for _, p := range outages.Fault.Partitions {
		if p.Partition != outage.AnyPartition {
			i.Partitions = appendNew(i.Partitions, Partition(p.Key))
		}
	}
	i.Outage, i.Deadline = &o, outages.Fault.Deadline
}

// addChecks records the checks of returned partitions, and returns the incidents that get a new result.
func (h *History) addChecks(view *lag.View) (changed []Incident) {
	for _, check := range view.OutageChecks {
		i := h.incidentOfCheck(check)
		if i == nil && h.fault == nil && view.Outages.Fault != nil {
			continue // the fault can still become an incident
		}
		if i == nil {
			i = h.newOutage(check.Began)
			i.End, i.Ending = check.Returned, KafkaRecovered
			h.ended = append(h.ended, i)
		}
		for _, p := range check.Partitions {
			i.Partitions = appendNew(i.Partitions, Partition(p))
		}
		before := i.Outage.ExactlyOnce
		i.Outage = new(*i.Outage)
		i.Outage.ExactlyOnce = before.with(check)
		if i == h.fault && i.Outage.ExactlyOnce.Result == lag.OutageIntact { // further partitions may be offline
			i.Outage.ExactlyOnce.Result = lag.OutageChecking
		}
		if result := i.Outage.ExactlyOnce.Result; result != before.Result && result != lag.OutageChecking && i != h.fault {
			changed = append(changed, *i)
		}
	}
	return changed
}

// incidentOfCheck returns the incident of the outage that a check follows, or nil.
func (h *History) incidentOfCheck(check lag.OutageCheck) (overlapping *Incident) {
	for _, i := range append(slices.Clip(h.ended), h.fault) {
		switch {
		case i == nil, i.Outage == nil:
		case i.Outage.ExactlyOnce.has(check):
			return i
		case !i.Start.After(check.Returned) && i.lastedUntil(check.Began):
			overlapping = i
		}
	}
	return overlapping
}
