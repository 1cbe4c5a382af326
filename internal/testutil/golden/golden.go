// Package golden compares generated files with the code that generates them. "make generate" runs
// the tests of every package that imports it with -update.
package golden

import (
	"flag"
	"os"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite the generated files")

// Check fails the test unless a file has the generated content. With -update it writes the file.
func Check[T string | []byte](t testing.TB, file string, generated T) {
	t.Helper()
	stored, err := os.ReadFile(file)
	switch {
	case err == nil && string(stored) == string(generated):
	case *update:
		if err := os.WriteFile(file, []byte(generated), 0o644); err != nil {
			t.Fatal(err)
		}
	case err != nil:
		t.Errorf("%v; run make generate", err)
	default:
		line, has, want := firstDifference(string(stored), string(generated))
		t.Errorf("%s:%d is outdated; run make generate and review the change\n   stored: %q\ngenerated: %q", file, line, has, want)
	}
}

// CheckSection is Check for the part of a file between two marks.
func CheckSection(t testing.TB, file, begin, end, generated string) {
	t.Helper()
	content, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, found := strings.Cut(string(content), begin)
	_, after, closed := strings.Cut(rest, end)
	if !found || !closed {
		t.Fatalf("%s has no marks %q and %q", file, begin, end)
	}
	Check(t, file, before+begin+generated+end+after)
}

// firstDifference returns the number of the first line in which two different texts differ, and that
// line of each. It is empty for a text that has ended.
func firstDifference(a, b string) (line int, inA, inB string) {
	linesA := append(slices.Collect(strings.Lines(a)), "")
	linesB := append(slices.Collect(strings.Lines(b)), "")
	i := 0
	for linesA[i] == linesB[i] {
		i++
	}
	return i + 1, linesA[i], linesB[i]
}
