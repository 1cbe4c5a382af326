package incident

import "slices"

// The limits of a History. An incident with a due alert or an ongoing stop is always kept. The judge holds that alert too, so
// their number needs no limit here.
const (
	maxOpen  = 1000 // open stalls; further ones start when there is space
	maxNames = 100  // partitions, groups and stops listed per incident
	maxSkips = 1000 // ranges per incident

	// An incident lists a ticket as one of its first maxTickets alerts, and a page as one of its first maxAlerts.
	maxTickets = 500
	maxAlerts  = 1000
	// maxEndedAlerts are listed in all ended incidents together, so that mass stops cannot fill a sidecar's
	// memory. Older incidents then keep only one alert each.
	maxEndedAlerts = 10_000
)

// urgency says whom an incident has alerted.
type urgency int

const (
	silent urgency = iota
	ticketed
	paged
)

// maxEnded limits the ended incidents of each urgency apart, so that only pages push out a page.
var maxEnded = [...]int{silent: 200, ticketed: 1000, paged: 1000}

func urgencyOf(a Alert) urgency {
	if a.IsPage() {
		return paged
	}
	return ticketed
}

func (i *Incident) hasRoomFor(a Alert) bool {
	return len(i.Alerts) < maxTickets || a.IsPage() && len(i.Alerts) < maxAlerts
}

// evict drops the oldest ended incidents and alerts that exceed the limits.
func (h *History) evict() {
	room, listed := maxEnded, 0
	for n, i := range slices.Backward(h.ended) {
		switch {
		case i.due > 0:
		case room[i.urgency] == 0:
			h.ended[n] = nil
			if i.urgency != silent {
				h.dropped++
			}
		default:
			room[i.urgency]--
			if listed += len(i.Alerts); listed > maxEndedAlerts && len(i.Alerts) > 1 {
				i.keepOneAlert()
			}
		}
	}
	h.ended = slices.DeleteFunc(h.ended, func(i *Incident) bool { return i == nil })
}

// keepOneAlert omits all alerts but the first page, or else the first ticket.
func (i *Incident) keepOneAlert() {
	i.OmittedAlerts += len(i.Alerts) - 1
	i.Alerts = []Alert{i.Alerts[max(0, slices.IndexFunc(i.Alerts, Alert.IsPage))]}
}

// Dropped returns how many incidents with an alert the limits have removed from the history.
func (h *History) Dropped() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.dropped
}
