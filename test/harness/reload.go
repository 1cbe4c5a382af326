package harness

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/simbroker"
)

// ReloadBase is a configuration that is reloaded only on a signal, and sweeps every second.
const ReloadBase = "kafka: {brokers: BROKERS}\nreload: {interval: 0s}\nsweep: {interval: 1s}\n"

// Reloaded is the log message of a successful reload.
const Reloaded = "the configuration was reloaded"

// Reloading is a site whose exporter has a configuration file.
type Reloading struct {
	*Site
	hangUps chan<- os.Signal
}

// NewReloading starts an exporter with the given configuration. BROKERS is
// replaced by the cluster's broker addresses.
func NewReloading(t *testing.T, cluster *simbroker.Cluster, content string) *Reloading {
	t.Helper()
	t.Chdir(t.TempDir())
	r := &Reloading{Site: SiteOf(t, cluster)}
	r.Write(content)
	hangUps := make(chan chan<- os.Signal, 1)
	r.startExporter(&cli.Process{NotifyHangUp: func(c chan<- os.Signal) { hangUps <- c }}, "--config.file=exporter.yml")
	r.hangUps = <-hangUps
	return r
}

// Write replaces the configuration file.
func (r *Reloading) Write(content string) {
	r.T.Helper()
	content = strings.ReplaceAll(content, "BROKERS", "["+strings.Join(r.Cluster.Bootstrap(), ", ")+"]")
	if err := os.WriteFile("next.yml", []byte(content), 0o600); err != nil {
		r.T.Fatal(err)
	}
	if err := os.Rename("next.yml", "exporter.yml"); err != nil {
		r.T.Fatal(err)
	}
}

// Next returns the next line of the log with a message.
func (r *Reloading) Next(message string) map[string]any {
	r.T.Helper()
	r.Log.Seen = nil
	return r.Log.Await(r.T, message)
}

// Reload writes a configuration, sends the reload signal and returns the log
// line.
func (r *Reloading) Reload(content, message string) map[string]any {
	r.T.Helper()
	r.Write(content)
	r.hangUps <- syscall.SIGHUP
	return r.Next(message)
}
