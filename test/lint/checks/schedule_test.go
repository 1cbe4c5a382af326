// Package checks tests that every test has a schedule.
package checks

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const root = "../../.."

func read(t *testing.T, path ...string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// A target is a rule of the Makefile.
type target struct {
	name, help, recipe string
}

func targets(t *testing.T) (all []target) {
	rule := regexp.MustCompile(`(?m)^([a-z][a-z0-9-]*):(.*)\n((?:\t.*\n)*)`)
	for _, m := range rule.FindAllStringSubmatch(read(t, root, "Makefile"), -1) {
		all = append(all, target{m[1], m[2], m[3]})
	}
	return all
}

// scheduled returns the commands of all checks, and of the targets that run on demand.
func scheduled(t *testing.T) string {
	var others []string
	for _, m := range regexp.MustCompile(`(?m)^(?:TASKS|PARTS_OF_CI) = (.*)$`).FindAllStringSubmatch(read(t, root, "Makefile"), -1) {
		others = append(others, strings.Fields(m[1])...)
	}
	commands := read(t, root, ".ci/run") + read(t, root, ".ci/needs")
	for _, target := range targets(t) {
		if !slices.Contains(others, target.name) {
			commands += target.recipe
		}
	}
	return commands
}

// A part that is missing from either list would never run.
func TestEveryPartOfCIRuns(t *testing.T) {
	script := read(t, root, ".ci/run")
	var parts []string
	for _, m := range regexp.MustCompile(`(?m)^part_(\w+)\(\)`).FindAllStringSubmatch(script, -1) {
		parts = append(parts, m[1])
	}
	if list := "parts=(" + strings.Join(parts, " ") + ")"; !strings.Contains(script, list) {
		t.Errorf(".ci/run lacks %q", list)
	}
	if list := "part: [" + strings.Join(parts, ", ") + "]"; !strings.Contains(read(t, root, ".github/workflows/check.yml"), list) {
		t.Errorf("check.yml lacks %q", list)
	}
}

// implied maps a variable in a recipe to the requirement without which its tests are skipped.
var implied = map[string]*regexp.Regexp{
	"LSO_KAFKA=":      regexp.MustCompile(`java|micromamba`), // test/kubernetes/tools installs its own
	"LSO_PROMETHEUS=": regexp.MustCompile(`prometheus|vmalert`),
}

func TestTargetsDeclareTheirNeeds(t *testing.T) {
	known := read(t, root, ".ci/needs")
	for _, target := range targets(t) {
		if !strings.HasPrefix(target.help, " ## ") || !strings.HasSuffix(target.help, ".") {
			t.Errorf(`%s: write its first line as "%[1]s: ## Description. Needs: a, b."`, target.name)
		}
		_, needs, _ := strings.Cut(target.help, " Needs: ")
		for need := range strings.FieldsSeq(needs) {
			need = strings.TrimRight(need, ",.")
			if !strings.Contains(known, "\nneed_"+need+"()") {
				t.Errorf("%s needs %s, which .ci/needs does not define", target.name, need)
			}
		}
		for variable, need := range implied {
			if strings.Contains(target.recipe, variable) && !need.MatchString(needs) {
				t.Errorf(`%s sets %s, so it must list %s after "Needs:"`, target.name, variable, need)
			}
		}
	}
}

// unscheduled are the variables and flags that no check sets, with the reason.
var unscheduled = map[string]string{
	"LSO_JAVA_LOG":          "shows logs",
	"LSO_KAFKA_LOGS":        "shows logs",
	"LSO_SUITES_OUTPUT":     "saves logs",
	"LSO_KUBERNETES_INSIDE": "set by the test",
	"LSO_SUITES_BROKERS":    "set by the test",
	"LSO_SUITES_CONTROL":    "set by the test",
	"LSO_SUITES_TOOLS":      "set by the test",
	"LSO_STRIMZI_CRD":       "names a file of another project",
	"-first":                "selects the first seed",
	"-release":              "renews the snapshot of documented names",
	"-update":               "rewrites golden files",
}

var (
	variable = regexp.MustCompile(`"(LSO_[A-Z_]+)"`)
	// A flag that is off by default enables a test.
	offFlag = regexp.MustCompile(`flag\.(?:Bool|Int|Duration)\("([a-z-]+)", (?:false|0),`)
)

// goFiles returns the content of the repository's Go files, by path.
func goFiles(t *testing.T) map[string]string {
	files := make(map[string]string)
	err := fs.WalkDir(os.DirFS(root), ".", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && (path == "dist" || path == ".git"):
			return fs.SkipDir
		case strings.HasSuffix(path, ".go"):
			files[path] = read(t, root, path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestEveryOptionalTestIsScheduled(t *testing.T) {
	switches := make(map[string]string) // a file that reads it, by name
	for path, source := range goFiles(t) {
		for _, m := range variable.FindAllStringSubmatch(source, -1) {
			if !strings.HasPrefix(m[1], "LSO_EXPORTER") {
				switches[m[1]] = path
			}
		}
		if strings.HasSuffix(path, "_test.go") {
			for _, m := range offFlag.FindAllStringSubmatch(source, -1) {
				switches["-"+m[1]] = path
			}
		}
	}
	if switches["-hangs"] == "" {
		t.Fatalf("the search missed -hangs, and found %v", switches)
	}
	commands := scheduled(t)
	for name, path := range switches {
		if unscheduled[name] == "" && !regexp.MustCompile(`\s`+name+`[=\s]`).MatchString(commands) {
			t.Errorf("%s reads %s, which no check sets: add a target to the Makefile, or a reason to unscheduled", path, name)
		}
	}
}

// go test succeeds if -run matches nothing, so a renamed test would leave its check empty.
func TestSelectedTestsExist(t *testing.T) {
	var tests []string
	declaration := regexp.MustCompile(`\nfunc (Test\w+)\(`)
	for _, source := range goFiles(t) {
		for _, m := range declaration.FindAllStringSubmatch(source, -1) {
			tests = append(tests, m[1])
		}
	}
	selection := regexp.MustCompile(` -run '?(\w[\w|]*)`)
	for _, m := range selection.FindAllStringSubmatch(scheduled(t), -1) {
		for part := range strings.SplitSeq(m[1], "|") {
			if !slices.ContainsFunc(tests, func(name string) bool { return strings.Contains(name, part) }) {
				t.Errorf("a check selects %s, which matches no test", part)
			}
		}
	}
}
