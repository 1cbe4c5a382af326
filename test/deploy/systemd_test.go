package deploy

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const unitFile = "../../deploy/systemd/lso-exporter.service"

// The exporter cannot handle SIGHUP while Go initializes its packages. Restart=on-failure takes an end by
// that signal for a clean exit.
func TestSystemdRestartsAfterAnEarlyHangUp(t *testing.T) {
	_, service, _ := strings.Cut(string(read(t, unitFile)), "\n[Service]\n")
	service, _, _ = strings.Cut(service, "\n[")
	if !slices.Contains(strings.Split(service, "\n"), "RestartForceExitStatus=SIGHUP") {
		t.Errorf("the service stays down after an early SIGHUP:\n%s", service)
	}
}

// systemd only warns of a misspelled key, so the output must not mention the unit.
func TestSystemdUnit(t *testing.T) {
	analyze, err := exec.LookPath("systemd-analyze")
	if err != nil {
		t.Skip("not run: systemd-analyze is missing")
	}
	// The unit's programs need not be installed here. Any executable can take their place.
	programs := strings.NewReplacer("/usr/local/bin/lso-exporter", analyze, "/bin/kill", analyze)
	unit := programs.Replace(string(read(t, unitFile)))
	file := filepath.Join(t.TempDir(), "lso-exporter.service")
	if err := os.WriteFile(file, []byte(unit), 0o644); err != nil {
		t.Fatal(err)
	}
	output, err := exec.Command(analyze, "verify", file).CombinedOutput()
	if err != nil || bytes.Contains(output, []byte("lso-exporter.service")) {
		t.Errorf("systemd-analyze verify: %v\n%s", err, output)
	}
}
