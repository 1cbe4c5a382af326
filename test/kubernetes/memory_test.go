package kubernetes

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
)

const (
	// anonymousLimitMiB limits the memory that each further sidecar costs: its heap and stacks.
	// It is half of the container's memory request.
	anonymousLimitMiB = 16
	// residentLimitMiB adds the binary's pages, about 30 MiB, which the sidecars of a node share.
	// Their number varies by several MiB with the state of the page cache.
	residentLimitMiB = 48
	// memoryInterval is much shorter than the time between sweeps or scrapes, which allocate the memory.
	memoryInterval = 200 * time.Millisecond

	kibPerMiB = 1024
)

// memoryPeak is the most memory that a process has used, in MiB.
type memoryPeak struct {
	// anonymous is the highest sample of RssAnon. The kernel keeps no peak of it, so a rise that
	// ends between two samples counts only as resident.
	anonymous float64
	// resident is the kernel's own peak, VmHWM, up to the last sample.
	resident float64
}

func (p memoryPeak) max(other memoryPeak) memoryPeak {
	return memoryPeak{anonymous: max(p.anonymous, other.anonymous), resident: max(p.resident, other.resident)}
}

// A memoryMeter samples the memory of every sidecar on the node.
type memoryMeter struct {
	mu    sync.Mutex
	peaks map[string]memoryPeak // by the process's directory
}

func startMemoryMeter(t *testing.T) *memoryMeter {
	m := &memoryMeter{peaks: make(map[string]memoryPeak)}
	node := strings.TrimSpace(readFile(t, filepath.Join(os.Getenv("NODE_DIR"), "state/pid")))
	// The node's own /proc lists no other process of the machine.
	pattern := filepath.Join("/proc", node, "root/proc/[0-9]*")
	go func() {
		for ctx := t.Context(); ctx.Err() == nil; time.Sleep(memoryInterval) {
			processes, _ := filepath.Glob(pattern) // fails only on an invalid pattern
			for _, process := range processes {
				m.sample(process)
			}
		}
	}()
	return m
}

// sample records a process if it is a sidecar. It ignores errors, because a process can end at any
// time. checkCost notices a sidecar without a sample.
func (m *memoryMeter) sample(process string) {
	arguments, _ := os.ReadFile(filepath.Join(process, "cmdline"))
	if !strings.Contains(string(arguments), "\x00--sidecar\x00") {
		return
	}
	status, _ := os.ReadFile(filepath.Join(process, "status"))
	anonymous, hasAnonymous := statusMiB(string(status), "RssAnon")
	resident, hasResident := statusMiB(string(status), "VmHWM")
	if hasAnonymous && hasResident {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.peaks[process] = m.peaks[process].max(memoryPeak{anonymous: anonymous, resident: resident})
	}
}

// statusMiB returns a size from the status file of a process.
func statusMiB(status, field string) (size float64, found bool) {
	_, value, _ := strings.Cut(status, "\n"+field+":")
	var kib float64
	_, err := fmt.Sscanf(value, "%f kB", &kib)
	return kib / kibPerMiB, err == nil && kib > 0
}

// highest returns the highest values of any sidecar, and the number of measured sidecars.
func (m *memoryMeter) highest() (peak memoryPeak, sidecars int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, p := range m.peaks {
		peak = peak.max(p)
	}
	return peak, len(m.peaks)
}

func (s *story) checkCost(meter *memoryMeter) {
	t := s.t
	scraped := len(query(t, `last_over_time(process_resident_memory_bytes[1h])`))
	peak, measured := meter.highest()
	if scraped == 0 || measured < scraped {
		t.Fatalf("measured the memory of %d sidecars, but Prometheus has scraped %d", measured, scraped)
	}
	t.Logf("highest memory among %d sidecars: %.1f MiB anonymous, %.1f MiB resident", measured, peak.anonymous, peak.resident)
	if peak.anonymous > anonymousLimitMiB {
		t.Errorf("a sidecar must need at most %d MiB of anonymous memory", anonymousLimitMiB)
	}
	if peak.resident > residentLimitMiB {
		t.Errorf("a sidecar must need at most %d MiB of resident memory", residentLimitMiB)
	}
}
