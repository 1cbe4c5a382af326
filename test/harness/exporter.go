package harness

import (
	"context"
	"encoding/json"
	"io"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/command"
	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

// Flags of the exporter.
const (
	// WithoutLog is for the tests that count the Fetch requests of other readers.
	WithoutLog = "--no-collector.txnlog"
	// DeclaresAll lets a stopped group page, so that other needs decide the result of diagnose --setup.
	DeclaresAll = "--groups.commit-intervals=.* 10s"
	// ExternalAuthorization says that something other than ACLs denies requests.
	ExternalAuthorization = "--kafka.authorization=external"
)

// NewSite starts an exporter of a cluster, with default settings apart from the arguments.
func NewSite(t *testing.T, cluster *simbroker.Cluster, arguments ...string) *Site {
	t.Helper()
	return NewSiteWith(t, cluster, nil, arguments...)
}

// NewSiteWith is NewSite with environment variables.
func NewSiteWith(t *testing.T, cluster *simbroker.Cluster, environment []string, arguments ...string) *Site {
	t.Helper()
	if !strings.Contains(strings.Join(arguments, " "), "--kafka.brokers") {
		arguments = append(arguments, "--kafka.brokers="+strings.Join(cluster.Bootstrap(), ","))
	}
	s := SiteOf(t, cluster)
	s.startExporter(&cli.Process{Environment: environment}, arguments...)
	return s
}

// NewSidecar starts the exporter as the sidecar manifests do. Brokers never see its
// pod's address, as behind NAT.
func NewSidecar(t *testing.T, cluster *simbroker.Cluster, pod string, arguments ...string) *Site {
	t.Helper()
	return NewSiteWith(t, cluster, []string{"POD_IP=10.0.0.1", "POD_NAME=" + pod}, append(arguments, "--sidecar")...)
}

// startExporter runs serve as the process p, and waits until it listens. It stops with the test, and
// must then exit with 0.
func (s *Site) startExporter(p *cli.Process, flags ...string) {
	s.T.Helper()
	arguments := append([]string{"serve", "--log.format=json"}, flags...)
	if !strings.Contains(strings.Join(flags, " "), "--web.listen-address") {
		arguments = append(arguments, "--web.listen-address=127.0.0.1:0")
	}
	stop, cancel := context.WithCancel(context.Background())
	reader, writer := io.Pipe()
	p.Stop, p.Stdout, p.Stderr = stop, io.Discard, writer
	done := make(chan int, 1)
	go func() {
		done <- command.Run(p, arguments)
		writer.Close()
	}()
	s.Log = NewJournal(reader)
	s.Stop = sync.OnceFunc(func() {
		cancel()
		s.Log.Count("")
		if status := <-done; status != cli.ExitOK {
			s.T.Errorf("serve ended with status %d", status)
		}
	})
	s.T.Cleanup(s.Stop)
	s.URL = "http://" + s.Log.Await(s.T, "Listening on")["address"].(string)
}

// Alerts returns what the API lists for a query.
func (s *Site) Alerts(query string) []diagnose.Alert {
	s.T.Helper()
	_, body := Get(s.T, s.URL+"/api/v1/alerts"+query)
	var response struct{ Items []diagnose.Alert }
	s.Must(json.Unmarshal([]byte(body), &response))
	return response.Items
}

// MustServe requires some texts in a route of the exporter.
func (s *Site) MustServe(route string, texts ...string) {
	s.T.Helper()
	_, body := Get(s.T, s.URL+route)
	for _, text := range texts {
		if !strings.Contains(body, text) {
			s.T.Errorf("%s lacks %s:\n%s", route, text, body)
		}
	}
}

// AwaitText reads a page until it holds a text, and returns it.
func (s *Site) AwaitText(path, text string) string {
	s.T.Helper()
	return kit.AwaitText(s.T, Patience, 2*time.Second, text, func() string {
		_, body := Get(s.T, s.URL+path)
		return body
	})
}
