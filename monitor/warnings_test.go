package monitor

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/config"
)

// warningsOf loads one setting from the environment.
func warningsOf(t *testing.T, variable string) []string {
	t.Helper()
	loaded, err := config.Load(config.Sources{Environment: []string{"LSO_EXPORTER_" + variable}})
	if err != nil {
		t.Fatal(err)
	}
	c, err := loaded.ValidatedOffline()
	if err != nil {
		t.Fatal(err)
	}
	return Warnings(c)
}

// Allocations count the work without a clock.
func TestListsLoadInLinearTime(t *testing.T) {
	for variable, entry := range map[string]string{
		"ALERTS_GROUP_LAG":        "team%d-.* 1000 10m",
		"GROUPS_COMMIT_INTERVALS": "team%d-.* 10m",
		"KAFKA_BROKERS":           "kafka-%d:9092",
		"WEB_LISTEN_ADDRESS":      "host-%d:10308",
	} {
		cost := func(n int) float64 {
			var entries []string
			for i := range n {
				entries = append(entries, fmt.Sprintf(entry, i))
			}
			return testing.AllocsPerRun(1, func() { warningsOf(t, variable+"="+strings.Join(entries, ",")) })
		}
		if small, large := cost(30), cost(300); large > 15*small {
			t.Errorf("%s: %.0f allocations for 30 entries, and %.0f for 300", variable, small, large)
		}
	}
}

// Kafka allows any character in these names, so the settings stay valid.
func TestPastedCharactersInOtherNamesGetAWarning(t *testing.T) {
	for variable, want := range map[string]string{
		"GROUPS_INCLUDE=billing\u00a0":        "groups.include has a no-break space (U+00A0)",
		"GROUPS_COMMIT_INTERVALS=a\u200b 10m": "groups.commit_intervals has the invisible character U+200B",
		"ALERTS_GROUP_LAG=“billing” 10 1m":    "alerts.group_lag has the typographic quote “ (U+201C)",
		"TRANSACTIONS_DURATIONS=sink–1 10m":   "transactions.durations has the character – (U+2013)",
		`GROUPS_INCLUDE=billing\x{A0}`:        "",
		"GROUPS_INCLUDE=Überweisung 'neu'|請求": "",
		"KAFKA_SASL_PASSWORD=hunter\u00a02":   "",
	} {
		if got := strings.Join(warningsOf(t, variable), "\n"); !strings.HasPrefix(got, want) || want == "" && got != "" {
			t.Errorf("%q: got %q, want %q", variable, got, want)
		}
	}
}
