package main

import (
	"os"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/app"
	"github.com/lso-exporter/lso-exporter/internal/cli"
	"github.com/lso-exporter/lso-exporter/internal/monitor"
)

// serveCommand adds the default command: watch a cluster and serve its metrics
// until told to stop.
func serveCommand(root *kingpin.Application, p *cli.Process) {
	command := root.Command("serve", "Monitor a cluster and serve metrics (the default command).").Default()
	flags := config.AddFlags(command)
	command.Action(func(*kingpin.ParseContext) error {
		hangUps := make(chan os.Signal, 1)
		if p.NotifyHangUp != nil {
			p.NotifyHangUp(hangUps)
		}
		loaded, err := loadConfig(p, flags)
		if err != nil {
			return err
		}
		c, err := monitor.Validate(loaded)
		if err != nil {
			return err
		}
		return cli.Failed(app.Serve(p, loaded, c, flags, hangUps))
	})
}

// loadConfig reads what flags, environment and file say.
func loadConfig(p *cli.Process, flags *config.Flags) (*config.Loaded, error) {
	return config.LoadContext(p.Stop, config.Sources{File: flags.File, Environment: p.Environment, Flags: flags})
}

// validConfig loads and validates what flags, environment and file say.
func validConfig(p *cli.Process, flags *config.Flags) (config.Config, error) {
	loaded, err := loadConfig(p, flags)
	if err != nil {
		return config.Config{}, err
	}
	return monitor.Validate(loaded)
}
