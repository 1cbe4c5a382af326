package web

import "github.com/lso-exporter/lso-exporter/web/incident"

// visibleAlerts is how many of an incident's alerts a table shows unasked.
const visibleAlerts = 5

// incidentAlerts are the alerts of an incident, pages first.
type incidentAlerts struct{ Visible, Further []incident.Alert }

func alertsOf(i incident.Incident) incidentAlerts {
	all := incident.PagesFirst(i.Alerts)
	n := min(len(all), visibleAlerts)
	return incidentAlerts{all[:n], all[n:]}
}
