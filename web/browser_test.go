package web

import (
	"net/http/httptest"
	"os"
	"os/exec"
	"testing"
)

// TestInChromium runs testdata/browser.cjs on a large cluster. With -artifacts, the
// screenshots are kept.
func TestInChromium(t *testing.T) {
	if os.Getenv("LSO_BROWSER") == "" {
		t.Skip("needs Chromium and playwright-core; run make browser")
	}
	server := httptest.NewServer(handler(largeView()))
	defer server.Close()
	if output, err := exec.Command("node", "testdata/browser.cjs", server.URL, t.ArtifactDir()).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, output)
	}
}
