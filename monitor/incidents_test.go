package monitor

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/web/incident"
)

func TestTheLogOfAMassStopPrefersPagesAndCountsTheRest(t *testing.T) {
	result := judge.New(judge.Options{}).Next(&lag.View{})
	result.Alerts = &alert.Set{}
	add := func(kind *condition.Kind, groups int) {
		for n := range groups {
			key := alert.Key{Name: kind.Alert, Subject: condition.Subject{Group: fmt.Sprint(kind.Name, n)}}
			result.Alerts.All = append(result.Alerts.All, alert.Alert{Key: key, Kind: kind, State: alert.Due})
		}
	}
	add(condition.LagSeconds, 7)
	add(condition.Stopped, maxLoggedAlerts+3)
	var log strings.Builder
	logIncidents(zerolog.New(&log), new(incident.History).Observe(result, 0))
	for text, want := range map[string]int{
		`"alert due"`: maxLoggedAlerts, `"incident started"`: maxLoggedAlerts, `"severity":"critical"`: maxLoggedAlerts, `"pages":3,"tickets":7`: 1,
	} {
		if got := strings.Count(log.String(), text); got != want {
			t.Errorf("the log has %s %d times, want %d", text, got, want)
		}
	}
}

func TestVerifiedHangsAreReadFromEveryPageOfIncidents(t *testing.T) {
	exporter := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"pages":3,"items":[{"id":1,"settled":[{"topic":"orders","partition":%s}]}]}`, r.URL.Query().Get("page"))
	}))
	defer exporter.Close()
	if hangs := fetchSettled(t.Context(), exporter.Client(), exporter.URL); len(hangs) != 3 || hangs[2].Partition != 3 {
		t.Errorf("%+v, want one hang of each page", hangs)
	}
}
