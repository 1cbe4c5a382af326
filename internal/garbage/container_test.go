package garbage

import (
	"testing"
	"testing/fstest"
)

func TestOnlyTheContainersUnreclaimableMemoryCounts(t *testing.T) {
	v1 := &fstest.MapFile{Data: []byte("cache 9000\nrss 100\nrss_huge 50\nshmem 20\ntotal_rss 100\n")}
	v2 := &fstest.MapFile{Data: []byte("anon 100\nfile 9000\nshmem 20\nanon_thp 50\n")}
	for name, c := range map[string]struct {
		cgroup fstest.MapFS
		want   int64
	}{
		"container with cgroup v1": {fstest.MapFS{"memory/memory.stat": v1}, 120},
		"container with cgroup v2": {fstest.MapFS{"memory.stat": v2, "memory.max": {}}, 120},
		"host with cgroup v1":      {fstest.MapFS{"memory/memory.stat": v1, "memory/release_agent": {}}, 0},
		"host with cgroup v2":      {fstest.MapFS{"memory.stat": v2}, 0},
		"no cgroup":                {fstest.MapFS{}, 0},
	} {
		if got := unreclaimable(c.cgroup); got != c.want {
			t.Errorf("%s: %d bytes, want %d", name, got, c.want)
		}
	}
}
