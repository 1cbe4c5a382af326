package main

import (
	"io"
	"text/template"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/internal/cli"
)

// completionCommand adds the commands that print completion scripts. The scripts ask
// the binary for candidates, so they stay valid after an upgrade.
func completionCommand(app *kingpin.Application, p *cli.Process) {
	parent := app.Command("completion", "Print a shell completion script.")
	for _, shell := range []struct{ name, script string }{{"bash", kingpin.BashCompletionTemplate}, {"zsh", kingpin.ZshCompletionTemplate}} {
		parent.Command(shell.name, "Print the script for "+shell.name+".").Action(func(*kingpin.ParseContext) error {
			return cli.Failed(writeScript(p.Stdout, shell.script, app))
		})
	}
}

func writeScript(w io.Writer, script string, app *kingpin.Application) error {
	return template.Must(template.New("").Parse(script)).Execute(w, struct{ App *kingpin.ApplicationModel }{app.Model()})
}
