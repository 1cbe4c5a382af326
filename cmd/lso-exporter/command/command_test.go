package command_test

import (
	"bytes"
	"context"
	"net"
	"os"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/command"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

func TestExitStatus(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("bad.yml", []byte("sweep:\n  intervall: 10s\nlog:\n  level: loud\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile("good.yml", []byte("kafka:\n  brokers: [kafka-1:9092]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	address := taken.Addr().String()
	bad := `bad.yml:2: sweep.intervall is an unknown key; did you mean sweep.interval?
bad.yml:4: invalid log.level "loud": must be one of trace, debug, info, warn, error
`
	tests := []struct {
		arguments string
		status    int
		stderr    string
	}{
		{"config check --config.file=good.yml", cli.ExitOK, ""},
		{"config check --config.file=bad.yml", cli.ExitUsage, bad},
		{"config print --config.file=bad.yml", cli.ExitUsage, bad},
		{"serve --config.file=bad.yml", cli.ExitUsage, bad},
		{"--config.file=bad.yml", cli.ExitUsage, bad},
		{"--config.file=missing.yml", cli.ExitUsage, "missing.yml: cannot be read (no such file or directory); check the path\n"},
		{"config check", cli.ExitUsage, `configuration: kafka.brokers is required; pass --bootstrap-server HOST:PORT, or set it in the file or in LSO_EXPORTER_KAFKA_BROKERS` + "\n"},
		{"config print", cli.ExitOK, ""},
		{"config schema", cli.ExitOK, ""},
		{"version", cli.ExitOK, ""},
		{"--version", cli.ExitOK, ""},
		{"--help", cli.ExitOK, ""},
		{"serve --help", cli.ExitOK, ""},
		{"help", cli.ExitOK, ""},
		{"help config print", cli.ExitOK, ""},
		{"--sweep.intervall=3s", cli.ExitUsage, `command line: --sweep.intervall is an unknown flag; did you mean --sweep.interval?` + "\n"},
		{"--kafka.brokers=127.0.0.1:1 --web.listen-address=" + address, cli.ExitFailed,
			"lso-exporter: listen on " + address + ": listen tcp " + address + ": bind: address already in use\n"},
	}
	for _, test := range tests {
		t.Run(test.arguments, func(t *testing.T) {
			status, stdout, stderr := harness.Execute(t, strings.Fields(test.arguments)...)
			if status != test.status || stderr != test.stderr {
				t.Errorf("status %d, %q; want %d, %q", status, stderr, test.status, test.stderr)
			}
			if (status == cli.ExitOK) != (stdout != "") {
				t.Errorf("status %d and %q on standard output", status, stdout)
			}
		})
	}
}

// An invalid command line is reported in one line, like every error.
func TestCommandLineErrors(t *testing.T) {
	t.Chdir(t.TempDir())
	for arguments, want := range map[string]string{
		"":                                  `" " is an empty argument; remove it, or set the shell variable in it; see lso-exporter serve --help`,
		"servee":                            `"servee" is not a command; did you mean serve?`,
		"help me":                           `"me" is not a command; use one of serve, diagnose, wait, inspect, repair, restore, demo, sim, `,
		"frobnicate":                        `"frobnicate" is not a command; use one of serve, diagnose, wait, inspect, repair, restore, demo, sim, `,
		"config":                            `"config" requires a subcommand: one of check, schema, print`,
		"config chekc":                      `"chekc" is not a command; did you mean check?`,
		"serve now":                         `"now" is an unexpected argument; remove it, or pass it as --FLAG=VALUE; see lso-exporter serve --help`,
		"--log.level=debug config check":    `"config" comes after a flag or another command; put the command first`,
		"--kafka.broker=a:1":                `--kafka.broker is an unknown flag; did you mean --kafka.brokers?`,
		"-kafka.brokers=a:1":                `-kafka.brokers is an unknown flag; did you mean --kafka.brokers?`,
		"--colour=red":                      `--colour is an unknown flag; remove it; see lso-exporter serve --help`,
		"--kafka.sasl.passwrd=hunter2":      `--kafka.sasl.passwrd is an unknown flag; did you mean --kafka.sasl.password?`,
		"--no-collector.group":              `--no-collector.group is an unknown flag; did you mean --no-collector.groups?`,
		"--collector.groups=maybe":          `invalid --collector.groups "maybe": must be true or false`,
		"--sweep.interval":                  `--sweep.interval requires a value; use --sweep.interval=VALUE`,
		"--sweep.interval --log.level=x":    `--sweep.interval requires a value; use --sweep.interval=VALUE`,
		"--cluster=a --cluster=b":           `--cluster is given twice; remove one of the two`,
		"sim --brokers=x":                   `invalid --brokers "x": must be an integer from 1 to 26`,
		"sim --brokers=27":                  `invalid --brokers "27": must be an integer from 1 to 26`,
		"sim --kafka.listen-address=x":      `invalid --kafka.listen-address "x": must include a port, such as :10308 or 127.0.0.1:10308`,
		"sim --kafka.listen-address=:65534": `invalid --kafka.listen-address ":65534": leaves too few ports for 3 brokers; use a lower port`,
		"sim --control.listen-address=x":    `invalid --control.listen-address "x": must include a port, such as :10308 or 127.0.0.1:10308`,
		"sim --control.listen-address=:1":   `invalid --control.listen-address ":1": must be a loopback address (127.0.0.1, [::1] or localhost), because the control API has no authentication`,
		"sim --vendor=kafka-39":             `invalid --vendor "kafka-39": must be one of ` + strings.Join(simbroker.Vendors(), ", ") + `; did you mean kafka-3.9?`,
		"demo --for=x":                      `invalid --for "x": must be a duration with a unit (ms, s, m, h, d or w), such as 10s or 1m30s`,
		"demo --for=-1s":                    `invalid --for "-1s": must be at least 0s`,
		"demo --sweep.interval=1ms":         `invalid --sweep.interval "1ms": must be at least 100ms`,
		"demo --web.listen-address=10308":   `invalid --web.listen-address "10308": entry "10308" must be host:port, such as :10308 or 127.0.0.1:10308`,
		"@missing":                          `"@missing" names a file of arguments that cannot be read (open missing: no such file or directory); check the path, or remove the @`,
		"sim --scenario=missing":            `invalid --scenario "missing": cannot be read (no such file or directory); check the path`,
		"sim --server.properties=missing":   `invalid --server.properties "missing": cannot be read (no such file or directory); check the path`,
		"sim --property=x":                  `--property must be NAME=VALUE`,
		"diagnose --output=xml":             `invalid --output "xml": must be one of text, json`,
		"diagnose --wait=soon":              `invalid --wait "soon": must be a duration with a unit (ms, s, m, h, d or w), such as 10s or 1m30s`,
	} {
		words := strings.Fields(arguments)
		if arguments == "" {
			words = []string{""}
		}
		status, stdout, stderr := harness.Execute(t, words...)
		if status != cli.ExitUsage || stdout != "" || !strings.HasPrefix(stderr, "command line: "+want) || strings.Count(stderr, "\n") != 1 {
			t.Errorf("%s: status %d, %q, %q; want command line: %s", arguments, status, stdout, stderr, want)
		}
	}
}

// serve reads the process environment, and flags take precedence.
func TestEnvironment(t *testing.T) {
	var out, errs bytes.Buffer
	p := &cli.Process{
		Stop: context.Background(), Stdout: &out, Stderr: &errs,
		Environment: []string{"LSO_EXPORTER_KAFKA_BROKERS=kafka-1:9092", "LSO_EXPORTER_CLUSTER=blue"},
	}
	if status := command.Run(p, []string{"config", "print", "--cluster=green"}); status != cli.ExitOK {
		t.Fatalf("status %d: %s", status, &errs)
	}
	for _, want := range []string{`brokers: ["kafka-1:9092"]`, `cluster: "green"`, "LSO_EXPORTER_KAFKA_BROKERS; source: environment\n", "LSO_EXPORTER_CLUSTER; source: command line\n"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("no %s in\n%s", want, &out)
		}
	}
}

func TestRefusalsQuoteNoSecret(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, content := range map[string]string{"e.properties": "ssl.key.password=SEKRET", "e.yml": "password SEKRET", "cr.txt": "# title\rSEKRET\r"} {
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for arguments, want := range map[string]string{ // separated by |
		"config|check|--command-property=sasl.password=SEKRET":         "--command-property is an unknown flag",
		"config|check|--user=alice:SEKRET":                             "--user is an unknown flag",
		"config|check|-pSEKRET":                                        "-p is an unknown flag",
		"config|check|--kafka.sasl.password SEKRET":                    "use --kafka.sasl.password=VALUE",
		"config|check|--collector.audit|no|sasl.password=SEKRET":       "argument 5 is an unexpected argument",
		"config|check|a\nSEKRET":                                       "argument 3 is an unexpected argument",
		"config|a=\"SEKRET\"":                                          "argument 2 is not a command",
		"config|check|--bootstrap-server|Endpoint=sb://x/;Key=SEKRET=": "not a connection string",
		"sim|--kafka.listen-address=u:SEKRET@h:1":                      "without credentials",
		"sim|--kafka.listen-address=u:SEKRET":                          "must have a port",
		"config|check|--bootstrap-server=alice:SEKRET":                 "must have a port",
		"scenario|run|e.properties":                                    "e.properties:1: unknown command; check that",
		"sim|--scenario=e.yml":                                         "e.yml:1: unknown command password;",
		"scenario|run|cr.txt":                                          "cr.txt:2: unknown command;",
	} {
		status, _, stderr := harness.Execute(t, strings.Split(arguments, "|")...)
		if status != cli.ExitUsage || !strings.Contains(stderr, want) || strings.Contains(stderr, "SEKRET") || strings.Count(stderr, "\n") != 1 {
			t.Errorf("%s: status %d, %q; want %q", arguments, status, stderr, want)
		}
	}
}
