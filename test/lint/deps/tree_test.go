// Package deps enforces the project's architecture: which packages may import which,
// and which must be deterministic. Each rule states its reason.
package deps

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
)

const module = "github.com/lso-exporter/lso-exporter"

// A source is one Go file of the project.
type source struct {
	path    string // relative to the module root, with slashes
	test    bool   // a _test.go file
	imports []string
	syntax  *ast.File
	set     *token.FileSet
}

// pkg returns the file's directory.
func (s source) pkg() string {
	dir := filepath.ToSlash(filepath.Dir(s.path))
	if dir == "." {
		return ""
	}
	return dir
}

// ownImports returns the imported packages of this module, relative to its root.
func (s source) ownImports() (packages []string) {
	for _, imported := range s.imports {
		if own, ok := strings.CutPrefix(imported, module+"/"); ok {
			packages = append(packages, own)
		}
	}
	return packages
}

// at formats a position as path:line.
func (s source) at(pos token.Pos) string {
	return s.path + ":" + strconv.Itoa(s.set.Position(pos).Line)
}

// tree returns every Go file of the module.
func tree(t *testing.T) []source {
	t.Helper()
	all, err := readTree()
	if err != nil || len(all) == 0 {
		t.Fatalf("read %d Go files: %v", len(all), err)
	}
	return all
}

var readTree = sync.OnceValues(func() ([]source, error) {
	const root = "../../.."
	var all []source
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name := entry.Name()
		if entry.IsDir() && path != root && (strings.HasPrefix(name, ".") || name == "testdata" || name == "dist") {
			return filepath.SkipDir
		}
		if entry.IsDir() || !strings.HasSuffix(name, ".go") {
			return nil
		}
		relative, err := filepath.Rel(root, path)
		if err != nil {
			return err
		}
		s := source{path: filepath.ToSlash(relative), test: strings.HasSuffix(name, "_test.go"), set: token.NewFileSet()}
		s.syntax, err = parser.ParseFile(s.set, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for _, spec := range s.syntax.Imports {
			imported, err := strconv.Unquote(spec.Path.Value)
			if err != nil {
				return err
			}
			s.imports = append(s.imports, imported)
		}
		all = append(all, s)
		return nil
	})
	return all, err
})

// isStandard reports whether an import path belongs to the standard library.
func isStandard(imported string) bool {
	host, _, _ := strings.Cut(imported, "/")
	return !strings.Contains(host, ".")
}

// within reports whether a directory or import path is root or below it.
func within(path, root string) bool { return path == root || strings.HasPrefix(path, root+"/") }
