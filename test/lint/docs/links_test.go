package docs

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	link        = regexp.MustCompile(`\]\(([^)#\s]*)(?:#([^)\s]*))?\)`)
	heading     = regexp.MustCompile(`^#+ (.+)`)
	punctuation = regexp.MustCompile(`[^\pL\pN_ -]`)
)

// anchors returns the fragments that GitHub derives from a page's headings.
func anchors(content string) (found []string) {
	inCode := false
	for line := range strings.Lines(content) {
		if fence.MatchString(line) {
			inCode = !inCode
		}
		if m := heading.FindStringSubmatch(line); m != nil && !inCode {
			words := punctuation.ReplaceAllString(strings.ToLower(m[1]), "")
			found = append(found, strings.ReplaceAll(words, " ", "-"))
		}
	}
	return found
}

func TestAnchors(t *testing.T) {
	got := anchors("# One team's IDs\n```yaml\n# values.yaml\n```\n### `kafka.tls`\n")
	if want := []string{"one-teams-ids", "kafkatls"}; !slices.Equal(got, want) {
		t.Errorf("anchors = %q, want %q", got, want)
	}
}

func TestLinks(t *testing.T) {
	all := pages(t)
	for page, content := range all {
		for _, m := range link.FindAllStringSubmatch(content, -1) {
			file, anchor := m[1], m[2]
			if strings.Contains(file, "://") {
				continue
			}
			target := page
			if file != "" {
				target = path.Join(path.Dir(page), file)
			}
			if _, err := os.Stat(filepath.Join(root, target)); err != nil {
				t.Errorf("%s links to the missing file %s", page, file)
			} else if anchor != "" && !slices.Contains(anchors(all[target]), anchor) {
				t.Errorf("%s links to the missing heading %s#%s", page, file, anchor)
			}
		}
	}
}

func TestIndexListsEveryPage(t *testing.T) {
	all := pages(t)
	for page := range all {
		name, inManual := strings.CutPrefix(page, "docs/")
		if folder := path.Dir(name); !inManual || folder == "." || folder == "runbooks" {
			continue
		}
		if !strings.Contains(all["docs/README.md"], "("+name+")") {
			t.Errorf("docs/README.md does not list %s", name)
		}
	}
}

// Released rules, dashboards, charts and binaries name these files and headings in the repository,
// where nothing can redirect them.
func TestReleasedTargetsStay(t *testing.T) {
	all := pages(t)
	for _, target := range []string{
		"concepts/blocking-transactions.md#reasons", "concepts/blocking-transactions.md#verdicts",
		"concepts/group-states.md", "concepts/offsets-and-lag.md", "concepts/sweeps.md",
		"concepts/transaction-outcome.md", "concepts/transaction-statistics.md",
		"guides/alerting.md", "guides/dashboard.md", "guides/diagnose.md", "guides/handling-a-page.md",
		"guides/kubernetes.md#sidecar", "guides/recipes.md#find-the-instance-that-is-behind",
		"guides/repair.md#deleted-records", "guides/scaling.md", "guides/scopes.md", "guides/security.md",
		"guides/sidecars.md", "guides/status-page.md",
		"reference/alerts.md", "reference/audit.md", "reference/configuration.md", "reference/image.md",
		"reference/kubernetes.md#alertmanagerconfig", "reference/metrics.md",
		"reference/recovery.md#repairs-that-need-a-file",
		"simulator/overview.md", "simulator/scenarios.md",
	} {
		page, anchor, _ := strings.Cut(target, "#")
		content, found := all["docs/"+page]
		if !found || (anchor != "" && !slices.Contains(anchors(content), anchor)) {
			t.Errorf("a released file links to docs/%s, which is missing", target)
		}
	}
}
