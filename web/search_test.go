package web

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/internal/quote"
)

func TestSearchFindsWhatThePagePrints(t *testing.T) {
	s := longWatched(servicesView())
	h := NewStatus(s)
	for path, want := range map[string]int{
		"partitions?q=ledger-0": 1, "transactions?q=LEDGER-0": 1, "incidents?q=ledger-0": 1, "alerts?q=ledger-0": 2, "conditions?q=ledger-0": 2,
		"transactions?q=ledger-1": 0, "transactions?q=v002-11": 1, "groups?q=caught+up": 4, "groups?q=caught_up": 4,
		"alerts?q=%22carrier-sync%22": 3, "groups?q=%22": 0,
	} {
		if got := list[struct{}](t, h, path).Total; got != want {
			t.Errorf("%s: %d items, want %d", path, got, want)
		}
	}
	checkPageSays(t, s, "/?q=ledger-0", `id="partitions"`)
	if page := get(h, http.MethodGet, "/?q=KafkaGroupStopped").Body.String(); strings.Contains(page, "Nothing matches") {
		t.Error("nothing matches, although an alert does")
	}
}

func TestSearchFindsQuotedNames(t *testing.T) {
	h := handler(oddView())
	for _, name := range oddNames {
		if got := list[struct{}](t, h, "groups?q="+url.QueryEscape(quote.Name(name))).Total; got == 0 {
			t.Errorf("no group matches %s", quote.Name(name))
		}
	}
}

func TestSearchFindsACombinedState(t *testing.T) {
	v := aView()
	v.Groups[0] = stoppedOn("billing", "orders")
	s := statusOf(v)
	s.Report().Forecasts = []diagnose.Forecast{{Group: "billing", Topic: "orders", CatchUpSeconds: new(386.0)}}
	checkPageSays(t, s, "/?q=partly+stopped", ">billing<")
}

func TestQueriesHaveLimits(t *testing.T) {
	one, several := handler(heldView()), twoClusters(statusOf(heldView()).ReportOn)
	tooLong := "?group=" + strings.Repeat("x", 16<<10)
	for _, c := range []struct {
		handler http.Handler
		path    string
		status  int
		says    string
	}{
		{one, "/?q=" + strings.Repeat("%C3%A4", 1000), 200, "Nothing matches"},
		{one, "/?q=" + strings.Repeat("x", 1001), 400, "at most 1000 characters"},
		{one, "/api/v1/partitions?q=" + strings.Repeat("x", 1001), 400, "at most 1000 characters"},
		{one, "/" + tooLong, 414, "the limit is 16 KiB"},
		{one, "/api/v1/groups" + tooLong, 414, `{"error":"the query has 16390 bytes`},
		{one, "/api/report" + tooLong, 414, "the limit is 16 KiB"},
		{several, "/api/report" + tooLong, 414, "the limit is 16 KiB"},
		{one, "/?group=50%", 400, "invalid query"},
		{one, "/api/report?group=a;b", 400, "invalid query"},
	} {
		if w := get(c.handler, http.MethodGet, c.path); w.Code != c.status || !strings.Contains(w.Body.String(), c.says) {
			t.Errorf("%.40s: %d %.100s, want %d and %q", c.path, w.Code, w.Body, c.status, c.says)
		}
	}
}
