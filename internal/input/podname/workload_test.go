package podname

import (
	"strings"
	"testing"
)

func TestWorkload(t *testing.T) {
	long := strings.Repeat("a", 52)
	for _, c := range []struct{ pod, hash, generation, want string }{
		{"my-app-7d9f8b6c5-x2x4z", "7d9f8b6c5", "", "deployment/my-app"},
		{long + "-7d9f8x2x4z", "7d9f8b6c5", "", "deployment/" + long},
		{long + "-otherx2x4z", "7d9f8b6c5", "", long + "-otherx2x4z"},
		{"my-agent-x2x4z", "", "3", "daemonset/my-agent"},
		{"my-app-0", "", "", "my-app-0"},
		{"", "", "", ""},
	} {
		if got := Workload(c.pod, c.hash, c.generation); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
