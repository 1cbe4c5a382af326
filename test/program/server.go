package program

import (
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/test/kit"
)

// A Server is a running exporter or Prometheus.
type Server struct {
	t testing.TB
	// Address is its HOST:PORT.
	Address string
	// Kill ends it without a shutdown. So does the end of the test.
	Kill func()
}

var listening = regexp.MustCompile(`Listening on.*?(127\.0\.0\.1:\d+)|(127\.0\.0\.1:\d+).*Listening on`)

// Serve starts a command on a free loopback port, unless it has an address, and waits until it listens.
func Serve(t testing.TB, cmd *exec.Cmd) *Server {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	if !strings.Contains(cmd.String(), "--web.listen-address") {
		cmd.Args = append(cmd.Args, "--web.listen-address=127.0.0.1:0")
	}
	cmd.Stderr = log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	s := &Server{t: t, Kill: sync.OnceFunc(func() {
		_ = cmd.Process.Kill() // it may have ended
		_ = cmd.Wait()         // it reports the signal
	})}
	t.Cleanup(s.Kill)
	kit.Await(t, time.Minute, 100*time.Millisecond, func() string {
		text, _ := os.ReadFile(log.Name()) // a failure is an empty log
		match := listening.FindStringSubmatch(string(text))
		if match == nil {
			return cmd.Path + " does not listen:\n" + string(text)
		}
		s.Address = match[1] + match[2]
		return ""
	})
	return s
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
