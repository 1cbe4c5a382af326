package monitor

import (
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
)

func TestInvalidViewFailsOnlyItsSweep(t *testing.T) {
	var warning string
	p := &Pipeline{exposition: metrics.NewExposition(metrics.Options{}), warn: func(message string) { warning = message }}
	p.publish(&lag.View{Ended: time.Now(), Period: time.Hour, Topics: []lag.TopicView{{Name: "twice"}, {Name: "twice"}}})
	w := httptest.NewRecorder()
	p.Exposition().ServeHTTP(w, httptest.NewRequest("GET", "/", nil))
	if body := w.Body.String(); !strings.Contains(warning, "twice") || strings.Contains(body, `topic="twice"`) || !strings.Contains(body, "\nlso_exporter_last_sweep_success 0") {
		t.Errorf("warning %q, metrics:\n%s", warning, body)
	}
}
