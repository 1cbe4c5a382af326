// Package program builds lso-exporter for the tests that run it as a process.
package program

import (
	"os/exec"
	"strings"
	"sync"
	"testing"
)

const mainPackage = "github.com/lso-exporter/lso-exporter/cmd/lso-exporter"

// build returns the binary that "go run" keeps in the build cache, so all test packages share one.
// Unlike "go tool", it follows GOFLAGS, and so reuses the packages that were compiled for the tests.
var build = sync.OnceValues(func() (string, error) {
	// A run that has to link uses a temporary file. Only the next one names the cached copy.
	if err := exec.Command("go", "run", mainPackage, "--version").Run(); err != nil {
		return "", err
	}
	path, err := exec.Command("go", "run", "-exec", "echo", mainPackage).Output()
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
