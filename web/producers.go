package web

import (
	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// producer is what a page says about a selected producer. Without a problem, no table has a row on it.
type producer struct {
	diagnose.Producer
	// IDs counts an application's transactional IDs by state, as of the last listing.
	IDs []counted
	// Groups have names like the producer's, and are not selected.
	Groups []string
}

func producersOf(view *lag.View, report *diagnose.Report, selected diagnose.Selected) (list []producer) {
	all := report.Producers()
	for _, reported := range all[:min(len(all), previewRows)] {
		p := producer{Producer: reported}
		for _, ids := range view.TransactionalIDs.OrZero() {
			if ids.Application == p.Application {
				p.IDs = append(p.IDs, counted{string(ids.State), int(ids.Count)})
			}
		}
		for i := range view.Groups {
			name := view.Groups[i].Name
			if len(p.Groups) < previewRows && !selected.NamesGroup(name) && view.Likeness(name, p.Application, p.ID) != identity.Unrelated {
				p.Groups = append(p.Groups, name)
			}
		}
		list = append(list, p)
	}
	return list
}
