package simcmd

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/input"
	"github.com/lso-exporter/lso-exporter/monitor"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/property"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario"
	"github.com/lso-exporter/lso-exporter/simbroker/scenario/simulated"
)

// Scenario adds the commands for scenario files (docs/simulator/scenarios.md).
func Scenario(root *kingpin.Application, p *cli.Process) {
	parent := root.Command("scenario", "Run or format scenario files (docs/simulator/scenarios.md).")

	run := parent.Command("run", "Run scenarios on the simulator or a real cluster. Exits with 1 if an output differs from the expected one.")
	flags := addScenarioFlags(run)
	run.Action(func(*kingpin.ParseContext) error {
		if err := flags.check(); err != nil {
			return cli.Usage(err)
		}
		texts, err := readScenarios(flags.files)
		if err != nil {
			return err
		}
		if err := flags.checkFiles(texts); err != nil {
			return cli.Usage(err)
		}
		warnUnknownProperties(p, texts, flags)
		return runScenarios(p, texts, flags)
	})

	format := parent.Command("fmt", "Format scenario files.")
	check := format.Flag("check", "Only list unformatted files, and exit with 1 if there are any.").Bool()
	files := format.Arg("file", "Scenarios.").Required().Strings()
	format.Action(func(*kingpin.ParseContext) error {
		return formatScenarios(p, *files, *check)
	})
}

// scenarioFlags are the flags of "scenario run".
type scenarioFlags struct {
	cluster    *clusterFlags
	features   map[string]int16 // --feature
	files      []string
	overTCP    bool
	connection *config.Flags // of a running cluster
	control    string
	update     bool
	existing   map[string]string // --property and --server.properties
}

// settleFor is how long an output must be stable before --update records it for an
// await without an expected output.
const settleFor = time.Second

func addScenarioFlags(command *kingpin.CmdClause) *scenarioFlags {
	f := &scenarioFlags{cluster: &clusterFlags{brokers: 1, listen: "127.0.0.1:0"}}
	command.Arg("file", "Scenarios.").Required().StringsVar(&f.files)
	cli.NumberFlag(command, "brokers", "Minimum number of simulated brokers, 1 to 26. Default: as the scenario requires.", &f.cluster.brokers, 1, maxBrokers)
	addPropertyFlags(command, f.cluster)
	addVersionFlags(command, f.cluster)
	command.Flag("tcp", "Run the simulator over TCP in real time, instead of in process with a simulated clock.").BoolVar(&f.overTCP)
	f.connection = config.AddFlagsOf(command, map[string]string{
		"kafka.brokers":        "Bootstrap servers of a running cluster to use instead of the simulator. It must have the given broker properties. Alias: --bootstrap-server.",
		"kafka.command_config": "Client properties file for that cluster.",
		"kafka.address_map":    "Addresses to dial instead of those that the cluster advertises, as ADVERTISED=LOCAL.",
		"kafka.socks5_proxy":   "SOCKS5 proxy for that cluster, as host:port.",
	})
	command.Flag("control.url", "Control API of a running \"lso-exporter sim\", for scenarios with faults.").PlaceHolder("URL").StringVar(&f.control)
	command.Flag("update", "Replace the expected outputs in the files with the actual ones.").BoolVar(&f.update)
	return f
}

// check rejects conflicting flags and reads the properties.
func (f *scenarioFlags) check() (err error) {
	switch {
	case f.overTCP && f.connection.Given():
		return errors.New("command line: --tcp is for a simulated cluster; remove it or --kafka.brokers")
	case f.control != "" && !f.connection.Given():
		return config.OnCommandLine("--control.url", f.control, "needs a running cluster; set --kafka.brokers")
	case f.connection.Given() && len(f.cluster.features) > 0:
		return config.OnCommandLine("--feature", strings.Join(f.cluster.features, " "), "is for a simulated cluster; remove it or --kafka.brokers")
	case f.connection.Given() && f.cluster.vendor != "":
		return config.OnCommandLine("--vendor", f.cluster.vendor, "is for a simulated cluster; remove it or --kafka.brokers")
	}
	if f.existing, err = f.cluster.ownProperties(); err != nil {
		return err
	}
	f.features, err = f.cluster.ownFeatures()
	return err
}

// checkFiles validates scenarios for the simulator. For a running cluster it checks
// only their faults and leaves the rest to that cluster.
func (f *scenarioFlags) checkFiles(texts []scenarioFile) error {
	for _, t := range texts {
		var err error
		if !f.connection.Given() {
			_, err = simulated.Config(t.Scenario)
		} else {
			err = simulated.CheckFaults(t.Scenario)
		}
		if err != nil {
			return inFile(t.file, err)
		}
	}
	return nil
}

// warnUnknownProperties warns about properties that Kafka does not know. They are not
// errors, because a broker starts with them.
func warnUnknownProperties(p *cli.Process, texts []scenarioFile, f *scenarioFlags) {
	tell := func(at, name string) {
		if !property.Known(name) {
			fmt.Fprintf(p.Stderr, "%s: property %s is not a Kafka broker property and has no effect\n", at, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(f.existing)) {
		at := f.cluster.file
		if slices.ContainsFunc(f.cluster.properties, func(text string) bool {
			setting, _ := property.ParseAssignment(text) // already validated by check
			return setting.Name == name
		}) {
			at = "command line"
		}
		tell(at, name)
	}
	for _, t := range texts {
		for _, own := range t.Properties {
			tell(fmt.Sprintf("%s:%d", t.file, t.LineOf("property", own.Name)), own.Name)
		}
	}
}

// scenarioFile is a scenario with its file name.
type scenarioFile struct {
	file string
	*scenario.Scenario
}

func readScenarios(files []string) (texts []scenarioFile, err error) {
	for _, file := range files {
		content, err := readText(file)
		if err != nil {
			return nil, err
		}
		s, err := parseScenario(file, content)
		if err != nil {
			return nil, err
		}
		texts = append(texts, scenarioFile{file, s})
	}
	return texts, nil
}

func parseScenario(file, content string) (*scenario.Scenario, error) {
	if !statement.MatchString(content) {
		return nil, cli.Usage(fmt.Errorf("%s: is an empty scenario; add at least one command (docs/simulator/scenarios.md)", file))
	}
	s, err := scenario.Parse(strings.TrimSuffix(filepath.Base(file), filepath.Ext(file)), content)
	if err != nil {
		return nil, cli.Usage(inFile(file, err))
	}
	s.File = file
	return s, nil
}

// statement matches a line that is neither blank nor a comment.
var statement = regexp.MustCompile(`(?m)^\s*[^#\s]`)

func readText(file string) (string, error) {
	content, err := input.Read(file)
	if err != nil {
		return "", cli.Usage(fmt.Errorf("%s: %s", file, config.Unreadable(err)))
	}
	return input.Text(content), nil
}

// inFile adds the file's full path to a scenario error.
func inFile(file string, err error) error {
	var mistake *scenario.SyntaxError
	if !errors.As(err, &mistake) {
		return fmt.Errorf("%s: %w", file, err)
	}
	mistake.Name = file
	return err
}

// runScenarios runs each scenario and prints a summary. It reports differences and
// errors as they occur.
func runScenarios(p *cli.Process, texts []scenarioFile, f *scenarioFlags) error {
	stage, release, err := f.running(p)
	if err != nil {
		return cli.Failed(err)
	}
	defer release()
	good := 0
	for _, t := range texts {
		fmt.Fprintf(p.Stdout, "# %s: %s\n", t.file, t.Title)
		if err := runScenario(p, t, stage, f); err != nil {
			fmt.Fprintln(p.Stderr, err)
			continue
		}
		good++
	}
	fmt.Fprintf(p.Stdout, "# %d of %d scenarios passed\n", good, len(texts))
	if good < len(texts) {
		return cli.ExitStatus(cli.ExitFailed)
	}
	return nil
}

// running returns the cluster that the flags name, or nil.
func (f *scenarioFlags) running(p *cli.Process) (stage scenario.Cluster, release func(), err error) {
	if !f.connection.Given() {
		return nil, func() {}, nil
	}
	var faults scenario.Faults
	if f.control != "" {
		faults = scenario.Control{URL: f.control}
	}
	// Scenarios write to the cluster, so the exporter's own variables do not apply.
	environment := slices.DeleteFunc(slices.Clone(p.Environment), func(entry string) bool { return strings.HasPrefix(entry, "LSO_EXPORTER_") })
	loaded, err := config.LoadContext(p.Stop, config.Sources{Environment: environment, Flags: f.connection})
	if err != nil {
		return nil, nil, err
	}
	c, err := loaded.Validated()
	if err != nil {
		return nil, nil, err
	}
	connector, err := monitor.NewConnector(c, nil)
	if err != nil {
		return nil, nil, err
	}
	connect, mechanism := connector.Transport()
	network, err := scenario.Dialer{Connect: connect, SASL: mechanism}.Dial(p.Stop, c.Kafka.Brokers, faults)
	if err != nil {
		connector.Close()
		return nil, nil, err
	}
	return network, func() { network.Close(); connector.Close() }, nil
}

// runScenario runs one scenario. Without a stage it starts a simulated cluster.
func runScenario(p *cli.Process, t scenarioFile, stage scenario.Cluster, f *scenarioFlags) (err error) {
	opts := scenario.Options{Given: f.existing, Features: f.features}
	if f.update {
		opts.Settle = settleFor
	}
	if stage == nil {
		cluster, err := f.simulated(t.Scenario)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, cluster.Close()) }()
		stage = simulated.New(cluster)
		if f.overTCP {
			var release func()
			if stage, release, err = overTCP(p.Stop, cluster); err != nil {
				return err
			}
			defer release()
		}
		opts.Given = propertiesOf(t.Scenario)
	} else {
		opts.Namespace = fmt.Sprintf("run-%x-", time.Now().UnixNano())
	}
	result, err := playOn(p.Stop, p, t.Scenario, stage, opts)
	if result != nil && f.update {
		return os.WriteFile(t.file, []byte(t.Update(result)), filePermissions(t.file))
	}
	return err
}

// simulated starts a cluster with a scenario's settings. Flags override them.
func (f *scenarioFlags) simulated(s *scenario.Scenario) (*simbroker.Cluster, error) {
	settings, err := simulated.Config(s)
	if err != nil {
		return nil, err
	}
	settings.Brokers, settings.Seed = max(f.cluster.brokers, s.Brokers), 1
	settings.Vendor = cmp.Or(f.cluster.vendor, s.Vendor)
	maps.Copy(settings.Properties, f.existing)
	maps.Copy(settings.Features, f.features)
	if f.overTCP {
		settings.ListenAddress = f.cluster.listen
	} else {
		settings.Clock = simbroker.Simulated(simulatedStart)
	}
	return simbroker.Start(settings)
}

// simulatedStart is when simulated time begins.
var simulatedStart = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// formatScenarios rewrites files in canonical form and lists those that changed. With
// check it only lists them.
func formatScenarios(p *cli.Process, files []string, check bool) error {
	different := false
	for _, file := range files {
		before, err := readText(file)
		if err != nil {
			return err
		}
		after, err := scenario.Format(file, before)
		switch {
		case err != nil:
			return cli.Usage(err)
		case after == before:
			continue
		}
		different = true
		fmt.Fprintln(p.Stdout, file)
		if check {
			continue
		}
		if err := os.WriteFile(file, []byte(after), filePermissions(file)); err != nil {
			return cli.Failed(err)
		}
	}
	if check && different {
		return cli.ExitStatus(cli.ExitFailed)
	}
	return nil
}

// filePermissions returns a file's permission bits.
func filePermissions(file string) fs.FileMode {
	info, err := os.Stat(file)
	if err != nil {
		return 0o644
	}
	return info.Mode().Perm()
}
