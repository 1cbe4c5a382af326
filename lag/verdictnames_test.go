package lag

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strconv"
	"testing"
)

// Reasons and Verdicts list every constant of their type, once.
func TestListsOfReasonsAndVerdictsAreComplete(t *testing.T) {
	declared := map[string][]string{}
	file, err := parser.ParseFile(token.NewFileSet(), "verdictnames.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	ast.Inspect(file, func(n ast.Node) bool {
		if spec, ok := n.(*ast.ValueSpec); ok {
			if kind, ok := spec.Type.(*ast.Ident); ok {
				if literal, ok := spec.Values[0].(*ast.BasicLit); ok {
					value, err := strconv.Unquote(literal.Value)
					if err != nil {
						t.Fatal(err)
					}
					declared[kind.Name] = append(declared[kind.Name], value)
				}
			}
		}
		return true
	})
	var reasons, verdicts []string
	for _, r := range Reasons() {
		reasons = append(reasons, string(r))
	}
	for _, v := range Verdicts() {
		verdicts = append(verdicts, string(v))
	}
	for kind, listed := range map[string][]string{"Reason": reasons, "Verdict": verdicts} {
		slices.Sort(listed)
		slices.Sort(declared[kind])
		if len(listed) == 0 || !slices.Equal(listed, declared[kind]) {
			t.Errorf("%s: listed %v, declared %v", kind, listed, declared[kind])
		}
	}
}
