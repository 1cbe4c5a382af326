package web

import (
	"io/fs"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/docs"
	"github.com/lso-exporter/lso-exporter/internal/manual"
)

func TestRunbookRoutes(t *testing.T) {
	h := handler(heldView())
	for path, want := range map[string]string{
		"/runbooks/hanging-transaction":    `<h2 id="mitigation">Mitigation</h2>`,
		"/runbooks/hanging-transaction.md": `<h2 id="mitigation">Mitigation</h2>`,
		"/runbooks/":                       "../reference/alerts.md#all-alerts",
		"/reference/alerts.md":             "<table>",
	} {
		w := get(h, http.MethodGet, path)
		if w.Code != http.StatusOK || !strings.Contains(w.Body.String(), want) || w.Header().Get("Content-Security-Policy") == "" {
			t.Errorf("%s: %d, want %s in\n%s", path, w.Code, want, w.Body)
		}
	}
	for _, path := range []string{"/runbooks/typo", "/runbooks/..%2Fdocs.go"} {
		if w := get(h, http.MethodGet, path); w.Code != http.StatusNotFound {
			t.Errorf("%s: %d, want 404", path, w.Code)
		}
	}
}

// An operator can follow every relative link of a runbook without the repository.
func TestLinksOfRunbooksOpen(t *testing.T) {
	h, href := handler(heldView()), regexp.MustCompile(`<a href="([^"]+\.md[^"]*)"`)
	runbooks, err := fs.Glob(docs.Pages, "runbooks/*.md")
	if err != nil || len(runbooks) == 0 {
		t.Fatalf("no runbooks: %v", err)
	}
	for _, file := range runbooks {
		page := &url.URL{Path: "/" + file}
		for _, m := range href.FindAllStringSubmatch(get(h, http.MethodGet, page.Path).Body.String(), -1) {
			target, err := page.Parse(m[1])
			if err != nil {
				t.Fatal(err)
			}
			if target.IsAbs() {
				continue
			}
			w := get(h, http.MethodGet, target.Path)
			if w.Code != http.StatusOK || target.Fragment != "" && !strings.Contains(w.Body.String(), `id="`+target.Fragment+`"`) {
				t.Errorf("%s links to %s: status %d, or no such heading", file, m[1], w.Code)
			}
		}
	}
}

func TestLinkToAFileThatTheBinaryLacks(t *testing.T) {
	if got, want := resolveLink("runbooks/group-lag.md", "../alertmanager.yml"), manual.URL("alertmanager.yml"); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
