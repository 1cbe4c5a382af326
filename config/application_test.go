package config

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"
)

// configOf loads a file.
func configOf(t *testing.T, content string, environment ...string) Config {
	t.Helper()
	loaded, err := Load(Sources{File: inFile(t, content), Environment: environment})
	if err != nil {
		t.Fatal(err)
	}
	c, err := loaded.ValidatedOffline()
	if err != nil {
		t.Fatal(err)
	}
	return c
}

const entriesAndLists = `
applications:
  - name: billing
    team: payments
    groups: billing-(blue|green)
    take_turns: yes
    transactional_ids: [tx-bill-.*, invoices]
    commit_interval: 10s
    transaction_duration: 5s
    page_after: 2m
    max_lag: 1m
    max_lag_offsets: 1000
  - {name: rest, groups: billing-.*, transactional_ids: tx-.*, max_lag: 1h}
  - {name: mailer, groups: mailer, max_lag_offsets: 50}
  - {name: search, groups: search}
groups: {commit_intervals: [billing-.* 7m, listed 3m]}
transactions: {durations: [tx-export 9m, tx-bill 8m, search 4m]}
alerts: {group_lag: [billing-.* 20 30m, search 5 -]}
`

func TestAnEntryOutranksTheListsAndFallsBackToThem(t *testing.T) {
	d := configOf(t, entriesAndLists).Declared()
	type group struct {
		application, shardKey string
		interval              time.Duration
		first, rest           Objective
	}
	byDefault := Objective{Name: ".* 100000 10m", Offsets: 100_000, Age: 10 * time.Minute}
	for name, want := range map[string]group{
		"billing-blue": {"billing", "billing", 10 * time.Second, Objective{"billing 1000 1m", 1000, time.Minute, true}, Objective{}},
		"billing-red":  {"rest", "billing-red", 7 * time.Minute, Objective{"rest 20 1h", 20, time.Hour, true}, Objective{}},
		"mailer":       {"mailer", "mailer", 0, Objective{"mailer 50 -", 50, 0, true}, Objective{Name: byDefault.Name, Age: byDefault.Age}},
		"search":       {"search", "search", 0, Objective{"search 5 -", 5, 0, true}, Objective{}},
		"listed":       {"", "listed", 3 * time.Minute, byDefault, Objective{}},
	} {
		got := group{shardKey: d.ShardKey(name), interval: d.CommitInterval(name)}
		if a := d.OfGroup(name); a != nil {
			got.application = a.Name
		}
		if got.first, got.rest = d.Objectives(name); got != want {
			t.Errorf("group %s:\n got %+v\nwant %+v", name, got, want)
		}
	}
	for id, want := range map[string]string{
		"tx-bill-7":   "billing 5s",
		"invoices":    "billing 5s",
		"billing-3":   "billing 5s", // it derives the entry's name
		"tx-export-1": "rest 9m0s",  // the list names it as before the entry
		"tx-other-1":  "rest 0s",
		"search-1":    "search 4m0s",
		"audit-1":     "audit 0s",
	} {
		if got := fmt.Sprint(d.ApplicationOf(id), " ", d.TransactionDuration(id)); got != want {
			t.Errorf("ID %s: got %s, want %s", id, got, want)
		}
	}
}

func TestAnEntryOutranksEphemeralPatterns(t *testing.T) {
	const withUUID = "shop-0b8f6a52-7c1d-4e0a-9f43-5d2c8e71a6b9"
	defaults := strings.Join(defaultEphemeralPatterns, "|")
	for _, c := range []struct{ group, groups, ephemeral, want string }{
		{"shop-1", "shop-.*", "shop.*", "page"},
		{"shop-1", "shop-.*", defaults + "|shop.*", "page"},
		{"shop-1", "other", "shop.*", "nothing"},
		{withUUID, "shop-.*", "shop.*", "page"},
		{withUUID, withUUID, defaults + "|shop.*", "page"},
		{withUUID, "shop-.*", defaults, "ticket"}, // the default patterns are a guess, which may lower an alert
		{withUUID, "shop-.*", defaults + "|shop.*", "ticket"},
	} {
		d := configOf(t, fmt.Sprintf("applications: [{name: shop, groups: %q}]\nalerts: {ephemeral_groups: %q}", c.groups, c.ephemeral)).Declared()
		got := "nothing"
		if !d.Ephemeral(c.group) {
			got = "page"
		} else if d.PerhapsEphemeral(c.group) {
			got = "ticket"
		}
		if got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestInvalidEntries(t *testing.T) {
	const first = "applications:\n  - name: a\n    groups: a\n  - name: b\n"
	for content, want := range map[string]string{
		"applications: {name: a}":                   ":1: applications must be a list of entries",
		"applications: [a]":                         "entry 1 must have keys",
		"applications: [{groups: a}]":               "entry 1 has no name",
		"applications: [{name: other, groups: a}]":  "stands for all unnamed producers",
		`applications: [{name: "a\nb", groups: a}]`: "has a line break",
		first: `:4: applications entry "b" matches nothing`,
		first + "    groups: b\n  - {name: a, groups: c}":                                               `:6: applications entry "a" has the name of an earlier entry`,
		first + "    group: b":                                                                          `:5: applications entry "b" has the unknown key "group"; did you mean groups?`,
		first + "    groups: b\n    name: c":                                                            `:6: applications entry "b" has name twice`,
		first + "    groups: '*-b'":                                                                     `:5: applications entry "b" has groups "*-b", which must be a regular expression, not a glob`,
		first + "    groups: ''":                                                                        "must not be empty",
		first + "    groups: []":                                                                        "has groups without a value",
		first + "    groups: ${UNSET}":                                                                  `:5: applications entry 2 has groups, which refers to the environment variable UNSET`,
		first + "    groups: b\n    team:":                                                              `:6: applications entry "b" has team without a value`,
		first + "    groups: b\n    team: 1.10":                                                         "put it in quotes",
		first + "    groups: b\n    page_after: 30s":                                                    `:6: applications entry "b" has page_after "30s", which must be at least 1m`,
		first + "    groups: b\n    max_lag_offsets: 1e3":                                               "must be a whole number above 0",
		first + "    groups: b\n    commit_interval: 10":                                                "must be a duration with a unit",
		first + "    transactional_ids: b\n    max_lag: 1m":                                             "has max_lag, which applies only to groups",
		first + "    groups: b\n    page_after: 2m\nsweep: {interval: 1m}":                              `applications entry "b" has page_after 2m, which is shorter than transactions.look_up_after plus three times sweep.interval; use at least 3m10s`,
		"applications:\n" + strings.Repeat("  - {name: a, groups: a}\n", maxEntries+1):                  "has more than 1000 entries",
		"applications:\n" + strings.Repeat("  - {name: a, groups: 'a{1000}'}\n", maxPatternSize/1000+1): "is too large",
	} {
		loaded, err := Load(Sources{File: inFile(t, content)})
		if err == nil {
			_, err = loaded.ValidatedOffline()
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.200q: got %v, want %s", content, err, want)
		}
	}
}

func TestEntriesFromEachSourceAreEqual(t *testing.T) {
	const file = "applications:\n  - {name: 'a \"b\", $${c}', team: '${TEAM}', groups: ['x\\d{1,2}', y], max_lag_offsets: 5, take_turns: true}\n  - {name: 7, transactional_ids: z}\n"
	const inJSON = `[{"name":"a \"b\", ${c}","team":"no","groups":"x\\d{1,2}|y","max_lag_offsets":5,"take_turns":true},{"name":"7","transactional_ids":"z"}]`
	want := configOf(t, file, "TEAM=no")
	if a := want.Declared().OfGroup("x12"); a == nil || a.Name != `a "b", ${c}` || a.Team != "no" {
		t.Fatalf("got the entry %+v", a)
	}
	if got := configOf(t, "", "LSO_EXPORTER_APPLICATIONS="+inJSON); got.Fingerprint() != want.Fingerprint() {
		t.Errorf("the variable gives %+v", got.applications.all)
	}
	inCluster := "clusters:\n- cluster: a\n  " + strings.ReplaceAll(file, "\n", "\n  ")
	for _, content := range []string{file, inCluster} {
		loaded, err := Load(Sources{File: inFile(t, content), Environment: []string{"TEAM=no"}})
		if err != nil {
			t.Fatal(err)
		}
		var printed strings.Builder
		if err := loaded.Print(&printed); err != nil {
			t.Fatal(err)
		}
		again, err := Load(Sources{File: inFile(t, printed.String()), Environment: []string{"TEAM=no"}})
		if err != nil {
			t.Fatal(err)
		}
		s, _ := lookUp(applicationsKey)
		if got := s.get(&again.Clusters()[0].config); !reflect.DeepEqual(got, s.get(&want)) {
			t.Errorf("the printed configuration has %s", got)
		}
	}
}

func TestAVariableLosesNoEntry(t *testing.T) {
	for _, between := range []string{", ", "\n", "\n---\n"} {
		_, err := Load(Sources{Environment: []string{"LSO_EXPORTER_APPLICATIONS={name: a, groups: a}" + between + "{name: b, groups: b}"}})
		if err == nil || !strings.Contains(err.Error(), "must be one list in YAML or JSON, with its brackets") {
			t.Errorf("entries with %q between them: got %v", between, err)
		}
	}
}

func TestEntriesThatAreAllCommentedOutAreNone(t *testing.T) {
	if got := configOf(t, "applications:\n  # - {name: a, groups: a}\n").Declared().Applications(); len(got) > 0 {
		t.Errorf("got %+v", got)
	}
}
