package suggest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/lag"
)

// load returns the configuration of a file, as "config check" reads it.
func load(t *testing.T, content string) (config.Config, error) {
	file := filepath.Join(t.TempDir(), "lso-exporter.yml")
	if err := os.WriteFile(file, []byte("kafka: {brokers: [kafka:9092]}\n"+content), 0o600); err != nil {
		t.Fatal(err)
	}
	loaded, err := config.Load(config.Sources{File: file})
	if err != nil {
		return config.Config{}, err
	}
	return loaded.Validated()
}

func mustLoad(t *testing.T, content string) config.Config {
	t.Helper()
	c, err := load(t, content)
	if err != nil {
		t.Fatalf("%v in\n%.2000s", err, content)
	}
	return c
}

// uncommented returns a suggestion with all its entries in effect.
func uncommented(yaml string) string {
	return regexp.MustCompile(`(?m)^  # (- |  |# )`).ReplaceAllString(yaml, "  $1")
}

// service returns a learned group with a member.
func service(name string) lag.GroupView {
	return lag.GroupView{
		Name: name, Members: lag.KnownInt(1), Running: true, Duty: lag.DutyExpected, Familiarity: lag.Learned, CommitInterval: lag.KnownInt(7 * time.Second),
		Topics: []lag.GroupTopicView{{Topic: "orders", Expectation: lag.Expectation{LateAfter: time.Minute}}},
	}
}

func learning(name string) lag.GroupView {
	g := service(name)
	g.Familiarity = lag.Learning
	return g
}

// viewOf returns a view of a standalone exporter, in which each transactional ID has committed.
func viewOf(c config.Config, groups []lag.GroupView, ids ...string) *lag.View {
	view := &lag.View{Groups: groups, TransactionLog: &lag.TransactionLog{}}
	view.Ended, view.Cluster, view.Coverage.TransactionLog = time.Unix(1e9, 0), lag.Known(lag.Cluster{ID: "one"}), true
	slices.SortFunc(groups, func(a, b lag.GroupView) int { return strings.Compare(a.Name, b.Name) })
	declared := c.Declared()
	for i := range groups {
		groups[i].Declared = declared.OfGroup(groups[i].Name) != nil || declared.CommitInterval(groups[i].Name) > 0
	}
	for _, id := range ids {
		view.TransactionLog.Ended = append(view.TransactionLog.Ended, lag.EndedTransaction{ID: id, Application: declared.ApplicationOf(id), Result: lag.Committed})
	}
	return view
}

func suggestFor(c config.Config, views ...*lag.View) Suggestion {
	var o Observations
	for _, view := range views {
		o.Observe(view)
	}
	return o.Clone().Suggest(c, views[len(views)-1])
}

// merged appends the entries of a suggestion to a file that ends with its own entries.
func merged(file, yaml string) string { return file + strings.Replace(yaml, "applications:\n", "", 1) }

func TestASuggestion(t *testing.T) {
	c := mustLoad(t, `
groups: {commit_intervals: [listed 10s]}
transactions: {durations: [export 1h]}
applications: [{name: shop, groups: carts}, {name: mail, transactional_ids: tx-mail}]`)
	flink, console, ended, worker := service("sessions"), service("console-consumer-1"), service("ended"), service("connect-cluster")
	flink.CommitInterval = lag.KnownInt(7*time.Minute + 50*time.Second)
	console.Ephemeral = true
	ended.Members, ended.Duty = lag.KnownInt(0), lag.DutyUnknown
	worker.Topics = nil
	view := viewOf(c, []lag.GroupView{service("billing.v2"), flink, learning("new"), service("mail"), service("listed"), service("carts"), console, ended, worker},
		"sessions-0-7", "sessions-1-7", "relay-3", "export-0", "shop-0", "tx-mail", "s3-copy", "3f2b8c1e-7a4d-4e0b-9c55-0d6e1a2b3c4d")
	view.Topics = []lag.TopicView{{Partitions: []lag.PartitionView{{Application: "sessions", ApplicationLearned: true, UsualTransaction: flink.CommitInterval}}}}
	const want = `# Keep the entries that matter, and add them to the exporter's configuration.
# Groups left out: 2 already declared, 1 dormant, 1 ephemeral, 1 without a topic.
applications:
  - name: billing.v2
    groups: billing\.v2
    commit_interval: 10s

  - name: relay
    transactional_ids: relay-\d+

  - name: sessions
    groups: sessions
    transactional_ids: sessions-\d+-\d+
    commit_interval: 8m
    transaction_duration: 8m

  # # The configuration has an entry of that name. If this is the same application, add the group there.
  # - name: mail-2
  #   groups: mail
  #   commit_interval: 10s

  # # Its interval is not learned yet. That takes ten minutes of work, or two pauses of a job.
  # - name: new
  #   groups: new

  # # The exporter finds no application name in this ID. Choose one, and widen the pattern if the ID
  # # changes.
  # - name: s3-copy
  #   transactional_ids: s3-copy
`
	if got := suggestFor(c, view); got.YAML != want || got.Warnings != nil || got.ClusterID != "one" {
		t.Errorf("got %q and\n%s\nwant\n%s", got.Warnings, got.YAML, want)
	}
}

var oddNames = []string{
	"", " ", "other", "other-2", "taken", "taken-2", "unnamed", "null", "~", "true", "12", "1e3", "0x1f", "2027-01-10", "<<", "=", "-", "- name: x", "---", "#", "a #b", "a: b", "*a", "&a", "!a", "|", "'",
	`"quoted"`, `a\`, `\Qa`, "a.b", "aXb", "a|b", "(", "[a]", "a{2}", ".*", "a,b", "$", "${HOME}", "$${HOME}", "${a${b}", "${", "_{HOME}", "file:/x",
	"a\nb", "a\rb", "a_b", "a_b-2", "a\tb", "a\n", "a\nkafka: 1", "a\u2028b", "a\u0085b", "\ufeffa", "a\u200bb", "a\u00a0b", "\x00", "\x1b[2J", " a", "a ", "a", "größe", "注文", "😀", "“a”",
	"a\xff", "a\xfe", "a\ufffd", strings.Repeat("x", 32767), strings.Repeat("x", 32766), strings.Repeat("é ", 300),
}

func TestAnyNameGivesAValidEntryOfItsOwn(t *testing.T) {
	const file = "applications:\n  - {name: taken, groups: elsewhere}\n"
	c := mustLoad(t, file)
	for _, group := range []func(string) lag.GroupView{service, learning} {
		var groups []lag.GroupView
		for _, name := range oddNames {
			groups = append(groups, group(name))
		}
		s := suggestFor(c, viewOf(c, groups))
		if strings.ContainsAny(s.YAML, "\x00\x1b\r\u0085\u2028") || s.Warnings != nil {
			t.Errorf("got %q and %.2000q", s.Warnings, s.YAML)
		}
		if active := mustLoad(t, s.YAML).Declared().Applications(); len(active) > 0 && groups[0].Familiarity == lag.Learning {
			t.Errorf("%q has left its comment", active[0].Name)
		}
		all, owners := mustLoad(t, merged(file, uncommented(s.YAML))).Declared(), make(map[string]string)
		for _, name := range oddNames {
			a := all.OfGroup(name)
			if a == nil {
				t.Fatalf("no entry has %.50q", name)
			}
			if other, shared := owners[a.Name]; shared && !ambiguous(name) {
				t.Errorf("one entry has %.50q and %.50q", name, other)
			}
			owners[a.Name] = name
		}
	}
	var ids []string
	for _, name := range oddNames {
		ids = append(ids, name+"-0")
	}
	s := suggestFor(c, viewOf(c, nil, ids...))
	mustLoad(t, merged(file, uncommented(s.YAML)))
	before, after, labels := c.Declared(), mustLoad(t, merged(file, s.YAML)).Declared(), make(map[string]string)
	for _, id := range ids {
		old, label := before.ApplicationOf(id), after.ApplicationOf(id)
		if other, shared := labels[label]; shared && other != old || label != old && acceptable(old) == old {
			t.Errorf("the label of %.50q has changed from %.50q to %.50q", id, old, label)
		}
		labels[label] = old
	}
}

func TestAPatternTakesTheNextIDsAndNoOthers(t *testing.T) {
	others := []string{"billing-eu-0", "billing-audit", "billing-audit-0", "billing-sink-0-7", "billing2-0", "billing-v2-0", "billing-export-audit-0", "rebilling-0"}
	for seen, next := range map[string]string{
		"billing-0": "billing-12", "billing7": "billing8", "billing-0-24567": "billing-3-24601", "billing-0_1": "billing-2_11",
		"billing-7d4b9c8f6d-x2k9p-0": "billing-5f6c7b9d8-qwz4t-3", "billing-x2k9p": "billing-mn7rs", "billing-29012345-x2k9p": "billing-29012400-bbbbb",
		"billing-3f2b8c1e-7a4d-4e0b-9c55-0d6e1a2b3c4d-1": "billing-11111111-2222-4333-8444-abcdefabcdef-2",
		"billing-3f2b8c1e7a4d-0":                         "billing-0123456789ab-1",
	} {
		c := mustLoad(t, "")
		entries := mustLoad(t, suggestFor(c, viewOf(c, nil, seen)).YAML).Declared().Applications()
		if len(entries) != 1 || entries[0].Name != "billing" {
			t.Fatalf("%s: got %v", seen, entries)
		}
		if re := entries[0].TransactionalIDs; !re.MatchString(seen) || !re.MatchString(next) || slices.ContainsFunc(others, re.MatchString) {
			t.Errorf("%s: got %v", seen, re)
		}
	}
}

func TestAPatternRespectsTheOperatorsOwnNames(t *testing.T) {
	const file = "transactions: {applications: ['(shop-1)-.*', '(shop)-.*']}\n"
	c := mustLoad(t, file)
	after := mustLoad(t, file+suggestFor(c, viewOf(c, nil, "shop-1-0", "shop-2-0")).YAML).Declared()
	for _, id := range []string{"shop-1-0", "shop-1-1", "shop-2-0", "shop-3-0"} {
		if got, want := after.ApplicationOf(id), c.Declared().ApplicationOf(id); got != want {
			t.Errorf("%s belongs to %s, want %s", id, got, want)
		}
	}
}

func TestWhatExceedsALimitIsReported(t *testing.T) {
	for name, c := range map[string]struct {
		count  int
		suffix string
	}{"entries": {1200, ""}, "patterns": {400, strings.Repeat(".", 500)}} {
		t.Run(name, func(t *testing.T) {
			file := "applications:\n  - {name: first, groups: first}\n"
			for round := range 2 { // the second finds the configuration full
				groups := []lag.GroupView{learning("a" + c.suffix)}
				for i := range c.count {
					groups = append(groups, service(fmt.Sprint("group-", i, c.suffix)))
				}
				before := mustLoad(t, file)
				s := suggestFor(before, viewOf(before, groups))
				file = merged(file, uncommented(s.YAML))
				lacking := len(groups) + 1 - len(mustLoad(t, file).Declared().Applications())
				if want := fmt.Sprintf("lacks %d applications", lacking); len(s.Warnings) != 1 || !strings.Contains(s.Warnings[0], want) || !strings.Contains(s.YAML, want) {
					t.Errorf("round %d: got %.200q, want %s", round, s.Warnings, want)
				}
				if strings.Contains(s.YAML, "not learned") {
					t.Errorf("round %d: a doubtful entry has displaced a learned one", round)
				}
			}
			if _, err := load(t, file+"  - {name: last, groups: last}\n"); (err != nil) != (name == "entries") {
				t.Errorf("with one more entry: %v", err)
			}
		})
	}
}

func TestAPartialViewIsReported(t *testing.T) {
	c := mustLoad(t, "")
	for want, change := range map[string]func(*lag.View){
		"as a sidecar does":   func(v *lag.View) { v.Coverage = lag.Coverage{Scoped: true, GroupsFiltered: true} },
		"shard 1 of 4":        func(v *lag.View) { v.Coverage.Shard = "shard 1 of 4" },
		"has a filter":        func(v *lag.View) { v.Coverage.GroupsFiltered = true },
		"reads no groups":     func(v *lag.View) { v.Coverage.Disabled = []string{"groups"} },
		"the transaction log": func(v *lag.View) { v.LogAccess = lag.LogDenied },
		"was incomplete":      func(v *lag.View) { v.Missed = []lag.Miss{{Kind: lag.MissUnauthorized}} },
	} {
		view := viewOf(c, nil)
		change(view)
		if s := suggestFor(c, view); len(s.Warnings) != 1 || !strings.Contains(s.Warnings[0], want) || !strings.Contains(s.YAML, want) {
			t.Errorf("got %q, want %s", s.Warnings, want)
		}
	}
}

func TestAProducerIsForgotten(t *testing.T) {
	c := mustLoad(t, "")
	for name, change := range map[string]func(*lag.View){
		"after a day":        func(v *lag.View) { v.Ended = v.Ended.Add(25 * time.Hour) },
		"in another cluster": func(v *lag.View) { v.Cluster = lag.Known(lag.Cluster{ID: "two"}) },
		"":                   func(v *lag.View) { v.Ended = v.Ended.Add(23 * time.Hour) },
	} {
		later := viewOf(c, nil)
		change(later)
		if s := suggestFor(c, viewOf(c, nil, "billing-0"), later); strings.Contains(s.YAML, "billing") != (name == "") {
			t.Errorf("%s: got\n%s", name, s.YAML)
		}
	}
}

func TestRoundUp(t *testing.T) {
	for given, want := range map[string]string{
		"0s": "0s", "1ms": "10s", "10s": "10s", "61s": "1m10s", "7m50s": "8m", "57m": "1h", "61m": "65m", "23h50m": "24h", "190h": "168h",
	} {
		d, _ := time.ParseDuration(given)
		if rounded, _ := time.ParseDuration(want); roundUp(d) != rounded {
			t.Errorf("%s: got %v, want %s", given, roundUp(d), want)
		}
	}
}

// With a lowered groups.still_after, no group is ever lag.Learning.
func TestALoweredThresholdStillNeedsTenMinutesOfWork(t *testing.T) {
	c := mustLoad(t, "groups: {still_after: 50s}")
	for worked, want := range map[time.Duration]string{80 * time.Second: "\n  # - name: billing\n", 10 * time.Minute: "\n  - name: billing\n"} {
		g := service("billing")
		g.Familiarity, g.Topics[0].WorkedFor = lag.Declared, worked
		if got := suggestFor(c, viewOf(c, []lag.GroupView{g})).YAML; !strings.Contains(got, want) {
			t.Errorf("after %s of work, want %q in\n%s", worked, want, got)
		}
	}
}
