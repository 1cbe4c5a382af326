package command

import (
	"fmt"
	"os"
	"slices"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/app"
	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/monitor"
)

// serveCommand adds the default command, which monitors a cluster and serves its
// metrics.
func serveCommand(root *kingpin.Application, p *cli.Process) {
	command := root.Command("serve", "Monitor a cluster and serve metrics (the default command).").Default()
	flags := config.AddFlags(command)
	command.Flag("sidecar", "Never exit on an invalid configuration or a port in use, which would make the pod unready. Report the error in the log and the metrics, and retry. In a pod that sets POD_IP or POD_NAME, scope.kind defaults to auto.").BoolVar(&flags.Sidecar)
	command.Action(func(*kingpin.ParseContext) error {
		hangUps := catchHangUps(p)
		prepare := func() (func() error, error) {
			loaded, err := loadConfig(p, flags)
			if err != nil {
				return nil, err
			}
			clusters, err := app.Validate(loaded)
			return func() error { return app.Serve(p, loaded, clusters, flags, hangUps) }, err
		}
		if flags.Sidecar {
			app.Sidecar{Process: p, Flags: flags, HangUps: hangUps, Prepare: prepare}.Run()
			return nil
		}
		serve, err := prepare()
		if err != nil {
			return err
		}
		return cli.Failed(serve())
	})
}

// catchHangUps keeps SIGHUP from ending the process, and returns the channel that receives it. Main
// cannot do that earlier, because commands such as diagnose must end with their terminal.
func catchHangUps(p *cli.Process) <-chan os.Signal {
	hangUps := make(chan os.Signal, 1)
	if p.NotifyHangUp != nil {
		p.NotifyHangUp(hangUps)
	}
	return hangUps
}

// rejectCommandLine reports a command line that cannot be parsed and returns the
// exit status. A sidecar keeps running even then.
func rejectCommandLine(p *cli.Process, command *kingpin.CmdModel, arguments []string, problem error) int {
	if command == nil || !command.Default || !slices.Contains(arguments, "--sidecar") {
		fmt.Fprintln(p.Stderr, problem)
		return cli.ExitUsage
	}
	reject := func() (func() error, error) { return nil, problem }
	app.Sidecar{Process: p, Flags: config.SalvageFlags(arguments), HangUps: catchHangUps(p), Prepare: reject}.Run()
	return cli.ExitOK
}

// loadConfig loads the flags, environment and configuration file.
func loadConfig(p *cli.Process, flags *config.Flags) (*config.Loaded, error) {
	return config.LoadContext(p.Stop, config.Sources{File: flags.File, Environment: p.Environment, Flags: flags})
}

// validConfig is loadConfig with validation.
func validConfig(p *cli.Process, flags *config.Flags) (config.Config, error) {
	loaded, err := loadConfig(p, flags)
	if err != nil {
		return config.Config{}, err
	}
	return monitor.Validate(loaded)
}
