// Package promserver starts Prometheus for tests and benchmarks.
package promserver

import (
	"cmp"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/test/internal/daemon"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

const (
	// patience only ends a failed test, so it allows for a very busy machine.
	patience     = 90 * time.Second
	pollInterval = 20 * time.Millisecond
)

// A Server describes one Prometheus.
type Server struct {
	// Dir gets the file prometheus.yml and the folder data. Paths in Config are relative to it.
	Dir string
	// Config is the content of prometheus.yml.
	Config string
	// Binary is "prometheus" by default.
	Binary string
	// Address is the HOST:PORT to listen on. The default is a free loopback port.
	Address string
	// Flags are further arguments.
	Flags []string
}

// Start runs the server until the test ends. It returns the HOST:PORT once the server is ready.
func (s Server) Start(t testing.TB) string {
	t.Helper()
	if err := s.WriteConfig(); err != nil {
		t.Fatal(err)
	}
	command := s.Command()
	process := daemon.Start(t, exec.Command(command[0], command[1:]...))
	address := s.Address
	if address == "" {
		address = process.Address()
	}
	kit.Until(t, patience, pollInterval, "Prometheus to be ready", func() bool { return ready(address) })
	return address
}

// WriteConfig writes the file that Command names.
func (s Server) WriteConfig() error {
	if err := os.WriteFile(s.configFile(), []byte(s.Config), 0o600); err != nil {
		return fmt.Errorf("configure Prometheus: %w", err)
	}
	return nil
}

// Command returns the binary and its arguments, for callers that restart or measure the process.
func (s Server) Command() []string {
	return append([]string{
		cmp.Or(s.Binary, "prometheus"),
		"--config.file=" + s.configFile(),
		"--storage.tsdb.path=" + filepath.Join(s.Dir, "data"),
		"--web.listen-address=" + cmp.Or(s.Address, "127.0.0.1:0"),
	}, s.Flags...)
}

func (s Server) configFile() string { return filepath.Join(s.Dir, "prometheus.yml") }

func ready(address string) bool {
	response, err := http.Get("http://" + address + "/-/ready")
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return response.StatusCode == http.StatusOK
}
