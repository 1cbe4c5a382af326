package cli

import (
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/config"
)

// Normalize rewrites the forms that kingpin does not accept: "help COMMAND", and
// a switch with a value, such as --name=false or --name true.
func Normalize(app *kingpin.ApplicationModel, arguments []string) (normalized []string) {
	if len(arguments) > 0 && arguments[0] == helpCommand {
		return append(slices.Clone(arguments[1:]), "--help")
	}
	command, _ := commandOf(app, arguments)
	for i := 0; i < len(arguments); i++ {
		normalized = append(normalized, arguments[i])
		flag, value, attached := strings.Cut(arguments[i], "=")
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

const (
	wholeNames = ", which matches whole names: orders becomes .*orders.*"
	notNeeded  = "remove it, because this exporter does not need it"
)

// foreignFlags maps the flags of kafka_exporter and of Kafka's tools to the fix.
// Flags that only lack the prefix "kafka." are not listed.
var foreignFlags = map[string]string{
	"kafka.server":                 "use --kafka.brokers",
	"broker-list":                  "use --kafka.brokers",
	"bootstrap.servers":            "use --kafka.brokers",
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
	switch name = strings.TrimPrefix(name, "no-"); {
	case !slices.Contains(flags, "config.file"):
		return ""
	case slices.Contains(flags, "kafka."+name):
		return "use --kafka." + name
	case strings.HasPrefix(name, "server.tls."):
		return "use --web.config.file"
	}
	return foreignFlags[name]
}
