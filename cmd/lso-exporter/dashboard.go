package main

import (
	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/dashboards"
	"github.com/lso-exporter/lso-exporter/internal/cli"
)

// dashboardCommand adds the command that prints the dashboard.
func dashboardCommand(app *kingpin.Application, p *cli.Process) {
	app.Command("dashboard", "Print the Grafana dashboard as JSON.").
		Action(func(*kingpin.ParseContext) error {
			_, err := p.Stdout.Write(dashboards.LSOExporter)
			return cli.Failed(err)
		})
}
