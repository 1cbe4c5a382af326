package alerts

import (
	"strings"
	"testing"
	"time"

	"gopkg.in/yaml.v3"

	"github.com/lso-exporter/lso-exporter/test/promtool"
)

// The value matters in Grafana, whose usual condition is "above 0".
func TestThePlainBlindRuleIsOneExactlyWhenNothingIsRead(t *testing.T) {
	promtool.Require(t)
	var file struct {
		Groups []struct {
			Rules []struct{ Alert, Expr string }
		}
	}
	if err := yaml.Unmarshal([]byte(read(t, "deploy/prometheus/plain.rules.yml")), &file); err != nil {
		t.Fatal(err)
	}
	expressions := make(map[string]string)
	for _, rule := range file.Groups[0].Rules {
		expressions[rule.Alert] = rule.Expr
	}
	for name, c := range map[string]struct {
		samples string
		alerts  int
	}{
		"healthy":         {"partitions_read=5 last_sweep_success=1", 0},
		"partly read":     {"partitions_read=5 last_sweep_success=0", 0},
		"empty cluster":   {"partitions_read=0 last_sweep_success=1", 0},
		"unreachable":     {"partitions_read=0 last_sweep_success=0", 1},
		"empty selection": {"partitions_read=0 last_sweep_success=1 selection_empty=1", 1},
		"no exporter":     {"", 1},
	} {
		input := promtool.Input{Scrape: time.Minute, Evaluation: time.Minute, Series: make(map[string]string)}
		for sample := range strings.FieldsSeq(c.samples) {
			metric, value, _ := strings.Cut(sample, "=")
			input.Series["lso_exporter_"+metric] = value
		}
		got := input.Query(t, expressions["LSOExporterBlind"], 0)
		if len(got) != c.alerts || c.alerts > 0 && got[0].Value != 1 {
			t.Errorf("%s: got %v, want %d alerts with the value 1", name, got, c.alerts)
		}
	}
}
