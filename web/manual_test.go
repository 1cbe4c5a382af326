package web

import (
	"net/http"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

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

var reference = regexp.MustCompile(`<(?:a href|img src)="([^"]+)"`)

// manualPages returns the paths of all pages below docs.
func manualPages(t *testing.T) []string {
	t.Helper()
	top, _ := filepath.Glob("../docs/*.md") // the patterns are valid
	nested, _ := filepath.Glob("../docs/*/*.md")
	pages := slices.Concat(top, nested)
	if len(top) == 0 || len(nested) == 0 {
		t.Fatalf("the manual has only %q", pages)
	}
	for i, page := range pages {
		pages[i] = strings.TrimPrefix(filepath.ToSlash(page), "../docs/")
	}
	return pages
}

// An operator can open every page, picture and link within the manual without the repository, also
// behind a proxy that adds a path prefix. A runbook needs nothing outside the manual.
func TestLinksOfTheManualOpen(t *testing.T) {
	const prefix = "/exporter"
	h := http.StripPrefix(prefix, handler(heldView()))
	opened := make(map[string]bool)
	for _, file := range manualPages(t) {
		page := &url.URL{Path: prefix + "/" + file}
		if !opens(h, page) {
			t.Errorf("%s is not served", file)
		}
		for _, m := range reference.FindAllStringSubmatch(get(h, http.MethodGet, page.Path).Body.String(), -1) {
			target, err := page.Parse(m[1])
			if err != nil {
				t.Fatal(err)
			}
			inManual := strings.HasPrefix(m[1], manual.URL("")) && !strings.HasPrefix(m[1], manual.URL("../"))
			switch {
			case !target.IsAbs():
				if !opened[target.String()] && !opens(h, target) {
					t.Errorf("%s links to %s: no such document or heading", file, target)
				}
				opened[target.String()] = true
			case inManual, strings.HasPrefix(file, "runbooks/"):
				t.Errorf("%s links to %s, which the exporter does not serve", file, target)
			}
		}
	}
}

func TestStatusPageLinksToTheServedManual(t *testing.T) {
	h := handler(heldView())
	var targets []string
	for _, m := range reference.FindAllStringSubmatch(get(h, http.MethodGet, "/").Body.String(), -1) {
		target, err := (&url.URL{Path: "/"}).Parse(m[1])
		if err != nil || target.IsAbs() {
			t.Fatalf("the status page links to %s: %v", m[1], err)
		}
		if strings.HasSuffix(target.Path, ".md") && opens(h, target) {
			targets = append(targets, target.Path)
		}
	}
	for _, want := range []string{"/README.md", "/runbooks/hanging-transaction.md"} {
		if !slices.Contains(targets, want) {
			t.Errorf("the status page leads to %q, want %s", targets, want)
		}
	}
}

func TestPicturesOfTheManualAreShown(t *testing.T) {
	w := get(handler(heldView()), http.MethodGet, "/images/status.png")
	if got := w.Header().Get("Content-Type"); got != "image/png" {
		t.Errorf("the picture has the type %s", got)
	}
	if policy := w.Header().Get("Content-Security-Policy"); !strings.Contains(policy, "img-src 'self'") {
		t.Errorf("the policy forbids pictures: %s", policy)
	}
}

func TestOnlyLineBreaksPassAsHTML(t *testing.T) {
	got, err := manualHTML("guides/a.md", []byte("| a |\n|---|\n| one<br>two<script>x</script> |\n"))
	if err != nil || !regexp.MustCompile(`(?s)one<br>.*two`).MatchString(string(got)) || strings.Contains(string(got), "<script") {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestMetricsKeepThePathOfAPage(t *testing.T) {
	metrics := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { plain(w, http.StatusOK, "metrics") })
	h := NewHandler(Options{Metrics: metrics, TelemetryPath: "/README.md", Status: http.NotFoundHandler()})
	if got := get(h, http.MethodGet, "/README.md").Body.String(); got != "metrics\n" {
		t.Errorf("got %s, want the metrics", got)
	}
}

// opens reports whether a document is served, and has the heading that the address names.
func opens(h http.Handler, address *url.URL) bool {
	w := get(h, http.MethodGet, address.Path)
	return w.Code == http.StatusOK && (address.Fragment == "" || strings.Contains(w.Body.String(), `id="`+address.Fragment+`"`))
}

func TestLinkToAFileThatTheBinaryLacks(t *testing.T) {
	if got, want := resolveLink("runbooks/group-lag.md", "../../deploy/publish"), manual.URL("../deploy/publish"); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
