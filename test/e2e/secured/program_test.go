package secured

import (
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/test/internal/daemon"
	"github.com/lso-exporter/lso-exporter/test/program"
)

// command prepares a run of the program. The world records its output.
func command(t *testing.T, ctx context.Context, environment []string, arguments ...string) *exec.Cmd {
	t.Helper()
	cmd := exec.CommandContext(ctx, program.Path(t), arguments...)
	// A proxy would receive the requests for the token endpoint.
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), "NO_PROXY=*", "GOGC=400"}, environment...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = 10 * time.Second
	return cmd
}

// run runs the program to its end.
func run(t *testing.T, environment []string, arguments ...string) (status int, output string) {
	t.Helper()
	out, err := command(t, t.Context(), environment, arguments...).CombinedOutput()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		t.Fatalf("%v: %v", arguments, err)
	}
	if exit != nil {
		status = exit.ExitCode()
	}
	return status, string(out)
}

// served is a running serve process.
type served struct {
	*daemon.Process
	t   *testing.T
	url string
}

// listening matches the log line that the program writes when it starts
// serving.
var listening = regexp.MustCompile(`"address":"([^"]*:\d+)".*"Listening on"`)

// patience is the timeout for an expected event.
const patience = time.Minute

// serve starts the program, which ends with the test.
func serve(t *testing.T, environment []string, arguments ...string) *served {
	t.Helper()
	cmd := command(t, t.Context(), environment, append([]string{"serve", "--web.listen-address=127.0.0.1:0", "--log.level=debug", "--log.format=json"}, arguments...)...)
	process := daemon.Start(t, cmd)
	return &served{Process: process, t: t, url: "http://" + process.Address()}
}

// until waits for something to become true.
func (s *served) until(what string, is func() bool) {
	s.t.Helper()
	for end := time.Now().Add(patience); !is(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			s.t.Fatalf("timed out waiting until %s\n%s", what, s.Output())
		}
	}
}

// get fetches a URL.
func (s *served) get(path string) (status int, body string) {
	s.t.Helper()
	response, err := http.Get(s.url + path)
	if err != nil {
		s.t.Fatalf("%v\n%s", err, s.Output())
	}
	defer response.Body.Close()
	b, err := io.ReadAll(response.Body)
	if err != nil {
		s.t.Fatal(err)
	}
	return response.StatusCode, string(b)
}

// sample returns the value of a series as written in the scrape response, or
// "".
func (s *served) sample(series string) string {
	s.t.Helper()
	_, page := s.get("/metrics")
	for line := range strings.Lines(page) {
		if value, ok := strings.CutPrefix(line, series+" "); ok {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

// link finds the pages that a page links to.
var link = regexp.MustCompile(`href="(/[^"#]*)"`)

// pages fetches all pages, including routes that nothing links to.
func (s *served) pages() string {
	s.t.Helper()
	all, queue, seen := "", []string{"/", "/metrics", "/readyz", "/healthz", "/config", "/api/report"}, map[string]bool{}
	for len(queue) > 0 {
		path := queue[0]
		queue = queue[1:]
		if seen[path] {
			continue
		}
		seen[path] = true
		_, body := s.get(path)
		all += body
		for _, m := range link.FindAllStringSubmatch(body, -1) {
			queue = append(queue, m[1])
		}
	}
	return all
}
