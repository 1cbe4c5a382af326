package deps

import (
	"slices"
	"strings"
	"testing"
)

// An order lists layers from the top down. A folder of one layer imports only itself and the
// folders of later layers.
type order [][]string

var (
	exporterLayers = order{
		{"cmd"},
		{"monitor"},
		{"web", "dashboards"},
		{"recovery"},
		{"collector", "metrics", "diagnose", "alerting"},
		{"judge"},
		{"lag", "config"},
		{"internal", "docs"},
	}
	// coreLayers are below lag. Package lag describes them.
	coreLayers = order{
		{"tracker"},
		{"affected", "nextsweep"},
		{"groupstate"},
		{"guess"},
		{"readable", "producer"},
		{"stall", "logtime", "verdict", "coordinator", "share", "grouplag", "activity"},
		{"cadence", "identity", "outage", "internal"},
	}
	// collectorLayers are below collector/internal. No reader depends on another.
	collectorLayers = order{
		{"offsets", "groups", "txn", "records", "audit", "replicas", "logdirs", "availability", "epochs"},
		{"metadata", "admin"},
		{"topology", "broker"},
		{"kafka"},
	}
)

// outsideLayers are the top-level folders that are no part of the exporter.
var outsideLayers = []string{"simbroker", "test", "deploy"}

// layerOf returns the position of a folder's layer, or -1.
func (o order) layerOf(folder string) int {
	return slices.IndexFunc(o, func(layer []string) bool { return slices.Contains(layer, folder) })
}

// check reports each import that does not point down, among the folders in root. Tests are exempt,
// because a test may drive its subject through the command.
func (o order) check(t *testing.T, root string) {
	t.Helper()
	seen := make(map[string]bool)
	for _, s := range tree(t) {
		from, inRoot := folderIn(root, s.pkg())
		if s.test || !inRoot || slices.Contains(outsideLayers, from) {
			continue
		}
		seen[from] = true
		if o.layerOf(from) < 0 {
			t.Errorf("%s: the folder %s is in no layer", s.path, root+from)
		}
		for _, imported := range s.ownImports() {
			to, inRoot := folderIn(root, imported)
			if inRoot && to != from && to != "simbroker" && o.layerOf(to) <= o.layerOf(from) {
				t.Errorf("%s imports %s, which is not in a lower layer", s.path, imported)
			}
		}
	}
	for _, folder := range slices.Concat(o...) {
		if !seen[folder] {
			t.Errorf("a layer names %s, which has no code", root+folder)
		}
	}
}

// folderIn returns the folder directly below root that holds a package.
func folderIn(root, pkg string) (folder string, inRoot bool) {
	below, inRoot := strings.CutPrefix(pkg, root)
	folder, _, _ = strings.Cut(below, "/")
	return folder, inRoot
}

func TestImportsPointDown(t *testing.T) {
	exporterLayers.check(t, "")
	coreLayers.check(t, "lag/")
	collectorLayers.check(t, "collector/internal/")
}

// A boundary lists all that a folder's code may import beyond the standard library.
type boundary struct {
	folder string // with its subfolders, unless they have a boundary of their own
	why    string
	// own lists packages of this module, and others lists prefixes of external import paths.
	own, others []string
}

const franzGo = "github.com/twmb/franz-go"

// boundaries keep the simulator's clients and checkers independent of what they check. A test in
// simbroker checks the imports between the simulator's components.
var boundaries = []boundary{
	{
		folder: "simbroker/scenario", own: []string{"simbroker/kafka", "simbroker/scenario", "simbroker/scenario/application"}, others: []string{franzGo},
		why: "a scenario is a client of any cluster: it must not depend on the simulator's internals",
	},
	{
		folder: "simbroker/scenario/application", others: []string{franzGo},
		why: "applications are clients of any cluster; the scenario language depends on them, not the reverse",
	},
	{
		folder: "simbroker/scenario/simulated", own: []string{"simbroker", "simbroker/kafka", "simbroker/scenario"}, others: []string{franzGo},
		why: "only this package connects scenarios to the simulator, through its public API",
	},
	{
		folder: "simbroker/scenario/storyline", own: []string{"simbroker/scenario/workload"},
		why: "the storyline is data and does not depend on what runs it",
	},
	{
		folder: "test/histories/check", others: []string{franzGo + "/pkg/kmsg"},
		why: "the checkers verify the simulator from its responses alone; a bug in shared code would go unnoticed",
	},
	{
		folder: "test/oracle", others: []string{"github.com/prometheus"},
		why: "the oracle verifies simulator and exporter from the scenario's record alone; a bug in shared code would go unnoticed",
	},
}

func TestBoundaries(t *testing.T) {
	used := make(map[string]bool)
	for _, s := range tree(t) {
		b, bounded := boundaryOf(s.pkg())
		if s.test || !bounded {
			continue
		}
		used[b.folder] = true
		for _, imported := range s.imports {
			if !b.allows(imported) {
				t.Errorf("%s imports %s: %s", s.path, imported, b.why)
			}
		}
	}
	for _, b := range boundaries {
		if !used[b.folder] {
			t.Errorf("a boundary names %s, which has no code", b.folder)
		}
	}
}

// boundaryOf returns the boundary of the innermost folder that holds a package.
func boundaryOf(pkg string) (innermost boundary, bounded bool) {
	for _, b := range boundaries {
		if within(pkg, b.folder) && len(b.folder) > len(innermost.folder) {
			innermost, bounded = b, true
		}
	}
	return innermost, bounded
}

func (b boundary) allows(imported string) bool {
	if own, ok := strings.CutPrefix(imported, module+"/"); ok {
		return slices.Contains(b.own, own)
	}
	return isStandard(imported) || slices.ContainsFunc(b.others, func(prefix string) bool { return within(imported, prefix) })
}

// The simulator tests the exporter, so they must share no code: a shared bug would go
// unnoticed. Only the command and tests may import both.
func TestSimulatorSharesNoCode(t *testing.T) {
	for _, s := range tree(t) {
		inSimulator := within(s.pkg(), "simbroker")
		if !inSimulator && (s.test || within(s.pkg(), "cmd") || within(s.pkg(), "test")) {
			continue
		}
		for _, imported := range s.ownImports() {
			isTestUtility := s.test && within(imported, "internal/testutil")
			if within(imported, "simbroker") != inSimulator && !isTestUtility {
				t.Errorf("%s imports %s: simulator and exporter share no code", s.path, imported)
			}
		}
	}
}
