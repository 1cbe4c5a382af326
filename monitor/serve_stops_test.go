package monitor_test

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
	"github.com/lso-exporter/lso-exporter/web/api"
	"github.com/lso-exporter/lso-exporter/web/incident"
)

const declareMailer = "--applications=[{name: post, team: messages, groups: mailer, commit_interval: 2s}]"

// stopMailer lets the group mailer work, and then leaves it ten records to read.
func stopMailer(s *harness.Site) {
	s.Create("emails", harness.Everywhere(1))
	s.Produce("emails", 0, 10)
	s.Commit("mailer", "emails", 0, 10)
	time.Sleep(time.Minute)
	s.Produce("emails", 0, 10)
}

func incidentsOf(s *harness.Site, query string) []incident.Incident {
	var page api.Page[incident.Incident]
	_, body := harness.Get(s.T, s.URL+"/api/v1/incidents?"+query)
	s.Must(json.Unmarshal([]byte(body), &page))
	return page.Items
}

func TestAStopWithoutAnAlertIsInTheHistory(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, harness.NewCluster(t), declareMailer)
		stopMailer(s)
		late := time.Now().Add(time.Minute)
		time.Sleep(3 * time.Minute)
		s.DiagnoseExporter("--group=mailer").MustSay(t, 1, `stopped`)
		s.MustServe("/?group=mailer", "Stop of group mailer on emails", "still stopped")
		s.Commit("mailer", "emails", 0, 20)
		ended := time.Now()
		time.Sleep(8 * time.Minute)

		const slack = 30 * time.Second
		for _, query := range []string{"", "group=mailer", "topic=emails", "application=post", "team=messages", "q=mailer"} {
			list := incidentsOf(s, query)
			if len(list) != 1 {
				t.Fatalf("%q: %+v", query, list)
			}
			if i := list[0]; i.Ending != incident.GroupRecovered || i.Start.Sub(late).Abs() > slack || i.End.Sub(ended).Abs() > slack || len(i.Alerts) > 0 {
				t.Errorf("%q: the group was stopped from %v to %v: %+v", query, late, ended, i)
			}
			s.MustServe("/?"+query, `data-label="End">`+list[0].End.UTC().Format(time.DateTime))
		}
		if list := incidentsOf(s, "group=billing"); len(list) > 0 {
			t.Errorf("another group has the incident: %+v", list)
		}
		for _, message := range []string{"incident started", "incident ended"} {
			if n := s.Logged(message); n != 1 {
				t.Errorf("%d lines say %q", n, message)
			}
		}
	})
}

func TestAnOutageDoesNotEndAStop(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewSite(t, harness.NewCluster(t), declareMailer)
		stopMailer(s)
		time.Sleep(2 * time.Minute)
		s.Must(errors.Join(s.Cluster.Kill(1), s.Cluster.Kill(2), s.Cluster.Kill(3)))
		time.Sleep(time.Minute)
		s.Must(errors.Join(s.Cluster.Start(1), s.Cluster.Start(2), s.Cluster.Start(3)))
		time.Sleep(3 * time.Minute)
		if list := incidentsOf(s, "q=stopped"); len(list) != 1 || !list[0].End.IsZero() {
			t.Errorf("want one open incident: %+v", list)
		}
	})
}

func TestANewExporterRecordsAStopUnderANewID(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		first := harness.NewSite(t, harness.NewCluster(t), declareMailer)
		stopMailer(first)
		time.Sleep(10 * time.Minute)
		paged := incidentsOf(first, "")
		second := harness.NewSite(t, first.Cluster, declareMailer)
		time.Sleep(2 * time.Minute)
		second.Commit("mailer", "emails", 0, 20)
		time.Sleep(time.Minute)
		ended := incidentsOf(second, "group=mailer")
		if len(paged) != 1 || len(ended) != 1 || ended[0].Ending != incident.GroupRecovered || ended[0].ID <= paged[0].ID {
			t.Errorf("before the restart: %+v\nafter it: %+v", paged, ended)
		}
	})
}

// The application fails on one record again and again, so its group stops and its transactions abort.
func TestAStopAndTheAbortsOfItsApplicationAreOneIncident(t *testing.T) {
	for _, id := range []string{"mailer-0", "mailer-tx-0"} {
		for name, pageAfter := range map[string]string{"the page is first": "10s", "the page is last": "30m"} {
			t.Run(id+"/"+name, func(t *testing.T) {
				memnet.Test(t, func(t *testing.T) {
					s := harness.NewSite(t, harness.NewCluster(t), "--groups.commit-intervals=mailer 2s", "--alerts.group-stopped="+pageAfter)
					s.Create("sent", harness.Everywhere(1))
					stopMailer(s)
					producer := s.Writer(id)
					for range 100 {
						s.Begin(producer, "sent", 0, 1)
						s.End(producer, kgo.TryAbort)
						time.Sleep(20 * time.Second)
					}
					list := incidentsOf(s, "")
					if len(list) != 1 {
						t.Fatalf("%d incidents: %+v", len(list), list)
					}
					if summary := list[0].Summary; !strings.Contains(summary, "mailer") {
						t.Errorf("the incident has no alert: %+v", list[0])
					}
				})
			})
		}
	}
}
