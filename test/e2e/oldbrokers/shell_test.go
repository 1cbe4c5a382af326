package oldbrokers

import (
	"context"
	"os"
	"os/exec"
	"regexp"
	"strings"

	"github.com/lso-exporter/lso-exporter/test/kafka"
)

// A result is what a command line printed, and its exit status.
type result struct {
	line           string
	stdout, stderr string
	status         int
}

// shell runs a command line with the operator's programs, and logs it with its output.
func (i *incident) shell(line string) result {
	i.t.Helper()
	ctx, cancel := context.WithTimeout(i.t.Context(), patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-c", line)
	cmd.Dir = i.dir
	cmd.Env = append(os.Environ(), "PATH="+strings.Join([]string{i.dir, i.bin, os.Getenv("PATH")}, ":"))
	cmd.WaitDelay = pollInterval // a killed shell's children keep its output open
	var stdout, stderr strings.Builder
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); cmd.ProcessState == nil {
		i.t.Fatal(err)
	}
	r := result{line: line, stdout: stdout.String(), stderr: stderr.String(), status: cmd.ProcessState.ExitCode()}
	i.t.Logf("$ %s\n%s%s[exit status %d]", line, r.stdout, r.stderr, r.status)
	return r
}

// run is shell for a line that must end with an exit status.
func (i *incident) run(status int, line string) result {
	i.t.Helper()
	r := i.shell(line)
	if r.status != status {
		i.t.Fatalf("exit status %d, want %d: %s", r.status, status, line)
	}
	return r
}

// mentions requires phrases in a command's output, wherever its lines break.
func (i *incident) mentions(output string, phrases ...string) {
	i.t.Helper()
	for _, phrase := range phrases {
		if !strings.Contains(unwrap(output), phrase) {
			i.t.Errorf("no %q in the output above", phrase)
		}
	}
}

func unwrap(text string) string { return strings.Join(strings.Fields(text), " ") }

// newerTools has the version whose tools the operator installs if the advice asks for them.
var newerTools = map[string]string{"Kafka 3.0 or later": kafka35, "Kafka 4.1 or later": "4.3.1"}

// installTools follows a text that asks for newer tools. They take precedence over the broker's own.
func (i *incident) installTools(text string) {
	for phrase, version := range newerTools {
		if strings.Contains(unwrap(text), phrase) {
			must(i.t, kafka.WriteScripts(i.t.Context(), i.dir, version))
		}
	}
}

// commandLine matches a line that is a command. A sentence can also begin with a program's name,
// but no flag follows it.
var commandLine = regexp.MustCompile(`(?m)^ *((?:lso-exporter [a-z]+|kafka-[a-z-]+\.sh) --.*)$`)

// commandsIn returns the commands that a text prints.
func commandsIn(text string) (commands []string) {
	for _, m := range commandLine.FindAllStringSubmatch(text, -1) {
		commands = append(commands, m[1])
	}
	return commands
}
