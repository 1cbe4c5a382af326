package app_test

import (
	"context"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/command"
	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// If all routes require a password, probes use a separate address that serves
// only health and readiness.
func TestProbesNeedNoPassword(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		webConfig := filepath.Join(t.TempDir(), "web.yml")
		// The hash is that of "secret".
		users := "basic_auth_users:\n  prometheus: $2a$04$jp6MfR/RwBKTB073j.acUO1J2NU2YNPqV/VvooEqPv6xqbv04YHdK\n"
		if err := os.WriteFile(webConfig, []byte(users), 0o600); err != nil {
			t.Fatal(err)
		}
		stop, cancel := context.WithCancel(context.Background())
		defer cancel()
		reader, writer := io.Pipe()
		p := &cli.Process{Stop: stop, Stdout: io.Discard, Stderr: writer}
		status := make(chan int, 1)
		go func() {
			status <- command.Run(p, []string{
				"--kafka.brokers=127.0.0.1:1", "--web.listen-address=127.0.0.1:0", "--web.config.file=" + webConfig,
				"--web.health-listen-address=127.0.0.1:0", "--log.format=json",
			})
			writer.Close()
		}()
		log := harness.NewJournal(reader)
		locked := 0
		for range 2 {
			base := "http://" + log.Await(t, "Listening on")["address"].(string)
			log.Seen = nil // the other address is in a line of its own
			code, _ := harness.Get(t, base+"/metrics")
			health, _ := harness.Get(t, base+"/healthz")
			ready, reason := harness.Get(t, base+"/readyz")
			switch code {
			case http.StatusUnauthorized:
				locked++
				if health != http.StatusUnauthorized || ready != http.StatusUnauthorized {
					t.Errorf("with a password: /healthz %d, /readyz %d", health, ready)
				}
			case http.StatusNotFound:
				if health != http.StatusOK || ready != http.StatusServiceUnavailable || !strings.HasPrefix(reason, "not ready: ") {
					t.Errorf("for probes: /healthz %d, /readyz %d %s", health, ready, reason)
				}
			default:
				t.Errorf("/metrics: %d", code)
			}
		}
		if locked != 1 {
			t.Errorf("%d of two addresses ask for a password, want one", locked)
		}
		cancel()
		log.Count("")
		if got := <-status; got != cli.ExitOK {
			t.Errorf("status %d after a stop", got)
		}
	})
}
