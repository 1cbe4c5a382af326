package command

import (
	"fmt"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/internal/version"
)

// versionCommand adds the command that prints the version.
func versionCommand(app *kingpin.Application, p *cli.Process) {
	app.Command("version", "Print the version.").Action(func(*kingpin.ParseContext) error {
		_, err := fmt.Fprintln(p.Stdout, version.Text())
		return cli.Failed(err)
	})
}
