package monitor

import (
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/judge"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/web"
)

func TestInvalidViewFailsOnlyItsSweep(t *testing.T) {
	var warning string
	p := &Pipeline{exposition: metrics.NewExposition(metrics.Options{}), Activity: web.NewActivity(), warn: func(message string) { warning = message }}
	p.judge = judge.New(judge.Options{})
	var seen *lag.View
	p.subscribers, p.sweep = append(p.subscribers, func(judged judge.Result) { seen = judged.View }), collector.Complete
	p.publish(&lag.View{Ended: time.Now(), Period: time.Hour, Topics: []lag.TopicView{{Name: "twice"}, {Name: "twice"}}})
	w := httptest.NewRecorder()
	p.Exposition().ServeHTTP(w, httptest.NewRequest("GET", "/", nil))
	if body := w.Body.String(); !strings.Contains(warning, "twice") || strings.Contains(body, `topic="twice"`) || !strings.Contains(body, "\nlso_exporter_last_sweep_success 0") {
		t.Errorf("warning %q, metrics:\n%s", warning, body)
	}
	if body := w.Body.String(); p.View() != seen || seen.Failure == "" || !strings.Contains(body, `lso_exporter_sweeps_total{result="failed"} 1`) {
		t.Errorf("readiness and reports have the view %+v, and the metrics are:\n%s", p.View(), body)
	}
}

func TestAPanicInTheJudgeIsLoggedWithItsStack(t *testing.T) {
	var warning string
	p := &Pipeline{exposition: metrics.NewExposition(metrics.Options{}), Activity: web.NewActivity(), warn: func(message string) { warning = message }}
	p.judge = judge.New(judge.Options{Conditions: condition.Policy{CommitsLastRecord: func(string) bool { panic("broken policy") }}})
	p.publish(&lag.View{Ended: time.Now(), Period: time.Hour, Groups: []lag.GroupView{{Name: "billing", CommitsLastRecord: true}}})
	const want = "internal error while judging a sweep; please report this bug: broken policy"
	if p.View().Failure != want || !strings.HasPrefix(warning, want) || !strings.Contains(warning, "condition.(*Tracker).Judge") {
		t.Errorf("failure %q, warning %q", p.View().Failure, warning)
	}
}
