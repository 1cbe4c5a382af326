package monitor

import (
	"fmt"
	"slices"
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

func TestOnlyTheOperatorsOwnObjectivesAreMeasured(t *testing.T) {
	groups := []string{"billing", "console-consumer-7", "search"}
	for _, c := range []struct {
		variables []string
		want      string
	}{
		{nil, "no policy"},
		{[]string{"ALERTS_GROUP_LAG=.* 100000 10m"}, "no policy"},
		{[]string{"ALERTS_GROUP_LAG=.* - -"}, "no policy"},
		{[]string{"ALERTS_GROUP_LAG=billing 5 -"}, "[billing]"},
		{[]string{"ALERTS_GROUP_LAG=billing 100000 10m,.* 100000 10m"}, "[billing]"},
		{[]string{"ALERTS_GROUP_LAG=billing - -,.* - 1m"}, "[search]"},
		{[]string{"ALERTS_GROUP_LAG=.* - 1m", "ALERTS_EPHEMERAL_GROUPS=search"}, "[billing console-consumer-7]"},
		{[]string{"ALERTS_GROUP_LAG=.* - 1m", "GROUPS_EXCLUDE=billing"}, "[search]"},
	} {
		got := "no policy"
		if policy := judgeOptions(configWith(t, c.variables...)).Objectives; policy != nil {
			got = fmt.Sprint(slices.DeleteFunc(slices.Clone(groups), func(group string) bool { _, measured := policy(group); return !measured }))
		}
		if got != c.want {
			t.Errorf("%q: got %s, want %s", c.variables, got, c.want)
		}
	}
}
