package program

import (
	"io"
	"net/http"
	"os/exec"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/test/internal/daemon"
)

// A Server is a running exporter or Prometheus.
type Server struct {
	t testing.TB
	// Address is its HOST:PORT.
	Address string
	// Kill ends it without a shutdown. So does the end of the test.
	Kill func()
}

// Serve starts a command on a free loopback port, unless it has an address, and waits until it listens.
func Serve(t testing.TB, cmd *exec.Cmd) *Server {
	t.Helper()
	if !strings.Contains(cmd.String(), "--web.listen-address") {
		cmd.Args = append(cmd.Args, "--web.listen-address=127.0.0.1:0")
	}
	process := daemon.Start(t, cmd)
	return &Server{t: t, Address: process.Address(), Kill: process.Kill}
}

// Get returns the body of a route, whatever its status.
func (s *Server) Get(route string) string {
	s.t.Helper()
	resp, err := http.Get("http://" + s.Address + route)
	if err != nil {
		s.t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		s.t.Fatal(err)
	}
	return string(body)
}
