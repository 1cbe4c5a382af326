package monitor

import (
	"testing"

	"github.com/lso-exporter/lso-exporter/config"
)

func TestTheDefaultObjectiveAppliesToGroupsThatNoEntryMatches(t *testing.T) {
	const byDefault = ".* 100000 10m"
	for list, want := range map[string]struct{ billing, search string }{
		"billing 5 -":          {"billing 5 -", byDefault},
		"billing - -":          {"billing - -", byDefault},
		"billing 5 -,.* - -":   {"billing 5 -", ".* - -"},
		"billing 5 -,.+ 10 1m": {"billing 5 -", ".+ 10 1m"},
		"":                     {},
	} {
		loaded, err := config.Load(config.Sources{Environment: []string{"LSO_EXPORTER_ALERTS_GROUP_LAG=" + list}})
		if err != nil {
			t.Fatal(err)
		}
		c, err := loaded.ValidatedOffline()
		if err != nil {
			t.Fatal(err)
		}
		billing, search := Policy(c).Objective("billing"), Policy(c).Objective("search")
		if billing.Name != want.billing || search.Name != want.search {
			t.Errorf("%q: got the objectives %q and %q, want %+v", list, billing.Name, search.Name, want)
		}
		if search.Name == byDefault && search.Configured {
			t.Errorf("%q: cadence does not extend the default objective", list)
		}
		if warnings := Warnings(c); len(warnings) > 0 {
			t.Errorf("%q: %v", list, warnings)
		}
	}
}
