package metrics

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/shard"
	"github.com/lso-exporter/lso-exporter/internal/testutil/golden"
	"github.com/lso-exporter/lso-exporter/judge/objective"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// The documentation contains exactly the catalogue between two markers.
func TestReferencePage(t *testing.T) {
	const (
		page  = "../docs/reference/metrics.md"
		begin = "<!-- catalogue: made by go test ./metrics -update -->\n"
		end   = "<!-- end of catalogue -->\n"
	)
	content, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, found := strings.Cut(string(content), begin)
	_, after, closed := strings.Cut(rest, end)
	if !found || !closed {
		t.Fatalf("%s has no marks %q and %q", page, begin, end)
	}
	golden.Check(t, page, before+begin+Reference()+end+after)

	for _, kind := range errorKinds {
		if !strings.Contains(after, "| `"+string(kind)+"` |") {
			t.Errorf("%s does not explain the error kind %s", page, kind)
		}
	}
}

// viewWithRareValues is aView with the values that only some clusters have.
func viewWithRareValues() *lag.View {
	v := aView()
	v.Storage = lag.Storage{
		Replicas: []lag.Replica{{Topic: "orders", Lag: lag.KnownInt[lag.Count](1)}},
		LogDirs:  []lag.LogDir{{Path: "/data", TopicBytes: map[string]int64{"orders": 1}, VolumeBytes: lag.KnownInt[int64](3), UsableBytes: lag.KnownInt[int64](2)}},
	}
	v.EndedHangs = []lag.EndedHang{{Topic: "orders", Result: lag.HangDelivered}}
	v.Unmatched = []lag.Unmatched{{Selection: lag.SelectGroups}}
	v.Applications = []lag.Application{{Name: "billing"}}
	v.Hidden = []string{"payments"}
	v.Scope = lag.Known([]lag.Watch{{Reason: lag.WatchTopic, Topic: "orders", Partitions: []int32{0}}})
	v.Groups[0].MemberList = []lag.Member{{ClientID: "billing-1", Host: "/10.0.0.1"}}
	v.Groups[0].Assignment = lag.Known([]lag.TopicAssignment{{Topic: "orders", Partitions: []lag.AssignedPartition{{}}}})
	v.TransactionLog.TakenOver = []string{"billing"}
	p := &v.Topics[0].Partitions[0]
	p.UsualTransaction, p.Blocker = lag.KnownInt(time.Minute), &lag.Blocker{Timeout: lag.KnownInt(time.Hour)}
	v.Groups = append(v.Groups, lag.GroupView{Name: "\U0010FFFF", Running: true, CommitInterval: lag.KnownInt(time.Hour), Familiarity: lag.Learned, Topics: []lag.GroupTopicView{{
		Topic: "orders", Expectation: lag.Expectation{Usual: time.Hour},
		Partitions: []lag.GroupPartitionView{{State: lag.StateCaughtUp, HWMLag: lag.KnownInt[lag.Count](0), Lost: lag.KnownInt[lag.Count](2), LostNoRecords: true}},
	}}})
	v.Groups = append(v.Groups, lag.GroupView{Name: "\U0010FFFFnew", Running: true, Topics: []lag.GroupTopicView{{
		Topic: "orders", Expectation: lag.Expectation{Provisional: true},
		Partitions: []lag.GroupPartitionView{{State: lag.StateStopped, WaitingFor: time.Hour}},
	}}})
	return v
}

// anOutage returns a fault in which a transaction waits for a partition without a leader.
func anOutage(at time.Time) outage.Set {
	var tracker outage.Tracker
	tracker.Begin(at, &outage.Reading{Degraded: []outage.Replication{{Key: outage.Key{Topic: "scores"}, Leader: -1, Replicas: []int32{3}}}})
	tracker.Wait(outage.Application("scorer"), tracker.Impaired()...)
	tracker.AddDeadline("scorer", at.Add(time.Minute))
	return tracker.End()
}

// Every declared metric can be exported. Every exported metric matches its
// declared labels, type and help.
func TestCatalogueMatchesScrapes(t *testing.T) {
	e := at(0, Options{Cluster: "blue", KafkaExporter: true, MemberLag: true})
	e.Self.Request("Metadata", 1, time.Millisecond, "")
	e.Self.Collector("offsets", true, time.Millisecond)
	e.Self.Throttle(1, time.Second)
	view := viewWithRareValues()
	measured := judged(view)
	measured.Objectives = []objective.Account{{Group: "billing"}}
	e.Publish(measured)
	sidecar := at(0, Options{Cluster: "blue", Scoped: true})
	sidecar.Publish(judged(view))
	shown := familiesOf(t, text(t, sidecar))
	maps.Copy(shown, familiesOf(t, text(t, at(0, Options{Cluster: "blue", Shard: shard.Shard{Count: 2}}))))
	compact := at(0, Options{Cluster: "blue", Granularity: Compact})
	compact.Publish(judged(view))
	maps.Copy(shown, familiesOf(t, text(t, compact)))
	maps.Copy(shown, familiesOf(t, text(t, forecasting(Options{Cluster: "blue"}, func(*lag.View) {}))))
	hanging, held := at(0, Options{Cluster: "blue"}), viewWithRareValues()
	held.Topics[0].Partitions[0].Blocker = &lag.Blocker{Verdict: lag.Hanging, Evidence: &lag.Evidence{Committed: true}}
	held.Outages = anOutage(held.Ended)
	hanging.Publish(judged(held))
	maps.Copy(shown, familiesOf(t, text(t, hanging)))
	maps.Copy(shown, familiesOf(t, text(t, e)))
	for _, m := range Catalogue() {
		family := shown[m.Name]
		if family == nil {
			t.Errorf("%s is declared, but no scrape has it: set its value in viewWithRareValues", m.Name)
			continue
		}
		delete(shown, m.Name)
		if got := strings.ToLower(family.GetType().String()); got != string(m.Type) {
			t.Errorf("%s is a %s, declared as %s", m.Name, got, m.Type)
		}
		if family.GetHelp() != m.Help() {
			t.Errorf("%s has the help %q, declared as %q", m.Name, family.GetHelp(), m.Help())
		}
		want := slices.Clone(m.Labels)
		if m.Cluster {
			want = append(want, "cluster")
		}
		slices.Sort(want)
		for _, metric := range family.GetMetric() {
			var got []string
			for _, pair := range metric.GetLabel() {
				got = append(got, pair.GetName())
			}
			slices.Sort(got)
			if !slices.Equal(got, want) {
				t.Errorf("%s has the labels %v, declared as %v", m.Name, got, want)
			}
		}
	}
	for name := range shown {
		t.Errorf("%s is shown, but not declared", name)
	}
}

func TestCatalogueIsConsistent(t *testing.T) {
	for _, m := range Catalogue() {
		if !strings.HasPrefix(m.Name, "kafka_") && !strings.HasPrefix(m.Name, "lso_exporter_") {
			t.Errorf("%s has neither prefix", m.Name)
		}
		if m.Meaning == "" || !strings.HasSuffix(m.Meaning, ".") {
			t.Errorf("%s: the meaning is not a sentence: %q", m.Name, m.Meaning)
		}
		if info := strings.HasSuffix(m.Name, "_info"); info && m.Unit != "" {
			t.Errorf("%s is always 1 and has the unit %q", m.Name, m.Unit)
		}
	}
	names := Catalogue()
	for i := 1; i < len(names); i++ {
		if names[i].Name == names[i-1].Name {
			t.Errorf("%s is declared twice", names[i].Name)
		}
	}
}

// Each kind of collection error in package lag has a series from startup.
func TestEveryErrorKindHasASeries(t *testing.T) {
	files, err := filepath.Glob("../lag/*.go")
	if err != nil {
		t.Fatal(err)
	}
	var declared []lag.MissKind
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(n ast.Node) bool {
			spec, ok := n.(*ast.ValueSpec)
			if !ok {
				return true
			}
			if name, ok := spec.Type.(*ast.Ident); ok && name.Name == "MissKind" {
				literal, err := strconv.Unquote(spec.Values[0].(*ast.BasicLit).Value)
				if err != nil {
					t.Fatal(err)
				}
				declared = append(declared, lag.MissKind(literal))
			}
			return true
		})
	}
	if len(declared) == 0 {
		t.Fatal("package lag declares no kinds")
	}
	for _, kind := range declared {
		if !slices.Contains(errorKinds, kind) {
			t.Errorf("no series for %s", kind)
		}
	}
}
