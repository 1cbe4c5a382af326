package checks

import (
	"regexp"
	"slices"
	"testing"
)

// A new Go can change gofmt and vet, so only the job that looks for such a break follows it.
func TestWorkflowsUseTheGoOfTheModule(t *testing.T) {
	tested := `"` + regexp.MustCompile(`(?m)^go (\d+\.\d+)`).FindStringSubmatch(read(t, root, "go.mod"))[1] + `"`
	for workflow, want := range map[string][]string{
		"check.yml":   {tested},
		"release.yml": {tested},
		"weekly.yml":  {"stable", tested},
	} {
		if got := valuesIn(t, workflow, `go-version: ([^\s,}]+)`); !slices.Equal(got, want) {
			t.Errorf("%s has the Go versions %s, want %s", workflow, got, want)
		}
	}
}

func TestTheReleaseNamesActionsByCommit(t *testing.T) {
	actions := valuesIn(t, "release.yml", `uses: (.*)`)
	if len(actions) == 0 {
		t.Fatal("release.yml uses no action")
	}
	pinned := regexp.MustCompile(`@[0-9a-f]{40} # v\d+\.\d+\.\d+$`)
	for _, action := range actions {
		if !pinned.MatchString(action) {
			t.Errorf(`write %q as "ACTION@COMMIT # VERSION"`, action)
		}
	}
}

// valuesIn returns the first group of each match in a workflow.
func valuesIn(t *testing.T, workflow, pattern string) (values []string) {
	t.Helper()
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(read(t, root, ".github/workflows", workflow), -1) {
		values = append(values, m[1])
	}
	return values
}
