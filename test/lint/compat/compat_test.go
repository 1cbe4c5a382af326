// Package compat checks that every public name of the first release still exists.
//
// The listings in testdata were written by running this package with -update in a
// checkout of that release. Never update them to make a test pass.
package compat

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const root = "../../.."

var update = flag.Bool("update", false, "write the listings; only in a checkout of a release")

// keeps fails for each line of a listing that is not among the current names.
func keeps(t *testing.T, listing string, current []string) {
	t.Helper()
	path := filepath.Join("testdata", listing+".txt")
	slices.Sort(current)
	if *update {
		if err := os.WriteFile(path, []byte(strings.Join(slices.Compact(current), "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for line := range strings.Lines(string(read(t, path))) {
		if _, found := slices.BinarySearch(current, strings.TrimSuffix(line, "\n")); !found {
			t.Errorf("removed or changed: %s", line)
		}
	}
}

func read(t *testing.T, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// run returns the output of a command in the repository's root.
func run(t *testing.T, name string, arguments ...string) string {
	t.Helper()
	command := exec.Command(name, arguments...)
	command.Dir, command.Stderr = root, t.Output()
	output, err := command.Output()
	if err != nil {
		t.Fatalf("%s %q: %v", name, arguments, err)
	}
	return string(output)
}
