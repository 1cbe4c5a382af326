package garbage

import (
	"io/fs"
	"math"
	"os"
	"runtime/debug"
	"strconv"
	"strings"
)

// minLimit keeps the garbage collector of a small command from running continuously.
const minLimit = 24 << 20

// ShareContainer lowers Go's memory limit by the memory that the container already uses, and returns
// the remaining bytes. A command in kubectl exec needs this, because it inherits the whole limit of
// the exporter beside it. It does nothing without a limit, or before Manage.
func ShareContainer() (free int64, limited bool) {
	limit := debug.SetMemoryLimit(-1) // a negative value only reads
	if !managed.Load() || limit == math.MaxInt64 {
		return 0, false
	}
	free = max(0, limit-unreclaimable(os.DirFS("/sys/fs/cgroup")))
	debug.SetMemoryLimit(max(free, minLimit))
	return free, true
}

// unreclaimable returns the bytes that a container uses apart from the page cache, or 0 if they are unknown.
func unreclaimable(cgroup fs.FS) (bytes int64) {
	var stat []byte
	if _, err := fs.Stat(cgroup, "memory.max"); err == nil { // the root of cgroup v2 lacks it, and counts the whole host
		stat, _ = fs.ReadFile(cgroup, "memory.stat")
	} else if _, err := fs.Stat(cgroup, "memory/release_agent"); err != nil { // only the root of cgroup v1 has it
		stat, _ = fs.ReadFile(cgroup, "memory/memory.stat")
	}
	for line := range strings.Lines(string(stat)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		if name == "anon" || name == "rss" || name == "shmem" { // "rss" is cgroup v1's name for "anon"
			n, _ := strconv.ParseInt(value, 10, 64)
			bytes += n
		}
	}
	return bytes
}
