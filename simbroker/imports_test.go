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
	"kafka":             nil,
	"property":          nil,
	"clock":             nil,
	"internal/message":  nil,
	"internal/acl":      nil,
	"sasl":              nil,
	"internal/producer": {"kafka"},
	"commitlog":         {"kafka", "internal/producer"},
	"internal/replica":  {"kafka", "clock", "internal/producer", "commitlog"},
	"internal/share":    {"kafka", "clock", "commitlog", "internal/replica"},
	"internal/group":    {"kafka", "internal/producer"},

	// Group layers: values and arithmetic, one __consumer_offsets partition,
	// the group protocols, and the coordinator that dispatches requests to them.
	"internal/group/offsets":     {"kafka", "internal/message", "internal/group"},
	"internal/group/assignment":  {"kafka", "internal/group"},
	"internal/group/embedded":    {"internal/message", "internal/group"},
	"internal/group/record":      {"kafka", "internal/message", "internal/group", "internal/group/assignment"},
	"internal/group/shard":       {"kafka", "clock", "internal/group", "internal/group/offsets", "internal/group/assignment", "internal/group/record"},
	"internal/group/classic":     {"kafka", "internal/message", "clock", "internal/group", "internal/group/offsets", "internal/group/embedded", "internal/group/record", "internal/group/shard"},
	"internal/group/share":       {"kafka", "internal/message", "internal/group", "internal/group/offsets", "internal/group/assignment", "internal/group/record", "internal/group/shard"},
	"internal/group/streams":     {"kafka", "internal/message", "internal/group", "internal/group/offsets", "internal/group/assignment", "internal/group/record", "internal/group/shard"},
	"internal/group/consumer":    {"kafka", "internal/message", "internal/group", "internal/group/offsets", "internal/group/assignment", "internal/group/embedded", "internal/group/record", "internal/group/shard", "internal/group/classic"},
	"internal/group/coordinator": {"kafka", "clock", "internal/producer", "internal/group", "internal/group/offsets", "internal/group/record", "internal/group/shard", "internal/group/classic", "internal/group/share", "internal/group/streams", "internal/group/consumer"},

	"internal/txn":        {"kafka", "internal/message", "clock"},
	"internal/controller": {"kafka", "clock", "property", "internal/acl", "sasl"},
	"wire":                {"kafka", "clock", "internal/producer", "commitlog", "internal/replica", "internal/share", "internal/group", "internal/group/coordinator", "internal/txn", "internal/controller", "property", "internal/acl", "sasl"},
	"control":             {"kafka"},

	// The internal packages assemble the components into brokers. The root is the public API.
	"internal/network":  {"kafka", "clock", "internal/controller"},
	"internal/listener": {"kafka", "internal/controller", "property", "sasl", "wire"},
	"internal/fault":    {"kafka", "clock", "internal/replica", "internal/txn", "wire"},
	"internal/node":     {"kafka", "clock", "internal/producer", "commitlog", "internal/replica", "internal/share", "internal/group", "internal/group/coordinator", "internal/txn", "internal/controller", "property", "internal/acl", "sasl", "wire", "internal/network", "internal/listener", "internal/fault"},
	".":                 {"kafka", "clock", "commitlog", "internal/group", "internal/txn", "internal/controller", "property", "sasl", "wire", "internal/listener", "internal/fault", "internal/node"},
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
