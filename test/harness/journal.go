package harness

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"
)

// A Journal reads the log of an exporter.
type Journal struct {
	lines <-chan map[string]any
	// Seen has the lines that were read so far. Clear it to make Await wait for a new line.
	Seen []map[string]any
}

// NewJournal decodes JSON log lines as they come.
func NewJournal(r io.Reader) *Journal {
	lines := make(chan map[string]any, 1000)
	go func() {
		defer close(lines)
		for scanner := bufio.NewScanner(r); scanner.Scan(); {
			line := make(map[string]any)
			if json.Unmarshal(scanner.Bytes(), &line) != nil {
				line["message"] = scanner.Text()
			}
			lines <- line
		}
	}()
	return &Journal{lines: lines}
}

// Await waits for the first line with the given message and returns it.
func (j *Journal) Await(t *testing.T, message string) map[string]any {
	t.Helper()
	for _, line := range j.Seen {
		if line["message"] == message {
			return line
		}
	}
	timeout := time.After(time.Minute) // several sweeps
	for {
		select {
		case line, ok := <-j.lines:
			if !ok {
				t.Fatalf("the log ended before %q", message)
			}
			j.Seen = append(j.Seen, line)
			if line["message"] == message {
				return line
			}
		case <-timeout:
			t.Fatalf("no log line %q", message)
		}
	}
}

// Count waits for the end of the log, and returns how many lines have a message.
func (j *Journal) Count(message string) (n int) {
	for line := range j.lines {
		j.Seen = append(j.Seen, line)
	}
	for _, line := range j.Seen {
		if line["message"] == message {
			n++
		}
	}
	return n
}

// Logged counts the log lines so far that contain a text.
func (s *Site) Logged(text string) (n int) {
	for len(s.Log.lines) > 0 {
		s.Log.Seen = append(s.Log.Seen, <-s.Log.lines)
	}
	for _, line := range s.Log.Seen {
		if strings.Contains(fmt.Sprint(line), text) {
			n++
		}
	}
	return n
}
