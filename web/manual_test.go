package web

import (
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/docs"
	"github.com/lso-exporter/lso-exporter/internal/manual"
	"github.com/lso-exporter/lso-exporter/internal/testutil/golden"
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

// An operator can follow every link from a runbook to a document without the repository.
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
				t.Errorf("%s links to %s, which the exporter does not serve", file, target)
			} else if !opens(h, target) {
				t.Errorf("%s links to %s: no such document or heading", file, target)
			}
		}
	}
}

// opens reports whether a document is served, and has the heading that the address names.
func opens(h http.Handler, address *url.URL) bool {
	w := get(h, http.MethodGet, address.Path)
	return w.Code == http.StatusOK && (address.Fragment == "" || strings.Contains(w.Body.String(), `id="`+address.Fragment+`"`))
}

// Every document that an exporter has served still opens, directly or after one redirect, and also
// behind a proxy that adds a path prefix.
func TestServedDocumentsStillOpen(t *testing.T) {
	const list, prefix = "testdata/served-documents.txt", "/exporter"
	content, err := os.ReadFile(list)
	if err != nil {
		t.Fatal(err)
	}
	served := strings.Fields(string(content))
	h := http.StripPrefix(prefix, handler(heldView()))
	for _, file := range served {
		for _, name := range []string{file, strings.TrimSuffix(file, ".md")} {
			address := &url.URL{Path: prefix + "/" + name}
			if w := get(h, http.MethodGet, address.Path); w.Code == http.StatusFound {
				if address, err = address.Parse(w.Header().Get("Location")); err != nil {
					t.Fatal(err)
				}
			}
			if !opens(h, address) {
				t.Errorf("%s leads to %s, which does not open: add or correct its entry in successors", name, address)
			}
		}
	}

	present, err := fs.Glob(docs.Pages, "*/*.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range present {
		if _, moved := successors[file]; moved {
			t.Errorf("a redirect hides %s", file)
		}
	}
	all := slices.Concat(served, present) // -update only adds to the list
	slices.Sort(all)
	golden.Check(t, list, strings.Join(slices.Compact(all), "\n")+"\n")
}

func TestLinkToAFileThatTheBinaryLacks(t *testing.T) {
	if got, want := resolveLink("runbooks/group-lag.md", "../alertmanager.yml"), manual.URL("alertmanager.yml"); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
