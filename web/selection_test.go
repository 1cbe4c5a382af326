package web

import (
	"encoding/json"
	"fmt"
	"html"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/web/api"
	"github.com/lso-exporter/lso-exporter/web/incident"
)

func decoded[T any](t *testing.T, h http.Handler, path string) (value T) {
	t.Helper()
	w := get(h, http.MethodGet, path)
	if err := json.Unmarshal(w.Body.Bytes(), &value); err != nil || w.Code != http.StatusOK {
		t.Fatalf("%s: status %d, %v", path, w.Code, err)
	}
	return value
}

// rows returns a list's items in the form that describe gives them, sorted and joined by spaces.
func rows[T any](t *testing.T, h http.Handler, path string, describe func(T) string) string {
	t.Helper()
	var described []string
	for _, item := range list[T](t, h, path).Items {
		described = append(described, describe(item))
	}
	slices.Sort(described)
	return strings.Join(described, " ")
}

var headline = regexp.MustCompile(`<p class="answer (\w+)"><b>.*?</b> <span>(.*?)</span>`)

func TestThePageAndTheAPIAgreeWithTheReport(t *testing.T) {
	h := NewStatus(longWatched(servicesView()))
	for query, want := range map[string]diagnose.Status{
		"group=invoicing": diagnose.Healthy, "group=archive&topic=emails": diagnose.Healthy, "topic=sent": diagnose.Healthy,
		"group=mailer&topic=sent": diagnose.HeldBack, "group=invoicing&group=mailer": diagnose.HeldBack, "group=mailer&group=invoicing": diagnose.HeldBack,
		"topic=shipments": diagnose.HeldBack, "application=carrier-sync": diagnose.HeldBack, "group=invoicing&transaction=ledger-writer-1": diagnose.HeldBack,
		"group=typo": diagnose.Unknown, "topic=typo": diagnose.Unknown, "transaction=typo": diagnose.Unknown, "group=": diagnose.Unknown,
		"group=invoicing&group=typo": diagnose.Unknown,
	} {
		t.Run(query, func(t *testing.T) {
			report := decoded[diagnose.Report](t, h, "/api/report?"+query)
			page := html.UnescapeString(get(h, http.MethodGet, "/?"+query).Body.String())
			if got := headline.FindStringSubmatch(page); got[1] != string(want) || got[2] != report.Headline {
				t.Errorf("the page says %q, want %s and %q", got[1:], want, report.Headline)
			}
			for _, a := range diagnose.GroupAlerts(report.Alerts) {
				if !strings.Contains(page, a.Summary) {
					t.Errorf("the page lacks the alert %q", a.Summary)
				}
			}
			if got := decoded[api.Status](t, h, "/api/v1/status?"+query); got.Status != want || got.Summary != report.Summary {
				t.Errorf("the API says %+v, want %s and %q", got, want, report.Summary)
			}
			for name, total := range map[string]int{"alerts": len(report.Alerts), "conditions": len(report.Conditions), "transactions": len(report.Transactions)} {
				if got := list[struct{}](t, h, name+"?"+query).Total; got != total {
					t.Errorf("the API has %d %s, and the report %d", got, name, total)
				}
			}
		})
	}
}

func TestTheRowsOfASelection(t *testing.T) {
	h := NewStatus(longWatched(servicesView()))
	type lists struct{ groups, partitions, topics, incidents string }
	for query, want := range map[string]lists{
		"group=archive":                         {"archive/emails archive/sent", "emails-0/archive sent-0/archive", "emails sent", ""},
		"topic=emails":                          {"archive/emails mailer/emails", "emails-0/mailer", "emails", ""},
		"group=mailer&topic=emails":             {"mailer/emails", "emails-0/mailer", "emails", ""},
		"group=mailer&topic=sent&topic=refunds": {"archive/sent invoicing/refunds mailer/emails mailer/sms", "emails-0/mailer refunds-0/invoicing sent-0/archive sms-0/mailer", "emails refunds sent sms", ""},
		"application=ledger-writer":             {"audit/ledger", "ledger-0/audit", "ledger", "ledger-writer-1"},
		"transaction=ledger-writer-1":           {"audit/ledger", "ledger-0/audit", "ledger", "ledger-writer-1"},
		"topic=ledger":                          {"audit/ledger", "ledger-0/audit", "ledger", "ledger-writer-1"},
		"application=":                          {},
	} {
		got := lists{
			rows(t, h, "groups?"+query, func(g api.Group) string { return g.Group + "/" + g.Topic }),
			rows(t, h, "partitions?"+query, func(p api.Partition) string { return fmt.Sprintf("%s-%d/%s", p.Topic, p.Partition, p.Group) }),
			rows(t, h, "topics?"+query, func(t api.Topic) string { return t.Topic }),
			rows(t, h, "incidents?"+query, func(i incident.Incident) string { return i.TransactionalID }),
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", query, got, want)
		}
	}
}

// An autoscaler reads items.0.backlog, and must see an error while its group has no offsets on its topic.
func TestAnAutoscalerGetsNoOtherRow(t *testing.T) {
	s := longWatched(servicesView())
	if got := list[api.Group](t, NewStatus(s), "groups?group=mailer&topic=sent").Items; len(got) > 0 {
		t.Errorf("the autoscaler gets %+v", got)
	}
	checkPageSays(t, s, "/?group=mailer&topic=sent", `data-key="mailer emails"`, `data-key="archive sent"`)
}

func TestNoRedirectToAClusterThatLacksAName(t *testing.T) {
	blue, green := longWatched(servicesView()), longWatched(aView())
	blue.Cluster, green.Cluster = "blue", "green"
	h := NewClustersHandler([]Cluster{{blue, http.NotFoundHandler()}, {green, http.NotFoundHandler()}}, http.NotFoundHandler())
	for query, redirected := range map[string]bool{"group=audit&topic=ledger": true, "group=billing&topic=ledger": false} {
		if got := get(h, http.MethodGet, "/api/report?"+query).Header().Get("Location"); strings.Contains(got, "blue") != redirected {
			t.Errorf("%s: redirected to %q", query, got)
		}
	}
}

func TestAWrongNameIsReportedBesideAProblem(t *testing.T) {
	s := longWatched(servicesView())
	checkPageSays(t, s, "/?group=mailer&topic=typo", "HELD BACK", "topic typo is not listed")
	for query, want := range map[string]int{"": 0, "group=invoicing": 0, "group=typo": 1, "group=mailer&topic=typo&transaction=typo": 2} {
		if got := list[struct{}](t, NewStatus(s), "alerts?"+query).NotFound; len(got) != want {
			t.Errorf("%s: not found: %q, want %d", query, got, want)
		}
	}
}

func TestOneLineSumsUpTheRestOfTheCluster(t *testing.T) {
	stopped, partial := aView(), aView()
	stopped.Groups = append(stopped.Groups, stoppedOn("reports", "orders"))
	partial.Missed = []lag.Miss{{Kind: lag.MissTimeout, Subject: "group reports", Resource: lag.GroupResource("reports"), Count: 1}}
	for _, c := range []struct {
		view        *lag.View
		query, want string
	}{
		{servicesView(), "group=invoicing", "3 alerts firing"},
		{servicesView(), "topic=ledger", "2 alerts firing"},
		{stopped, "group=billing", "1 alert not due"},
		{stopped, "group=reports", "no alerts"},
		{partial, "group=billing", "no alerts, but its state is unknown"},
	} {
		checkPageSays(t, longWatched(c.view), "/?"+c.query, "Rest of the cluster</a>: "+c.want+".")
	}
}

func TestAPartialExporterDoesNotSpeakForTheCluster(t *testing.T) {
	for _, coverage := range []lag.Coverage{{Scoped: true}, {Shard: "shard 1 of 2"}, {TopicsFiltered: true}, {GroupsFiltered: true}} {
		v := aView()
		v.Coverage = coverage
		checkPageSays(t, longWatched(v), "/?group=billing", "Rest of what this exporter watches</a>: no alerts.")
	}
}

func TestASelectionIsUnknownWhileKafkaIsDown(t *testing.T) {
	s := kafkaDown()
	s.Incidents = func() []incident.Incident {
		return []incident.Incident{{TransactionalID: "billing-7", Groups: []string{"billing"}}}
	}
	checkPageSays(t, s, "/?group=billing", "<title>UNKNOWN – group billing", "No current data from Kafka", ">billing-7<")
}

func TestATransactionWithoutAnIDIsFoundByItsTopicOrItsName(t *testing.T) {
	v := aView()
	hold(v, "")
	s := longWatched(v)
	checkPageSays(t, s, "/?topic=orders", `<a href="?topic=orders">producer 4012</a>`, "lso-exporter repair")
	if page := get(NewStatus(s), http.MethodGet, "/?topic=orders").Body.String(); strings.Contains(page, "?transaction=") {
		t.Error("the page links to a transactional ID that does not exist")
	}
	for _, name := range []string{"transactions", "partitions"} {
		if got := list[struct{}](t, NewStatus(s), name+"?transaction=producer+4012").Total; got != 1 {
			t.Errorf("%d %s, want 1", got, name)
		}
	}
}
