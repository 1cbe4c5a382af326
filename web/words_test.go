package web

import (
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/web/incident"
)

func checkPageSays(t *testing.T, s Status, target string, phrases ...string) {
	t.Helper()
	response := httptest.NewRecorder()
	NewStatus(s).ServeHTTP(response, httptest.NewRequest("GET", target, nil))
	for _, phrase := range phrases {
		if !strings.Contains(response.Body.String(), phrase) {
			t.Errorf("%s lacks %q:\n%s", target, phrase, response.Body)
		}
	}
}

func TestThePageHasWordsForIdentifiers(t *testing.T) {
	s := statusOf(aView())
	s.Incidents = func() []incident.Incident {
		return []incident.Incident{{Start: now.Add(-time.Minute), End: now, Verdict: lag.OngoingTransaction, Ending: incident.AtDeadline}}
	}
	checkPageSays(t, s, "/", ">caught up<", ">was open too long<", "after 1 m: probably timed out")
}

func TestThePageSaysWhyAnAlertIsPostponed(t *testing.T) {
	s := statusOf(aView())
	s.Report().Alerts = []diagnose.Alert{{Name: "KafkaGroupStopped", Group: "billing", State: "superseded", MayBeFiring: true, DelayReason: "Kafka is down."}}
	checkPageSays(t, s, "/", "KafkaGroupStopped, postponed. Kafka is down.")
	checkPageSays(t, s, "/", "An alert that is not due here may already be firing")
}

func TestTheGroupsPageSaysWhenARareCommitIsLate(t *testing.T) {
	v := aView()
	v.Groups[0] = groupOn("billing", "orders", lag.StateConsuming, 5, 5)
	v.Groups[0].Topics[0].Expectation = lag.Expectation{LateAfter: 90 * time.Minute, Basis: lag.BasisConfigured}
	watch := diagnose.NewWatch(diagnose.Options{Unending: true, StillAfter: time.Minute})
	watch.See(judge.New(judge.Options{}).Next(v))
	s := statusOf(v)
	s.ReportOn = watch.ReportOn
	checkPageSays(t, s, "/?group=billing", "has not committed for at least 1 m", "late after 1 h 30 m")
}

func TestTheSetupIsUnknownWhileKafkaIsDown(t *testing.T) {
	checkPageSays(t, kafkaDown(), "/?view=setup", "<b>It is unknown which incidents page here.</b>")
}

func TestAnAlertThatIsNotDueLinksItsRunbook(t *testing.T) {
	checkPageSays(t, longWatched(servicesView()), "/", `alerts.group_stopped. <a href="./runbooks/group-stopped.md">Runbook</a>`)
}
