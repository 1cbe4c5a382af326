package simcmd_test

import (
	"context"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/command"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/control"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

const (
	goodText = `# A record is there again when its broker is.
topic T1 replicas=B

N(2) T1-0 => ok @0
stop B
start B
await T1-0 LEO/HWM/LSO => 2/2/2
`
	wrongText = `# Two records, it is said.
topic T1

N(3) T1-0 => ok @0
T1-0 LEO/HWM/LSO => 2/2/2
`
	demandingText = "# Not to be had.\nrequires Produce v99\ntopic T1\n\nN(1) T1-0 => ok @0\n"
)

// writeTexts writes files to an empty directory and changes to it.
func writeTexts(t *testing.T, texts map[string]string) {
	t.Helper()
	t.Chdir(t.TempDir())
	for name, text := range texts {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func TestScenarioRun(t *testing.T) {
	writeTexts(t, map[string]string{
		"good.txt": goodText, "wrong.txt": wrongText, "demanding.txt": demandingText, "none.txt": "topic T1\nnonsense\n",
		"misspelt.txt": "property num.partition=3\n" + goodText, "server.properties": "log.rolls=1\n",
	})
	cluster, err := simbroker.Start(simbroker.Config{Brokers: 3, ListenAddress: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.Close()
	surface := httptest.NewServer(control.Handler(cluster))
	defer surface.Close()
	running := "--kafka.brokers=" + strings.Join(cluster.Bootstrap(), ",")

	for _, tt := range []struct {
		name, arguments  string
		status           int
		ends, complaints string
	}{
		{"in simulated time", "good.txt", cli.ExitOK, "T1-0 LEO/HWM/LSO => 2/2/2\n# 1 of 1 scenarios passed\n", ""},
		{"over TCP", "--tcp good.txt", cli.ExitOK, "# 1 of 1 scenarios passed\n", ""},
		{"on a cluster that runs", running + " --control.url=" + surface.URL + " good.txt", cli.ExitOK, "# 1 of 1 scenarios passed\n", ""},
		{"the same once more", running + " --control.url=" + surface.URL + " good.txt", cli.ExitOK, "# 1 of 1 scenarios passed\n", ""},
		{"without its control surface", running + " good.txt", cli.ExitFailed, "# 0 of 1 scenarios passed\n",
			"good.txt:5: stop B: this cluster's processes cannot be controlled\n"},
		{"another output", "wrong.txt good.txt", cli.ExitFailed, "# 1 of 2 scenarios passed\n",
			"wrong.txt:5: T1-0 LEO/HWM/LSO\n  want 2/2/2\n  got  3/3/3\n"},
		{"what the cluster lacks", "demanding.txt", cli.ExitFailed, "# 0 of 1 scenarios passed\n",
			"demanding.txt:2: requires Produce v99: not offered by this cluster: Produce 99\n"},
		{"properties that Kafka has not", "--property=log.retention=1 --server.properties=server.properties misspelt.txt", cli.ExitOK, "# 1 of 1 scenarios passed\n",
			"command line: property log.retention is not a Kafka broker property and has no effect\n" +
				"server.properties: property log.rolls is not a Kafka broker property and has no effect\n" +
				"misspelt.txt:1: property num.partition is not a Kafka broker property and has no effect\n"},
		{"no scenario", "none.txt", cli.ExitUsage, "", `none.txt:2: unknown command nonsense; see docs/simulator/scenarios.md` + "\n"},
		{"no file", "missing.txt", cli.ExitUsage, "", "missing.txt: cannot be read (no such file or directory); check the path\n"},
		{"nothing", "", cli.ExitUsage, "", `command line: "scenario run" requires at least one FILE; see lso-exporter scenario run --help` + "\n"},
		{"two clusters", "--tcp " + running + " good.txt", cli.ExitUsage, "",
			"command line: --tcp is for a simulated cluster; remove it or --kafka.brokers\n"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			status, stdout, stderr := harness.Execute(t, append([]string{"scenario", "run"}, strings.Fields(tt.arguments)...)...)
			if status != tt.status || !strings.HasSuffix(stdout, tt.ends) || stderr != tt.complaints {
				t.Errorf("status %d, output %q, errors %q; want %d, …%q, %q", status, stdout, stderr, tt.status, tt.ends, tt.complaints)
			}
		})
	}
}

// Invalid scenarios and flags are reported before any scenario runs.
func TestScenarioRunErrors(t *testing.T) {
	for _, tt := range []struct{ name, text, flags, complaint string }{
		{"a property of a topic", "topic T1 retention.ms=x\n", "", `text.txt:1: Invalid value x for configuration retention.ms`},
		{"a property", "\nproperty log.retention.ms=abc\n", "", "text.txt:2: log.retention.ms=abc: Not a number of type LONG"},
		{"a property on the command line", "topic T1\n", "--property=log.retention.ms=abc", "command line: --property log.retention.ms=abc: Not a number of type LONG"},
		{"a replica", "topic T1 replicas=A,Z\n", "", "text.txt:1: unknown broker Z"},
		{"a broker", "topic T1\nkill Q\n", "", "text.txt:2: unknown broker Q"},
		{"a fault", "topic T1\nfault nope T1 => F1\n", "", `text.txt:2: invalid fault: unknown kind "nope"; expected one of cut_answers`},
		{"an API of a fault", "fault lose_requests apis=Nope => F1\n", "", `text.txt:1: invalid fault: apis: unsupported API "Nope"`},
		{"a fault for a cluster that runs", "fault nope => F1\n", "--kafka.brokers=127.0.0.1:1", "text.txt:1: invalid fault"},
		{"a version", "EndTxn/v9 X1 COMMIT (P1,0) => ok\n", "", "text.txt:1: EndTxn has no version 9"},
		{"a vendor", "vendor kafka-1.0\n", "", `text.txt:1: unknown vendor "kafka-1.0"; expected one of event-hubs`},
		{"a feature", "feature group.version=7\n", "", "text.txt:1: feature group.version: invalid level 7; expected 0 (disabled) or 1 to 1"},
		{"a feature on the command line", "topic T1\n", "--feature=transaction.version=9", `command line: invalid --feature "transaction.version=9": feature transaction.version: invalid level 9`},
		{"a feature of nothing", "topic T1\n", "--feature=transaction.version", `command line: invalid --feature "transaction.version": a feature must be NAME=LEVEL`},
		{"a feature of a cluster that runs", "topic T1\n", "--feature=group.version=0 --kafka.brokers=127.0.0.1:1", `command line: invalid --feature "group.version=0": is for a simulated cluster`},
		{"a vendor of a cluster that runs", "topic T1\n", "--vendor=kafka-3.9 --kafka.brokers=127.0.0.1:1", `command line: invalid --vendor "kafka-3.9": is for a simulated cluster`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			writeTexts(t, map[string]string{"good.txt": goodText, "text.txt": tt.text})
			status, stdout, stderr := harness.Execute(t, append([]string{"scenario", "run", "good.txt", "text.txt"}, strings.Fields(tt.flags)...)...)
			if status != cli.ExitUsage || stdout != "" || !strings.HasPrefix(stderr, tt.complaint) {
				t.Errorf("status %d, output %q, errors %q; want %s…", status, stdout, stderr, tt.complaint)
			}
		})
	}
}

// Features, vendors and properties from flags override those in a scenario.
func TestScenarioRunOffers(t *testing.T) {
	const groups = `# Without the feature there are no groups of the protocol.
feature group.version=%
property transaction.max.timeout.ms=30000
topic T1

InitProducerId X1 timeout=20s => ok (P1,0)
ConsumerGroupHeartbeat G1 M1 join T1 => UNSUPPORTED_VERSION(35)
`
	writeTexts(t, map[string]string{
		"none.txt": strings.ReplaceAll(groups, "%", "0"), "one.txt": strings.ReplaceAll(groups, "%", "1"),
		"plain.txt": "topic T1\n\nN(1) T1-0 => ok @0\nT1-0 LEO/HWM/LSO => 1/1/1\n",
		"older.txt": "vendor kafka-3.9\ntopic T1\n\nEndTxn/v5 X1 COMMIT (P1,0) => ok\n",
	})
	const joined = "got  epoch "
	for _, tt := range []struct {
		arguments string
		status    int
		complaint string
	}{
		{"none.txt", cli.ExitOK, ""},
		{"--tcp none.txt", cli.ExitOK, ""},
		{"one.txt", cli.ExitFailed, joined},
		{"--feature=group.version=0 one.txt", cli.ExitOK, ""},
		{"--feature=group.version=1 none.txt", cli.ExitFailed, joined},
		{"--property=transaction.max.timeout.ms=10000 none.txt", cli.ExitFailed, "got  INVALID_TRANSACTION_TIMEOUT(50)\n"},
		{"--vendor=kafka-4.2 none.txt", cli.ExitOK, ""},
		{"older.txt", cli.ExitFailed, "older.txt:4: EndTxn/v5 X1 COMMIT (P1,0): not offered by this cluster: EndTxn in version 5\n"},
		{"--vendor=redpanda older.txt", cli.ExitFailed, "not offered by this cluster"},
		{"--tcp --vendor=kafka-2.8 plain.txt", cli.ExitOK, ""},
		{"--tcp --vendor=redpanda plain.txt", cli.ExitOK, ""},
		{"--tcp --vendor=event-hubs plain.txt", cli.ExitOK, ""},
	} {
		t.Run(tt.arguments, func(t *testing.T) {
			status, _, stderr := harness.Execute(t, append([]string{"scenario", "run"}, strings.Fields(tt.arguments)...)...)
			if status != tt.status || !strings.Contains(stderr, tt.complaint) || tt.complaint == "" && stderr != "" {
				t.Errorf("status %d, errors %q; want %d, %q", status, stderr, tt.status, tt.complaint)
			}
		})
	}
}

// The scenario file is updated with the actual outputs.
func TestScenarioRunUpdates(t *testing.T) {
	writeTexts(t, map[string]string{"text.txt": strings.ReplaceAll(wrongText, " => 2/2/2", "")})
	if status, _, stderr := harness.Execute(t, "scenario", "run", "--update", "text.txt"); status != cli.ExitOK {
		t.Fatalf("status %d, %s", status, stderr)
	}
	written, err := os.ReadFile("text.txt")
	if want := strings.ReplaceAll(wrongText, "2/2/2", "3/3/3"); err != nil || string(written) != want {
		t.Errorf("%q, %v, want %q", written, err, want)
	}
}

func TestScenarioFormat(t *testing.T) {
	spaced := strings.NewReplacer(" T1", "  T1", "=>", " => ", "\n\n", "\n\n\n").Replace(goodText) + "\n\n"
	writeTexts(t, map[string]string{"good.txt": goodText, "spaced.txt": spaced, "none.txt": "  | output\n"})
	for _, tt := range []struct {
		name, arguments string
		status          int
		stdout, stderr  string
		file            string // spaced.txt afterwards
	}{
		{"check", "--check good.txt spaced.txt", cli.ExitFailed, "spaced.txt\n", "", spaced},
		{"write", "good.txt spaced.txt", cli.ExitOK, "spaced.txt\n", "", goodText},
		{"check again", "--check good.txt spaced.txt", cli.ExitOK, "", "", goodText},
		{"no scenario", "none.txt", cli.ExitUsage, "", `none.txt:1: output without a command; output lines must follow a command that ends in => and begin with two spaces, | and one space: "  | output"` + "\n", goodText},
	} {
		t.Run(tt.name, func(t *testing.T) {
			status, stdout, stderr := harness.Execute(t, append([]string{"scenario", "fmt"}, strings.Fields(tt.arguments)...)...)
			if status != tt.status || stdout != tt.stdout || stderr != tt.stderr {
				t.Errorf("status %d, output %q, errors %q; want %d, %q, %q", status, stdout, stderr, tt.status, tt.stdout, tt.stderr)
			}
			if content, err := os.ReadFile("spaced.txt"); err != nil || string(content) != tt.file {
				t.Errorf("the file is %q, %v, want %q", content, err, tt.file)
			}
		})
	}
}

// A scenario ends with the process.
func TestScenarioRunStops(t *testing.T) {
	writeTexts(t, map[string]string{"good.txt": goodText})
	stopped, stop := context.WithCancel(context.Background())
	stop()
	p := &cli.Process{Stop: stopped, Stdout: &strings.Builder{}, Stderr: &strings.Builder{}}
	if status := command.Run(p, []string{"scenario", "run", "--tcp", "good.txt"}); status != cli.ExitFailed {
		t.Errorf("status %d", status)
	}
}
