package mutants

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
)

// A mutant is one deliberate fault. Its code has no effect unless the variable MUTANT has its name.
type mutant struct {
	name, file string
	insertions []insertion
}

// insertion is code to insert at an offset of the original file.
type insertion struct {
	offset int
	code   string
}

// selector is added to each mutated package. If MUTANT_LOG is set, it writes to that file the name of
// each mutant that could have changed the run.
const selector = `package %s
import ("os"; "sync")
var selectedMutant, mutantLog = os.Getenv("MUTANT"), os.Getenv("MUTANT_LOG")
var loggedMutants sync.Map
func isSelectedMutant(name string) bool {
	if mutantLog != "" {
		logMutant(name)
	}
	return name == selectedMutant
}
func logMutant(name string) {
	if _, logged := loggedMutants.LoadOrStore(name, true); !logged {
		log, _ := os.OpenFile(mutantLog, os.O_APPEND|os.O_WRONLY, 0)
		log.WriteString(name + "\n")
		log.Close()
	}
}
func mutatedCondition(name string, forced, actual bool) bool {
	if actual != forced && isSelectedMutant(name) {
		return forced
	}
	return actual
}`

func nameOf(at token.Position, change string) string {
	return fmt.Sprintf("%s/%s:%d:%d: %s", filepath.Base(filepath.Dir(at.Filename)), filepath.Base(at.Filename), at.Line, at.Column, change)
}

// replacements negate a comparison or move its boundary, and invert the other operators.
var replacements = map[token.Token][]string{
	token.EQL: {"!="}, token.NEQ: {"=="}, token.LAND: {"||"}, token.LOR: {"&&"},
	token.LSS: {"<=", ">="}, token.LEQ: {"<", ">"}, token.GTR: {">=", "<="}, token.GEQ: {">", "<"},
	token.ADD: {"-"}, token.SUB: {"+"}, token.MUL: {"/"}, token.QUO: {"*"},
}

// replacedOperators returns a mutant for each replacement of each operator in a file. The mutant is a
// copy of the function's body, which is inserted at the start of that body.
func replacedOperators(file string) (mutants []mutant) {
	source, files := string(must(os.ReadFile(file))), token.NewFileSet()
	text := func(from, to token.Pos) string {
		return source[files.Position(from).Offset:files.Position(to).Offset]
	}
	mutate := func(signature *ast.FuncType, body *ast.BlockStmt) {
		call := "func() %s(); return"
		if results := signature.Results; results != nil {
			call = "return func() " + text(results.Pos(), results.End()) + " %s()"
		}
		for node := range ast.Preorder(body) {
			e, binary := node.(*ast.BinaryExpr)
			if !binary {
				continue
			}
			for _, operator := range replacements[e.Op] {
				at := files.Position(e.OpPos)
				name := nameOf(at, e.Op.String()+" is "+operator)
				changed := text(body.Pos(), e.OpPos) + " " + operator + " " + text(e.Y.Pos(), body.End())
				// The line directive puts the name into the compiler's errors.
				code := fmt.Sprintf("\n//line [%x]:1\nif isSelectedMutant(%q) { %s }\n", name, name, fmt.Sprintf(call, changed))
				mutants = append(mutants, mutant{name, file, []insertion{{files.Position(body.Lbrace).Offset + 1, code}}})
			}
		}
	}
	ast.Inspect(must(parser.ParseFile(files, file, source, 0)), func(node ast.Node) bool {
		switch function := node.(type) {
		case *ast.FuncDecl:
			mutate(function.Type, function.Body)
		case *ast.FuncLit:
			mutate(function.Type, function.Body)
		default:
			return true
		}
		return false
	})
	return mutants
}

// droppedConditions returns a mutant for each operand of && and ||, and for each other condition of an
// if or a case. The mutant behaves as if that operand or branch had been deleted.
func droppedConditions(file string) (mutants []mutant) {
	files := token.NewFileSet()
	force := func(condition ast.Expr, value bool) {
		text := types.ExprString(condition)
		if isLogical(ast.Unparen(condition)) || text == "err != nil" || text == "err == nil" {
			return
		}
		from, to := files.Position(condition.Pos()), files.Position(condition.End())
		name := nameOf(from, fmt.Sprintf("%s is %t", text, value))
		call := fmt.Sprintf("mutatedCondition(%q, %t, ", name, value)
		mutants = append(mutants, mutant{name, file, []insertion{{from.Offset, call}, {to.Offset, ")"}}})
	}
	for node := range ast.Preorder(must(parser.ParseFile(files, file, nil, 0))) {
		switch node := node.(type) {
		case *ast.BinaryExpr:
			if isLogical(node) {
				force(node.X, node.Op == token.LAND)
				force(node.Y, node.Op == token.LAND)
			}
		case *ast.IfStmt:
			force(node.Cond, false)
		case *ast.SwitchStmt:
			for _, condition := range caseConditions(node) {
				force(condition, false)
			}
		}
	}
	return mutants
}

func isLogical(e ast.Expr) bool {
	binary, is := e.(*ast.BinaryExpr)
	return is && (binary.Op == token.LAND || binary.Op == token.LOR)
}

// caseConditions returns the cases of a switch that has no tag.
func caseConditions(s *ast.SwitchStmt) (conditions []ast.Expr) {
	if s.Tag != nil {
		return nil
	}
	for _, clause := range s.Body.List {
		conditions = append(conditions, clause.(*ast.CaseClause).List...)
	}
	return conditions
}
