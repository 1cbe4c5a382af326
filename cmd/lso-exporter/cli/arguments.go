package cli

import (
	"cmp"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/input/configtext"
)

// Normalize rewrites the forms that kingpin does not accept: "help COMMAND", a
// flag with other separators, such as --a.b_c for --a.b-c, and a switch with a
// value, such as --name=false or --name true.
func Normalize(app *kingpin.ApplicationModel, arguments []string) (normalized []string) {
	if len(arguments) > 0 && arguments[0] == helpCommand {
		return append(slices.Clone(arguments[1:]), "--help")
	}
	command, _ := commandOf(app, arguments)
	for i := 0; i < len(arguments); i++ {
		typed, value, attached := strings.Cut(arguments[i], "=")
		flag := respelled(typed, acceptedNames(command.Flags))
		normalized = append(normalized, flag+arguments[i][len(typed):])
		if !attached && i+1 < len(arguments) && len(command.Args) == 0 {
			value = arguments[i+1]
		}
		on, err := config.ParseBool(value)
		if err != nil || !slices.ContainsFunc(command.Flags, func(f *kingpin.FlagModel) bool { return f.IsBoolFlag() && "--"+f.Name == flag }) {
			continue
		}
		if !on {
			flag = "--no-" + flag[2:]
		}
		normalized[len(normalized)-1] = flag
		if !attached {
			i++
		}
	}
	return normalized
}

var withDashes = strings.NewReplacer("_", "-", ".", "-")

// respelled returns the flag that differs from typed only in its separators, or
// else typed.
func respelled(typed string, names []string) string {
	for _, name := range names {
		if strings.HasPrefix(typed, "--") && withDashes.Replace(typed[2:]) == withDashes.Replace(name) {
			return "--" + name
		}
	}
	return typed
}

// acceptedNames returns the names of flags, including the negations of switches.
func acceptedNames(flags []*kingpin.FlagModel) (names []string) {
	for _, f := range flags {
		names = append(names, f.Name)
		if f.IsBoolFlag() {
			names = append(names, "no-"+f.Name)
		}
	}
	return names
}

const (
	wholeNames = ", which matches whole names: orders becomes .*orders.*"
	notNeeded  = "remove it, because this exporter does not need it"
)

// foreignFlags maps the flags of kafka_exporter, kcat and Kafka's tools to the fix.
// Flags that only lack the prefix "kafka." are not listed.
var foreignFlags = map[string]string{
	"kafka.server":                 "use --kafka.brokers",
	"b":                            "use --bootstrap-server",
	"F":                            "use --command-config",
	"X":                            configtext.UseCommandConfig,
	"consumer.config":              "use --command-config",
	"producer.config":              "use --command-config",
	"config":                       "use --config.file for YAML, or --command-config for client properties",
	"port":                         "use --web.listen-address=:PORT",
	"topic.filter":                 "use --topics.include" + wholeNames,
	"topic.exclude":                "use --topics.exclude" + wholeNames,
	"group.filter":                 "use --groups.include" + wholeNames,
	"group.exclude":                "use --groups.exclude" + wholeNames,
	"sasl.enabled":                 "use --kafka.sasl.mechanism",
	"sasl.oauthbearer-token-url":   "use --kafka.sasl.oauth.token-url",
	"sasl.oauthbearer-scopes":      "use --kafka.sasl.oauth.scopes",
	"sasl.oauthbearer-token-file":  "use --kafka.sasl.oauth.token-file",
	"sasl.service-name":            "use --kafka.sasl.kerberos.service-name",
	"sasl.realm":                   "use --kafka.sasl.kerberos.principal=NAME@REALM",
	"sasl.kerberos-config-path":    "use --kafka.sasl.kerberos.config-file",
	"sasl.kerberos-auth-type":      "use --kafka.sasl.kerberos.keytab-file",
	"sasl.keytab-path":             "use --kafka.sasl.kerberos.keytab-file",
	"sasl.aws-region":              "use --kafka.sasl.aws.region",
	"tls.insecure-skip-tls-verify": "use --kafka.tls.insecure-skip-verify",
	"kafka.labels":                 "use --cluster=NAME",
	"verbosity":                    "use --log.level",
	"refresh.metadata":             "use --sweep.interval",
	"sasl.handshake":               "remove it, because the SASL handshake is always sent",
	"sasl.disable-PA-FX-FAST":      notNeeded,
	"offset.show-all":              notNeeded,
	"kafka.version":                notNeeded,
	"topic.workers":                notNeeded,
	"concurrent.enable":            notNeeded,
}

// replacement returns the fix for another tool's flag, if the command, whose
// flags are given by name, has the exporter's settings.
func replacement(name string, flags []string) string {
	name = strings.TrimPrefix(name, "no-")
	switch {
	case !slices.Contains(flags, "config.file"):
		return ""
	case slices.Contains(flags, "kafka."+name):
		return "use --kafka." + name
	case strings.HasPrefix(name, "server.tls."):
		return "use --web.config.file"
	}
	return cmp.Or(foreignFlags[name], configtext.Replacement(name, "--kafka.brokers"))
}
