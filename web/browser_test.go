package web

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"testing"
)

// TestInChromium runs testdata/browser.cjs, which finds each exporter under its own path. With
// -artifacts, the screenshots are kept.
func TestInChromium(t *testing.T) {
	if os.Getenv("LSO_BROWSER") == "" {
		t.Skip("needs Chromium and playwright-core; run make browser")
	}
	services, repaired := longWatched(servicesView()), longWatched(aView())
	repaired.Cluster = longGroup
	mux := http.NewServeMux()
	for name, exporter := range map[string][]Status{
		"large": {statusOf(largeView())}, "services": {services}, "repaired": {repaired}, "down": {kafkaDown()}, "several": {services, repaired},
		"recovered": {recovered()}, "odd": {statusOf(notUTF8View())},
	} {
		var clusters []Cluster
		for _, s := range exporter {
			clusters = append(clusters, Cluster{Status: s, Metrics: http.NotFoundHandler()})
		}
		mux.Handle("/"+name+"/", http.StripPrefix("/"+name, NewClustersHandler(clusters, http.NotFoundHandler())))
	}
	server := httptest.NewServer(mux)
	defer server.Close()
	if output, err := exec.Command("node", "testdata/browser.cjs", server.URL, t.ArtifactDir()).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, output)
	}
}
