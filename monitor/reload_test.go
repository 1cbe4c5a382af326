package monitor

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"unsafe"

	"github.com/rs/zerolog"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/lag"
)

func loadWith(variables ...string) (*config.Loaded, error) {
	var environment []string
	for _, v := range slices.Concat([]string{"KAFKA_BROKERS=127.0.0.1:1"}, variables) {
		environment = append(environment, "LSO_EXPORTER_"+v)
	}
	return config.Load(config.Sources{Environment: environment})
}

// configWith returns the configuration of some variables, which lack the prefix LSO_EXPORTER_.
func configWith(t *testing.T, variables ...string) config.Config {
	t.Helper()
	loaded, err := loadWith(variables...)
	if err != nil {
		t.Fatal(err)
	}
	c, err := loaded.ValidatedOffline()
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// example is the name that every changed pattern matches.
const example = "probe"

// A change is a new value of a setting, and the variables without which it is invalid.
type change struct {
	value  string
	beside []string
}

// changes has the settings for which changeOf cannot derive a value.
var changes = map[string]change{
	"granularity":               {value: "compact"},
	"sample_limit":              {value: "50000"},
	"applications":              {value: "{name: shop, team: sales, groups: probe, transactional_ids: probe, take_turns: true, commit_interval: 9m, page_after: 2m, max_lag: 1m}"},
	"kafka.brokers":             {value: "127.0.0.1:2"},
	"kafka.authorization":       {value: "external"},
	"kafka.address_map":         {value: "kafka:9092=127.0.0.1:2"},
	"kafka.command_config":      {value: "/dev/null"},
	"transactions.durations":    {value: example + " 9m", beside: []string{"TRANSACTIONS_APPLICATIONS=(.*)"}},
	"transactions.applications": {value: "(pro)be"},
	"alerts.exporter_stale":     {value: "1h"},
	"alerts.group_lag":          {value: example + " 5 -"},
	"alerts.runbooks":           {value: "https://wiki.example/"},
	"alerts.grafana_url":        {value: "https://grafana.example/"},
	"groups.commit_intervals":   {value: example + " 9m"},
	"scope.kind":                {value: "assigned", beside: []string{"SCOPE_KIND=auto", "SCOPE_HOST=127.0.0.2"}},
	"scope.host":                {value: "127.0.0.2", beside: []string{"SCOPE_KIND=auto", "SCOPE_POD=pod"}},
	"scope.client_id":           {value: example, beside: []string{"SCOPE_KIND=auto", "SCOPE_POD=pod"}},
	"scope.pod":                 {value: example, beside: []string{"SCOPE_KIND=auto", "SCOPE_POD=pod"}},
	"scope.transactional_ids":   {value: example, beside: []string{"SCOPE_KIND=auto", "SCOPE_POD=pod"}},
	"shard.count":               {value: "2"},
	"shard.index":               {value: "1", beside: []string{"SHARD_COUNT=2"}},
	"web.listen_address":        {value: "127.0.0.1:2"},
	"web.health_listen_address": {value: "127.0.0.1:2"},
	"web.config_file":           {value: "/dev/null"},
	"web.telemetry_path":        {value: "/probe"},
	"log.level":                 {value: "debug"},
	"log.format":                {value: "json"},
}

// referenceRow has a setting's key, variable, kind and default.
var referenceRow = regexp.MustCompile("(?m)^\\| `(\\S+)` \\| .*?`LSO_EXPORTER_(\\w+)` \\| (.*?) \\| `?(.*?)`? \\| ")

// changeOf returns a value that differs from a setting's default.
func changeOf(t *testing.T, key, kind, initial string) change {
	if c, listed := changes[key]; listed {
		return c
	}
	switch {
	case key == "transactions.proof_directory":
		return change{value: t.TempDir()}
	case kind == "boolean":
		return change{value: fmt.Sprint(initial == "false")}
	case kind == "duration":
		d, _ := time.ParseDuration(initial) // without a default, 2s is a change too
		return change{value: (d + 2*time.Second).String()}
	}
	return change{value: example}
}

// ofCredentials matches the settings that are valid only with files or with each other. They are options of
// the client, and a test of package config checks that each of them replaces it.
var ofCredentials = regexp.MustCompile(`^kafka\.(tls\.|sasl\.|socks5_|jaas_file)`)

func TestAReloadEqualsAStart(t *testing.T) {
	rows := referenceRow.FindAllStringSubmatch(config.Reference(), -1)
	if want := strings.Count(config.Reference(), "<br>`LSO_EXPORTER_"); len(rows) != want {
		t.Fatalf("found %d of %d settings", len(rows), want)
	}
	for _, row := range rows {
		key, variable := row[1], row[2]
		if ofCredentials.MatchString(key) {
			continue
		}
		t.Run(key, func(t *testing.T) {
			c := changeOf(t, key, row[3], row[4])
			changed := append(slices.Clip(c.beside), variable+"="+c.value)
			before, after := configWith(t, c.beside...), configWith(t, changed...)
			if !slices.Contains(after.Changes(before), key) {
				t.Fatalf("%q is no change; add a value to changes", c.value)
			}
			if loaded, _ := loadWith(changed...); loaded.Follows(before) != nil { // configWith has loaded it
				t.Skip("it needs a restart")
			}
			checkReload(t, key, before, after)
			checkReload(t, key, after, before)
		})
	}
}

// checkReload compares a reloaded monitor with a new one.
func checkReload(t *testing.T, key string, before, after config.Config) {
	stopped, cancel := context.WithCancel(t.Context())
	cancel() // so nothing is swept
	start := func(c config.Config) *Monitor {
		m, err := New(c, zerolog.Nop(), nil)
		if err != nil {
			t.Fatal(err)
		}
		m.Start(stopped)
		m.sweeps.Wait()
		t.Cleanup(m.Stop)
		return m
	}
	reloaded := start(before)
	client, collected := reloaded.kafka, optionsIn(reloaded.pipeline.Runner)
	if err := reloaded.Reconfigure(stopped, after); err != nil {
		t.Fatal(err)
	}
	reloaded.sweeps.Wait()
	got, want := optionsIn(reloaded), optionsIn(start(after))
	for _, path := range []string{".Runner.sweeper.options.Period", ".tracker.settings.Policy.GroupStopped", ".conditions.policy.Objective", ".exposition.options.Cluster", ".reports.watch.options.Bootstrap"} {
		if !slices.ContainsFunc(slices.Collect(maps.Keys(want)), func(found string) bool { return strings.Contains(found, path) }) {
			t.Fatalf("optionsIn does not reach %s", path)
		}
	}
	for _, path := range slices.Sorted(maps.Keys(want)) {
		if got[path] != want[path] {
			t.Errorf("%s is %q after a reload, and %q after a start", path, got[path], want[path])
		}
	}
	collectsAlike := maps.Equal(collected, optionsIn(reloaded.pipeline.Runner))
	if strings.HasPrefix(key, "alerts.") && collectsAlike && reloaded.kafka != client {
		t.Error("the reload has closed the connections, although the collector's options are unchanged")
	}
}

// optionsIn returns the options of all components that a value refers to, as texts by their paths. It finds
// them by their type's name, so that it also covers a component that is added later.
func optionsIn[T any](root *T) map[string]string {
	w := &optionWalk{found: make(map[string]string), visited: make(map[unsafe.Pointer]bool)}
	w.search("", reflect.ValueOf(root))
	return w.found
}

type optionWalk struct {
	found   map[string]string
	visited map[unsafe.Pointer]bool
}

func isOwn(t reflect.Type) bool { return strings.HasPrefix(t.PkgPath(), "github.com/lso-exporter/") }

// fields calls a function with each field of an addressable struct, including the unexported ones.
func fields(path string, v reflect.Value, visit func(string, reflect.Value)) {
	for i := range v.NumField() {
		visit(path+"."+v.Type().Field(i).Name, reflect.NewAt(v.Field(i).Type(), v.Field(i).Addr().UnsafePointer()).Elem())
	}
}

func (w *optionWalk) search(path string, v reflect.Value) {
	switch {
	case v.Kind() == reflect.Pointer && !v.IsNil() && !w.visited[v.UnsafePointer()]:
		w.visited[v.UnsafePointer()] = true
		w.search(path, v.Elem())
	case v.Kind() != reflect.Struct, !isOwn(v.Type()):
	case slices.Contains([]string{"Options", "Settings", "Policy", "Config"}, v.Type().Name()):
		w.record(path, v)
	default:
		fields(path, v, w.search)
	}
}

func (w *optionWalk) record(path string, v reflect.Value) {
	switch v.Kind() {
	case reflect.Func:
		w.found[path] = resultOf(v)
	case reflect.Interface: // a reference to another component
		w.found[path] = fmt.Sprint("set: ", !v.IsNil())
	case reflect.Pointer:
		if re, isPattern := reflect.TypeAssert[*regexp.Regexp](v); isPattern && re != nil {
			w.found[path] = re.String()
		} else if !v.IsNil() && isOwn(v.Type().Elem()) {
			w.record(path, v.Elem())
		}
	case reflect.Slice:
		w.found[path] = fmt.Sprint("length: ", v.Len())
		for i := range v.Len() {
			w.record(fmt.Sprint(path, ".", i), v.Index(i))
		}
	case reflect.Struct:
		if isOwn(v.Type()) && v.Type().Name() != "matchCache" { // it depends on the names that were asked for
			fields(path, v, w.record)
		}
	default:
		w.found[path] = fmt.Sprint(v)
	}
}

// resultOf returns what a function that examines a name or a member says of the example.
func resultOf(f reflect.Value) string {
	if f.IsNil() {
		return "nil"
	}
	member := lag.Member{ClientID: example, InstanceID: example, Host: "/127.0.0.2"}
	for _, argument := range []reflect.Value{reflect.ValueOf(example), reflect.ValueOf(member)} {
		if t := f.Type(); t.NumIn() == 1 && t.In(0) == argument.Type() && t.NumOut() == 1 {
			return fmt.Sprint(f.Call([]reflect.Value{argument})[0])
		}
	}
	return "set"
}
