// Package daemon runs servers and other background processes until their test ends.
package daemon

import (
	"net"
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

const (
	// patience only ends a failed test, so it allows for a very busy machine.
	patience     = 90 * time.Second
	pollInterval = 20 * time.Millisecond
	// tailBytes is how much of a process's output a failed test shows.
	tailBytes = 4000
)

// A Process is a running command.
type Process struct {
	t         testing.TB
	name, log string
	// Kill sends SIGKILL and waits for the exit. So does the end of the test.
	Kill func()
}

// Start starts a command and records its output.
func Start(t testing.TB, cmd *exec.Cmd) *Process {
	t.Helper()
	return StartWithLog(t, cmd, filepath.Join(t.TempDir(), "log"))
}

// StartWithLog is like Start, but appends the output to a file that can outlast the test.
func StartWithLog(t testing.TB, cmd *exec.Cmd, log string) *Process {
	t.Helper()
	file, err := os.OpenFile(log, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	cmd.Stdout, cmd.Stderr = file, file
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	p := &Process{t: t, name: filepath.Base(cmd.Path), log: log}
	p.Kill = sync.OnceFunc(func() {
		_ = cmd.Process.Kill() // it may have exited
		_ = cmd.Wait()         // the error is the signal
	})
	t.Cleanup(func() {
		p.Kill()
		if t.Failed() {
			output := p.Output()
			t.Logf("last output of %s:\n%s", p.name, output[max(0, len(output)-tailBytes):])
		}
	})
	return p
}

// Output returns the standard output and standard error so far.
func (p *Process) Output() string {
	p.t.Helper()
	content, err := os.ReadFile(p.log)
	if err != nil {
		p.t.Error(err)
	}
	return string(content)
}

// Await waits until the complete lines of the output match a pattern, and returns the submatches.
func (p *Process) Await(pattern string) (found []string) {
	p.t.Helper()
	expression := regexp.MustCompile(pattern)
	kit.Until(p.t, patience, pollInterval, p.name+" to print "+pattern, func() bool {
		output := p.Output()
		found = expression.FindStringSubmatch(output[:strings.LastIndexByte(output, '\n')+1])
		return found != nil
	})
	return found
}

// Address waits until an exporter, Prometheus or Alertmanager listens, and returns its first HOST:PORT.
func (p *Process) Address() string {
	p.t.Helper()
	const address = `(127\.0\.0\.1:\d+)`
	found := p.Await(`Listening on.*?` + address + `|` + address + `.*Listening on`) // a text log, or JSON
	return found[1] + found[2]
}

// FreeAddress returns an unused loopback address. Another process can take it, so prefer port 0
// and Address where the address is not needed before the start.
func FreeAddress(t testing.TB) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	return listener.Addr().String()
}
