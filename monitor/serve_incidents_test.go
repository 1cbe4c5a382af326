package monitor_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
	"github.com/lso-exporter/lso-exporter/web/api"
	"github.com/lso-exporter/lso-exporter/web/incident"
)

func TestAPagedStopIsInTheHistory(t *testing.T) {
	const settings = "kafka: {brokers: BROKERS}\nreload: {interval: 0s}\ngroups: {commit_intervals: [mailer 2s]}\n"
	for name, c := range map[string]struct {
		end  func(*harness.Reloading)
		want incident.Ending
	}{
		"the group recovers": {func(r *harness.Reloading) { r.Commit("mailer", "emails", 0, 20) }, incident.GroupRecovered},
		"the group is deleted": {func(r *harness.Reloading) {
			_, err := r.Admin.DeleteGroup(r.T.Context(), "mailer")
			r.Must(err)
		}, incident.AlertEnded},
		"a reload turns the alert off": {func(r *harness.Reloading) {
			r.Reload(settings+"alerts: {only_transactions: true}\n", harness.Reloaded)
		}, incident.AlertEnded},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				r := harness.NewReloading(t, harness.NewCluster(t), settings)
				r.Create("emails", harness.Everywhere(1))
				r.Produce("emails", 0, 10)
				r.Commit("mailer", "emails", 0, 10)
				time.Sleep(time.Minute)
				r.Produce("emails", 0, 10)
				stopped := time.Now()
				time.Sleep(10 * time.Minute)
				r.MustServe("/?group=mailer", "<b>Page</b> KafkaGroupStopped for group mailer on emails", "still due")
				c.end(r)
				ended := time.Now()
				time.Sleep(2 * time.Minute)

				var page api.Page[incident.Incident]
				_, body := harness.Get(t, r.URL+"/api/v1/incidents?group=mailer&q=KafkaGroupStopped")
				r.Must(json.Unmarshal([]byte(body), &page))
				if page.Total != 1 {
					t.Fatal(body)
				}
				const stillAfter, slack = time.Minute, 30 * time.Second
				i := page.Items[0]
				if i.Ending != c.want || i.Start.Sub(stopped.Add(stillAfter)).Abs() > slack || i.End.Sub(ended).Abs() > slack {
					t.Errorf("the group stopped from %v to %v, want the ending %s: %s", stopped, ended, c.want, body)
				}
				for _, message := range []string{"incident started", "alert due", "alert ended", "incident ended"} {
					line := r.Log.Await(t, message)
					start, _ := time.Parse(time.RFC3339, fmt.Sprint(line["start"]))
					namesAlert := line["alert"] == "KafkaGroupStopped" || message == "incident started" // the stop precedes its alert
					if line["group"] != "mailer" || !namesAlert || start.Sub(i.Start).Abs() > time.Second {
						t.Errorf("%v, want the start %v", line, i.Start)
					}
				}
			})
		})
	}
}

func TestAnAlertOutlastsARestartOfAllBrokers(t *testing.T) {
	const settings = "kafka: {brokers: BROKERS}\ngroups: {commit_intervals: [mailer 2s]}\n"
	for alert, begin := range map[string]func(*harness.Reloading){
		"KafkaGroupStopped":      func(r *harness.Reloading) { r.Produce("emails", 0, 10) },
		"KafkaGroupCommitsAhead": func(r *harness.Reloading) { r.Commit("mailer", "emails", 0, 50) },
		"KafkaGroupCommitsLost": func(r *harness.Reloading) {
			r.Produce("emails", 0, 10)
			time.Sleep(time.Minute)
			var below kadm.Offsets
			below.Add(kadm.Offset{Topic: "emails", At: 20})
			_, err := r.Admin.DeleteRecords(r.T.Context(), below)
			r.Must(err)
		},
	} {
		t.Run(alert, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				r := harness.NewReloading(t, harness.NewCluster(t), settings)
				r.Create("emails", harness.Everywhere(1))
				r.Produce("emails", 0, 10)
				r.Commit("mailer", "emails", 0, 10)
				time.Sleep(time.Minute)
				begin(r)
				time.Sleep(15 * time.Minute)
				restarted := time.Now()
				r.Must(errors.Join(r.Cluster.Kill(1), r.Cluster.Kill(2), r.Cluster.Kill(3)))
				time.Sleep(time.Minute)
				r.Must(errors.Join(r.Cluster.Start(1), r.Cluster.Start(2), r.Cluster.Start(3)))
				time.Sleep(15 * time.Minute)

				var page api.Page[incident.Incident]
				_, body := harness.Get(t, r.URL+"/api/v1/incidents?q="+alert)
				r.Must(json.Unmarshal([]byte(body), &page))
				var listed []incident.Alert
				for _, i := range page.Items {
					for _, a := range i.Alerts {
						if a.Name == alert {
							listed = append(listed, a)
						}
					}
				}
				if len(listed) != 1 || listed[0].Due.After(restarted) || !listed[0].End.IsZero() {
					t.Errorf("want one alert that was due before %v, and still is: %s", restarted, body)
				}
			})
		})
	}
}
