package quote

import (
	"math/rand/v2"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// inEachShell runs a test with a function that executes a script, and fails if that creates a file.
func inEachShell(t *testing.T, test func(t *testing.T, run func(script string) (string, error))) {
	for _, shell := range []string{"sh", "dash", "bash", "zsh", "busybox ash", "fish"} {
		t.Run(shell, func(t *testing.T) {
			words := strings.Fields(shell)
			if _, err := exec.LookPath(words[0]); err != nil {
				t.Skipf("not run: %s is missing", words[0])
			}
			test(t, func(script string) (string, error) {
				cmd := exec.CommandContext(t.Context(), words[0], append(words[1:], "-c", script)...)
				cmd.Dir = t.TempDir()
				out, err := cmd.Output()
				if created, _ := os.ReadDir(cmd.Dir); len(created) > 0 {
					t.Errorf("a name has run in %s", script)
				}
				return string(out), err
			})
		})
	}
}

// show is an external command that prints each argument, followed by a NUL.
const show = `env printf '%s\0' `

func TestAShellPassesEveryNameUnchanged(t *testing.T) {
	names := []string{"", "=ls", "a:=ls", "-n", "-\n-", "~", "job\n'; touch ran #", `\'; touch ran #`, `a\\b\`, "\x01%s\\c", "billing\r\n", "\n"}
	parts := []string{"'", `"`, `\`, "\n.", "\r", "\t", "\x01", "\x1b", "\x7f", "\x81", "\xff", "\u202e", "é", " ", "=", "-", "%", "1", "!", "*", "#", "{a,b}", "$(touch ran)", "`touch ran`", "; touch ran;", ")"}
	random := rand.New(rand.NewPCG(1, 0))
	for range 300 {
		name := ""
		for range 1 + random.IntN(5) {
			name += parts[random.IntN(len(parts))]
		}
		names = append(names, name)
	}
	inEachShell(t, func(t *testing.T, run func(string) (string, error)) {
		var words, want []string
		for _, name := range names {
			if strings.HasSuffix(t.Name(), "fish") && strings.HasSuffix(name, "\n") {
				continue
			}
			words, want = append(words, Shell(name), "--group="+Shell(name)), append(want, name, "--group="+name)
		}
		out, err := run(show + strings.Join(words, " "))
		got := strings.Split(out, "\x00")
		if err != nil || len(got) != len(want)+1 {
			t.Fatalf("%d of %d arguments arrive: %v", len(got)-1, len(want), err)
		}
		for i, word := range words {
			if got[i] != want[i] || Printable(word) != word {
				t.Errorf("%q arrives as %q, want %q", word, got[i], want[i])
			}
		}
	})
}

func TestANameThatNoShellCanPassStopsTheCommand(t *testing.T) {
	inEachShell(t, func(t *testing.T, run func(string) (string, error)) {
		for _, name := range []string{"bill\x00ing", "billing\n\n"} {
			if out, _ := run(show + Shell(name)); out != "" { // fish can exit with 0 after a syntax error
				t.Errorf("%q arrives as %q", name, out)
			}
		}
	})
}
