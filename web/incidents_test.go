package web

import (
	"testing"

	"github.com/lso-exporter/lso-exporter/web/incident"
)

func TestIncidentsAreFoundByTheirAlerts(t *testing.T) {
	s := longWatched(aView())
	s.DroppedIncidents = func() int { return 3 }
	s.Incidents = func() []incident.Incident {
		return []incident.Incident{
			{ID: 1, Alerts: []incident.Alert{{Name: "KafkaGroupStopped", Group: "<mailer>", Topic: "emails"}}, OmittedAlerts: 2},
			{ID: 2, Alerts: []incident.Alert{{Name: "KafkaTransactionsAborting", Application: "scorer"}}, FailedIDs: []string{"scorer-1"}, FailedTopics: []string{"scores"}},
		}
	}
	for query, want := range map[string]int{
		"group=%3Cmailer%3E": 1, "topic=emails": 1, "q=groupstopped": 1, "q=MAILER": 1,
		"application=scorer": 2, "transaction=scorer-1": 2, "topic=scores": 2, "q=scorer-1": 2,
		"group=billing": 0, "topic=orders": 0, "application=other": 0, "transaction=other": 0, "q=other": 0,
	} {
		page := list[incident.Incident](t, NewStatus(s), "incidents?"+query)
		if page.Total != min(want, 1) || want > 0 && page.Items[0].ID != want || page.Dropped != 3 {
			t.Errorf("%s: %+v, want the incident %d", query, page, want)
		}
	}
	checkPageSays(t, s, "/?view=incidents", "KafkaGroupStopped for group &#34;&lt;mailer&gt;&#34; on emails", "no room for 2 further alerts", "no room for 3 older incidents")
}
