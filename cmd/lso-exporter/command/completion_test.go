package command_test

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/test/program"
)

// Each harness runs a shell's script on the words of a command line, and prints the
// candidates.
var completionHarnesses = map[string]string{
	"bash": `eval "$("$0" completion bash)"; COMP_WORDS=("$0" "$@"); COMP_CWORD=$#; _lso_exporter; echo "${COMPREPLY[@]}"`,
	"zsh": `words=("$0" "$@"); CURRENT=$#words; compadd() { shift; print -r -- ${(M)@:#$words[-1]*} }; _files() { : }
		eval "run() { $("$0" completion zsh)
		}"; run`,
}

func TestCompletion(t *testing.T) {
	for shell, harness := range completionHarnesses {
		t.Run(shell, func(t *testing.T) {
			if _, err := exec.LookPath(shell); err != nil {
				t.Skip("not run: needs " + shell)
			}
			for typed, want := range map[string]string{
				"diag": "diagnose", "config pr": "print", "--command-c": "--command-config", "--config.file d": "",
				"repair --bootstrap-server a : 1 --kafka.socks5-pr": "--kafka.socks5-proxy", "scenario run --upd": "--update",
				"diagnose --boot": "--bootstrap-server", "scenario fmt --boot": "", "serve --no-collector.gr": "--no-collector.groups", "completion z": "zsh",
			} {
				got, err := exec.Command(shell, append([]string{"-c", harness, program.Path(t)}, strings.Fields(typed)...)...).CombinedOutput()
				if err != nil || strings.TrimSpace(string(got)) != want {
					t.Errorf("%s: got %q, %v; want %s", typed, got, err, want)
				}
			}
		})
	}
}
