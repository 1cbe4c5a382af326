package web

import (
	"html"
	"net/http"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/web/api"
)

// declaredView is servicesView with applications. The group archive waits for its turn on emails.
func declaredView() *lag.View {
	v := servicesView()
	v.Applications = []lag.Application{
		{Name: "books", Team: "finance", HasGroups: true},
		{Name: "carrier-sync", Team: "<b>shipping</b>", HasProducers: true},
		{Name: "invoices", Team: "payments", HasGroups: true},
		{Name: "ledger-writer", Team: "finance", HasProducers: true},
		{Name: "mail", HasGroups: true, TakeTurns: true},
	}
	for group, application := range map[string]string{"audit": "books", "invoicing": "invoices", "archive": "mail", "mailer": "mail"} {
		v.Group(group).Application = application
	}
	v.TransactionLog.Outputs.Add(lag.Writer{Application: "invoices", ID: "invoices-0"}, lag.Output{Topic: "sent"})
	idle := &v.Group("archive").Topics[0]
	idle.RelievedBy, idle.Partitions[0].HWMLag = "mailer", lag.KnownInt[lag.Count](10000)
	return v
}

func TestApplicationsAndTeamsSelectTheirGroups(t *testing.T) {
	h := NewStatus(longWatched(declaredView()))
	for query, want := range map[string]struct {
		status diagnose.Status
		groups string
	}{
		"application=invoices":                {diagnose.Healthy, "invoicing/invoices/payments invoicing/invoices/payments"},
		"application=invoices&topic=invoices": {diagnose.Healthy, "invoicing/invoices/payments invoicing/invoices/payments"},
		"team=payments":                       {diagnose.Healthy, "invoicing/invoices/payments invoicing/invoices/payments"},
		"team=finance":                        {diagnose.HeldBack, "audit/books/finance"},
		"team=%3Cb%3Eshipping%3C/b%3E":        {diagnose.HeldBack, ""},
		"team=typo":                           {diagnose.Unknown, ""},
		"team=":                               {diagnose.Unknown, ""},
		"team=payments&team=typo":             {diagnose.Unknown, "invoicing/invoices/payments invoicing/invoices/payments"},
	} {
		page := get(h, http.MethodGet, "/?"+query).Body.String()
		if got := headline.FindStringSubmatch(page); got[1] != string(want.status) || strings.Contains(page, "<b>shipping") {
			t.Errorf("%s: the page says %q, want %s", query, got[1:], want.status)
		}
		if says := strings.Contains(page, "no entry of applications has the team"); says != (want.status == diagnose.Unknown) {
			t.Errorf("%s: the page says that the team is unknown: %v", query, says)
		}
		if got := rows(t, h, "groups?"+query, func(g api.Group) string { return g.Group + "/" + g.Application + "/" + g.Team }); got != want.groups {
			t.Errorf("%s: the groups are %q, want %q", query, got, want.groups)
		}
	}
}

func TestThePageSaysWhoseTurnItIs(t *testing.T) {
	h := NewStatus(longWatched(declaredView()))
	const cell = `<td class="inactive">idle, turn of <a href="?group=mailer">mailer</a></td>`
	if page := get(h, http.MethodGet, "/?application=mail").Body.String(); !strings.Contains(page, cell) {
		t.Errorf("the page lacks %s:\n%s", cell, page)
	}
	if got := rows(t, h, "groups?q=idle", func(g api.Group) string { return g.Group + "/" + g.RelievedBy }); got != "archive/mailer" {
		t.Errorf("the idle groups are %q", got)
	}
	if got := rows(t, h, "partitions?application=mail&q=emails", func(p api.Partition) string { return p.Group }); got != "mailer" {
		t.Errorf("the partition shows the group %q", got)
	}
}

func TestTheIndexOfClustersTakesATeam(t *testing.T) {
	blue, green := longWatched(declaredView()), longWatched(servicesView())
	blue.Cluster, green.Cluster = "blue", "green"
	h := NewClustersHandler([]Cluster{{blue, http.NotFoundHandler()}, {green, http.NotFoundHandler()}}, http.NotFoundHandler())
	page := html.UnescapeString(get(h, http.MethodGet, "/?team=payments").Body.String())
	for _, want := range []string{
		`<a href="./clusters/blue/?team=payments">blue</a> <b>HEALTHY`, `green</a> <b>UNKNOWN`, "no entry of applications has the team payments",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("the index lacks %s:\n%s", want, page)
		}
	}
}
