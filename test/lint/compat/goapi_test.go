package compat

import (
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"
)

const module = "github.com/lso-exporter/lso-exporter/"

func TestGoAPI(t *testing.T) {
	exports := make(map[string]string)
	for line := range strings.Lines(run(t, "go", "list", "-export", "-deps", "-f", `{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}} {{.Export}}{{end}}`, "./...")) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		exports[path] = file
	}
	imports := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
	var lines []string
	public := make(map[string]string) // the alias of each type that moved to an internal package
	for path := range exports {
		if !strings.HasPrefix(path, module) || strings.Contains(path, "/internal/") {
			continue
		}
		pkg, err := imports.Import(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range pkg.Scope().Names() {
			if o := pkg.Scope().Lookup(name); o.Exported() {
				lines = append(lines, describe(o)...)
				if alias, ok := o.(*types.TypeName); ok && alias.IsAlias() {
					public[typeText(types.Unalias(o.Type()))] = typeText(o.Type())
				}
			}
		}
	}
	internal := regexp.MustCompile(`[\w/]*internal/[\w/]+\.\w+`)
	for i, line := range lines {
		lines[i] = internal.ReplaceAllStringFunc(line, func(name string) string { return public[name] })
	}
	// A renamed type is still known by its alias.
	for renamed, alias := range public {
		for _, line := range lines {
			if strings.HasSuffix(line, renamed) {
				lines = append(lines, strings.TrimSuffix(line, renamed)+alias)
			}
		}
	}
	keeps(t, "go-api", lines)
}

func qualifier(p *types.Package) string {
	if own, ok := strings.CutPrefix(p.Path(), module); ok {
		return own
	}
	return p.Name()
}

// parameterName matches the names in a signature, which callers do not depend on.
var parameterName = regexp.MustCompile(`(\(|, )\w+ `)

func typeText(t types.Type) string {
	return parameterName.ReplaceAllString(types.TypeString(t, qualifier), "$1")
}

// describe returns one line for each property of an object that callers can rely on.
func describe(o types.Object) []string {
	name, typ := qualifier(o.Pkg())+"."+o.Name(), o.Type()
	if c, ok := o.(*types.Const); ok {
		return []string{fmt.Sprintf("%s %s = %s", name, typeText(typ), c.Val())}
	}
	if _, ok := o.(*types.TypeName); !ok {
		return []string{name + " " + typeText(typ)}
	}
	lines := []string{name + " " + typeText(typ.Underlying())}
	if s, ok := typ.Underlying().(*types.Struct); ok {
		lines[0] = name + " struct"
		if types.Comparable(s) {
			lines = append(lines, name+" comparable")
		}
		for f := range s.Fields() {
			if f.Exported() {
				lines = append(lines, fmt.Sprintf("%s.%s %s", name, f.Name(), typeText(f.Type())))
			}
		}
	}
	for m := range types.NewMethodSet(types.NewPointer(typ)).Methods() {
		if m.Obj().Exported() {
			lines = append(lines, fmt.Sprintf("%s.%s %s", name, m.Obj().Name(), typeText(m.Type())))
		}
	}
	return lines
}
