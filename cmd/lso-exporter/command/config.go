package command

import (
	"fmt"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/app"
	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/monitor"
)

// configCommand adds the commands that check and print the configuration. They read the
// same sources as serve.
func configCommand(root *kingpin.Application, p *cli.Process) {
	parent := root.Command("config", "Check or print the configuration, or suggest entries for it.")

	check := parent.Command("check", "Validate the configuration without connecting. Exits with 2 if it is invalid.")
	checkFlags := config.AddFlags(check)
	check.Action(func(*kingpin.ParseContext) error {
		loaded, err := loadConfig(p, checkFlags)
		if err != nil {
			return err
		}
		clusters, err := app.Validate(loaded)
		if err != nil {
			return err
		}
		for _, cluster := range clusters {
			printWarnings(p, cluster.Config)
		}
		fmt.Fprintln(p.Stdout, "the configuration is valid")
		return nil
	})

	parent.Command("schema", "Print the JSON schema of the configuration file, for editors.").Action(func(*kingpin.ParseContext) error {
		_, err := p.Stdout.Write(config.Schema())
		return cli.Failed(err)
	})

	show := parent.Command("print", "Print the effective configuration as YAML, with the source of each value.")
	showFlags := config.AddFlags(show)
	show.Action(func(*kingpin.ParseContext) error {
		loaded, err := loadConfig(p, showFlags)
		if err != nil {
			return err
		}
		return cli.Failed(loaded.Print(p.Stdout))
	})

	suggestCommand(parent, p)
}

// printWarnings reports the settings that have no effect.
func printWarnings(p *cli.Process, c config.Config) {
	for _, warning := range monitor.Warnings(c) {
		warnTo(p)(warning)
	}
}
