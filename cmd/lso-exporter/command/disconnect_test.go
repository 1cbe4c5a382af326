//go:build unix

package command

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// withClosedOutput runs a command in a process of its own, whose output has no reader.
func (s *site) withClosedOutput(line string) {
	s.t.Helper()
	reader, writer, err := os.Pipe()
	s.must(err)
	defer writer.Close()
	s.must(reader.Close())
	program, err := os.Executable()
	s.must(err)
	command := exec.Command(program, append(strings.Fields(line), "--kafka.brokers", strings.Join(s.cluster.Bootstrap(), ","))...)
	command.Env, command.Stdout, command.Stderr = []string{asProgram + "=1"}, writer, writer
	if err := command.Run(); err != nil {
		s.t.Fatalf("%s: %v", line, err)
	}
}

func TestAClosedOutputEndsNoRepairOrRestore(t *testing.T) {
	t.Chdir(t.TempDir())
	s := siteOf(t, newCluster(t))
	s.create("orders", []int32{1})
	writer := s.writer("app")
	s.begin(writer, "orders", 0, 1)
	s.withClosedOutput("repair --all --save --backup saved.jsonl")
	s.end(writer, kgo.TryAbort)
	s.awaitState("app", "CompleteAbort")
	s.withClosedOutput("restore --backup saved.jsonl --include unknown --execute")
	if n := s.readCommitted("orders"); n != 1 {
		t.Errorf("%d records are visible, want 1", n)
	}
}
