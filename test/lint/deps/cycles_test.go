package deps

import (
	"encoding/json"
	"errors"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// A file depends on another if it names one of that file's declarations. The files in a
// dependency cycle can only be understood together.
func TestFileCyclesAreSmall(t *testing.T) {
	packages, exports := listed(t, "./simbroker/...", "./cmd/...")
	imports := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
	for _, p := range packages {
		pkg := strings.TrimPrefix(p.ImportPath, module+"/")
		tolerated := 3 // files in a cycle
		if within(pkg, "simbroker") || within(pkg, "collector") {
			tolerated = 1
		}
		cycle := largestCycle(p.GoFiles, p.uses(t, imports))
		if len(cycle) > max(tolerated, entangled[pkg]) && 4*len(cycle) > len(p.GoFiles) {
			t.Errorf("%s: %d of %d files form a dependency cycle, more than a quarter: %v", pkg, len(cycle), len(p.GoFiles), cycle)
		}
	}
}

// entangled holds the size of the largest cycle in packages that spread one type or
// table over their files. These sizes must not grow.
var entangled = map[string]int{"collector/security": 9, "config": 33, "diagnose": 17, "lag": 21, "metrics": 22}

// goPackage is one package in the output of "go list".
type goPackage struct {
	ImportPath, Dir, Export string
	GoFiles                 []string
	Standard                bool
}

// listed returns the module's packages that the patterns depend on, and the export data
// file of every dependency.
func listed(t *testing.T, patterns ...string) (packages []goPackage, exports map[string]string) {
	t.Helper()
	list := exec.Command("go", append([]string{"list", "-export", "-deps", "-json=ImportPath,Dir,Export,GoFiles,Standard"}, patterns...)...)
	list.Dir, list.Stderr = "../../..", os.Stderr
	out, err := list.Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	exports = map[string]string{}
	for decoder := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p goPackage
		if err := decoder.Decode(&p); errors.Is(err, io.EOF) {
			return packages, exports
		} else if err != nil {
			t.Fatal(err)
		}
		exports[p.ImportPath] = p.Export
		if within(p.ImportPath, module) {
			packages = append(packages, p)
		}
	}
}

// uses returns the files that each file of the package depends on.
func (p goPackage) uses(t *testing.T, imports types.Importer) map[string][]string {
	t.Helper()
	set := token.NewFileSet()
	var files []*ast.File
	for _, name := range p.GoFiles {
		f, err := parser.ParseFile(set, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	config := types.Config{Importer: imports}
	info := types.Info{Uses: map[*ast.Ident]types.Object{}}
	checked, err := config.Check(p.ImportPath, set, files, &info)
	if err != nil {
		t.Fatal(err)
	}
	uses := map[string][]string{}
	file := func(pos token.Pos) string { return filepath.Base(set.Position(pos).Filename) }
	for name, object := range info.Uses {
		if object.Pkg() != checked {
			continue
		}
		if from, to := file(name.Pos()), file(object.Pos()); from != to && !slices.Contains(uses[from], to) {
			uses[from] = append(uses[from], to)
		}
	}
	return uses
}

// largestCycle returns the largest strongly connected set of files.
func largestCycle(files []string, uses map[string][]string) []string {
	reached := map[string]map[string]bool{}
	for _, from := range files {
		reached[from] = map[string]bool{}
		for left := []string{from}; len(left) > 0; {
			next := left[0]
			left = left[1:]
			for _, to := range uses[next] {
				if !reached[from][to] {
					reached[from][to] = true
					left = append(left, to)
				}
			}
		}
	}
	var largest []string
	for _, a := range files {
		var cycle []string
		for _, b := range files {
			if a == b || reached[a][b] && reached[b][a] {
				cycle = append(cycle, b)
			}
		}
		if len(cycle) > len(largest) {
			largest = cycle
		}
	}
	return largest
}

func TestLargestCycle(t *testing.T) {
	uses := map[string][]string{"a": {"b"}, "b": {"c"}, "c": {"a", "d"}, "d": {"e"}, "e": {"d"}, "f": {"a"}}
	if got := largestCycle([]string{"a", "b", "c", "d", "e", "f"}, uses); !slices.Equal(got, []string{"a", "b", "c"}) {
		t.Errorf("the largest cycle is %v", got)
	}
}
