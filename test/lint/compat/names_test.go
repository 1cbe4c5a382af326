package compat

import (
	"encoding"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/alerting"
	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/recovery/inspect"
	"github.com/lso-exporter/lso-exporter/test/program"
	"github.com/lso-exporter/lso-exporter/web"
	"github.com/lso-exporter/lso-exporter/web/api"
	"github.com/lso-exporter/lso-exporter/web/incident"
)

// flagsOf returns the flags of a command and of all commands below it.
func flagsOf(t *testing.T, command ...string) (flags []string) {
	complete := func(last ...string) []string {
		return strings.Fields(run(t, program.Path(t), slices.Concat([]string{"--completion-bash"}, command, last)...))
	}
	children := complete()
	for _, child := range children {
		if child != "help" {
			flags = append(flags, flagsOf(t, append(slices.Clip(command), child)...)...)
		}
	}
	if len(children) == 0 {
		for _, flag := range complete("--") {
			flags = append(flags, strings.Join(command, " ")+" "+flag)
		}
	}
	return flags
}

func TestFlags(t *testing.T) { keeps(t, "flags", flagsOf(t)) }

func TestExitCodes(t *testing.T) {
	lines := []string{fmt.Sprint("ok ", cli.ExitOK), fmt.Sprint("failed ", cli.ExitFailed), fmt.Sprint("usage ", cli.ExitUsage)}
	for _, status := range []diagnose.Status{diagnose.Healthy, diagnose.HeldBack, diagnose.Unknown} {
		lines = append(lines, fmt.Sprint("diagnose ", status, " ", status.ExitCode()))
	}
	keeps(t, "exit-codes", lines)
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
		lines = append(lines, fmt.Sprint(m.Name, " ", m.Type))
		for _, label := range m.Labels {
			lines = append(lines, fmt.Sprint(m.Name, " label ", label))
		}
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
	exposition := metrics.NewExposition(metrics.Options{})
	cluster := func(name string) web.Cluster {
		return web.Cluster{Metrics: exposition, Status: web.Status{
			Cluster: name, TelemetryPath: "/metrics", Activity: web.NewActivity(), View: func() *lag.View { return nil },
			Report: func() *diagnose.Report { return nil }, Configuration: func(io.Writer) error { return nil },
		}}
	}
	one := web.NewClustersHandler([]web.Cluster{cluster("blue")}, exposition)
	two := web.NewClustersHandler([]web.Cluster{cluster("blue"), cluster("green")}, exposition)
	var lines []string
	get := func(h http.Handler, route string) {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, route, nil))
		lines = append(lines, fmt.Sprint(route, " ", w.Code))
	}
	const paged = "?q=a&topic=a&page=1&limit=5"
	for _, route := range []string{
		"/", "/?refresh=10", "/metrics", "/healthz", "/readyz", "/config", "/api/report", "/api/v1/status",
		"/api/v1/topics" + paged, "/api/v1/groups" + paged + "&group=a", "/api/v1/transactions" + paged + "&group=a&transaction=a",
		"/api/v1/partitions" + paged + "&group=a&transaction=a", "/api/v1/incidents" + paged + "&group=a&transaction=a",
	} {
		get(one, route)
		get(two, "/clusters/green"+route)
	}
	keeps(t, "routes", lines)
}

func jsonFields(path string, t reflect.Type) (fields []string) {
	switch t.Kind() {
	case reflect.Int8:
		if t.Implements(reflect.TypeFor[encoding.TextMarshaler]()) { // a named state
			return []string{path + " string"}
		}
	case reflect.Pointer:
		return jsonFields(path, t.Elem())
	case reflect.Slice:
		return jsonFields(path+"[]", t.Elem())
	case reflect.Struct:
		for f := range t.Fields() {
			if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); name != "" && name != "-" {
				fields = append(fields, jsonFields(path+"."+name, f.Type)...)
			} else if f.Anonymous {
				fields = append(fields, jsonFields(path, f.Type)...)
			}
		}
	}
	return append(fields, path+" "+t.Kind().String())
}

func TestReportFields(t *testing.T) {
	keeps(t, "report-fields", jsonFields("report", reflect.TypeFor[diagnose.Report]()))
}

func TestAPIAndListingFields(t *testing.T) {
	keeps(t, "json-fields", slices.Concat(
		jsonFields("api/v1/status", reflect.TypeFor[api.Status]()),
		jsonFields("api/v1/transactions", reflect.TypeFor[api.Page[api.Transaction]]()),
		jsonFields("api/v1/groups", reflect.TypeFor[api.Page[api.Group]]()),
		jsonFields("api/v1/topics", reflect.TypeFor[api.Page[api.Topic]]()),
		jsonFields("api/v1/partitions", reflect.TypeFor[api.Page[api.Partition]]()),
		jsonFields("api/v1/incidents", reflect.TypeFor[api.Page[incident.Incident]]()),
		jsonFields("inspect", reflect.TypeFor[inspect.Listing]()),
	))
}
