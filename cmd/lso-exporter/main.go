// Command lso-exporter watches the last stable offsets, high watermarks and
// consumer groups of a Kafka cluster and serves them as Prometheus metrics.
//
// Each subcommand is a file of this package: a function that adds the command
// with its flags and its action, listed in subcommands.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/cli"
	"github.com/lso-exporter/lso-exporter/internal/simcmd"
	"github.com/lso-exporter/lso-exporter/internal/version"
)

// subcommands are all subcommands, in the order in which help shows them.
var subcommands = []subcommand{
	serveCommand,
	diagnoseCommand,
	inspectCommand,
	repairCommand,
	simcmd.Demo,
	simcmd.Sim,
	simcmd.Scenario,
	rulesCommand,
	dashboardCommand,
	configCommand,
	versionCommand,
}

// A subcommand adds a command to app. The command's action (see
// kingpin.CmdClause.Action) runs it; the action's error becomes the exit
// status.
type subcommand func(app *kingpin.Application, p *cli.Process)

func main() {
	stop, release := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	// Whoever asks a second time does not want to wait.
	context.AfterFunc(stop, release)
	p := &cli.Process{Stop: stop, Environment: os.Environ(), Stdout: os.Stdout, Stderr: os.Stderr}
	p.NotifyHangUp = func(signals chan<- os.Signal) { signal.Notify(signals, syscall.SIGHUP) }
	os.Exit(runProgram(p, os.Args[1:]))
}

// runProgram executes a command line and returns the exit status.
func runProgram(p *cli.Process, arguments []string) (status int) {
	app := kingpin.New("lso-exporter", "Prometheus exporter for Kafka's last stable offsets, high watermarks, and the lag of consumer groups against both.")
	app.HelpFlag.Short('h')
	app.Version(version.Text())
	app.UsageWriter(p.Stdout)
	app.ErrorWriter(p.Stderr)
	app.UsageTemplate(kingpin.DefaultUsageTemplate)
	// Help and version end the process by themselves; here, they end run.
	type exit int
	app.Terminate(func(status int) { panic(exit(status)) })
	defer func() {
		switch ended := recover().(type) {
		case nil:
		case exit:
			status = int(ended)
		default:
			panic(ended)
		}
	}()
	for _, add := range subcommands {
		add(app, p)
	}
	if len(arguments) > 0 && arguments[0] == helpCommand {
		arguments = append(slices.Clone(arguments[1:]), "--help")
	}
	parsed, err := app.ParseContext(arguments)
	if err == nil {
		_, err = app.Parse(arguments)
		var problems config.Problems
		var wrong *cli.UsageError
		var failure *cli.Failure
		var ended cli.ExitStatus
		switch {
		case err == nil:
			return cli.ExitOK
		case errors.As(err, &ended):
			return int(ended)
		case errors.As(err, &problems):
			fmt.Fprintln(p.Stderr, problems)
			return cli.ExitUsage
		case errors.As(err, &wrong):
			fmt.Fprintln(p.Stderr, wrong)
			return cli.ExitUsage
		case errors.As(err, &failure):
			fmt.Fprintf(p.Stderr, "lso-exporter: %v\n", failure)
			return cli.ExitFailed
		}
	}
	// What is left are mistakes in the command line.
	var command *kingpin.CmdModel
	if parsed != nil && parsed.SelectedCommand != nil {
		command = parsed.SelectedCommand.Model()
	}
	fmt.Fprintln(p.Stderr, commandLineProblem(app.Model(), command, arguments, err))
	return cli.ExitUsage
}
