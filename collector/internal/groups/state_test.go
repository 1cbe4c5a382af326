package groups

import (
	"fmt"
	"strings"
	"testing"
)

func TestSplit(t *testing.T) {
	weight := func(name string) int { return len(name) }
	for _, c := range []struct {
		names string
		want  string
	}{
		{"", "[]"},
		{"a b c", "[[a b c]]"},
		{"aaa bb c", "[[aaa bb] [c]]"},
		{"aaaaaaaaa b", "[[aaaaaaaaa] [b]]"},
		{"b aaaaaaaaa b", "[[b] [aaaaaaaaa] [b]]"},
	} {
		if got := fmt.Sprint(split(strings.Fields(c.names), 5, weight)); got != c.want {
			t.Errorf("%q: got %s, want %s", c.names, got, c.want)
		}
	}
}
