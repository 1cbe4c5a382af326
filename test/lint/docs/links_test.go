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

// A new operator reads these pages, and should not have to learn about rare situations there.
func TestTheSetupLinksToNoLimit(t *testing.T) {
	all := pages(t)
	for _, name := range []string{
		"quickstart.md", "guides/kubernetes.md", "guides/systemd.md", "guides/security.md",
		"guides/hosted-kafka.md", "guides/alerting.md", "guides/check-your-setup.md",
	} {
		if page, found := all["docs/"+name]; !found || strings.Contains(page, "limits.md") {
			t.Errorf("docs/%s is missing, or links to the known limits", name)
		}
	}
}

// Rules, dashboards and charts name pages of the manual. So do the rules of the last release, which
// keep running during an upgrade.
func TestLinksOfDeployedFiles(t *testing.T) {
	all := pages(t)
	manualLink := regexp.MustCompile(`(docs/[\w/-]+\.md)(?:#([\w-]+))?`)
	for _, pattern := range []string{
		"dashboards/*.json", "deploy/*/*.y*ml", "deploy/helm/*/*.*", "deploy/helm/*/*/*.*",
		"test/e2e/alertoracle/testdata/released.rules.yml",
	} {
		files, err := filepath.Glob(filepath.Join(root, pattern))
		if err != nil || len(files) == 0 {
			t.Fatalf("no file matches %s: %v", pattern, err)
		}
		for _, file := range files {
			content, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range manualLink.FindAllStringSubmatch(string(content), -1) {
				page, found := all[m[1]]
				if anchor := m[2]; !found || (anchor != "" && !slices.Contains(anchors(page), anchor)) {
					t.Errorf("%s links to %s, which is missing", file, m[0])
				}
			}
		}
	}
}
