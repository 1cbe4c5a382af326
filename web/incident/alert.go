package incident

import (
	"strconv"

	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
)

// noteAlerts gives each open incident the most urgent alert that is due on its partitions. An incident
// keeps its last one when it ends.
func (h *History) noteAlerts(alerts *alert.Set) {
	noted := make(map[*Incident]bool)
	for i := range alerts.All {
		a := &alerts.All[i]
		if a.State == alert.Due && a.Kind == condition.Unavailable && h.fault != nil {
			h.fault.Alert, h.fault.Summary = a.Name, a.Title
		}
		if a.State != alert.Due || a.Kind.Level != condition.Partition {
			continue
		}
		number, _ := strconv.ParseInt(a.Partition, 10, 32) // a condition wrote it
		if held := h.held[Partition{a.Topic, int32(number)}]; held != nil && !noted[held.Incident] {
			noted[held.Incident] = true
			held.Alert, held.Summary = a.Name, a.Title
		}
	}
}
