package mutants

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

var least = flag.Int("least", 0, "the percentage of mutants that must be killed; 0 skips the test")

// replacements negate a comparison or move its boundary, and invert the other operators.
var replacements = map[token.Token][]string{
	token.EQL: {"!="}, token.NEQ: {"=="}, token.LAND: {"||"}, token.LOR: {"&&"},
	token.LSS: {"<=", ">="}, token.LEQ: {"<", ">"}, token.GTR: {">=", "<="}, token.GEQ: {">", "<"},
	token.ADD: {"-"}, token.SUB: {"+"}, token.MUL: {"/"}, token.QUO: {"*"},
}

// mutant is a copy of a function's body, to be inserted at its start.
type mutant struct {
	name, file, call string
	offset           int
}

// original selects no mutant.
const original = -1

// selector is added to the package. It also prints the number of each mutant whose function runs.
const selector = `package %s
import ("os"; "strconv")
var selectedMutant, _ = strconv.Atoi(os.Getenv("MUTANT"))
var reachedMutants [%d]bool
func isSelectedMutant(number int) bool {
	if !reachedMutants[number] {
		reachedMutants[number] = true
		println("reached mutant", number)
	}
	return number == selectedMutant
}`

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// mutantsOf returns the mutants of a file, in the order of its functions.
func mutantsOf(file string) (mutants []mutant) {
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
				name := fmt.Sprintf("%s line %d column %d to %s", filepath.Base(file), at.Line, at.Column, operator)
				changed := text(body.Pos(), e.OpPos) + " " + operator + " " + text(e.Y.Pos(), body.End())
				mutants = append(mutants, mutant{name, file, fmt.Sprintf(call, changed), files.Position(body.Lbrace).Offset + 1})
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

// build compiles a package's tests with the mutants, and returns those that compile.
func build(t *testing.T, dir, binary string, mutants []mutant) []mutant {
	write := func(content []byte) string {
		file := filepath.Join(t.TempDir(), "file")
		if err := os.WriteFile(file, content, 0o600); err != nil {
			t.Fatal(err)
		}
		return file
	}
	sources := map[string][]byte{
		filepath.Join(dir, "selected.go"): fmt.Appendf(nil, selector, filepath.Base(dir), len(mutants)),
	}
	for number, m := range slices.Backward(mutants) {
		if sources[m.file] == nil {
			sources[m.file] = must(os.ReadFile(m.file))
		}
		// The line directive puts the name into the compiler's errors.
		code := fmt.Appendf(nil, "\n//line [%x]:1\nif isSelectedMutant(%d) { %s }\n", m.name, number, m.call)
		sources[m.file] = slices.Insert(sources[m.file], m.offset, code...)
	}
	overlay := struct{ Replace map[string]string }{make(map[string]string)}
	for file, source := range sources {
		overlay.Replace[file] = write(source)
	}
	output, err := exec.Command("go", "test", "-c", "-vet=off", "-gcflags=-e", "-overlay", write(must(json.Marshal(overlay))), "-o", binary, dir).CombinedOutput()
	if err == nil {
		return mutants
	}
	valid := slices.DeleteFunc(mutants, func(m mutant) bool { return strings.Contains(string(output), fmt.Sprintf("[%x]", m.name)) })
	if len(valid) == len(mutants) {
		t.Fatalf("%v\n%s", err, output)
	}
	return build(t, dir, binary, valid)
}

// run runs a test with a mutant, and returns the output. usual is how long the test takes without one.
func run(dir, binary, test string, mutant int, usual time.Duration) (output string, passed bool) {
	endless := 5*time.Second + 20*usual // generous, because a busy machine must not kill a mutant
	command := exec.Command(binary, "-test.failfast", "-test.timeout="+endless.String(), "-test.run=^"+test+"$")
	command.Dir = dir
	command.Env = append(os.Environ(), fmt.Sprint("MUTANT=", mutant), "GOMAXPROCS=1", "GOGC=400")
	printed, err := command.CombinedOutput()
	return string(printed), err == nil
}

// baseline is a run of a test without a mutant.
type baseline struct {
	test, output string
	took         time.Duration
}

// baselines runs each test of a package, and returns the runs from the quickest to the slowest.
func baselines(t *testing.T, dir, binary string) (runs []baseline) {
	for test := range strings.FieldsSeq(string(must(exec.Command(binary, "-test.list=^Test").Output()))) {
		began := time.Now()
		output, passed := run(dir, binary, test, original, time.Minute)
		if !passed {
			t.Fatalf("%s fails without a mutant", test)
		}
		runs = append(runs, baseline{test, output, time.Since(began)})
	}
	slices.SortFunc(runs, func(a, b baseline) int { return cmp.Compare(a.took, b.took) })
	return runs
}

// quickTogether merges the quick tests into one run, because starting a process takes longer than they do.
func quickTogether(runs []baseline) []baseline {
	quick := slices.IndexFunc(runs, func(b baseline) bool { return b.took > 10*runs[len(runs)/2].took })
	if quick == -1 {
		quick = len(runs)
	}
	var together baseline
	var tests []string
	for _, b := range runs[:quick] {
		tests = append(tests, b.test)
		together.output += b.output
		together.took += b.took
	}
	together.test = "(" + strings.Join(tests, "|") + ")"
	return slices.Replace(runs, 0, quick, together)
}

// mutatedInLag matches the files of package lag that learn, that decide whether a group should run,
// and that attribute waits to outages.
var mutatedInLag = regexp.MustCompile(`^(application|arrivals|committed|ending|outage\w*|rhythm|standing|successor|turn)\.go$`)

// packages returns the directories of the mutated packages.
func packages() (dirs []string) {
	root := must(filepath.Abs("../.."))
	for _, pattern := range []string{"internal/judge/*", "internal/lag/*", "lag"} {
		dirs = append(dirs, must(filepath.Glob(filepath.Join(root, pattern)))...)
	}
	return dirs
}

// kill returns how many mutants of a package its tests kill, and logs the others.
func kill(t *testing.T, dir string) (killed, total int) {
	if len(must(filepath.Glob(dir+"/*_test.go"))) == 0 {
		t.Fatal("the package has no tests")
	}
	var mutants []mutant
	for _, file := range must(filepath.Glob(dir + "/*.go")) {
		if !strings.HasSuffix(file, "_test.go") && (filepath.Base(dir) != "lag" || mutatedInLag.MatchString(filepath.Base(file))) {
			mutants = append(mutants, mutantsOf(file)...)
		}
	}
	binary := filepath.Join(t.TempDir(), "tests")
	mutants = build(t, dir, binary, mutants)
	runs := quickTogether(baselines(t, dir, binary))
	for number, m := range mutants {
		kills := func(b baseline) bool {
			if !strings.Contains(b.output, fmt.Sprintln("reached mutant", number)) {
				return false
			}
			_, passed := run(dir, binary, b.test, number, b.took)
			return !passed
		}
		if slices.ContainsFunc(runs, kills) {
			killed++
		} else {
			t.Log("survived:", m.name)
		}
	}
	return killed, len(mutants)
}

func TestMutants(t *testing.T) {
	if *least == 0 {
		t.Skip("not run: use make mutants")
	}
	for _, dir := range packages() {
		t.Run(filepath.Base(dir), func(t *testing.T) {
			killed, total := kill(t, dir)
			t.Logf("%d of %d mutants killed", killed, total)
			if 100*killed < *least*total {
				t.Errorf("want at least %d%%", *least)
			}
		})
	}
}
