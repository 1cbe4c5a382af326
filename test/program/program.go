// Package program builds lso-exporter for the tests that run it as a process.
package program

import (
	"os/exec"
	"strings"
	"sync"
	"testing"
)

// build uses the tool directive in go.mod. The go command keeps tools in its build
// cache, so all test packages share one binary.
var build = sync.OnceValues(func() (string, error) {
	path, err := exec.Command("go", "tool", "-n", "lso-exporter").Output()
	return strings.TrimSpace(string(path)), err
})

// Path returns the path of a binary built from the current source.
func Path(t testing.TB) string {
	t.Helper()
	path, err := build()
	if err != nil {
		t.Fatalf("building lso-exporter failed (%v); run go build ./cmd/lso-exporter for the cause", err)
	}
	return path
}
