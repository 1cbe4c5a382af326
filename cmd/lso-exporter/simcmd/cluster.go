package simcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/input"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/property"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario/simulated"
)

// clusterFlags are the flags of the commands that run a simulated cluster.
type clusterFlags struct {
	brokers    int
	listen     string
	scenario   string
	file       string
	properties []string
	features   []string
	vendor     string
}

// maxBrokers is the number of letters with which scenarios name brokers.
const maxBrokers = 26

func addClusterFlags(command *kingpin.CmdClause) *clusterFlags {
	f := &clusterFlags{brokers: 3, listen: "127.0.0.1:0"}
	cli.NumberFlag(command, "brokers", "Number of brokers, 1 to 26. Default: 3.", &f.brokers, 1, maxBrokers)
	cli.AddressFlag(command, "kafka.listen-address", "Address of the first broker; the others listen on the ports after it. Port 0 lets the system choose. Default: "+f.listen+".", &f.listen)
	command.Flag("scenario", "Scenario file to run (docs/simulator/scenarios.md).").PlaceHolder("FILE").StringVar(&f.scenario)
	addPropertyFlags(command, f)
	return f
}

func addPropertyFlags(command *kingpin.CmdClause, f *clusterFlags) {
	command.Flag("server.properties", "Broker properties in Kafka's own file format.").PlaceHolder("FILE").StringVar(&f.file)
	command.Flag("property", "Broker property that overrides the file. May be repeated.").PlaceHolder("NAME=VALUE").StringsVar(&f.properties)
}

// addVersionFlags adds the flags for API versions and features. The demo omits them,
// because its workload needs the defaults.
func addVersionFlags(command *kingpin.CmdClause, f *clusterFlags) {
	command.Flag("feature", "Finalized feature level, such as transaction.version=1. Level 0 disables the feature. May be repeated.").PlaceHolder("NAME=LEVEL").StringsVar(&f.features)
	cli.ChoiceFlag(command, "vendor", "Product whose API versions the brokers offer: "+strings.Join(simbroker.Vendors(), ", ")+". Default: those of Kafka 4.3.", &f.vendor, simbroker.Vendors()...)
}

// ownFeatures parses the --feature flags.
func (f *clusterFlags) ownFeatures() (map[string]int16, error) {
	levels := map[string]int16{}
	for _, text := range f.features {
		feature, err := scenario.ParseFeature(text)
		if err == nil {
			levels[feature.Name] = feature.Level
			err = (simbroker.Config{Features: map[string]int16{feature.Name: feature.Level}}).Check()
		}
		if err != nil {
			return nil, config.OnCommandLine("--feature", text, err.Error())
		}
	}
	return levels, nil
}

// clusterSettings are the parsed cluster flags.
type clusterSettings struct {
	cluster  simbroker.Config
	scenario *scenario.Scenario // nil if none was given
}

// settings reads and validates the flags. Properties override the defaults in this
// order: scenario, file, flags.
func (f *clusterFlags) settings(defaults map[string]string) (clusterSettings, error) {
	s := clusterSettings{}
	properties := maps.Clone(defaults)
	if properties == nil {
		properties = map[string]string{}
	}
	cluster := simbroker.Config{Features: map[string]int16{}}
	if f.scenario != "" {
		text, err := input.Read(f.scenario)
		if err != nil {
			return s, cli.Usage(config.OnCommandLine("--scenario", f.scenario, config.Unreadable(err)))
		}
		if s.scenario, err = parseScenario(f.scenario, input.Text(text)); err != nil {
			return s, err
		}
		if cluster, err = simulated.Config(s.scenario); err != nil {
			return s, cli.Usage(inFile(f.scenario, err))
		}
		f.brokers = max(f.brokers, s.scenario.Brokers)
		maps.Copy(properties, cluster.Properties)
	}
	if _, port, _ := net.SplitHostPort(f.listen); port != "0" {
		if n, _ := strconv.Atoi(port); n+f.brokers-1 > 65535 {
			return s, cli.Usage(config.OnCommandLine("--kafka.listen-address", f.listen,
				fmt.Sprintf("leaves too few ports for %d brokers; use a lower port", f.brokers)))
		}
	}
	own, err := f.ownProperties()
	if err != nil {
		return s, cli.Usage(err)
	}
	maps.Copy(properties, own)
	features, err := f.ownFeatures()
	if err != nil {
		return s, cli.Usage(err)
	}
	maps.Copy(cluster.Features, features)
	cluster.Brokers, cluster.Properties, cluster.ListenAddress = f.brokers, properties, f.listen
	cluster.Vendor = cmp.Or(f.vendor, cluster.Vendor)
	s.cluster = cluster
	return s, nil
}

// ownProperties returns the properties of the file and the flags.
func (f *clusterFlags) ownProperties() (property.Values, error) {
	var settings []property.Setting
	if f.file != "" {
		content, err := input.Read(f.file)
		if err != nil {
			return nil, config.OnCommandLine("--server.properties", f.file, config.Unreadable(err))
		}
		if settings, err = property.Parse(f.file, strings.NewReader(input.Text(content))); err != nil {
			return nil, err
		}
	}
	for _, text := range f.properties {
		setting, err := property.ParseAssignment(text)
		if err != nil {
			return nil, config.OnCommandLine("--property", "", "must be NAME=VALUE") // the text may be a secret
		}
		settings = append(settings, setting)
	}
	values, err := property.Collect(settings...)
	var wrong *property.SettingError
	if errors.As(err, &wrong) && wrong.Setting.File == "" && slices.Contains(settings, wrong.Setting) {
		err = fmt.Errorf("command line: --property %w", err)
	}
	return values, err
}

// play runs a scenario on a running cluster and prints each step with its actual
// output. It returns an error at the end if any output was unexpected.
func play(ctx context.Context, p *cli.Process, s *scenario.Scenario, cluster *simbroker.Cluster, features map[string]int16) error {
	stage, release, err := overTCP(ctx, cluster)
	if err != nil {
		return err
	}
	defer release()
	_, err = playOn(ctx, p, s, stage, scenario.Options{Given: propertiesOf(s), Features: features})
	return err
}

// propertiesOf returns a scenario's broker properties. Flags may override them.
func propertiesOf(s *scenario.Scenario) map[string]string {
	properties := map[string]string{}
	for _, p := range s.Properties {
		properties[p.Name] = p.Value
	}
	return properties
}

// overTCP returns a TCP scenario target for a simulated cluster. Users authenticate at
// its second listener, if it has one.
func overTCP(ctx context.Context, cluster *simbroker.Cluster) (stage scenario.Cluster, release func(), err error) {
	if listeners := cluster.Listeners(); len(listeners) > 1 {
		secured, err := simulated.DialSecured(ctx, cluster, listeners[1])
		if err != nil {
			return nil, nil, err
		}
		return secured, secured.Close, nil
	}
	network, err := simulated.Dial(ctx, cluster)
	if err != nil {
		return nil, nil, err
	}
	return network, network.Close, nil
}

// playOn is play for any scenario target.
func playOn(ctx context.Context, p *cli.Process, s *scenario.Scenario, stage scenario.Cluster, opts scenario.Options) (*scenario.Result, error) {
	opts.Observe = func(r scenario.StepResult) { fmt.Fprintln(p.Stdout, r) }
	result, err := s.Run(ctx, stage, opts)
	if err != nil {
		return nil, err
	}
	return result, result.Err()
}
