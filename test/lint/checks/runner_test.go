//go:build linux

package checks

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// A project is a repository with .ci/checks and a Makefile of tiny checks. Each check
// appends its name to the file ran.
type project struct {
	t   *testing.T
	dir string
}

const makefile = `
list-checks:
	@echo good bad needy skipped slow last
good last:
	echo $@ >> ran
bad:
	echo $@ >> ran; test -e fixed
needy: ## Use a tool. Needs: linux, tool.
	echo $@ >> ran
skipped:
	test -e fixed || echo '--- SKIP: TestNothing'
slow:
	echo $@ >> ran; sh meanwhile
`

func newProject(t *testing.T) project {
	for _, tool := range []string{"bash", "make"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip("not run: ", err)
		}
	}
	p := project{t, t.TempDir()}
	p.write(".ci/checks", read(t, root, ".ci/checks"))
	p.write(".ci/needs", read(t, root, ".ci/needs")+"need_tool() { test -e fixed || lacks install the tool; }\n")
	p.write("deploy/release/version", "#!/bin/sh\necho v1\n")
	p.write("Makefile", makefile)
	p.write("meanwhile", "")
	return p
}

func (p project) write(name, content string) {
	p.t.Helper()
	path := filepath.Join(p.dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		p.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o700); err != nil {
		p.t.Fatal(err)
	}
}

// expect runs the script, and compares its exit status, the checks that ran, and parts of its output.
func (p project) expect(arguments string, status int, ran string, parts ...string) {
	p.t.Helper()
	p.write("ran", "")
	command := exec.Command(filepath.Join(p.dir, ".ci/checks"), strings.Fields(arguments)...)
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // so that a check can signal only the script
	output, err := command.CombinedOutput()
	if command.ProcessState.ExitCode() != status {
		p.t.Errorf("got %v, want exit status %d:\n%s", err, status, output)
	}
	if got := oneLine(read(p.t, p.dir, "ran")); got != ran {
		p.t.Errorf("ran %q, want %q", got, ran)
	}
	for _, part := range parts {
		if !strings.Contains(oneLine(string(output)), part) {
			p.t.Errorf("no %q in\n%s", part, output)
		}
	}
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

func TestResults(t *testing.T) {
	p := newProject(t)
	p.expect("--table", 3, "", "0 passed, 0 failed, 6 not run")
	p.expect("good typo", 2, "", `unknown check "typo"`)
	p.expect("", 1, "good bad slow last", "| good | passed |", "| bad | failed |", "| needy | not run | 0 | install the tool |",
		"| skipped | not run |", "v1: 3 passed, 1 failed, 2 not run")

	p.write("fixed", "")
	p.expect("", 1, "needy", "5 passed, 1 failed, 0 not run")
	p.expect("bad", 0, "bad")
	p.expect("", 0, "", "6 passed")
}

func TestContinuesAfterAnInterruption(t *testing.T) {
	for signal, status := range map[string]int{"TERM": 130, "KILL": -1} {
		t.Run(signal, func(t *testing.T) {
			p := newProject(t)
			p.write("meanwhile", "kill -"+signal+" 0")
			p.expect("", status, "good bad slow")
			p.expect("--table", 1, "", "| slow | not run | 0 | interrupted |", "| last | not run | 0 | not started |")

			p.write("meanwhile", "")
			p.expect("", 1, "slow last", "3 passed")
		})
	}
}

func TestResultsBelongToOneCommit(t *testing.T) {
	p := newProject(t)
	p.expect("good", 0, "good", "v1: 1 passed")
	p.write("deploy/release/version", "#!/bin/sh\necho v2\n")
	p.expect("--table good", 3, "", "v2: 0 passed, 0 failed, 1 not run")
}
