package restore

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// sidecarMemory is about what a default sidecar leaves to a command: 85% of 128 MiB, less the exporter.
const sidecarMemory = "GOMEMLIMIT=92MiB"

// BenchmarkRepairInAPod measures the three commands of a repair through kubectl, for records of 1 KB in
// one partition. It reports their total time and their highest peak.
func BenchmarkRepairInAPod(b *testing.B) {
	random := rand.NewChaCha8([32]byte{})
	record := func(int) *kgo.Record {
		value := make([]byte, 1000)
		_, _ = random.Read(value)
		return kgo.SliceRecord(value)
	}
	for _, megabytes := range []int{100, 1000} {
		count := megabytes * 1000
		b.Run(fmt.Sprintf("%dMB/marker", megabytes), func(b *testing.B) {
			for b.Loop() {
				with(b, "delete", func(s *site) {
					s.write(count, record)
					s.endOffline(kgo.TryCommit)
					s.repairInPod("Wrote the COMMIT marker")
				})
			}
		})
		b.Run(fmt.Sprintf("%dMB/rewrite", megabytes), func(b *testing.B) {
			for b.Loop() {
				with(b, "delete", func(s *site) {
					s.merge(count, record)
					s.repairInPod(fmt.Sprint("produced again: ", count))
				})
			}
		})
	}
}

func (s *site) repairInPod(want string) {
	path := filepath.Join(s.dir, "saved.jsonl")
	written, err := os.Create(path)
	s.must(err)
	defer written.Close()
	read, err := os.Open(path)
	s.must(err)
	defer read.Close()

	plan := s.command("repair --all")
	save := s.command("repair --all --backup=-")
	save.Stdout = written
	apply := s.command("repair --all --backup=- --execute")
	apply.Stdin = read

	var peakMiB float64
	var cpu time.Duration
	began := time.Now()
	for _, step := range []struct {
		cmd  *exec.Cmd
		want string
	}{{plan, "Ready: 1."}, {save, "Records saved"}, {apply, want}} {
		step.cmd.Env = []string{sidecarMemory, "TMPDIR=" + os.DevNull} // a sidecar has no writable /tmp
		stepMiB, stepCPU := s.measure(step.cmd, step.want)
		peakMiB = max(peakMiB, stepMiB)
		cpu += stepCPU
	}
	s.b.ReportMetric(time.Since(began).Seconds(), "s")
	s.report(peakMiB, cpu)
}
