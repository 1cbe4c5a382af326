package command

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/app"
	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/judge/catchup"
	"github.com/lso-exporter/lso-exporter/monitor"
)

// longestWait limits --timeout and --max-lag. A migration can take days.
const longestWait = 7 * 24 * time.Hour

// mostMembers limits --min-members, far above the size of any group.
const mostMembers = 1_000_000

// waitFlags are the flags of wait other than settings.
type waitFlags struct {
	goal         catchup.Goal
	applications []string
	timeout      time.Duration
	output       string
	cluster      intendedCluster
}

// waitCommand adds the command that waits until groups have caught up.
func waitCommand(app *kingpin.Application, p *cli.Process) {
	command := app.Command("wait", "Wait until groups have caught up. Exits with 0 if they have, 1 if one is slow, stopped, blocked or short of members at the timeout, 2 if unknown.")
	flags := &waitFlags{goal: catchup.Goal{MaxLag: time.Minute}, timeout: 10 * time.Minute, output: "text"}
	namesFlag(command, "group", "Wait for this group. May be repeated.", &flags.goal.Groups)
	namesFlag(command, "application", "Wait for the groups of this entry of applications, or with take_turns for the one that has members. May be repeated.", &flags.applications)
	namesFlag(command, "topic", "Limit the groups that read this topic to the named topics. One of them must read it. May be repeated. Default: all their topics.", &flags.goal.Topics)
	cli.DurationFlag(command, "max-lag", "Also wait for records that are written after the start, once they have been readable for this long. With 0s, wait until nothing is left to read, for all groups at once. Default: 1m.",
		&flags.goal.MaxLag, 0, longestWait)
	cli.NumberFlag(command, "min-members", "Also wait until each group has at least this many members. Default: 0.", &flags.goal.MinMembers, 0, mostMembers)
	cli.DurationFlag(command, "timeout", "Give up after this long. Default: 10m.", &flags.timeout, time.Second, longestWait)
	cli.ChoiceFlag(command, "output", "Output format: text or json (docs/reference/formats.md). Default: text.", &flags.output, "text", "json")
	flags.cluster.add(command)
	settings := config.AddFlags(command)
	command.Action(func(*kingpin.ParseContext) error {
		if len(flags.goal.Groups)+len(flags.applications) == 0 {
			return cli.Usage(errors.New("command line: wait needs a group; add --group=NAME or --application=NAME"))
		}
		c, err := validConfig(p, settings)
		if err != nil {
			return err
		}
		if err := flags.cluster.checkName(p, c); err != nil {
			return err
		}
		if err := checkAwaitable(c, flags.applications); err != nil {
			return err
		}
		return runWait(p, c, flags)
	})
}

// checkAwaitable requires an entry with groups for each application.
func checkAwaitable(c config.Config, applications []string) error {
	for _, name := range applications {
		switch a := c.Declared().Named(name); {
		case a == nil:
			return undeclared(name, "use --group")
		case a.Groups == nil:
			return cli.Usage(fmt.Errorf("command line: the application %q has no groups to wait for; add groups to its entry, or use --group", name))
		}
	}
	return nil
}

// namesFlag adds a repeatable flag for a name.
func namesFlag(command *kingpin.CmdClause, flag, help string, names *[]string) {
	command.Flag(flag, help).PlaceHolder("NAME").SetValue(cli.Checked{Flag: flag, Repeatable: true, Parse: func(name string) error {
		if name == "" { // as from an unset variable
			return errors.New("must not be empty: pass the " + flag + "'s name")
		}
		*names = append(*names, name)
		return nil
	}})
}

// runWait waits, and prints the result.
func runWait(p *cli.Process, c config.Config, flags *waitFlags) error {
	checkCluster := func(report *catchup.Report) error {
		if reached := report.ClusterID != "" || report.Status == catchup.CaughtUp; reached {
			return flags.cluster.checkID(report.ClusterID)
		}
		return nil
	}
	progress := waitProgress{out: p.Stderr}
	report, err := monitor.Wait{
		Goal: flags.goal, Declared: flags.applications, Timeout: flags.timeout, Warn: warnTo(p),
		Progress: func(report *catchup.Report) error {
			err := checkCluster(report)
			if err == nil {
				progress.show(report)
			}
			return err
		},
		Logger: app.NewLogger(p.Stderr, c.Log),
	}.Run(p.Stop, c)
	if err == nil {
		err = checkCluster(report)
	}
	if err != nil {
		return exitUnknown(p, err)
	}
	if err := printWait(p.Stdout, report, flags.output); err != nil {
		return exitUnknown(p, fmt.Errorf("write the result: %w", err))
	}
	switch report.Status {
	case catchup.CaughtUp:
		return nil
	case catchup.Unknown:
		return cli.ExitStatus(diagnose.Unknown.ExitCode())
	}
	return cli.ExitStatus(cli.ExitFailed)
}

func printWait(out io.Writer, report *catchup.Report, output string) error {
	if output == "json" {
		encoder := json.NewEncoder(out)
		encoder.SetIndent("", "  ")
		return encoder.Encode(report)
	}
	_, err := fmt.Fprintln(out, strings.Join(report.Lines(), "\n"))
	return err
}

// progressSeconds is the time between two reports of progress. They are whole lines, for a pipeline's log.
const progressSeconds = 10

// waitProgress prints the second report, and then one every progressSeconds. The first sweep only finds the
// topics of a share group without members, so its report would say that they cannot be read.
type waitProgress struct {
	out     io.Writer
	reports int
	due     float64 // in Report.WaitedSeconds
}

func (w *waitProgress) show(report *catchup.Report) {
	w.reports++
	if w.reports > 1 && report.WaitedSeconds >= w.due {
		w.due = report.WaitedSeconds + progressSeconds
		fmt.Fprintln(w.out, strings.Join(report.Progress(), "\n"))
	}
}
