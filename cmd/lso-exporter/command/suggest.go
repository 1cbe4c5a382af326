package command

import (
	"errors"
	"io"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/monitor"
)

// suggestCommand adds the command that prints entries for what nothing declares yet.
func suggestCommand(parent *kingpin.CmdClause, p *cli.Process) {
	command := parent.Command("suggest", "Print entries of the setting applications for the running groups and producers that nothing declares yet. Changes no file.")
	var flags diagnoseFlags // it connects as diagnose does
	command.Flag("exporter", "The running exporter that has learned the intervals. Required.").PlaceHolder("HOST:PORT").StringVar(&flags.exporter)
	command.Flag("exporter.http-config", "TLS and credentials for the exporter, as a Prometheus HTTP client file.").PlaceHolder("FILE").StringVar(&flags.proof.httpConfig)
	flags.cluster.add(command)
	settings := config.AddFlags(command)
	command.Action(func(*kingpin.ParseContext) error {
		if flags.exporter == "" {
			return cli.Usage(errors.New("command line: only a running exporter has learned the intervals; add --exporter=HOST:PORT, such as localhost:10308"))
		}
		exporter, err := flags.runningExporter(p, settings)
		if err != nil {
			return err
		}
		suggestion, err := monitor.AskForSuggestion(p.Stop, exporter.client, exporter.address, exporter.cluster)
		if err != nil {
			return cli.Failed(err)
		}
		if err := flags.cluster.checkID(suggestion.ClusterID); err != nil {
			return err
		}
		for _, warning := range suggestion.Warnings {
			warnTo(p)(warning)
		}
		_, err = io.WriteString(p.Stdout, suggestion.YAML)
		return cli.Failed(err)
	})
}
