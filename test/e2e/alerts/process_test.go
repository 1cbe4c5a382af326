package alerts

import (
	"os/exec"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/test/internal/daemon"
)

// patience is the timeout of every wait. It is well above 40 seconds, the
// longest period in the demo workload.
const patience = 90 * time.Second

// pollInterval is short, because the waits that use it only read memory.
const pollInterval = 20 * time.Millisecond

// start runs a program until the test ends.
func start(t *testing.T, name string, arguments ...string) *daemon.Process {
	t.Helper()
	return daemon.Start(t, exec.Command(name, arguments...))
}
