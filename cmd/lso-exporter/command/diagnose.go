package command

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/app"
	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/monitor"
)

// diagnoseFlags are the flags of diagnose other than settings.
type diagnoseFlags struct {
	output string
	setup  bool
	groups []string
	topics []string
	ids    []string

	// exporter is the running exporter to ask instead of Kafka, or empty.
	exporter     string
	applications []string

	proof   proofFlags
	cluster intendedCluster

	wait      time.Duration
	waitGiven bool
	minSweeps int

	connection [][2]string
}

func (f *diagnoseFlags) selection() diagnose.Selection {
	return diagnose.Selection{Groups: f.groups, Topics: f.topics, TransactionalIDs: f.ids, Applications: f.applications}
}

// diagnoseCommand adds the command that examines a cluster once.
func diagnoseCommand(app *kingpin.Application, p *cli.Process) {
	command := app.Command("diagnose", "Report blocked partitions and groups, the cause and the fix. Exits with 0 if healthy, 1 on findings, 2 if unknown.")
	flags := &diagnoseFlags{output: "text"}
	cli.ChoiceFlag(command, "output", "Output format: text or json (docs/reference/formats.md). Default: text.", &flags.output, "text", "json")
	command.Flag("setup", "List which kinds of incident page with these brokers, ACLs and settings, instead of looking for incidents. Exits with 1 if a page is lost, 2 if that is unknown.").
		BoolVar(&flags.setup)
	command.Flag("group", "Report on this group. A --topic that it reads limits it to that topic. May be repeated.").PlaceHolder("NAME").StringsVar(&flags.groups)
	command.Flag("topic", "Report on this topic. May be repeated.").PlaceHolder("NAME").StringsVar(&flags.topics)
	command.Flag("transactional-id", "Report on this transactional ID. May be repeated.").PlaceHolder("ID").StringsVar(&flags.ids)
	command.Flag("exporter", "Ask this running exporter instead of Kafka. Its report rests on what it has learned, like the alerts. Default: none, except that a command in an exporter's pod asks that one, unless it has --wait or connection flags.").
		PlaceHolder("HOST:PORT").StringVar(&flags.exporter)
	flags.proof.add(command)
	flags.cluster.add(command)
	command.Flag("application", "Report on the groups and producers of this entry of applications. With --exporter, any value of the label application works. May be repeated.").PlaceHolder("NAME").StringsVar(&flags.applications)
	cli.DurationFlag(command, "wait", "How long to keep polling, every 2s, while a verdict is pending. With 0s, poll once. Default: 75s (groups.still_after + 15s).", &flags.wait, 0, 24*time.Hour).
		IsSetByUser(&flags.waitGiven)
	runbook := command.Flag("runbook", "Print this runbook instead of a report. Takes its name, such as group-stopped, or an alert's link to it.").PlaceHolder("NAME").String()
	settings := config.AddFlags(command)
	command.Action(func(parsed *kingpin.ParseContext) error {
		if *runbook != "" {
			return printRunbook(p.Stdout, *runbook)
		}
		if flags.setup {
			return checkSetup(p, parsed, settings, flags)
		}
		if flags.exporter != "" && len(flags.proof.sources) > 0 {
			return cli.Usage(errors.New("command line: --exporter prints that exporter's own report, to which --proof cannot add; remove one of them"))
		}
		if flags.exporter != "" {
			return queryExporter(p, settings, flags)
		}
		c, err := flags.ownConfig(p, settings)
		if err != nil {
			return err
		}
		if flags.asksOwnExporter(c, parsed) {
			if report, address := localReport(p, c, flags); report != nil {
				flags.proof.sources = []string{address}
				return printReport(p, flags, report, nil)
			}
		}
		if !flags.waitGiven {
			flags.minSweeps = 3 // on a slow cluster, they can take longer than the default
			flags.wait = c.GroupStates.StillAfter + 15*time.Second
		}
		flags.connection = givenConnection(parsed, c.Kafka.Brokers)
		return runDiagnose(p, c, flags)
	})
}

// ownConfig returns the configuration of a command that asks Kafka itself.
func (f *diagnoseFlags) ownConfig(p *cli.Process, settings *config.Flags) (config.Config, error) {
	if f.proof.httpConfig != "" && len(f.proof.sources) == 0 {
		return config.Config{}, cli.Usage(errors.New("command line: --exporter.http-config is for a running exporter; add --exporter=HOST:PORT"))
	}
	c, err := validConfig(p, settings)
	if err != nil {
		return c, err
	}
	for _, name := range f.applications {
		if c.Declared().Named(name) == nil {
			return c, undeclared(name, "add --exporter=HOST:PORT to ask a running exporter")
		}
	}
	return c, f.cluster.checkName(p, c)
}

// undeclared returns the error for a value of --application that no entry has.
func undeclared(name, alternative string) error {
	return cli.Usage(fmt.Errorf("command line: no entry of applications has the name %q; check --application and --config.file, or %s", name, alternative))
}

// givenConnection returns the given flags that select and secure the cluster. The brokers are added
// if they can only come from the environment.
func givenConnection(parsed *kingpin.ParseContext, brokers []string) (flags [][2]string) {
	addressed := false
	for _, element := range parsed.Elements {
		flag, ok := element.Clause.(*kingpin.FlagClause)
		if !ok {
			continue
		}
		name := flag.Model().Name
		if setsConnection(name) || name == "cluster" {
			flags = append(flags, [2]string{"--" + name, config.MaskFlag(name, *element.Value)})
			addressed = addressed || slices.Contains(addressFlags, name)
		}
	}
	if !addressed {
		flags = slices.Insert(flags, 0, [2]string{"--kafka.brokers", strings.Join(brokers, ",")})
	}
	return flags
}

// runDiagnose examines the cluster and prints the report.
func runDiagnose(p *cli.Process, c config.Config, flags *diagnoseFlags) error {
	// The report explains a failed connection, so only a mismatch ends the command here.
	if wrong, mismatch := errors.AsType[*cli.UsageError](flags.cluster.checkKafka(p, c)); mismatch {
		return wrong
	}
	kept, err := flags.proof.load(p, c)
	if err != nil {
		return printReport(p, flags, nil, err)
	}
	progress := newProgress(p.Stderr)
	d := monitor.Diagnosis{
		Selection: flags.selection(), Kept: kept, Wait: flags.wait, MinSweeps: flags.minSweeps, Connection: flags.connection,
		Logger:   app.NewLogger(p.Stderr, c.Log),
		Progress: progress.show,
		Warn:     warnTo(p),
	}
	if flags.output == "text" && cli.IsTerminal(p.Stdout) {
		d.Colours = colours(p)
		d.Proven = func(text string) {
			progress.end()
			fmt.Fprint(p.Stdout, text)
		}
	}
	report, err := d.Run(p.Stop, c)
	progress.end()
	if err == nil && report.Status == diagnose.Healthy {
		err = flags.proof.unreachable // only proof shows undelivered records
	}
	return printReport(p, flags, report, err)
}

// remoteExporter is the exporter that --exporter names.
type remoteExporter struct {
	client  *http.Client
	address *url.URL
	cluster string // empty for its only one
}

func (f *diagnoseFlags) runningExporter(p *cli.Process, settings *config.Flags) (e remoteExporter, err error) {
	loaded, err := config.LoadContext(p.Stop, config.Sources{File: settings.File, Environment: p.Environment, Flags: settings, Offline: true})
	if err != nil {
		return e, err
	}
	c, err := loaded.ValidatedOffline()
	if err != nil {
		return e, err
	}
	e.cluster = c.Cluster
	if e.address, err = monitor.ParseExporter(f.exporter); err != nil {
		return e, cli.Usage(fmt.Errorf("command line: invalid --exporter: %w", err))
	}
	if e.client, err = monitor.HTTPClient(f.proof.httpConfig); err != nil {
		return e, cli.Usage(fmt.Errorf("command line: --exporter.http-config: %w", err))
	}
	return e, nil
}

// queryExporter prints the report of a running exporter.
func queryExporter(p *cli.Process, settings *config.Flags, flags *diagnoseFlags) error {
	exporter, err := flags.runningExporter(p, settings)
	if err != nil {
		return err
	}
	report, err := monitor.AskExporter(p.Stop, exporter.client, exporter.address, exporter.cluster, flags.selection(), warnTo(p))
	flags.proof.sources = []string{flags.exporter} // the printed commands take the proof from there
	return printReport(p, flags, report, err)
}

// exitUnknown prints an error, and returns the exit status for unknown.
func exitUnknown(p *cli.Process, err error) error {
	fmt.Fprintf(p.Stderr, "lso-exporter: %v\n", err)
	return cli.ExitStatus(diagnose.Unknown.ExitCode())
}

// printReport prints a report, or the error that prevented it. Any error gives the exit
// status for unknown.
func printReport(p *cli.Process, flags *diagnoseFlags, report *diagnose.Report, err error) error {
	if err != nil {
		return exitUnknown(p, err)
	}
	if reached := report.Cluster.ID != "" || report.Status != diagnose.Unknown; reached {
		if err := flags.cluster.checkID(report.Cluster.ID); err != nil {
			return err
		}
	}
	report.PassToRepair(flags.proof.given())
	if flags.output == "json" {
		err = report.JSON(p.Stdout)
	} else {
		if flags.selection().Narrowed() {
			report.Audit = diagnose.Audit{} // the cluster's settings would scroll the answer away
		}
		err = report.Text(p.Stdout, colours(p))
	}
	if err != nil {
		return exitUnknown(p, fmt.Errorf("write the report: %w", err))
	}
	return cli.ExitStatus(report.Status.ExitCode())
}

// colours reports whether standard output may have terminal colours.
func colours(p *cli.Process) bool {
	return cli.IsTerminal(p.Stdout) && !slices.ContainsFunc(p.Environment, noColour)
}

// noColour reports whether an environment entry sets NO_COLOR (no-color.org).
func noColour(entry string) bool {
	value, named := strings.CutPrefix(entry, "NO_COLOR=")
	return named && value != ""
}

// progress is a transient status line on a terminal.
type progress struct{ terminal io.Writer }

// newProgress returns a silent progress unless w is a terminal.
func newProgress(w io.Writer) *progress {
	if !cli.IsTerminal(w) {
		return &progress{}
	}
	return &progress{w}
}

// show replaces the line.
func (p *progress) show(text string) {
	if p.terminal != nil {
		fmt.Fprintf(p.terminal, "\r\x1b[K%s…", text)
	}
}

// end clears the line.
func (p *progress) end() {
	if p.terminal != nil {
		fmt.Fprint(p.terminal, "\r\x1b[K")
	}
}
