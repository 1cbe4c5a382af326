package simbroker_test

import (
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const module = "github.com/lso-exporter/lso-exporter/simbroker/"

// dependencies maps each package of the simulator to the packages that it may
// import: those in lower layers, so that a change to a package cannot affect
// its dependencies.
var dependencies = map[string][]string{
	"kafka":     nil,
	"property":  nil,
	"clock":     nil,
	"message":   nil,
	"acl":       nil,
	"sasl":      nil,
	"producer":  {"kafka"},
	"commitlog": {"kafka", "producer"},
	"replica":   {"kafka", "clock", "producer", "commitlog"},
	"share":     {"kafka", "clock", "commitlog", "replica"},
	"group":     {"kafka", "producer"},

	// Group layers: values and arithmetic, one __consumer_offsets partition,
	// the group protocols, and the coordinator that dispatches requests to them.
	"group/offsets":     {"kafka", "message", "group"},
	"group/assignment":  {"kafka", "group"},
	"group/embedded":    {"message", "group"},
	"group/record":      {"kafka", "message", "group", "group/assignment"},
	"group/shard":       {"kafka", "clock", "group", "group/offsets", "group/assignment", "group/record"},
	"group/classic":     {"kafka", "message", "clock", "group", "group/offsets", "group/embedded", "group/record", "group/shard"},
	"group/share":       {"kafka", "message", "group", "group/offsets", "group/assignment", "group/record", "group/shard"},
	"group/streams":     {"kafka", "message", "group", "group/offsets", "group/assignment", "group/record", "group/shard"},
	"group/consumer":    {"kafka", "message", "group", "group/offsets", "group/assignment", "group/embedded", "group/record", "group/shard", "group/classic"},
	"group/coordinator": {"kafka", "clock", "producer", "group", "group/offsets", "group/record", "group/shard", "group/classic", "group/share", "group/streams", "group/consumer"},

	"txn":        {"kafka", "message", "clock"},
	"controller": {"kafka", "clock", "property", "acl", "sasl"},
	"wire":       {"kafka", "clock", "producer", "commitlog", "replica", "share", "group", "group/coordinator", "txn", "controller", "property", "acl", "sasl"},
	"control":    {"kafka"},

	// The internal packages assemble the components into brokers. The root is the public API.
	"internal/network":  {"kafka", "clock", "controller"},
	"internal/listener": {"kafka", "controller", "property", "sasl", "wire"},
	"internal/fault":    {"kafka", "clock", "replica", "txn", "wire"},
	"internal/node":     {"kafka", "clock", "producer", "commitlog", "replica", "share", "group", "group/coordinator", "txn", "controller", "property", "acl", "sasl", "wire", "internal/network", "internal/listener", "internal/fault"},
	".":                 {"kafka", "clock", "commitlog", "group", "txn", "controller", "property", "sasl", "wire", "internal/listener", "internal/fault", "internal/node"},
}

// outside lists external packages that only some packages may import, with the
// reason.
var outside = []struct {
	packages []string // a trailing slash matches everything below
	allowed  []string
	reason   string
}{
	{[]string{"github.com/twmb/franz-go/"}, []string{"wire", "internal/fault", "internal/node", "."}, "protocol types and error codes belong to the wire layer"},
	{[]string{"net", "net/"}, []string{"wire", "control", "internal/listener", "."}, "sockets belong to the wire layer"},
	{[]string{"sync", "sync/"}, []string{"clock", "wire"}, "components run on one event loop and need no lock"},
	{[]string{"os"}, []string{"property", "wire"}, "components do not access files"},
	{[]string{"math/rand"}, nil, "randomness must come from the seed, through math/rand/v2"},
	{[]string{"crypto/rand"}, nil, "randomness must come from the seed"},
}

// wallClock lists the functions of package time that read the wall clock.
var wallClock = []string{"Now", "Since", "Until", "After", "AfterFunc", "NewTimer", "NewTicker", "Tick", "Sleep"}

func TestPackageDependencies(t *testing.T) {
	seen := make(map[string]bool)
	err := filepath.WalkDir(".", func(file string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && (d.Name() == "scenario" || d.Name() == "testdata") {
			return fs.SkipDir // uses clusters as an external client
		}
		if !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
			return nil
		}
		pkg := path.Dir(filepath.ToSlash(file))
		if _, ok := dependencies[pkg]; !ok {
			t.Errorf("%s: package %s is not in the dependency table", file, pkg)
			return nil
		}
		seen[pkg] = true
		checkFile(t, pkg, file)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for pkg := range dependencies {
		if !seen[pkg] {
			t.Errorf("package %s is in the dependency table but has no files", pkg)
		}
	}
}

func checkFile(t *testing.T, pkg, file string) {
	t.Helper()
	f, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	for _, spec := range f.Imports {
		imported, err := strconv.Unquote(spec.Path.Value)
		if err != nil {
			t.Fatal(err)
		}
		if other, ok := strings.CutPrefix(imported, module); ok && !slices.Contains(dependencies[pkg], other) {
			t.Errorf("%s: package %s must not import package %s", file, pkg, other)
		}
		for _, rule := range outside {
			if covers(rule.packages, imported) && !slices.Contains(rule.allowed, pkg) {
				t.Errorf("%s: package %s must not import %s: %s", file, pkg, imported, rule.reason)
			}
		}
	}
	if pkg != "clock" {
		checkWallClock(t, file)
	}
}

func covers(packages []string, imported string) bool {
	return slices.ContainsFunc(packages, func(p string) bool {
		return p == imported || strings.HasSuffix(p, "/") && strings.HasPrefix(imported, p)
	})
}
