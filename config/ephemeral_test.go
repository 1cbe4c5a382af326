package config

import (
	"strings"
	"testing"
)

func TestOnlyTheOperatorsOwnPatternsOverruleADeclaration(t *testing.T) {
	const uuid = "3f2b8c1e-7a4d-4e0b-9c55-0d6e1a2b3c4d"
	const group = "shop.billing-" + uuid
	defaults := strings.Join(defaultEphemeralPatterns, "|")
	for _, c := range []struct{ declared, ephemeral, want string }{
		{"shipping", defaults, "nothing"},
		{group, defaults, "page"},
		{`shop\.billing-` + uuid, defaults, "page"},
		{`^shop[.]billing-(` + uuid + `|acme)$`, defaults, "page"},
		{"flink-.*|" + group, defaults, "page"},
		{group + "(-v[0-9]+)?", defaults, "page"},
		{"shop.* " + group, defaults, "page"},
		{"shop.billing-.*", defaults, "ticket"},
		{".*" + uuid, defaults, "ticket"},
		{"shop.billing-[0-9a-f-]{36}", defaults, "ticket"},
		{"shop.billing-" + strings.Repeat(".", len(uuid)), defaults, "ticket"},
		{group, "shop.*", "nothing"},
		{"shop.*", defaults + "|shop.*", "nothing"},
		{group, "shop.*|" + defaults, "nothing"},
		{group, "blue|" + defaults + "|green", "page"},
		{"shop.*", "blue|" + defaultEphemeralPatterns[1], "ticket"},
		{"shop.*", "blue", "page"},
	} {
		var entries []Cadence
		for pattern := range strings.FieldsSeq(c.declared) {
			entry, err := parseCadence(pattern + " 10s")
			if err != nil {
				t.Fatal(err)
			}
			entries = append(entries, entry)
		}
		all, err := wholeName(c.ephemeral)
		if err != nil {
			t.Fatal(err)
		}
		d := Config{Alerts: Alerts{EphemeralGroups: all}, GroupStates: GroupStates{CommitIntervals: Cadences{Declare(entries...)}}}.Declared()
		got := "nothing"
		if !d.Ephemeral(group) {
			got = "page"
		} else if d.PerhapsEphemeral(group) {
			got = "ticket"
		}
		if got != c.want {
			t.Errorf("declared as %s, with the ephemeral groups %s: %s, want %s", c.declared, c.ephemeral, got, c.want)
		}
	}
}
