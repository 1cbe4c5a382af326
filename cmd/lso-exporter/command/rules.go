package command

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/alerting"
	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/quote"
)

// The output formats of rules.
const (
	formatPrometheus     = "prometheus"
	formatPrometheusRule = "prometheusrule"
)

// defaultName is the default resource name.
const defaultName = "lso-exporter"

// rulesFlags are the flags of rules other than settings.
type rulesFlags struct {
	format, name, namespace string
	labels                  map[string]string
	queries                 bool
}

// Valid Kubernetes resource and namespace names (RFC 1123).
var (
	resourceName  = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`)
	namespaceName = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`)
)

// rulesCommand adds the command that prints alert rules.
func rulesCommand(app *kingpin.Application, p *cli.Process) {
	command := app.Command("rules", "Print the Prometheus rules that forward the exporters' alerts.")
	flags := &rulesFlags{format: formatPrometheus, name: defaultName, labels: map[string]string{}}
	cli.ChoiceFlag(command, "format", "Output format: prometheus (a rule file) or prometheusrule (a Prometheus Operator resource). Default: "+formatPrometheus+".",
		&flags.format, formatPrometheus, formatPrometheusRule)
	command.Flag("name", "Name of the resource. Default: "+defaultName+".").PlaceHolder("NAME").StringVar(&flags.name)
	command.Flag("namespace", "Namespace of the resource.").PlaceHolder("NAME").StringVar(&flags.namespace)
	command.Flag("label", "Label of the resource, for Prometheus' rule selector. May be repeated.").
		PlaceHolder("NAME=VALUE").SetValue(cli.Checked{Flag: "label", Parse: flags.label, Repeatable: true})
	command.Flag("query-annotations", "Let annotations query the text of alerts. This is for versions of vmalert that keep a label with an empty value, and costs far more.").
		BoolVar(&flags.queries)
	configuration := config.AddFlags(command)
	command.Action(func(*kingpin.ParseContext) error {
		loaded, err := config.LoadContext(p.Stop, config.Sources{
			File: configuration.File, Environment: p.Environment, Flags: configuration, Offline: true,
		})
		if err != nil {
			return err
		}
		c, err := loaded.ValidatedOffline()
		if err != nil {
			return err
		}
		ignored := loaded.ExporterOnlyOrigins()
		if err := refuseFlags(ignored); err != nil {
			return err
		}
		if err := sameRules(c, loaded); err != nil {
			return err
		}
		rules, err := flags.rules(alerting.All(c.Cluster, c.Alerts))
		if err != nil {
			return err
		}
		printWarnings(p, c)
		for _, origin := range ignored {
			warnTo(p)(fmt.Sprintf("%s: %s is not in the rules; only exporters apply it, so check that every exporter and sidecar that needs it has it", origin, origin.Key))
		}
		if c.Cluster != "" {
			limit := fmt.Sprintf("cover only the cluster %s. Other clusters raise no alert, unless you load their rules too, or generate these without the setting cluster.", quote.Name(c.Cluster))
			warnTo(p)("these rules " + limit)
			rules = append([]byte("# These rules "+limit+"\n"), rules...)
		}
		_, err = p.Stdout.Write(rules)
		return cli.Failed(err)
	})
}

// refuseFlags fails if a flag has a setting that the rules ignore. Unlike a file, it cannot be meant for an exporter too.
func refuseFlags(ignored []config.Origin) error {
	var flags []string
	for _, origin := range ignored {
		if origin.IsFlag() {
			flags = append(flags, origin.Key)
		}
	}
	if len(flags) == 0 {
		return nil
	}
	return cli.Usage(fmt.Errorf("command line: the rules have no thresholds on Kafka, because exporters decide when those alerts are due; move %s to every exporter and sidecar",
		strings.Join(flags, ", ")))
}

// sameRules fails if one rule file would ignore a setting of a cluster.
func sameRules(c config.Config, loaded *config.Loaded) error {
	rulesOf := func(c config.Config) []byte { return alerting.PrometheusRules(alerting.All("", c.Alerts)) }
	shared := rulesOf(c)
	for _, member := range loaded.Clusters() {
		own, err := member.ValidatedOffline()
		if err != nil {
			return err
		}
		if !bytes.Equal(rulesOf(own), shared) {
			return cli.Usage(fmt.Errorf("cluster %q has its own settings for the rules, such as alerts.exporter_down; print the rules of each cluster with --cluster=NAME", own.Cluster))
		}
	}
	return nil
}

// label parses a NAME=VALUE resource label.
func (f *rulesFlags) label(text string) error {
	name, value, ok := strings.Cut(text, "=")
	if !ok || name == "" {
		return errors.New("must be NAME=VALUE")
	}
	f.labels[name] = value
	return nil
}

// rules renders the alerts in the selected format.
func (f *rulesFlags) rules(groups []alerting.Group) ([]byte, error) {
	if f.queries {
		groups = alerting.WithQueries(groups)
	}
	if f.format == formatPrometheus {
		if f.name != defaultName || f.namespace != "" || len(f.labels) > 0 {
			return nil, cli.Usage(errors.New("command line: --name, --namespace and --label are for a resource; add --format=" + formatPrometheusRule))
		}
		return alerting.PrometheusRules(groups), nil
	}
	if !resourceName.MatchString(f.name) {
		return nil, cli.Usage(config.OnCommandLine("--name", f.name, "must be a Kubernetes resource name: lowercase letters, digits, dots and dashes"))
	}
	if f.namespace != "" && !namespaceName.MatchString(f.namespace) {
		return nil, cli.Usage(config.OnCommandLine("--namespace", f.namespace, "must be a Kubernetes namespace: lowercase letters, digits and dashes"))
	}
	return alerting.PrometheusRule(groups, f.name, f.namespace, f.labels), nil
}
