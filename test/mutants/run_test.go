package mutants

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func temporaryFile(t *testing.T, content []byte) string {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// overlay writes the mutated sources, and returns the file for the go command's -overlay.
func overlay(t *testing.T, mutants []mutant) string {
	byFile := make(map[string][]insertion)
	for _, m := range mutants {
		byFile[m.file] = append(byFile[m.file], m.insertions...)
	}
	replace := make(map[string]string)
	for file, insertions := range byFile {
		source, dir := must(os.ReadFile(file)), filepath.Dir(file)
		slices.SortStableFunc(insertions, func(a, b insertion) int { return cmp.Compare(b.offset, a.offset) })
		for _, i := range insertions {
			source = slices.Insert(source, i.offset, []byte(i.code)...)
		}
		replace[file] = temporaryFile(t, source)
		replace[filepath.Join(dir, "selectedmutant.go")] = temporaryFile(t, fmt.Appendf(nil, selector, filepath.Base(dir)))
	}
	return temporaryFile(t, must(json.Marshal(map[string]any{"Replace": replace})))
}

// build compiles the tests in dir with the mutants, and returns the mutants that compile.
func build(t *testing.T, dir, binary string, mutants []mutant) []mutant {
	output, err := exec.Command("go", "test", "-c", "-vet=off", "-gcflags=-e", "-overlay", overlay(t, mutants), "-o", binary, dir).CombinedOutput()
	if err == nil {
		return mutants
	}
	valid := slices.DeleteFunc(mutants, func(m mutant) bool { return strings.Contains(string(output), fmt.Sprintf("[%x]", m.name)) })
	if len(valid) == len(mutants) {
		t.Fatalf("%v\n%s", err, output)
	}
	return build(t, dir, binary, valid)
}

// A trial is one or more tests, with the result of running them without a mutant.
type trial struct {
	dir, binary, tests string
	took               time.Duration
	// reached has a line for each mutant that the tests can notice.
	reached string
}

// passes runs the tests with one more environment variable.
func (r trial) passes(variable string) bool {
	endless := 5*time.Second + 20*r.took // generous, because a busy machine must not kill a mutant
	command := exec.Command(r.binary, "-test.failfast", "-test.timeout="+endless.String(), "-test.run=^("+r.tests+")$")
	command.Dir = r.dir
	command.Env = append(os.Environ(), variable, "GOMAXPROCS=1", "GOGC=400")
	return command.Run() == nil
}

// quick is the duration of a test that spends most of its time on starting a process.
const quick = 30 * time.Millisecond

// trialsOf runs each test of a binary without a mutant. The quick tests become a single trial.
func trialsOf(t *testing.T, dir, binary string) (trials []trial) {
	together := trial{dir: dir, binary: binary, took: quick}
	for test := range strings.FieldsSeq(string(must(exec.Command(binary, "-test.list=^Test").Output()))) {
		r := trial{dir: dir, binary: binary, tests: test, took: time.Minute}
		log, began := temporaryFile(t, nil), time.Now()
		if !r.passes("MUTANT_LOG=" + log) {
			t.Errorf("%s fails without a mutant", test)
			continue
		}
		r.took, r.reached = time.Since(began), string(must(os.ReadFile(log)))
		if r.took > quick {
			trials = append(trials, r)
			continue
		}
		together.tests += "|" + test
		together.reached += r.reached
	}
	return append(trials, together)
}
