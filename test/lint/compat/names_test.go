package compat

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/alerting"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/test/program"
	"github.com/lso-exporter/lso-exporter/web"
)

func TestFlags(t *testing.T) {
	var flags []string
	for _, command := range []string{
		"serve", "demo", "diagnose", "sim", "scenario run", "scenario fmt", "rules", "dashboard", "config check", "config print", "config schema", "version",
	} {
		for flag := range strings.FieldsSeq(run(t, program.Path(t), strings.Fields("--completion-bash "+command+" --")...)) {
			flags = append(flags, command+" "+flag)
		}
	}
	keeps(t, "flags", flags)
}

// schema is the part of a JSON schema that names keys.
type schema struct{ Properties map[string]schema }

func (s schema) keys(prefix string) (keys []string) {
	for name, child := range s.Properties {
		keys = append(append(keys, prefix+name), child.keys(prefix+name+".")...)
	}
	return keys
}

func keysOf(t *testing.T, prefix string, document []byte) []string {
	var s schema
	if err := json.Unmarshal(document, &s); err != nil {
		t.Fatal(err)
	}
	return s.keys(prefix)
}

func TestSettings(t *testing.T) {
	keeps(t, "settings", append(keysOf(t, "", config.Schema()), regexp.MustCompile(`LSO_EXPORTER_\w+`).FindAllString(config.Reference(), -1)...))
}

func TestChartValues(t *testing.T) {
	var values []string
	for _, chart := range []string{"lso-exporter", "lso-exporter-sidecar"} {
		values = append(values, keysOf(t, chart+" ", read(t, filepath.Join(root, "deploy/helm", chart, "values.schema.json")))...)
	}
	keeps(t, "chart-values", values)
}

func TestMetrics(t *testing.T) {
	var lines []string
	for _, m := range metrics.Catalogue() {
		lines = append(lines, fmt.Sprintf("%s %s %v", m.Name, m.Type, m.Labels))
	}
	keeps(t, "metrics", lines)
}

func TestAlerts(t *testing.T) {
	loaded, err := config.Load(config.Sources{})
	if err != nil {
		t.Fatal(err)
	}
	c, err := loaded.ValidatedOffline()
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	for _, g := range alerting.All("", c.Alerts) {
		for _, a := range g.Alerts {
			lines = append(lines, fmt.Sprintf("%s %s %v %s", a.Name, a.Severity, a.Subject, a.Runbook))
			for annotation := range a.Extra {
				lines = append(lines, a.Name+" annotation "+annotation)
			}
		}
	}
	keeps(t, "alerts", lines)
}

func TestRoutesBeforeTheFirstSweep(t *testing.T) {
	noView := func() *lag.View { return nil }
	h := web.NewHandler(web.Options{Metrics: metrics.NewExposition(metrics.Options{}), TelemetryPath: "/metrics", View: noView, Status: web.NewStatus(web.Status{
		View: noView, Report: func() *diagnose.Report { return nil }, Activity: web.NewActivity(), Configuration: func(io.Writer) error { return nil },
	})})
	var lines []string
	for _, route := range []string{"/", "/?refresh=10", "/metrics", "/healthz", "/readyz", "/config", "/api/report"} {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, route, nil))
		lines = append(lines, fmt.Sprint(route, " ", w.Code))
	}
	keeps(t, "routes", lines)
}

func jsonFields(path string, t reflect.Type) (fields []string) {
	switch t.Kind() {
	case reflect.Pointer:
		return jsonFields(path, t.Elem())
	case reflect.Slice:
		return jsonFields(path+"[]", t.Elem())
	case reflect.Struct:
		for f := range t.Fields() {
			if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); name != "" {
				fields = append(fields, jsonFields(path+"."+name, f.Type)...)
			}
		}
	}
	return append(fields, path+" "+t.Kind().String())
}

func TestReportFields(t *testing.T) {
	keeps(t, "report-fields", jsonFields("report", reflect.TypeFor[diagnose.Report]()))
}
