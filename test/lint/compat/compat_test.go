// Package compat checks that the documented names of the last release still exist.
//
// The listings in testdata are a snapshot of that release. Never edit them to make a test pass. To
// remove a name on purpose, add a line to the unreleased section of CHANGELOG.md that begins with
// "- Removed" and has the name in backticks. That also excuses the name's parts, such as the labels of a
// metric, so put nothing else in backticks there. deploy/release/README.md says how a release renews
// the snapshot.
package compat

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const root = "../../.."

// This is not -update, because "make generate" would then approve every removal.
var release = flag.Bool("release", false, "replace the snapshot with the current names")

// keeps fails for each entry of a listing that is not current, unless the changelog announces the
// removal of one of its words.
func keeps(t *testing.T, listing string, current []string) {
	t.Helper()
	path := filepath.Join("testdata", listing+".txt")
	if *release {
		entries := slices.Compact(slices.Sorted(slices.Values(current)))
		if err := os.WriteFile(path, []byte(strings.Join(entries, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	removed := removedNames(string(read(t, filepath.Join(root, "CHANGELOG.md"))))
	isRemoved := func(word string) bool { return slices.Contains(removed, word) }
	for line := range strings.Lines(string(read(t, path))) {
		entry := strings.TrimSpace(line)
		if !slices.Contains(current, entry) && !slices.ContainsFunc(strings.Fields(entry), isRemoved) {
			t.Errorf("%q is gone, but no unreleased line of CHANGELOG.md begins with \"- Removed\" and has its `name`", entry)
		}
	}
}

var quoted = regexp.MustCompile("`([^`]+)`")

// removedNames returns the names in backticks on those lines of the unreleased section that announce a removal.
func removedNames(changelog string) (names []string) {
	_, unreleased, _ := strings.Cut(changelog, "\n## Unreleased")
	unreleased, _, _ = strings.Cut(unreleased, "\n## ")
	for line := range strings.Lines(unreleased) {
		if strings.HasPrefix(line, "- Removed") {
			for _, m := range quoted.FindAllStringSubmatch(line, -1) {
				names = append(names, m[1])
			}
		}
	}
	return names
}

func TestOnlyAnUnreleasedRemovalExcusesAName(t *testing.T) {
	const changelog = "# Changelog\n\n## Unreleased (2.0.0)\n\n- `a` replaces what was removed.\n- Removed `b` and `c`.\n\n## 1.0.0\n\n- Removed `d`.\n"
	if got, want := removedNames(changelog), []string{"b", "c"}; !slices.Equal(got, want) {
		t.Errorf("removed names: %q, want %q", got, want)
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
