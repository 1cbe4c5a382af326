// Package compat checks that every public name of every release still exists.
//
// Each directory in testdata lists the names that one release added: release-1 is
// commit 12c39a2, release-2 is afaebad, release-3 is 33b05fb7, release-4 is 5241a526,
// release-5 is 8133b021, release-6 is 32f680bc, release-7 is d8a69477, release-8 is 3d63f735,
// release-9 is 50335bd2, release-10 is 8b3ff5cd and release-11 is 3e68cf9d.
//
// To add a release, run this package in its checkout with -release NAME. Never edit a listing to
// make a test pass.
package compat

import (
	"errors"
	"flag"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const root = "../../.."

var release = flag.String("release", "", "list the names that no earlier release has in this new directory of testdata")

// keeps fails for each name in a listing of any release that is not among the current
// names.
func keeps(t *testing.T, listing string, current []string) {
	t.Helper()
	paths, _ := filepath.Glob(filepath.Join("testdata", "*", listing+".txt")) // the pattern is valid
	if len(paths) == 0 && *release == "" {
		t.Fatalf("no release has the listing %s", listing)
	}
	released := make(map[string]bool, len(current))
	for _, name := range current {
		released[name] = false
	}
	for _, path := range paths {
		for line := range strings.Lines(string(read(t, path))) {
			name := strings.TrimSuffix(line, "\n")
			if _, exists := released[name]; !exists {
				t.Errorf("removed or changed since %s: %s", filepath.Base(filepath.Dir(path)), name)
			}
			released[name] = true
		}
	}
	maps.DeleteFunc(released, func(_ string, listed bool) bool { return listed })
	if *release != "" && len(released) > 0 {
		create(t, filepath.Join("testdata", *release, listing+".txt"), strings.Join(slices.Sorted(maps.Keys(released)), "\n")+"\n")
	}
}

// create writes a new listing. It never replaces one.
func create(t *testing.T, path, content string) {
	t.Helper()
	if _, err := os.Stat(path); err == nil {
		t.Fatalf("%s exists; name a new release", path)
	}
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), 0o644)); err != nil {
		t.Fatal(err)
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
