package alerts

import (
	"bufio"
	"io"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/test/kit"
)

// patience is the timeout of every wait. It is well above 40 seconds, the
// longest period in the demo workload.
const patience = 90 * time.Second

// pollInterval is short, because the waits that use it only read memory.
const pollInterval = 20 * time.Millisecond

// A process is a program that runs until the test is over.
type process struct {
	name string
	mu   sync.Mutex
	text strings.Builder // all that it has printed
}

// start runs a program and ends it with the test.
func start(t *testing.T, name string, arguments ...string) *process {
	t.Helper()
	p := &process{name: name}
	command := exec.Command(name, arguments...)
	reader, writer := io.Pipe()
	command.Stdout, command.Stderr = writer, writer
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		for lines := bufio.NewScanner(reader); lines.Scan(); {
			p.mu.Lock()
			p.text.WriteString(lines.Text() + "\n")
			p.mu.Unlock()
		}
	}()
	t.Cleanup(func() {
		_ = command.Process.Kill() // it may have ended
		_ = command.Wait()         // killed, that is no news
		writer.Close()
		if t.Failed() {
			p.mu.Lock()
			defer p.mu.Unlock()
			text := p.text.String()
			t.Logf("the end of what %s printed:\n%s", p.name, text[max(0, len(text)-4000):])
		}
	})
	return p
}

// await waits for the process output to match, and returns the submatches.
func (p *process) await(t *testing.T, pattern string) (found []string) {
	t.Helper()
	expression := regexp.MustCompile(pattern)
	kit.Until(t, patience, pollInterval, p.name+" to print "+pattern, func() bool {
		p.mu.Lock()
		defer p.mu.Unlock()
		found = expression.FindStringSubmatch(p.text.String())
		return found != nil
	})
	return found
}
