//go:build unix

package command_test

import (
	"bufio"
	"os"
	"os/exec"
	"syscall"
	"testing"
)

// A sidecar that exits makes its pod unready.
func TestHangUpEndsNoSidecarWithARejectedCommandLine(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	program, err := os.Executable()
	must(err)
	command := exec.CommandContext(t.Context(), program, "--sidecar", "--web.listen-address=127.0.0.1:0", "--no-such-flag")
	command.Env = []string{asProgram + "=1"}
	log, err := command.StderrPipe()
	must(err)
	must(command.Start())
	_, err = bufio.NewReader(log).ReadString('\n') // the rejection
	must(err)

	must(command.Process.Signal(syscall.SIGHUP))
	must(command.Process.Signal(syscall.SIGTERM))
	must(command.Wait())
}
