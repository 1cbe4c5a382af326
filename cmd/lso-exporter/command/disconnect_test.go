//go:build unix

package command_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

// withClosedOutput runs a command in a process of its own, whose output has no reader.
func withClosedOutput(s *harness.Site, line string) {
	s.T.Helper()
	reader, writer, err := os.Pipe()
	s.Must(err)
	defer writer.Close()
	s.Must(reader.Close())
	program, err := os.Executable()
	s.Must(err)
	command := exec.Command(program, append(strings.Fields(line), "--kafka.brokers", strings.Join(s.Cluster.Bootstrap(), ","))...)
	command.Env, command.Stdout, command.Stderr = []string{asProgram + "=1"}, writer, writer
	if err := command.Run(); err != nil {
		s.T.Fatalf("%s: %v", line, err)
	}
}

func TestAClosedOutputEndsNoRepairOrRestore(t *testing.T) {
	t.Chdir(t.TempDir())
	s := harness.SiteOf(t, harness.NewCluster(t))
	s.Create("orders", []int32{1})
	writer := s.Writer("app")
	s.Begin(writer, "orders", 0, 1)
	withClosedOutput(s, "repair --all --save --backup saved.jsonl")
	s.End(writer, kgo.TryAbort)
	s.AwaitState("app", "CompleteAbort")
	withClosedOutput(s, "restore --backup saved.jsonl --include unknown --execute")
	if n := s.ReadCommitted("orders"); n != 1 {
		t.Errorf("%d records are visible, want 1", n)
	}
}
