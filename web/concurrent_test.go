package web

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/lso-exporter/lso-exporter/diagnose"
)

// stuckClient reads nothing of a response until the test ends.
type stuckClient struct {
	*httptest.ResponseRecorder
	reached func()
	gone    <-chan struct{}
}

func (c stuckClient) Write(b []byte) (int, error) {
	c.reached()
	<-c.gone
	runtime.KeepAlive(b)
	return 0, http.ErrHandlerTimeout
}

// getAndStall sends concurrent requests, and returns when each has been sent the start of its response.
func getAndStall(t *testing.T, h http.Handler, clients int, path string) {
	var reached, ended sync.WaitGroup
	t.Cleanup(ended.Wait)
	reached.Add(clients)
	for range clients {
		client := stuckClient{httptest.NewRecorder(), sync.OnceFunc(reached.Done), t.Context().Done()}
		ended.Go(func() { h.ServeHTTP(client, httptest.NewRequest(http.MethodGet, path, nil)) })
	}
	reached.Wait()
}

func liveHeap() int {
	runtime.GC()
	runtime.GC() // empties the pools
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

// largeReport returns a report of about 2 MB.
func largeReport() *diagnose.Report {
	report := *statusOf(heldView()).Report()
	report.Conditions = nil
	for i := range 1000 {
		report.Conditions = append(report.Conditions, diagnose.Condition{Group: fmt.Sprint("group-", i), Headline: strings.Repeat("is blocked ", 180)})
	}
	return &report
}

// twoClusters serves the clusters blue and green, whose selections have the reports of reportOn.
func twoClusters(reportOn func(diagnose.Selection) *diagnose.Report) http.Handler {
	var clusters []Cluster
	for _, name := range []string{"blue", "green"} {
		s := statusOf(heldView())
		s.Cluster, s.TelemetryPath, s.Report, s.ReportOn = name, "/metrics", sync.OnceValue(largeReport), reportOn
		clusters = append(clusters, Cluster{s, http.NotFoundHandler()})
	}
	return NewClustersHandler(clusters, http.NotFoundHandler())
}

func TestStuckClientsHoldLittleMemoryAndLockNobodyOut(t *testing.T) {
	const clients = 30
	for _, route := range []string{"api/report", "api/report?topic=orders", "api/v1/conditions?limit=1000"} {
		t.Run(route, func(t *testing.T) {
			h := twoClusters(func(diagnose.Selection) *diagnose.Report { return largeReport() })
			path := "/clusters/blue/" + route
			want, before := get(h, http.MethodGet, path).Body.String(), liveHeap()
			if len(want) < 2e6 {
				t.Fatalf("the response has only %d bytes: %.200s", len(want), want)
			}
			getAndStall(t, h, clients, path)
			if each := (liveHeap() - before) / clients; each > len(want)/10 {
				t.Errorf("each stuck client holds %d bytes for a response of %d", each, len(want))
			}
			if got := get(h, http.MethodGet, path); got.Code != http.StatusOK || got.Body.String() != want {
				t.Errorf("the next client got the status %d and %d of %d bytes", got.Code, got.Body.Len(), len(want))
			}
		})
	}
}

func TestReportsOnSelectionsAreBuiltOneAtATime(t *testing.T) {
	for name, paths := range map[string][]string{
		"reports": {"/clusters/blue/api/report?group=billing", "/clusters/green/api/report?group=billing", "/api/report?group=billing"},
		"pages":   {"/clusters/blue/?group=billing", "/clusters/green/?topic=orders", "/clusters/blue/api/v1/alerts?group=billing"},
	} {
		t.Run(name, func(t *testing.T) {
			var building, built, overlaps atomic.Int32
			report := statusOf(heldView()).Report()
			h := twoClusters(func(diagnose.Selection) *diagnose.Report {
				defer building.Add(-1)
				if building.Add(1) > 1 {
					overlaps.Add(1)
				}
				for range 100 {
					runtime.Gosched()
				}
				built.Add(1)
				return report
			})
			var clients sync.WaitGroup
			for i := range 30 {
				clients.Go(func() { get(h, http.MethodGet, paths[i%len(paths)]) })
			}
			clients.Wait()
			if built.Load() < 30 || overlaps.Load() > 0 {
				t.Errorf("%d of %d reports were built beside another", overlaps.Load(), built.Load())
			}
		})
	}
}

func TestAnAutoscalerWaitsForNoPage(t *testing.T) {
	pageQueue.turn <- struct{}{}
	defer func() { <-pageQueue.turn }()
	got := get(NewStatus(longWatched(servicesView())), http.MethodGet, "/api/v1/groups?group=mailer&topic=emails")
	if got.Code != http.StatusOK || !strings.Contains(got.Body.String(), `"total":1`) {
		t.Errorf("got the status %d and %s", got.Code, got.Body)
	}
}

// On a reused connection, net/http reads up to 8 KiB beyond the limit.
func TestOversizedRequestIsRefused(t *testing.T) {
	address, _ := serve(t, http.NotFoundHandler(), "")
	for size, want := range map[int]int{60 << 10: http.StatusNotFound, 80 << 10: http.StatusRequestHeaderFieldsTooLarge} {
		response, err := http.Get("http://" + address + "/?q=" + strings.Repeat("a", size))
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if response.StatusCode != want {
			t.Errorf("a request of %d bytes got the status %d, want %d", size, response.StatusCode, want)
		}
	}
}
