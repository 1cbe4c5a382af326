package deps

import (
	"slices"
	"strings"
	"testing"
)

// A boundary lists what some packages may import beyond the standard library.
type boundary struct {
	packages []string // directories, without subdirectories
	why      string

	// own lists packages of this module, and others lists prefixes of external import
	// paths.
	own, others []string
	// testsToo applies the rule to test files as well.
	testsToo bool
}

// boundaries has a rule for every package outside the free directories. A new package
// without a rule fails the test. A test in simbroker checks the imports between the
// simulator's own packages.
var boundaries = append(layerBoundaries(), []boundary{
	{
		packages: []string{"lag", "lag/cadence", "lag/outage", "lag/identity"}, own: []string{"lag/cadence", "lag/outage", "lag/identity"}, testsToo: true,
		why: "lag is pure arithmetic: it must not depend on Prometheus or on the Kafka client, whose types carry sentinels such as -1",
	},
	{
		packages: []string{"judge/denial"}, own: []string{"lag"},
		why: "it only classifies the errors of a view",
	},
	{
		packages: []string{"judge/grant"}, own: []string{"internal/quote"},
		why: "whether a grant is safe follows from Kafka's responses alone",
	},
	{
		packages: []string{"judge/history"}, own: []string{"lag", "judge/denial", "lag/cadence"},
		why: "a history follows from views alone",
	},
	{
		packages: []string{"judge/forecast"}, own: []string{"lag", "lag/cadence", "judge/history"},
		why: "forecasts follow from views alone",
	},
	{
		packages: []string{"judge/advice", "judge/delay", "judge/condition"}, own: []string{"judge/delay", "judge/denial", "lag/identity", "lag/outage", "lag", "internal/quote", "judge/advice", "lag/cadence", "judge/history", "judge/forecast"},
		why: "conditions follow from views and a policy alone, so that every presenter can import them",
	},
	{
		packages: []string{"judge/alert"}, own: []string{"judge/delay", "lag/identity", "lag/outage", "lag", "judge/advice", "judge/history", "judge/forecast", "judge/condition", "internal/quote"},
		why: "alerts follow from views and conditions alone, so that every presenter can import them",
	},
	{
		packages: []string{"collector"}, own: append(slices.Concat(collectorLayers...), "lag", "internal/garbage", "judge/forecast", "collector/security", "internal/shard", "internal/input/podname"), others: []string{"github.com/twmb/franz-go"},
		why: "the collector reads Kafka and returns only samples",
	},
	{
		packages: []string{"collector/security"}, own: []string{"internal/input", "internal/connect/keystore", "internal/connect/socket", "internal/connect/tunnel", "internal/connect/ciphers"},
		others: []string{"github.com/twmb/franz-go", "github.com/aws/aws-sdk-go-v2", "github.com/jcmturner/gokrb5/v8"},
		why:    "it only opens connections, and its callers supply the secrets",
	},
	{
		packages: []string{"metrics"}, own: []string{"lag/outage", "lag", "judge/history", "judge/forecast", "judge/condition", "internal/shard", "judge/alert", "internal/quote"}, others: []string{"github.com/prometheus", "google.golang.org/protobuf", "github.com/klauspost/compress"},
		why: "a renderer of views must not depend on the collector",
	},
	{
		packages: []string{"web"}, own: []string{"docs", "internal/manual", "lag", "judge/forecast", "diagnose", "web/api", "web/incident", "web/recent", "diagnose/setup", "internal/connect/socket", "judge/alert"}, others: []string{"github.com/prometheus/exporter-toolkit", "github.com/yuin/goldmark"},
		why: "a renderer of views must not depend on the collector; the status page shows a report, and other handlers are passed in",
	},
	{
		packages: []string{"diagnose"}, own: []string{"lag/identity", "judge/delay", "judge/denial", "judge/grant", "lag/outage", "judge/advice", "internal/manual", "lag", "judge/history", "judge/forecast", "lag/cadence", "judge/condition", "internal/quote", "judge/alert"}, testsToo: true,
		why: "a renderer of views must not depend on the collector",
	},
	{
		packages: []string{"alerting"}, own: []string{"config", "lag", "judge/condition", "judge/alert"}, others: []string{"github.com/prometheus/common", "gopkg.in/yaml.v3"},
		why: "rules need only thresholds and metric names, which a test checks against the catalogue",
	},
	{
		packages: []string{"internal/connect/tunnel"}, own: []string{"internal/connect/socket"}, others: []string{"golang.org/x/net/proxy"},
		why: "a route only opens sockets; TLS and authentication come after it",
	},
	{
		packages: []string{"internal/recordbatch"}, others: []string{"github.com/twmb/franz-go", "github.com/klauspost/compress", "github.com/pierrec/lz4/v4"},
		why: "it only decodes bytes, for both the collector and recovery",
	},
	{
		packages: []string{"internal/shard"},
		why:      "ownership is a pure function of a name",
	},
	{
		packages: []string{"internal/input/podname", "internal/quote"},
		why:      "they only handle strings",
	},
	{
		packages: []string{"docs", "internal/manual"},
		why:      "they hold only pages and an address, so that every package can import them",
	},
	{
		packages: []string{"internal/defaults", "internal/testutil/golden", "internal/testutil/matrix"},
		why:      "every layer may import them, so they must not bring other packages along",
	},
	{
		packages: []string{"dashboards"},
		why:      "the binary embeds the generated dashboards, not their generator",
	},
	{
		packages: []string{"dashboards/internal/generate"}, own: []string{"internal/manual", "alerting", "config", "lag", "metrics"}, others: []string{"github.com/grafana/grafana-foundation-sdk/go"},
		why: "queries use the catalogue's metrics and label values and the rules' alert names, and colours use the default alert thresholds",
	},
	{
		packages: []string{"config"}, own: []string{"internal/manual", "internal/input/configtext", "internal/input", "internal/connect/keystore", "internal/input/properties", "internal/input/podname", "internal/shard", "internal/connect/tunnel", "internal/connect/ciphers"},
		others: []string{"gopkg.in/yaml.v3", "github.com/prometheus/common/model", "github.com/alecthomas/kingpin/v2", "github.com/prometheus/exporter-toolkit", "github.com/aws/aws-sdk-go-v2/service/sts"},
		why:    "configuration is plain values, so that every package can be used without a file or flags",
	},
	{
		packages: []string{"simbroker/scenario", "simbroker/scenario/workload"}, own: []string{"simbroker/kafka", "simbroker/scenario", "simbroker/scenario/application"},
		others: []string{"github.com/twmb/franz-go"},
		why:    "a scenario is a client of any cluster: it must not depend on the simulator's internals or the exporter",
	},
	{
		packages: []string{"simbroker/scenario/application"}, others: []string{"github.com/twmb/franz-go"},
		why: "applications are clients of any cluster; the scenario language depends on them, not the reverse",
	},
	{
		packages: []string{"simbroker/scenario/simulated"}, own: []string{"simbroker", "simbroker/kafka", "simbroker/scenario"},
		others: []string{"github.com/twmb/franz-go"},
		why:    "only this package connects scenarios to the simulator, through its public API",
	},
	{
		packages: []string{"simbroker/scenario/storyline"}, own: []string{"simbroker/scenario/workload"},
		why: "the storyline is data and does not depend on what runs it",
	},
	{
		packages: []string{"test/histories/check"}, others: []string{"github.com/twmb/franz-go/pkg/kmsg"}, testsToo: true,
		why: "the checkers verify the simulator from its responses alone; a bug in shared code would go unnoticed",
	},
	{
		packages: []string{"test/oracle"}, others: []string{"github.com/prometheus"},
		why: "the oracle verifies simulator and exporter from the scenario's record alone; a bug in shared code would go unnoticed",
	},
}...)

// collectorLayers lists the collector's packages from the bottom up.
var collectorLayers = [][]string{
	{"collector/internal/kafka"},
	{"collector/internal/topology", "collector/internal/broker"},
	{"collector/internal/metadata", "collector/internal/admin"},
	{
		"collector/internal/offsets", "collector/internal/groups", "collector/internal/txn", "collector/internal/records",
		"collector/internal/audit", "collector/internal/replicas", "collector/internal/logdirs", "collector/internal/availability",
	},
}

func layerBoundaries() (rules []boundary) {
	for i, layer := range collectorLayers {
		rules = append(rules, boundary{
			packages: layer, own: append(slices.Concat(collectorLayers[:i]...), "lag", "internal/recordbatch", "lag/outage", "judge/grant", "judge/forecast", "collector/security", "internal/shard", "internal/connect/tunnel"), others: []string{"github.com/twmb/franz-go"},
			why: "a package of the collector imports only lower layers, so no reader depends on another",
		})
	}
	return rules
}

// free are the directories whose packages need no rule. TestSimulatorSharesNoCode and
// its own tests constrain the simulator.
var free = []string{"diagnose", "web", "monitor", "recovery", "judge", "cmd", "internal", "deploy", "test", "simbroker"}

func TestBoundaries(t *testing.T) {
	for _, s := range tree(t) {
		rule := boundaryOf(s.pkg())
		if rule == nil {
			if !slices.ContainsFunc(free, func(root string) bool { return within(s.pkg(), root) }) {
				t.Errorf("%s: no rule says what %q may import; add one to boundaries", s.path, s.pkg())
			}
			continue
		}
		if s.test && !rule.testsToo {
			continue
		}
		for _, imported := range s.imports {
			if !rule.allows(imported, s.pkg()) && !isTestUtility(s, imported) {
				t.Errorf("%s imports %s: %s", s.path, imported, rule.why)
			}
		}
	}
}

// isTestUtility reports whether an import is a test's use of internal/testutil, which is always allowed.
func isTestUtility(s source, imported string) bool {
	return s.test && within(imported, module+"/internal/testutil")
}

func boundaryOf(pkg string) *boundary {
	for i := range boundaries {
		if slices.Contains(boundaries[i].packages, pkg) {
			return &boundaries[i]
		}
	}
	return nil
}

func (b *boundary) allows(imported, pkg string) bool {
	if own, ok := strings.CutPrefix(imported, module+"/"); ok {
		// The defaults of settings are plain values, which every layer may use.
		return own == pkg || own == "internal/defaults" || slices.Contains(b.own, own)
	}
	first, _, _ := strings.Cut(imported, "/")
	if !strings.Contains(first, ".") {
		return true // the standard library
	}
	return slices.ContainsFunc(b.others, func(prefix string) bool { return within(imported, prefix) })
}

// A rule for a renamed or removed package would check nothing.
func TestBoundariesNameExistingPackages(t *testing.T) {
	exists := make(map[string]bool)
	for _, s := range tree(t) {
		exists[s.pkg()] = true
	}
	seen := make(map[string]bool)
	for _, b := range boundaries {
		if b.why == "" {
			t.Errorf("the rule for %v has no reason", b.packages)
		}
		for _, pkg := range slices.Concat(b.packages, b.own) {
			if !exists[pkg] {
				t.Errorf("a rule names %s, which does not exist", pkg)
			}
		}
		for _, pkg := range b.packages {
			if seen[pkg] {
				t.Errorf("%s has two rules", pkg)
			}
			seen[pkg] = true
		}
	}
}

// The simulator tests the exporter, so they must share no code: a shared bug would go
// unnoticed. Only commands may import both.
func TestSimulatorSharesNoCode(t *testing.T) {
	exporter := []string{"lag", "collector", "metrics", "diagnose", "alerting", "config", "web"}
	for _, s := range tree(t) {
		inSimulator := within(s.pkg(), "simbroker")
		if !inSimulator && !slices.Contains(exporter, s.pkg()) || s.test && !inSimulator {
			continue
		}
		for _, imported := range s.imports {
			own, ok := strings.CutPrefix(imported, module+"/")
			if !ok || isTestUtility(s, imported) {
				continue
			}
			if inSimulator && !within(own, "simbroker") || !inSimulator && within(own, "simbroker") {
				t.Errorf("%s imports %s: simulator and exporter share no code", s.path, own)
			}
		}
	}
}
