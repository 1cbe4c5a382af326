package main

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/test/program"
)

func TestBashCompletes(t *testing.T) {
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("not run: needs bash")
	}
	const script = `eval "$("$0" completion bash)"; COMP_WORDS=("$0" "$@"); COMP_CWORD=$#; _lso-exporter_bash_autocomplete; echo "${COMPREPLY[@]}"`
	for typed, want := range map[string]string{"diag": "diagnose", "config pr": "print", "repair --kafka.socks5-pr": "--kafka.socks5-proxy"} {
		got, err := exec.Command("bash", append([]string{"-c", script, program.Path(t)}, strings.Fields(typed)...)...).CombinedOutput()
		if err != nil || strings.TrimSpace(string(got)) != want {
			t.Errorf("%s: got %q, %v; want %s", typed, got, err, want)
		}
	}
}
