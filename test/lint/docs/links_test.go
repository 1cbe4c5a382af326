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

// Alerts, dashboards and help texts of 0.1.0 link to these pages.
func TestReleasedLinksResolve(t *testing.T) {
	all := pages(t)
	for _, name := range []string{
		"alerts", "audit", "blocking-transactions", "dashboard", "diagnose", "how-it-measures",
		"image", "measurements", "metrics", "migrating", "scenarios", "simulator",
	} {
		if !link.MatchString(all["docs/"+name+".md"]) {
			t.Errorf("docs/%s.md must point to the page that replaced it", name)
		}
	}
}

// Dashboards, charts and status pages of later releases link to these pages and headings.
func TestReleasedTargetsStay(t *testing.T) {
	all := pages(t)
	for _, target := range []string{
		"blocking-transactions.md#reasons", "blocking-transactions.md#verdicts",
		"concepts/blocking-transactions.md#reasons", "concepts/blocking-transactions.md#verdicts",
		"concepts/offsets-and-lag.md", "concepts/sweeps.md", "guides/scopes.md",
		"guides/kubernetes.md#sidecar", "reference/kubernetes.md#alertmanagerconfig",
	} {
		page, anchor, _ := strings.Cut(target, "#")
		content, found := all["docs/"+page]
		if !found || (anchor != "" && !slices.Contains(anchors(content), anchor)) {
			t.Errorf("a released file links to docs/%s, which is missing", target)
		}
	}
}
