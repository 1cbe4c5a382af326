package suites

import (
	"os"
	"path/filepath"
	"testing"
)

// The test binary also serves as the docker command for sarama's tests.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "docker" {
		os.Exit(dockerStandIn(os.Args[1:]))
	}
	os.Exit(m.Run())
}
