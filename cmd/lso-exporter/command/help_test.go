package command_test

import (
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/command"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

func TestHelp(t *testing.T) {
	for name, guide := range command.Guides {
		_, short, _ := harness.Execute(t, append(strings.Fields(name), "--help")...)
		_, long, _ := harness.Execute(t, append(strings.Fields(name), "--help-long")...)
		if lines := strings.Count(short, "\n"); lines > 70 || !strings.Contains(short, "Examples:\n  lso-exporter "+name) {
			t.Errorf("%q: %d lines:\n%s", name, lines, short)
		}
		if short != long && !strings.HasSuffix(short, name+" --help-long.\n") {
			t.Errorf("%q: --help omits flags, but does not end with a pointer to --help-long", name)
		}
		for _, flag := range guide.Settings {
			if !strings.Contains(short, "--"+flag+"=") || !strings.Contains(long, "--kafka.tls.ca-file=FILE\n") {
				t.Errorf("%q: --help lacks --%s, or --help-long is incomplete", name, flag)
			}
		}
		for _, example := range guide.Examples {
			if _, err := command.NewApplication(&cli.Process{}).ParseContext(strings.Fields(example)); err != nil {
				t.Errorf("%s: %v", example, err)
			}
		}
	}
}

func TestServeHelpDescribesTheSizeOfAScrape(t *testing.T) {
	_, help, _ := harness.Execute(t, "serve", "--help")
	for _, want := range []string{"--granularity=TEXT\n", "--sample-limit=NUMBER\n"} {
		if !strings.Contains(help, want) {
			t.Errorf("no %q in\n%s", want, help)
		}
	}
}

func TestSwitchesTakeValues(t *testing.T) {
	for arguments, want := range map[string]string{
		"--kafka.tls.enabled=true":             "    enabled: true\n",
		"--kafka.tls.enabled YES --cluster no": "    enabled: true\n",
		"--collector.audit=false":              "  audit: false\n",
		"--collector.audit 0":                  "  audit: false\n",
		"--groups.still_after=2m":              "  still_after: 2m\n",
		"--web.telemetry_path /a_b":            `telemetry_path: "/a_b"`,
		"--kafka.tls.require_tls13=yes":        "  require_tls13: true\n",
		"--cluster=false":                      `cluster: "false"`,
	} {
		if _, stdout, stderr := harness.Execute(t, strings.Fields("config print "+arguments)...); !strings.Contains(stdout, want) {
			t.Errorf("%s: no %q; %s", arguments, want, stderr)
		}
	}
}

func TestRefusalsNameTheFix(t *testing.T) {
	for arguments, want := range map[string]string{
		"--kafka.server=a:1":       "use --kafka.brokers",
		"--topic.filter orders":    "use --topics.include, which matches whole names",
		"--sasl.jaas.config=x":     "pass it with --command-config",
		"--command-property a=b":   "pass it with --command-config",
		"-Xa=b":                    "-X is an unknown flag; put client properties in a file",
		"-F a":                     "-F is an unknown flag; use --command-config",
		"-b a:1":                   "-b is an unknown flag; use --bootstrap-server",
		"--broker-list a:1":        "use --kafka.brokers",
		"--tls.enabled":            "use --kafka.tls.enabled",
		"--sasl.password=hunter2":  `--sasl.password is an unknown flag; use --kafka.sasl.password`,
		"--server.tls.cert-file=a": "use --web.config.file",
		"--no-offset.show-all":     "does not need it",
		"--bootstrap-server a:1 --web.config.file=/dev/zero": "limit of 1 MiB",
		"--command-config=/dev/zero":                         "limit of 1 MiB",
		"scenario run /dev/zero":                             "limit of 1 MiB",
		"scenario fmt /dev/zero":                             "limit of 1 MiB",
		"sim --scenario=/dev/zero":                           "limit of 1 MiB",
		"sim --server.properties=/dev/zero":                  "limit of 1 MiB",
		"scenario run /dev/null":                             "is an empty scenario",
		"sim --scenario=/dev/null":                           "is an empty scenario",
	} {
		if status, _, stderr := harness.Execute(t, strings.Fields(arguments)...); status != cli.ExitUsage || !strings.Contains(stderr, want) || strings.Count(stderr, "\n") != 1 {
			t.Errorf("%s: status %d, %q; want %q", arguments, status, stderr, want)
		}
	}
}
