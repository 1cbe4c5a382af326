package harness

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/command"
)

// A Result is the exit status and the output of a command.
type Result struct {
	Status         int
	Stdout, Stderr string
}

// MustSay checks the exit status and matches report lines against regular
// expressions.
func (r Result) MustSay(t *testing.T, status int, expressions ...string) {
	t.Helper()
	if r.Status != status || r.Stderr != "" {
		t.Errorf("exit status %d, want %d; on standard error %q, want nothing\n%s", r.Status, status, r.Stderr, r.Stdout)
	}
	for _, e := range expressions {
		if !regexp.MustCompile("(?m)" + e).MatchString(r.Stdout) {
			t.Errorf("no line matches %s in\n%s", e, r.Stdout)
		}
	}
	if strings.Contains(r.Stdout, "\x1b") {
		t.Errorf("colours in a pipe:\n%q", r.Stdout)
	}
}

// Run runs a command line to its end.
func Run(stop context.Context, environment []string, stdin string, arguments ...string) Result {
	var stdout, stderr strings.Builder
	p := &cli.Process{Stop: stop, Environment: environment, Stdin: strings.NewReader(stdin), Stdout: &stdout, Stderr: &stderr}
	status := command.Run(p, arguments)
	return Result{status, stdout.String(), stderr.String()}
}

// Execute runs a command line without environment variables or input.
func Execute(t *testing.T, arguments ...string) (status int, stdout, stderr string) {
	r := Run(t.Context(), nil, "", arguments...)
	return r.Status, r.Stdout, r.Stderr
}

// Command runs a command line and requires an exit status and some texts in its output, however that is
// wrapped. It returns the standard output.
func (s *Site) Command(status int, line string, texts ...string) string {
	s.T.Helper()
	got, stdout, stderr := s.Run(context.Background(), line)
	if got != status || slices.ContainsFunc(texts, func(text string) bool {
		return !strings.Contains(strings.Join(strings.Fields(stdout+stderr), " "), text)
	}) {
		s.T.Fatalf("%s: status %d, want %d and %q in\n%s%s", line, got, status, texts, stdout, stderr)
	}
	return stdout
}

// Run runs a command line against the site's cluster, with Stdin as its input. stop interrupts it.
func (s *Site) Run(stop context.Context, line string) (status int, stdout, stderr string) {
	return s.RunWith(stop, line, s.Stdin)
}

// RunWith is Run with another input.
func (s *Site) RunWith(stop context.Context, line, stdin string) (status int, stdout, stderr string) {
	environment := []string{"LSO_EXPORTER_KAFKA_BROKERS=" + strings.Join(s.Cluster.Bootstrap(), ",")}
	r := Run(stop, environment, stdin, strings.Fields(strings.TrimPrefix(line, "lso-exporter "))...)
	return r.Status, r.Stdout, r.Stderr
}

// MustLack ends the test if an output has one of the texts.
func (s *Site) MustLack(output string, texts ...string) {
	s.T.Helper()
	for _, text := range texts {
		if strings.Contains(output, text) {
			s.T.Fatalf("%q is in\n%s", text, output)
		}
	}
}

// Diagnose runs diagnose against the site's cluster.
func (s *Site) Diagnose(arguments ...string) Result {
	return DiagnoseAt(strings.Join(s.Cluster.Bootstrap(), ","), arguments...)
}

// DiagnoseAt runs diagnose against some brokers.
func DiagnoseAt(brokers string, arguments ...string) Result {
	return Run(context.Background(), []string{"LSO_EXPORTER_KAFKA_BROKERS=" + brokers}, "", append([]string{"diagnose"}, arguments...)...)
}

// DiagnoseExporter runs diagnose against the site's exporter. The brokers that it is given do not exist.
func (s *Site) DiagnoseExporter(arguments ...string) Result {
	return DiagnoseAt("127.0.0.1:1", append([]string{"--exporter=" + strings.TrimPrefix(s.URL, "http://")}, arguments...)...)
}

// DiagnoseInPod runs diagnose as kubectl exec does in a sidecar's container.
func (s *Site) DiagnoseInPod(settings []string, arguments ...string) Result {
	environment := append([]string{"POD_IP=10.0.0.1", "POD_NAME=app-0", "LSO_EXPORTER_KAFKA_BROKERS=" + strings.Join(s.Cluster.Bootstrap(), ",")}, settings...)
	return Run(s.T.Context(), environment, "", append([]string{"diagnose"}, arguments...)...)
}

// PodVariables are the environment of a standalone exporter in Kubernetes.
var PodVariables = []string{"POD_NAMESPACE=monitoring", "POD_CONTAINER=lso-exporter", "POD_WORKLOAD=deployment/lso-exporter"}

// WriteSecret writes a file and returns the setting that refers to it.
func WriteSecret(t *testing.T, dir, content string) string {
	path := filepath.Join(dir, "secret")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return "file:" + path
}
