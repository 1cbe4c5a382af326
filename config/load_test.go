package config

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
	"unicode"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/internal/defaults"
	"github.com/lso-exporter/lso-exporter/internal/testutil/golden"
	"github.com/lso-exporter/lso-exporter/internal/text"
)

// inFile writes content to a file and changes to its directory, so that errors
// refer to "exporter.yml".
func inFile(t *testing.T, content string) string {
	t.Helper()
	t.Chdir(t.TempDir())
	if err := os.WriteFile("exporter.yml", []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return "exporter.yml"
}

// parsed returns the flags of a command line.
func parsed(t *testing.T, args ...string) *Flags {
	t.Helper()
	app := kingpin.New("lso-exporter", "")
	flags := AddFlags(app.Command("serve", "").Default())
	if _, err := app.Parse(append([]string{"serve"}, args...)); err != nil {
		t.Fatal(err)
	}
	return flags
}

func loadAndValidate(sources Sources) (Config, error) {
	loaded, err := Load(sources)
	if err != nil {
		return Config{}, err
	}
	return loaded.Validated()
}

const brokers = "kafka: {brokers: [kafka-1:9092]}\n"

// TestPrintedDefaults checks the declared defaults. Validation adds only those that depend on them.
func TestDerivedDefaults(t *testing.T) {
	got, err := loadAndValidate(Sources{File: inFile(t, brokers)})
	if err != nil {
		t.Fatal(err)
	}
	want := defaultConfig()
	want.Kafka.Brokers = []string{"kafka-1:9092"}
	want.Kafka.RequestTimeout = time.Second
	want.Sweep.Timeout = 7500 * time.Millisecond
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v\nwant %+v", got, want)
	}
	if got := got.Alerts.Thresholds(); !maps.Equal(got, defaults.Thresholds) {
		t.Errorf("alertSettings declares the thresholds\n%v\nwant those of defaults.Thresholds\n%v", got, defaults.Thresholds)
	}
}

// otherValue returns a valid value that is not the default, unless the setting has its own syntax.
func otherValue(s setting, initial *Config) string {
	switch {
	case s.kind == boolKind:
		return strconv.FormatBool(inline(s.get(initial)) == "false")
	case s.kind == durationKind:
		return text.Duration(*s.duration(initial) + time.Second)
	case s.kind.secret:
		return "file:secret"
	}
	return "x"
}

// nested returns a file that sets one key.
func nested(key, value string) (file string) {
	for depth, part := range strings.Split(key, ".") {
		file += "\n" + strings.Repeat("  ", depth) + part + ":"
	}
	return file + " " + value + "\n"
}

// otherValues has the settings that reject the result of otherValue.
var otherValues = map[string]struct{ text, yaml string }{
	"cluster":                        {text: "blue"},
	"cluster_label":                  {text: "kafka_cluster"},
	"groups.reads_partially":         {text: "sampler-.*"},
	"groups.commits_last_record":     {text: "legacy-.*"},
	"sample_limit":                   {text: "50000"},
	"granularity":                    {text: "topic"},
	"kafka.brokers":                  {text: "a:1,b:2", yaml: "[a:1, b:2]"},
	"kafka.client_id":                {text: "me"},
	"kafka.address_map":              {text: "a:1=b:2,c:3=d:4", yaml: `["a:1=b:2", "c:3=d:4"]`},
	"kafka.socks5_proxy":             {text: "localhost:1080"},
	"kafka.socks5_username":          {text: "alice"},
	"kafka.jaas_file":                {text: "jaas.conf"},
	"kafka.tls.cipher_suites":        {text: "TLS_AES_256_GCM_SHA384,X", yaml: "[TLS_AES_256_GCM_SHA384, X]"},
	"kafka.command_config":           {text: "/dev/null"},
	"kafka.authorization":            {text: "external"},
	"kafka.sasl.oauth.source":        {text: "azure"},
	"kafka.sasl.oauth.client_auth":   {text: "body"},
	"kafka.sasl.oauth.parameters":    {text: "audience=kafka"},
	"kafka.sasl.aws.credentials":     {text: "profile"},
	"kafka.sasl.oauth.metadata_url":  {text: "http://127.0.0.1:1"},
	"kafka.sasl.aws.credentials_url": {text: "http://127.0.0.1:1"},
	"kafka.sasl.aws.sts_url":         {text: "http://127.0.0.1:1"},
	"kafka.tls.ca_file":              {text: "ca.pem"},
	"kafka.tls.cert_file":            {text: "client.crt"},
	"kafka.tls.key_file":             {text: "client.key"},
	"kafka.tls.server_name":          {text: "kafka"},
	"kafka.sasl.mechanism":           {text: "SCRAM-SHA-256"},
	"kafka.sasl.username":            {text: "alice"},
	"kafka.sasl.oauth.token_url":     {text: "https://sso.example/token"},
	"kafka.sasl.oauth.client_id":     {text: "exporter"},
	"kafka.sasl.oauth.scopes":        {text: "kafka,read", yaml: "[kafka, read]"},
	"kafka.sasl.oauth.extensions":    {text: "a=1,b=2", yaml: "[a=1, b=2]"},
	"kafka.sasl.oauth.ca_file":       {text: "sso.pem"},
	"transactions.proof_directory":   {text: "/var/lib/proof"},
	"transactions.applications":      {text: "streams,team-(.*)-x", yaml: "[streams, team-(.*)-x]"},
	"alerts.group_lag":               {text: "billing-.* 1000 1m30s,batch - 1h,.* 5 -", yaml: `["billing-.* 1000 1m30s", "batch  - 60m", .* 5 -]`},
	"applications":                   {text: `{name: "a", groups: "b"}`, yaml: "[{name: a, groups: b}]"},
	"alerts.ephemeral_groups":        {text: "debug-.*"},
	"groups.commit_intervals":        {text: "flink-.* 10m,batch 1h", yaml: "[flink-.* 10m, batch 60m]"},
	"transactions.durations":         {text: "sessions 10m", yaml: "[sessions 10m]"},
	"alerts.keep_firing":             {text: "0s"},
	"alerts.grafana_url":             {text: "https://grafana.example"},
	"alerts.runbooks":                {text: "https://wiki.example/"},
	"topics.include":                 {text: "orders-.*"},
	"topics.exclude":                 {text: "orders-old"},
	"groups.include":                 {text: "g.*"},
	"groups.exclude":                 {text: "gone"},
	"groups.read_uncommitted":        {text: "dirty-.*"},
	"scope.kind":                     {text: "assigned"},
	"shard.count":                    {text: "3"},
	"shard.index":                    {text: "2"},
	"scope.host":                     {text: "10.1.2.3"},
	"scope.client_id":                {text: "app-.*"},
	"scope.pod":                      {text: "app-0"},
	"scope.transactional_ids":        {text: "app-.*"},
	"web.listen_address":             {text: "127.0.0.1:0,[::1]:0", yaml: `["127.0.0.1:0", "[::1]:0"]`},
	"web.config_file":                {text: "web.yml"},
	"web.health_listen_address":      {text: "127.0.0.1:0"},
	"web.telemetry_path":             {text: "/m"},
	"log.level":                      {text: "debug"},
	"log.format":                     {text: "json"},
}

// Every setting from every source is stored in its own field.
func TestEverySettingFromEverySource(t *testing.T) {
	fallback := defaultConfig()
	for _, s := range settings {
		t.Run(s.key, func(t *testing.T) {
			value, ok := otherValues[s.key]
			if !ok {
				value.text = otherValue(s, &fallback)
			}
			inYAML := value.yaml
			if inYAML == "" {
				inYAML = value.text
			}
			flag := "--" + s.flag + "=" + value.text
			switch {
			case s.kind == boolKind && value.text == "true":
				flag = "--" + s.flag
			case s.kind == boolKind:
				flag = "--no-" + s.flag
			}
			for name, sources := range map[string]Sources{
				"file":        {File: inFile(t, nested(s.key, inYAML))},
				"environment": {Environment: []string{s.environment() + "=" + value.text}},
				"flag":        {Flags: parsed(t, flag)},
			} {
				loaded, err := Load(sources)
				if err != nil {
					t.Errorf("%s: %v", name, err)
					continue
				}
				for _, other := range settings {
					got, want := inline(valueIn(other, &loaded.config)), inline(valueIn(other, &fallback))
					if other.key == s.key {
						want = value.text
					}
					if got != want {
						t.Errorf("from %s, %s is %q, want %q", name, other.key, got, want)
					}
				}
			}
		})
	}
}

func TestAMapForAListGetsAValidExample(t *testing.T) {
	const below = "\n        "
	for _, s := range settings {
		if !s.repeatable() || s.kind == applicationList { // its entries are maps
			continue
		}
		t.Run(s.key, func(t *testing.T) {
			for value, fault := range map[string]string{
				below + "hush: hush":   `"{…}": is a map`,
				"{hush: [hush]}":       `"{…}": is a map`,
				below + "- hush: hush": `"[{…}]": has an entry that is a map`,
			} {
				_, err := Load(Sources{File: inFile(t, nested(s.key, value))})
				if err == nil || strings.Contains(err.Error(), "hush") {
					t.Fatalf("%q: got %v, want an error without the value", value, err)
				}
				_, example, found := strings.Cut(err.Error(), fault+"; write a list such as ")
				if !found {
					t.Fatalf("%q: got %v, want %s and an example", value, err, fault)
				}
				if _, err := Load(Sources{File: inFile(t, nested(s.key, example))}); err != nil {
					t.Errorf("the example %q does not load: %v", example, err)
				}
			}
		})
	}
}

func TestPrecedence(t *testing.T) {
	file := inFile(t, brokers+"log:\n  level: warn\n  format: json\nsweep:\n  interval: 1s\n")
	got, err := loadAndValidate(Sources{
		Environment: []string{
			"LSO_EXPORTER_CONFIG_FILE=" + file,
			"LSO_EXPORTER_LOG_LEVEL=error",
			"LSO_EXPORTER_SWEEP_INTERVAL=2s",
			"LSO_EXPORTER_KAFKA_BROKERS= a:1 , b:2,",
		},
		Flags: parsed(t, "--sweep.interval=3s", "--kafka.brokers=c:3", "--kafka.brokers=d:4,e:5"),
	})
	if err != nil {
		t.Fatal(err)
	}
	if got.Log.Format != "json" || got.Log.Level != "error" || got.Sweep.Interval != 3*time.Second {
		t.Errorf("file, environment and flag gave %q, %q, %v; want json, error, 3s", got.Log.Format, got.Log.Level, got.Sweep.Interval)
	}
	if want := []string{"c:3", "d:4", "e:5"}; !reflect.DeepEqual(got.Kafka.Brokers, want) {
		t.Errorf("brokers %v, want %v: a list is replaced, not appended to", got.Kafka.Brokers, want)
	}
}

func TestProblems(t *testing.T) {
	tests := []struct {
		name string
		file string
		env  []string
		args []string
		want []string
	}{
		{
			name: "unknown key, near to a known one",
			file: brokers + "sweep:\n  intervall: 10s\n",
			want: []string{`exporter.yml:3: sweep.intervall is an unknown key; did you mean sweep.interval?`},
		},
		{
			name: "known key in the wrong section",
			file: brokers + "sweep:\n  level: debug\n",
			want: []string{`exporter.yml:3: sweep.level is an unknown key; did you mean log.level?`},
		},
		{
			name: "unknown section",
			file: brokers + "kafak: {brokers: [a:1]}\n",
			want: []string{`exporter.yml:2: kafak is an unknown key; did you mean kafka?`},
		},
		{
			name: "a section without its parent",
			file: "sasl:\n  mechanism: PLAIN\n",
			want: []string{`exporter.yml:1: sasl is an unknown key; did you mean kafka.sasl?`},
		},
		{
			name: "unknown key without a similar one",
			file: brokers + "colour: red\n",
			want: []string{`exporter.yml:2: colour is an unknown key; remove it`},
		},
		{
			name: "same key twice",
			file: brokers + "cluster: a\ncluster: b\n",
			want: []string{`exporter.yml:3: cluster is already set in line 2; remove one of the two`},
		},
		{
			name: "objective without its age",
			file: brokers + "alerts:\n  group_lag: [.* 5]\n",
			want: []string{`exporter.yml:3: invalid alerts.group_lag "[.* 5]": entry ".* 5" must be a regular expression for groups, offsets and an age, such as "billing-.* 10000 5m", with - for no limit`},
		},
		{
			name: "objective with an invalid expression",
			file: brokers,
			args: []string{"--alerts.group-lag=( 1 1s"},
			want: []string{`command line: invalid --alerts.group-lag "( 1 1s": entry "( 1 1s" is not a regular expression (missing closing ): ` + "`(`" + `); use RE2 syntax, https://github.com/google/re2/wiki/Syntax`},
		},
		{
			name: "objective of no offsets",
			file: brokers,
			args: []string{"--alerts.group-lag=.* 0 1s"},
			want: []string{`command line: invalid --alerts.group-lag ".* 0 1s": entry ".* 0 1s" must have a number above 0, or - for no limit, as its offsets (got "0")`},
		},
		{
			name: "objective with a number for an age",
			file: brokers,
			args: []string{"--alerts.group-lag=.* - 60"},
			want: []string{`command line: invalid --alerts.group-lag ".* - 60": entry ".* - 60" must have a duration of at least 1s (in s, m or h), or - for no limit, as its age (got "60")`},
		},
		{
			name: "two objectives for the same groups",
			file: brokers,
			args: []string{"--alerts.group-lag=a 1 -", "--alerts.group-lag=a 2 -"},
			want: []string{`command line: invalid --alerts.group-lag "a 1 -,a 2 -": has two entries for a, and the second would never apply; remove one`},
		},
		{
			name: "stale before a view expires",
			file: brokers + "alerts: {exporter_stale: 20s}\n",
			want: []string{`exporter.yml:2: invalid alerts.exporter_stale "20s": is shorter than three times sweep.interval (30s), the age at which views expire; increase it`},
		},
		{
			name: "a member scope without a selector",
			file: brokers + "scope: {kind: assigned}\n",
			want: []string{`exporter.yml:2: invalid scope.kind "assigned": needs a member selector; set scope.host, scope.client_id or both`},
		},
		{
			name: "members, and no scope of them",
			file: brokers + "scope: {host: 10.1.2.3}\n",
			want: []string{`exporter.yml: invalid scope.kind "all": must be assigned when scope.host or scope.client_id is set`},
		},
		{
			name: "ids, and no scope of them",
			file: brokers + "scope: {transactional_ids: 'app-.*'}\n",
			want: []string{`exporter.yml: invalid scope.kind "all": must be transactional-id when scope.transactional_ids is set`},
		},
		{
			name: "ids, and a scope of members",
			file: brokers + "scope: {kind: assigned, host: 10.1.2.3, transactional_ids: 'app-.*'}\n",
			want: []string{`exporter.yml:2: invalid scope.kind "assigned": ignores scope.transactional_ids; remove it`},
		},
		{
			name: "an ID scope without a selector",
			file: brokers + "scope: {kind: transactional-id}\n",
			want: []string{`exporter.yml:2: invalid scope.kind "transactional-id": needs transactional IDs; set scope.transactional_ids`},
		},
		{
			name: "members, and a scope of ids",
			file: brokers + "scope: {kind: transactional-id, transactional_ids: 'app-.*', client_id: app}\n",
			want: []string{`exporter.yml:2: invalid scope.kind "transactional-id": ignores scope.host and scope.client_id; remove them`},
		},
		{
			name: "an ID scope while IDs are not requested",
			file: brokers + "scope: {kind: transactional-id, transactional_ids: 'app-.*'}\ncollectors: {transactions: false}\n",
			want: []string{`exporter.yml:3: invalid collectors.transactions "false": must be true with scope.kind transactional-id, which needs transaction lookups`},
		},
		{
			name: "a scope by a host name",
			file: brokers + "scope: {kind: assigned, host: pod-1}\n",
			want: []string{`exporter.yml:2: invalid scope.host "pod-1": must be an IP address, such as 10.1.2.3`},
		},
		{
			name: "a scope of data that is not exported",
			file: brokers + "scope: {kind: assigned, host: 10.1.2.3}\ngranularity: topic\n",
			want: []string{`exporter.yml:3: invalid granularity "topic": must be partition or compact with scope.kind assigned, which has no totals of its members' partitions`},
		},
		{
			name: "runbook URL with credentials",
			file: brokers + "alerts: {runbooks: 'https://reader:hush@wiki.example/@team/'}\n",
			want: []string{`exporter.yml:2: invalid alerts.runbooks "https://<secret>@team/": contains credentials, which every alert would expose; remove them`},
		},
		{
			name: "runbook URL that is not a directory",
			file: brokers + "alerts: {runbooks: https://wiki.example}\n",
			want: []string{`exporter.yml:2: invalid alerts.runbooks "https://wiki.example": must end with a slash, such as https://wiki.example/runbooks/`},
		},
		{
			name: "Grafana URL with a query",
			file: brokers + "alerts: {grafana_url: 'https://grafana.example/?orgId=1'}\n",
			want: []string{`exporter.yml:2: invalid alerts.grafana_url "<secret>": must be an http or https URL without a query, such as https://grafana.example/`},
		},
		{
			name: "Grafana URL with credentials",
			file: brokers + "alerts: {grafana_url: 'https://reader:hush@grafana.example'}\n",
			want: []string{`exporter.yml:2: invalid alerts.grafana_url "https://<secret>@grafana.example": contains credentials, which every alert would expose; remove them`},
		},
		{
			name: "number for text",
			file: brokers + "cluster: 1.10\n",
			want: []string{`exporter.yml:2: invalid cluster "1.10": is read as float by YAML, not as text; put it in quotes`},
		},
		{
			name: "text for true or false",
			file: brokers + "collectors:\n  groups: off please\n",
			want: []string{`exporter.yml:3: invalid collectors.groups "off please": must be true or false`},
		},
		{
			name: "list for a duration",
			file: brokers + "sweep:\n  interval: [10s]\n",
			want: []string{`exporter.yml:3: invalid sweep.interval "[10s]": must be a single duration, not a list`},
		},
		{
			name: "mapping for a duration",
			file: brokers + "sweep:\n  interval:\n    seconds: 10\n",
			want: []string{`exporter.yml:4: invalid sweep.interval "{…}": must be a duration on the same line as the key, not a section`},
		},
		{
			name: "text for a section",
			file: brokers + "sweep: 10s\n",
			want: []string{`exporter.yml:2: sweep must be a section, with its keys on indented lines below it`},
		},
		{
			name: "a file that is a list",
			file: "- kafka\n",
			want: []string{`exporter.yml:1: must be a YAML mapping, with lines such as cluster: blue; pass a properties file with --command-config`},
		},
		{
			name: "no value",
			file: brokers + "cluster:\n",
			want: []string{`exporter.yml:2: cluster must have a value; remove the key to use the default`},
		},
		{
			name: "duration without a unit",
			file: brokers + "sweep:\n  interval: 10\n",
			want: []string{`exporter.yml:3: invalid sweep.interval "10": must be a duration with a unit (ms, s, m, h, d or w), such as 10s or 1m30s`},
		},
		{
			name: "duration with an unknown unit",
			file: brokers + "sweep:\n  interval: 10 sec\n",
			want: []string{`exporter.yml:3: invalid sweep.interval "10 sec": must be a duration with a unit (ms, s, m, h, d or w), such as 10s or 1m30s`},
		},
		{
			name: "duration out of bounds",
			file: brokers + "sweep: {interval: 1ms, timeout: 48h}\n",
			want: []string{
				`exporter.yml:2: invalid sweep.interval "1ms": must be at least 100ms`,
				`exporter.yml:2: invalid sweep.timeout "48h": must be at most 1h`,
			},
		},
		{
			name: "negative duration",
			file: brokers + "sweep: {timeout: -1s}\n",
			want: []string{`exporter.yml:2: invalid sweep.timeout "-1s": must be at least 0s`},
		},
		{
			name: "sweep that may take longer than the interval",
			file: brokers + "sweep:\n  interval: 2s\n  timeout: 3s\n",
			want: []string{`exporter.yml:4: invalid sweep.timeout "3s": must not exceed sweep.interval (2s); shorten it or lengthen the interval`},
		},
		{
			name: "request that may take longer than the sweep",
			file: "kafka: {brokers: [a:1], request_timeout: 8s}\n",
			want: []string{`exporter.yml:1: invalid kafka.request_timeout "8s": is longer than sweep.timeout (7.5s); shorten it or lengthen sweep.timeout`},
		},
		{
			name: "bad regular expression",
			file: brokers + "topics:\n  include: \"orders-(\"\n",
			want: []string{"exporter.yml:3: invalid topics.include \"orders-(\": is not a regular expression (missing closing ): `orders-(`); use RE2 syntax, https://github.com/google/re2/wiki/Syntax"},
		},
		{
			name: "regular expression that only the anchors would close",
			file: brokers + "groups:\n  exclude: \")(\"\n",
			want: []string{"exporter.yml:3: invalid groups.exclude \")(\": is not a regular expression (unexpected ): `)(`); use RE2 syntax, https://github.com/google/re2/wiki/Syntax"},
		},
		{
			name: "a quotation without an end",
			file: brokers + "topics:\n  include: '\\Qa.b'\n",
			want: []string{`exporter.yml:3: invalid topics.include "\\Qa.b": cannot be anchored to whole names; end a \Q with \E, or nest less deeply`},
		},
		{
			name: "empty include",
			file: brokers + "topics: {include: \"\"}\n",
			want: []string{`exporter.yml:2: topics.include must not be empty, which would match nothing; use .* to match all, or remove it`},
		},
		{
			name: "empty broker list",
			file: "kafka:\n  brokers: []\n",
			want: []string{`exporter.yml:2: invalid kafka.brokers "[]": is empty; list at least one host:port`},
		},
		{
			name: "no broker list",
			file: "cluster: a\n",
			want: []string{`exporter.yml: kafka.brokers is required; pass --bootstrap-server HOST:PORT, or set it in the file or in LSO_EXPORTER_KAFKA_BROKERS`},
		},
		{
			name: "broker without a port",
			file: "kafka:\n  brokers:\n    - kafka-1:9092\n    - kafka-2\n",
			want: []string{`exporter.yml:2: invalid kafka.brokers "[kafka-1:9092, kafka-2]": entry "kafka-2" must include a port, such as kafka-1:9092 or [::1]:9092`},
		},
		{
			name: "broker with a bad port",
			file: "kafka: {brokers: [\"kafka-1:909200\"]}\n",
			want: []string{`exporter.yml:1: invalid kafka.brokers "[kafka-1:909200]": entry "kafka-1:909200" must have a port from 1 to 65535`},
		},
		{
			name: "broker without a host",
			file: "kafka: {brokers: [\":9092\"]}\n",
			want: []string{`exporter.yml:1: invalid kafka.brokers "[:9092]": entry ":9092" must include a host, such as kafka-1:9092`},
		},
		{
			name: "not one of the options",
			file: brokers + "log: {level: wran}\n",
			want: []string{`exporter.yml:2: invalid log.level "wran": must be one of trace, debug, info, warn, error; did you mean warn?`},
		},
		{
			name: "telemetry path that is taken",
			file: brokers + "web: {telemetry_path: /healthz}\n",
			want: []string{`exporter.yml:2: invalid web.telemetry_path "/healthz": is already a route of the exporter; choose another path, such as /metrics`},
		},
		{
			name: "telemetry path of the report",
			file: brokers + "web: {telemetry_path: /api/report}\n",
			want: []string{`exporter.yml:2: invalid web.telemetry_path "/api/report": is already a route of the exporter; choose another path, such as /metrics`},
		},
		{
			name: "telemetry path without a slash",
			file: brokers + "web: {telemetry_path: metrics}\n",
			want: []string{`exporter.yml:2: invalid web.telemetry_path "metrics": must start with a slash, such as /metrics`},
		},
		{
			name: "web configuration file that is missing",
			file: brokers + "web: {config_file: missing.yml}\n",
			want: []string{`exporter.yml:2: invalid web.config_file "missing.yml": is not a valid web configuration file (no such file or directory); fix the file or the path`},
		},
		{
			name: "reference to a variable that is not set",
			file: brokers + "cluster: ${CLUSTER}\n",
			want: []string{`exporter.yml:2: invalid cluster "${CLUSTER}": refers to the environment variable CLUSTER, which is not set; set it, or use a literal value`},
		},
		{
			name: "invalid reference",
			file: brokers + "cluster: ${CLUSTER\n",
			want: []string{`exporter.yml:2: invalid cluster "${CLUSTER": has ${CLUSTER, which is not a valid reference; use ${NAME} for an environment variable, or $${ for a literal ${`},
		},
		{
			name: "the value of a reference is not shown",
			file: brokers + "sweep: {interval: \"${SECRET}\"}\n",
			env:  []string{"SECRET=hunter2"},
			want: []string{`exporter.yml:2: invalid sweep.interval "${SECRET}": must be a duration with a unit (ms, s, m, h, d or w), such as 10s or 1m30s`},
		},
		{
			name: "not YAML",
			file: brokers + "cluster: a\n  level: b\n",
			want: []string{`exporter.yml:3: invalid YAML (mapping values are not allowed in this context); check the indentation and quotes near this line and below it`},
		},
		{
			name: "tab",
			file: "kafka:\n\tbrokers: [a:1]\n",
			want: []string{`exporter.yml:2: the line is indented with a tab; use spaces`},
		},
		{
			name: "the entry of a list, from a reference",
			file: "kafka: {brokers: [\"${SECRET}\"]}\n",
			env:  []string{"SECRET=hunter2"},
			want: []string{`exporter.yml:1: invalid kafka.brokers "[${SECRET}]": entry … must include a port, such as kafka-1:9092 or [::1]:9092`},
		},
		{
			name: "an expression of two lines",
			file: brokers + "topics: {include: \"(\\n\"}\n",
			want: []string{`exporter.yml:2: invalid topics.include "(\n": is not a regular expression (missing closing ): ` + "`(\\n`" + `); use RE2 syntax, https://github.com/google/re2/wiki/Syntax`},
		},
		{
			name: "alias of itself",
			file: "a: &a [*a]\n",
			want: []string{`exporter.yml:1: YAML aliases are not supported; use the value itself, or quote a value that starts with * (a regular expression needs .*)`},
		},
		{
			name: "alias",
			file: brokers + "cluster: &a x\nlog: {level: *a}\n",
			want: []string{`exporter.yml:3: YAML aliases are not supported; use the value itself, or quote a value that starts with * (a regular expression needs .*)`},
		},
		{
			name: "larger than any configuration",
			file: strings.Repeat("#\n", 1<<19) + "#",
			want: []string{`exporter.yml: is larger than the limit of 1 MiB; remove what is not needed, or specify another file`},
		},
		{
			name: "second document",
			file: brokers + "---\ncluster: a\n",
			want: []string{`exporter.yml:3: starts a second YAML document; remove the --- line`},
		},
		// Invalid or unsupported YAML.
		{
			name: "a file that is one value",
			file: "kafka-1:9092\n",
			want: []string{`exporter.yml:1: must be a YAML mapping, with lines such as cluster: blue; pass a properties file with --command-config`},
		},
		{
			name: "a NUL byte",
			file: brokers + "cluster: a\x00b\n",
			want: []string{`exporter.yml: is not plain text (control characters are not allowed); save the file as UTF-8, without control characters`},
		},
		{
			name: "not UTF-8",
			file: brokers + "\n# caf\xe9\n",
			want: []string{`exporter.yml: is not plain text (incomplete UTF-8 octet sequence); save the file as UTF-8, without control characters`},
		},
		{
			name: "half a rune at the end",
			file: brokers + "cluster: caf\xc3",
			want: []string{`exporter.yml: is not plain text (incomplete UTF-8 octet sequence); save the file as UTF-8, without control characters`},
		},
		{
			name: "UTF-16 without a mark",
			file: "k\x00a\x00",
			want: []string{`exporter.yml: is not plain text (control characters are not allowed); save the file as UTF-8, without control characters`},
		},
		{
			name: "UTF-16 that is cut off",
			file: "\xff\xfek\x00a",
			want: []string{`exporter.yml: is not plain text (incomplete UTF-16 character); save the file as UTF-8, without control characters`},
		},
		{
			name: "a control character",
			file: brokers + "cluster: a\x1b[31mb\n",
			want: []string{`exporter.yml: is not plain text (control characters are not allowed); save the file as UTF-8, without control characters`},
		},
		{
			name: "a program",
			file: "\x7fELF\x02\x01",
			want: []string{`exporter.yml: is not plain text (control characters are not allowed); save the file as UTF-8, without control characters`},
		},
		{
			name: "a tab in a deeper line",
			file: brokers + "sweep:\n  interval: 10s\n\ttimeout: 5s\n",
			want: []string{`exporter.yml:4: the line is indented with a tab; use spaces`},
		},
		{
			name: "a quote that is not closed",
			file: brokers + "cluster: \"blue\nlog:\n  level: warn\n",
			want: []string{`exporter.yml:2: invalid YAML (found unexpected end of stream); check the indentation and quotes near this line and below it`},
		},
		{
			name: "a bracket that is not closed",
			file: "kafka:\n  brokers: [a:1\ncluster: blue\n",
			want: []string{`exporter.yml:1: invalid YAML (did not find expected ',' or ']'); check the indentation and quotes near this line and below it`},
		},
		{
			name: "inconsistent indentation, far below the start of the section",
			file: brokers + "sweep:\n  interval: 10s\n\n\n # a comment\n timeout: 5s\n",
			want: []string{`exporter.yml:6: invalid YAML (did not find expected key); check the indentation and quotes near this line and below it`},
		},
		{
			name: "a key without a colon",
			file: brokers + "cluster\nlog: {level: warn}\n",
			want: []string{`exporter.yml:2: invalid YAML (could not find expected ':'); check the indentation and quotes near this line and below it`},
		},
		{
			name: "no space after the colon",
			file: brokers + "cluster:blue\n",
			want: []string{`exporter.yml:2: invalid YAML (could not find expected ':'); check the indentation and quotes near this line and below it`},
		},
		{
			name: "an unexpanded template",
			file: brokers + "cluster: {{ .Values.cluster }}\n",
			want: []string{`exporter.yml:2: has a key that is not a name; quote a value that starts with a brace or bracket`},
		},
		{
			name: "a list as a key",
			file: brokers + "? [a, b]\n: c\n",
			want: []string{`exporter.yml:2: has a key that is not a name; quote a value that starts with a brace or bracket`},
		},
		{
			name: "an empty key",
			file: brokers + "\"\": blue\n",
			want: []string{`exporter.yml:2: has an unknown key; remove it, or quote a value that contains a comma or colon`},
		},
		{
			name: "an empty key in a section",
			file: brokers + "sweep:\n  '': 10s\n",
			want: []string{`exporter.yml:3: has an unknown key; remove it, or quote a value that contains a comma or colon`},
		},
		{
			name: "keys with a dot",
			file: "kafka.brokers: [a:1]\nkafka.colour: red\n",
			want: []string{
				`exporter.yml:2: kafka.colour is an unknown key; remove it`,
			},
		},
		{
			name: "a key in capitals",
			file: brokers + "Cluster: blue\n",
			want: []string{`exporter.yml:2: Cluster is an unknown key; did you mean cluster?`},
		},
		{
			name: "a flag's name as a key",
			file: brokers + "collector: {groups: false}\nsweep: {look-up-after: 1m}\n",
			want: []string{
				`exporter.yml:2: collector is an unknown key; did you mean collectors?`,
				`exporter.yml:3: sweep.look-up-after is an unknown key; did you mean transactions.look_up_after?`,
			},
		},
		{
			name: "a key of several lines",
			file: brokers + "\"a\\nb\\e[31m\": c\n",
			want: []string{`exporter.yml:2: has an unknown key; remove it, or quote a value that contains a comma or colon`},
		},
		{
			name: "a key that fills the screen",
			file: brokers + "? " + strings.Repeat("x", 100000) + "\n: c\n",
			want: []string{`exporter.yml:2: ` + strings.Repeat("x", 80) + `… is an unknown key; remove it`},
		},
		{
			name: "an alias without an anchor",
			file: brokers + "topics:\n  include: *all\n",
			want: []string{`exporter.yml: YAML aliases are not supported; use the value itself, or quote a value that starts with * (a regular expression needs .*)`},
		},
		{
			name: "a glob",
			file: brokers + "topics:\n  include: *\n",
			want: []string{`exporter.yml:3: YAML aliases are not supported; use the value itself, or quote a value that starts with * (a regular expression needs .*)`},
		},
		{
			name: "an alias as a key",
			file: "cluster: &a log\n*a : {level: warn}\n",
			want: []string{`exporter.yml:2: YAML aliases are not supported; use the value itself, or quote a value that starts with * (a regular expression needs .*)`},
		},
		{
			name: "a bomb of aliases",
			file: "a: &a [x, x]\nb: &b [*a, *a]\nc: &c [*b, *b]\n",
			want: []string{
				`exporter.yml:2: YAML aliases are not supported; use the value itself, or quote a value that starts with * (a regular expression needs .*)`,
				`exporter.yml:2: YAML aliases are not supported; use the value itself, or quote a value that starts with * (a regular expression needs .*)`,
				`exporter.yml:3: YAML aliases are not supported; use the value itself, or quote a value that starts with * (a regular expression needs .*)`,
				`exporter.yml:3: YAML aliases are not supported; use the value itself, or quote a value that starts with * (a regular expression needs .*)`,
			},
		},
		{
			name: "a merge key",
			file: brokers + "log:\n  <<: {level: warn}\n",
			want: []string{`exporter.yml:3: has a YAML merge key; list the keys explicitly`},
		},
		{
			name: "a tag",
			file: brokers + "cluster: !env CLUSTER\nlog: !!omap {level: warn}\n",
			want: []string{
				`exporter.yml:2: has a YAML tag; remove it, or quote a value that starts with !`,
				`exporter.yml:3: has a YAML tag; remove it, or quote a value that starts with !`,
			},
		},
		{
			name: "binary",
			file: brokers + "cluster: !!binary aGk=\n",
			want: []string{`exporter.yml:2: has a YAML tag; remove it, or quote a value that starts with !`},
		},
		{
			name: "a section twice",
			file: brokers + "log: {level: warn}\nlog: {format: json}\n",
			want: []string{`exporter.yml:3: log is already set in line 2; remove one of the two`},
		},
		{
			name: "a key twice, once in quotes",
			file: brokers + "cluster: a\n'cluster': a\n",
			want: []string{`exporter.yml:3: cluster is already set in line 2; remove one of the two`},
		},
		{
			name: "a third document",
			file: "---\n" + brokers + "---\n---\ncluster: a\n",
			want: []string{`exporter.yml:5: starts a second YAML document; remove the --- line`},
		},
		{
			name: "an unknown YAML version",
			file: "%YAML 9.9\n---\n" + brokers,
			want: []string{`exporter.yml:1: invalid YAML (found incompatible YAML document); check the indentation and quotes near this line and below it`},
		},
		// Values of the wrong type.
		{
			name: "a date, a fraction and null for text",
			file: brokers + "cluster: 2026-12-01\ngranularity: 1.5\nlog: {level: ~, format: .inf}\n",
			want: []string{
				`exporter.yml:2: invalid cluster "2026-12-01": is read as timestamp by YAML, not as text; put it in quotes`,
				`exporter.yml:3: invalid granularity "1.5": is read as float by YAML, not as text; put it in quotes`,
				`exporter.yml:4: invalid log.level "~": must have a value; remove the key to use the default`,
				`exporter.yml:4: invalid log.format ".inf": is read as float by YAML, not as text; put it in quotes`,
			},
		},
		{
			name: "entries of the wrong type",
			file: "kafka:\n  brokers:\n    - kafka-1: 9092\n",
			want: []string{`exporter.yml:3: invalid kafka.brokers "[{…}]": has an entry that is a map; write a list such as ["kafka-1:9092", "kafka-2:9092"]`},
		},
		{
			name: "a number as an entry",
			file: "kafka: {brokers: [9092]}\n",
			want: []string{`exporter.yml:1: invalid kafka.brokers "[9092]": entry "9092" must be host:port, such as kafka-1:9092 or [::1]:9092`},
		},
		{
			name: "a list as an entry",
			file: "kafka: {brokers: [[a:1]]}\n",
			want: []string{`exporter.yml:1: invalid kafka.brokers "[[a:1]]": must be a flat list, without nested lists`},
		},
		{
			name: "a null entry",
			file: "kafka:\n  brokers:\n    -\n    - a:1\n",
			want: []string{`exporter.yml:3: invalid kafka.brokers "[, a:1]": has an empty entry; remove it`},
		},
		{
			name: "a section for a list",
			file: "kafka:\n  brokers: {kafka-1:9092}\n",
			want: []string{`exporter.yml:2: invalid kafka.brokers "{…}": is a map; write a list such as ["kafka-1:9092", "kafka-2:9092"]`},
		},
		// Values out of bounds.
		{
			name: "malformed durations",
			file: brokers + "sweep: {interval: 1d, timeout: 10 s}\naudit: {interval: 99999999999999h}\n",
			want: []string{
				`exporter.yml:2: invalid sweep.interval "1d": must be at most 1h`,
				`exporter.yml:2: invalid sweep.timeout "10 s": must be a duration with a unit (ms, s, m, h, d or w), such as 10s or 1m30s`,
				`exporter.yml:3: invalid audit.interval "99999999999999h": must be at most 24h`,
			},
		},
		{
			name: "broker with port 0",
			file: "kafka: {brokers: [\"kafka-1:0\"]}\n",
			want: []string{`exporter.yml:1: invalid kafka.brokers "[kafka-1:0]": entry "kafka-1:0" must have a port from 1 to 65535`},
		},
		{
			name: "broker with an invalid host name",
			file: "kafka: {brokers: [\"kafka 1:9092\"]}\n",
			want: []string{`exporter.yml:1: invalid kafka.brokers "[kafka 1:9092]": entry "kafka 1:9092" must have a DNS name or an IP address as its host`},
		},
		{
			name: "broker with an invalid address",
			file: "kafka: {brokers: [\"256.1.1.1:9092\"]}\n",
			want: []string{`exporter.yml:1: invalid kafka.brokers "[256.1.1.1:9092]": entry "256.1.1.1:9092" must have a DNS name or an IP address as its host`},
		},
		{
			name: "IPv6 without brackets",
			file: "kafka: {brokers: [\"::1:9092\"]}\n",
			want: []string{`exporter.yml:1: invalid kafka.brokers "[::1:9092]": entry "::1:9092" must be host:port, such as kafka-1:9092 or [::1]:9092`},
		},
		{
			name: "broker twice",
			file: "kafka: {brokers: [\"a:1\", \"b:1\", \"a:1\"]}\n",
			want: []string{`exporter.yml:1: invalid kafka.brokers "[a:1, b:1, a:1]": has the entry "a:1" twice; remove one`},
		},
		{
			name: "broker twice, in another spelling",
			args: []string{"--kafka.brokers=kafka-1:1", "--kafka.brokers=Kafka-1:1"},
			want: []string{`command line: invalid --kafka.brokers "kafka-1:1,Kafka-1:1": has the entries "kafka-1:1" and "Kafka-1:1", which are the same; remove one`},
		},
		{
			name: "listen address twice",
			file: brokers + "web: {listen_address: [\":10308\", \":10308\"]}\n",
			want: []string{`exporter.yml:2: invalid web.listen_address "[:10308, :10308]": has the entry ":10308" twice; remove one`},
		},
		{
			name: "listen address within another",
			file: brokers + "web: {listen_address: [\"127.0.0.1:10308\", \"0.0.0.0:10308\"]}\n",
			want: []string{`exporter.yml:2: invalid web.listen_address "[127.0.0.1:10308, 0.0.0.0:10308]": has the entries "127.0.0.1:10308" and "0.0.0.0:10308", which are the same; remove one`},
		},
		{
			name: "listen address without a colon",
			file: brokers + "web: {listen_address: \"10308\"}\n",
			want: []string{`exporter.yml:2: invalid web.listen_address "10308": entry "10308" must be host:port, such as :10308 or 127.0.0.1:10308`},
		},
		{
			name: "telemetry paths that cannot be served",
			file: brokers + "web:\n  telemetry_path: /a//b\n",
			want: []string{`exporter.yml:3: invalid web.telemetry_path "/a//b": must be a plain URL path, such as /metrics`},
		},
		{
			name: "telemetry path with an escape",
			args: []string{"--kafka.brokers=a:1", "--web.telemetry-path=/a%zz"},
			want: []string{`command line: invalid --web.telemetry-path "/a%zz": must be a plain URL path, such as /metrics`},
		},
		{
			name: "telemetry path that leads elsewhere",
			args: []string{"--kafka.brokers=a:1", "--web.telemetry-path=/a/../b"},
			want: []string{`command line: invalid --web.telemetry-path "/a/../b": must be a plain URL path, such as /metrics`},
		},
		{
			name: "texts that do not fit in a line",
			file: brokers + "cluster: |\n  a\n  b\n",
			want: []string{`exporter.yml:2: invalid cluster "a\nb\n": has a line break or another control character; remove it`},
		},
		{
			name: "texts that are too long",
			file: "kafka: {brokers: [a:1], client_id: " + strings.Repeat("ü", 1025) + "}\n",
			want: []string{`exporter.yml:1: invalid kafka.client_id "` + strings.Repeat("ü", 80) + `…": has more than 1024 characters; shorten it`},
		},
		{
			name: "a client id of spaces",
			file: "kafka: {brokers: [a:1], client_id: \"  \"}\n",
			want: []string{`exporter.yml:1: invalid kafka.client_id "  ": must not be empty; remove it to use the default`},
		},
		{
			name: "environment: not UTF-8",
			file: brokers,
			env:  []string{"LSO_EXPORTER_CLUSTER=caf\xe9"},
			want: []string{`environment: invalid LSO_EXPORTER_CLUSTER "caf\xe9": must be UTF-8 text`},
		},
		{
			name: "environment: a name with no close match",
			file: brokers,
			env:  []string{"LSO_EXPORTER_X=1", "LSO_EXPORTER_CONFIG=a.yml"},
			want: []string{
				`environment: LSO_EXPORTER_CONFIG is an unknown variable; remove it`,
				`environment: LSO_EXPORTER_X is an unknown variable; remove it`,
			},
		},
		{
			name: "environment: bad value",
			file: brokers,
			env:  []string{"LSO_EXPORTER_SWEEP_INTERVAL=soon"},
			want: []string{`environment: invalid LSO_EXPORTER_SWEEP_INTERVAL "soon": must be a duration with a unit (ms, s, m, h, d or w), such as 10s or 1m30s`},
		},
		{
			name: "environment: unknown variable",
			file: brokers,
			env:  []string{"LSO_EXPORTER_LOGLEVEL=debug", "LSO_EXPORTER_PORT_10308_TCP=tcp://10.0.0.1:10308", "LSO_EXPORTER_BLUE_SERVICE_HOST=10.0.0.1"},
			want: []string{`environment: LSO_EXPORTER_LOGLEVEL is an unknown variable; did you mean LSO_EXPORTER_LOG_LEVEL?`},
		},
		{
			name: "environment: an empty list entry",
			env:  []string{"LSO_EXPORTER_KAFKA_BROKERS=a:1,,b:2"},
			want: []string{`environment: invalid LSO_EXPORTER_KAFKA_BROKERS "a:1,,b:2": has an empty entry; remove it, with its comma`},
		},
		{
			name: "environment: empty broker list",
			env:  []string{"LSO_EXPORTER_KAFKA_BROKERS="},
			want: []string{`environment: LSO_EXPORTER_KAFKA_BROKERS is empty; list at least one host:port`},
		},
		{
			name: "flag: bad value",
			file: brokers,
			args: []string{"--log.level=loud"},
			want: []string{`command line: invalid --log.level "loud": must be one of trace, debug, info, warn, error`},
		},
		{
			name: "nothing at all",
			want: []string{`configuration: kafka.brokers is required; pass --bootstrap-server HOST:PORT, or set it in the file or in LSO_EXPORTER_KAFKA_BROKERS`},
		},
		{
			name: "a value with line breaks stays on one line and is cut",
			file: brokers + "granularity: \"" + strings.Repeat(`x\n`, 50) + "\"\n",
			want: []string{`exporter.yml:2: invalid granularity "` + strings.Repeat(`x\n`, 40) + `…": must be one of partition, topic, group, compact`},
		},
		{
			name: "several, by line",
			file: "cluster: 1.5\nlog: {level: loud}\nsweep: {period: 1s}\n" + brokers,
			want: []string{
				`exporter.yml:1: invalid cluster "1.5": is read as float by YAML, not as text; put it in quotes`,
				`exporter.yml:2: invalid log.level "loud": must be one of trace, debug, info, warn, error`,
				`exporter.yml:3: sweep.period is an unknown key; remove it`,
			},
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			sources := Sources{Environment: test.env, Flags: parsed(t, test.args...)}
			if test.file != "" {
				sources.File = inFile(t, test.file)
			}
			_, err := loadAndValidate(sources)
			if err == nil {
				t.Fatal("no problem found")
			}
			if want := strings.Join(test.want, "\n"); err.Error() != want {
				t.Errorf("got\n%v\nwant\n%s", err, want)
			}
		})
	}
}

func TestUnreadableFile(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, want := range map[string]string{
		"missing.yml": "missing.yml: cannot be read (no such file or directory); check the path",
		".":           ".: cannot be read (is a directory); specify a file in it",
	} {
		_, err := Load(Sources{File: name})
		var problems Problems
		if !errors.As(err, &problems) || err.Error() != want {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

// Content that sets nothing, such as editor markers, is not an error.
func TestFilesThatSetNothing(t *testing.T) {
	for name, content := range map[string]string{
		"empty": "", "blank": "\n\n", "comments": "# a\n# b\n", "dashes": "---\n", "null": "~\n",
		"a section without keys": "sweep:\n  # interval: 10s\n", "a mark of UTF-8": "\ufeff# a\n", "an end": "---\n...\n",
	} {
		t.Run(name, func(t *testing.T) {
			loaded, err := Load(Sources{File: inFile(t, content)})
			if err != nil {
				t.Fatal(err)
			}
			if want := defaultConfig(); !reflect.DeepEqual(loaded.config, want) {
				t.Errorf("got %+v\nwant %+v", loaded.config, want)
			}
			if _, err := loaded.Validated(); err == nil || !strings.HasPrefix(err.Error(), "exporter.yml: kafka.brokers is required") {
				t.Errorf("the problem %v does not name the file", err)
			}
		})
	}
	loaded, err := Load(Sources{File: inFile(t, "\ufeffcluster: blue\r\nlog:\r\n  level: warn\r\n")})
	if err != nil || loaded.config.Cluster != "blue" || loaded.config.Log.Level != "warn" {
		t.Errorf("a file of Windows gives %+v, %v", loaded, err)
	}
}

// Reading from a pipe without a writer can be cancelled.
func TestPipe(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := syscall.Mkfifo("pipe", 0o600); err != nil {
		t.Skip("no pipes on this system: ", err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	const want = "pipe: cannot be read (context canceled); the exporter was stopped while it waited for the file"
	if _, err := LoadContext(ctx, Sources{File: "pipe"}); err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
	if err := syscall.Mkfifo("filled", 0o600); err != nil {
		t.Fatal(err)
	}
	go func() {
		if f, err := os.OpenFile("filled", os.O_WRONLY, 0); err == nil {
			f.WriteString("cluster: blue\n")
			f.Close()
		}
	}()
	loaded, err := Load(Sources{File: "filled"})
	if err != nil || loaded.config.Cluster != "blue" {
		t.Errorf("from a pipe: %+v, %v", loaded, err)
	}
}

// For any file content, each error is one printable line and nothing panics.
func FuzzFile(f *testing.F) {
	for _, seed := range []string{
		brokers, "a: &a [*a]\n", "? [a]\n: b\n", "\xff\xfea", "\ta: b", "a: \"b\nc: d", "- a\n--- b\n...\n%YAML 1.1\n", "<<: {a: b}\n",
		"kafka:\n  brokers: [a:1, [b], {c: d}, ~, 1]\n  request_timeout: 1e9h\n", "{{ .Values.a }}", "topics: {include: !!binary aa}", "\u2028: \u0085\n",
		"alerts: {group_lag: [\"( 1 1\", \".* x -\"]}\n", "cluster: ${A}${B}$${C}${\n", "web: {telemetry_path: \"/\\u2028\", listen_address: [\":1\", \"[::]:1\"]}\n",
	} {
		f.Add([]byte(seed))
	}
	name := filepath.Join(f.TempDir(), "exporter.yml")
	f.Fuzz(func(t *testing.T, content []byte) {
		if err := os.WriteFile(name, content, 0o600); err != nil {
			t.Fatal(err)
		}
		loaded, err := Load(Sources{File: name, Environment: []string{"A=x"}})
		if err == nil {
			_, err = loaded.Validated()
		}
		var problems Problems
		if err != nil && !errors.As(err, &problems) {
			t.Fatalf("%v is no problem of the configuration", err)
		}
		for _, p := range problems {
			line := p.Error()
			if p.Fault == "" || !strings.HasPrefix(line, name) || strings.ContainsFunc(line, func(r rune) bool { return !unicode.IsPrint(r) }) {
				t.Errorf("the line %q", line)
			}
		}
	})
}

func TestReferences(t *testing.T) {
	file := inFile(t, "kafka:\n  brokers: ${BROKERS}\ncluster: pre-${NAME}-$${NAME}\ntopics:\n  include: ^orders$\ncollectors:\n  groups: ${GROUPS}\n")
	loaded, err := Load(Sources{File: file, Environment: []string{"BROKERS=a:1,b:2", "NAME=x: y # z", "GROUPS=false"}})
	if err != nil {
		t.Fatal(err)
	}
	got, err := loaded.Validated()
	if err != nil {
		t.Fatal(err)
	}
	if want := []string{"a:1", "b:2"}; !reflect.DeepEqual(got.Kafka.Brokers, want) {
		t.Errorf("brokers %q, want %q", got.Kafka.Brokers, want)
	}
	if want := "pre-x: y # z-${NAME}"; got.Cluster != want {
		t.Errorf("cluster %q, want %q: a value is text, whatever YAML would make of it", got.Cluster, want)
	}
	if got.Collectors.Groups || !got.Topics.Match("orders") {
		t.Errorf("collectors.groups %v, topics.include %v", got.Collectors.Groups, got.Topics.Include)
	}
	var printed strings.Builder
	if err := loaded.Print(&printed); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`cluster: "pre-${NAME}-$${NAME}"`, `brokers: ["${BROKERS}"]`, `groups: "${GROUPS}"`} {
		if !strings.Contains(printed.String(), want) {
			t.Errorf("printed configuration lacks %s", want)
		}
	}
	if strings.Contains(printed.String(), "x: y") {
		t.Error("printed configuration shows the value of a reference")
	}
}

// The output of "config print" loads to the same configuration.
func TestPrintedConfigurationLoads(t *testing.T) {
	tests := map[string]string{
		"defaults":   "",
		"odd values": brokers + "cluster: \"a \\\"b\\\" \\\\ # ${X} $${Y} ü\"\ntopics: {include: \"a\\\\.b$|\\n\", exclude: \"x{1,2}\"}\nsweep: {interval: 1m30s, timeout: 2h0m0s}\n",
	}
	for name, content := range tests {
		t.Run(name, func(t *testing.T) {
			content = strings.Replace(content, "2h0m0s", "1m", 1)
			environment := []string{"X=value"}
			first, err := Load(Sources{File: inFile(t, content), Environment: environment})
			if err != nil {
				t.Fatal(err)
			}
			var printed strings.Builder
			if err := first.Print(&printed); err != nil {
				t.Fatal(err)
			}
			text := printed.String()
			second, err := Load(Sources{File: inFile(t, text), Environment: environment})
			if err != nil {
				t.Fatalf("%v\n%s", err, text)
			}
			if !reflect.DeepEqual(first.config, second.config) {
				t.Errorf("got %+v\nwant %+v", second.config, first.config)
			}
		})
	}
}

func TestPrintedDefaults(t *testing.T) {
	loaded, err := Load(Sources{})
	if err != nil {
		t.Fatal(err)
	}
	var printed strings.Builder
	if err := loaded.Print(&printed); err != nil {
		t.Fatal(err)
	}
	golden.Check(t, filepath.Join("testdata", "defaults.yml"), printed.String())
}

// Durations left at 0s are derived from the interval and never conflict with
// it.
func TestDerivedTimeouts(t *testing.T) {
	tests := []struct {
		name, sweep            string
		wantSweep, wantRequest time.Duration
	}{
		{"short interval", "interval: 100ms", 75 * time.Millisecond, 18750 * time.Microsecond},
		{"half a second", "interval: 500ms", 375 * time.Millisecond, 93750 * time.Microsecond},
		{"default interval", "interval: 10s", 7500 * time.Millisecond, time.Second},
		{"long interval", "interval: 1m", 45 * time.Second, 2 * time.Second},
		{"long interval, short timeout", "interval: 1m, timeout: 1s", time.Second, 250 * time.Millisecond},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			c, err := loadAndValidate(Sources{File: inFile(t, brokers+"sweep: {"+test.sweep+"}\n")})
			if err != nil {
				t.Fatal(err)
			}
			if c.Sweep.Timeout != test.wantSweep || c.Kafka.RequestTimeout != test.wantRequest {
				t.Errorf("sweep %v, request %v; want %v and %v", c.Sweep.Timeout, c.Kafka.RequestTimeout, test.wantSweep, test.wantRequest)
			}
		})
	}
}

// An offline command needs no brokers, but its configuration is still
// validated.
func TestValidatedOffline(t *testing.T) {
	loaded, err := Load(Sources{File: inFile(t, "alerts: {group_lag: []}\n")})
	if err != nil {
		t.Fatal(err)
	}
	c, err := loaded.ValidatedOffline()
	if err != nil || len(c.Alerts.GroupLag.Entries()) != 0 {
		t.Errorf("%+v, %v", c.Alerts, err)
	}
	if _, err := loaded.Validated(); err == nil {
		t.Error("a cluster without brokers is accepted")
	}
	if loaded, err = Load(Sources{File: inFile(t, "sweep: {interval: 1s, timeout: 2s}\n")}); err != nil {
		t.Fatal(err)
	}
	if _, err := loaded.ValidatedOffline(); err == nil {
		t.Error("settings that contradict each other are accepted")
	}
}

// An offline command needs no secrets, but needs all other settings.
func TestOfflineWithoutSecrets(t *testing.T) {
	const login = "kafka: {sasl: {mechanism: PLAIN, username: alice, password: '${PW}'}}\n"
	for _, test := range []struct {
		content string
		offline bool
		want    string // empty for no problem
	}{
		{login, true, ""},
		{login, false, "PW, which is not set"},
		{login + "cluster: ${PW}\n", true, `invalid cluster "${PW}": refers to the environment variable PW, which is not set`},
		{"kafka: {sasl: {password: 'a${PW}'}}\n", true, "has a ${ that does not refer"},
	} {
		loaded, err := Load(Sources{File: inFile(t, test.content), Offline: test.offline})
		if err == nil {
			_, err = loaded.ValidatedOffline()
		}
		if test.want == "" && err != nil || test.want != "" && (err == nil || !strings.Contains(err.Error(), test.want)) {
			t.Errorf("%q, offline %t: %v, want %q", test.content, test.offline, err, test.want)
		}
	}
}

func TestFilter(t *testing.T) {
	f := Filter{Include: regexp.MustCompile("^(?s:a.*)$"), Exclude: regexp.MustCompile("^(?s:ab)$")}
	for name, want := range map[string]bool{"a": true, "ab": false, "abc": true, "b": false} {
		if got := f.Match(name); got != want {
			t.Errorf("Match(%q) = %v, want %v", name, got, want)
		}
	}
	c := defaultConfig()
	if !c.Groups.All() || f.All() || (Filter{Include: c.Groups.Include, Exclude: f.Exclude}).All() {
		t.Error("All is wrong about which filter picks all")
	}
	if !c.Groups.Match("a\nb\xff") {
		t.Error("a name with a line break and invalid UTF-8 is not picked by default")
	}
	f = (Filter{Include: f.Include})
	if !f.Match("ab") {
		t.Error("a filter that excludes nothing does not pick ab")
	}
}

func TestFingerprint(t *testing.T) {
	seen := make(map[string]string)
	for _, content := range []string{brokers, "kafka: {brokers: [kafka-1:9093]}\n", brokers + "cluster: a\n", brokers + "log: {level: warn}\n"} {
		c, err := loadAndValidate(Sources{File: inFile(t, content)})
		if err != nil {
			t.Fatal(err)
		}
		if other, twice := seen[c.Fingerprint()]; twice {
			t.Errorf("%q and %q have one fingerprint", content, other)
		}
		seen[c.Fingerprint()] = content
		if again, err := loadAndValidate(Sources{File: inFile(t, content)}); err != nil || again.Fingerprint() != c.Fingerprint() {
			t.Errorf("%q has two fingerprints", content)
		}
	}
}
