// Package command has the flags, help and exit statuses of lso-exporter. It is apart from package main so
// that the tests of other packages can run a command line in their own process.
//
// Each subcommand has a function that adds its flags and action. The variable
// subcommands lists them.
package command

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/simcmd"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/garbage"
	"github.com/lso-exporter/lso-exporter/internal/version"
)

// subcommands are all subcommands, in the order in which help shows them.
var subcommands = []subcommand{
	serveCommand,
	diagnoseCommand,
	waitCommand,
	inspectCommand,
	repairCommand,
	restoreCommand,
	simcmd.Demo,
	simcmd.Sim,
	simcmd.Scenario,
	rulesCommand,
	dashboardCommand,
	configCommand,
	completionCommand,
	versionCommand,
}

// A subcommand adds a command to app. The command's action (see
// kingpin.CmdClause.Action) runs it; the action's error becomes the exit
// status.
type subcommand func(app *kingpin.Application, p *cli.Process)

// Main runs the command line of this process, and exits.
func Main() {
	// The rest of the container's memory is for the binary itself. An error means that
	// there is no cgroup, and so no limit.
	_, _ = memlimit.Set(memlimit.WithRatio(0.85))
	garbage.Manage()
	stop, release := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	// A second signal ends the process immediately.
	context.AfterFunc(stop, release)
	p := &cli.Process{Stop: stop, Environment: os.Environ(), Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr}
	p.NotifyHangUp = func(signals chan<- os.Signal) { signal.Notify(signals, syscall.SIGHUP) }
	p.IgnoreDisconnect = func() { signal.Ignore(syscall.SIGPIPE, syscall.SIGHUP) }
	os.Exit(Run(p, os.Args[1:]))
}

func newApplication(p *cli.Process) *kingpin.Application {
	app := kingpin.New("lso-exporter", "Prometheus exporter for Kafka's last stable offsets, high watermarks, and the lag of consumer groups against both.")
	app.HelpFlag.Short('h')
	app.Version(version.Text())
	app.UsageWriter(p.Stdout)
	app.ErrorWriter(p.Stderr)
	for _, add := range subcommands {
		add(app, p)
	}
	return app
}

// Run executes a command line and returns the exit status.
func Run(p *cli.Process, typed []string) (status int) {
	app := newApplication(p)
	arguments := cli.Normalize(app.Model(), typed)
	if help, requested := cli.Help(app.Model(), guides, arguments); requested {
		fmt.Fprint(p.Stdout, help)
		return cli.ExitOK
	}
	// kingpin exits after flags such as --version. Return instead.
	app.Terminate(func(status int) { panic(cli.ExitStatus(status)) })
	defer func() {
		switch ended := recover().(type) {
		case nil:
		case cli.ExitStatus:
			status = int(ended)
		default:
			panic(ended)
		}
	}()
	parsed, err := app.ParseContext(arguments)
	if err == nil {
		_, err = app.Parse(arguments)
		if status, handled := reportResult(p, err); handled {
			return status
		}
	}
	var command *kingpin.CmdModel
	if parsed != nil && parsed.SelectedCommand != nil {
		command = parsed.SelectedCommand.Model()
	}
	return rejectCommandLine(p, command, arguments, cli.CommandLineProblem(app.Model(), command, typed, err))
}

// reportResult prints a command's error and returns its exit status. It does not
// handle kingpin's own errors.
func reportResult(p *cli.Process, err error) (status int, handled bool) {
	var (
		problems config.Problems
		usage    *cli.UsageError
		failure  *cli.Failure
		ended    cli.ExitStatus
	)
	switch {
	case err == nil, errors.As(err, &ended):
		return int(ended), true
	case errors.As(err, &problems):
		fmt.Fprintln(p.Stderr, problems)
		return cli.ExitUsage, true
	case errors.As(err, &usage):
		fmt.Fprintln(p.Stderr, usage)
		return cli.ExitUsage, true
	case errors.As(err, &failure):
		fmt.Fprintf(p.Stderr, "lso-exporter: %v\n", failure)
		return cli.ExitFailed, true
	}
	return 0, false
}
