package main

import (
	"encoding/json"
	"fmt"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/cli"
	"github.com/lso-exporter/lso-exporter/internal/inspect"
	"github.com/lso-exporter/lso-exporter/internal/logread"
	"github.com/lso-exporter/lso-exporter/internal/monitor"
)

// inspectCommand adds the command that lists a partition's batches.
func inspectCommand(app *kingpin.Application, p *cli.Process) {
	command := app.Command("inspect", "List a partition's record batches and transaction markers.")
	partition := addPartitionFlags(command)
	query, output := inspect.Query{MaxBatches: 100}, "text"
	offsetFlag(command, "from", "First offset to list. Default: 20 batches before the LSO.", &query.From)
	offsetFlag(command, "to", "Last offset to list. Default: up to the high watermark.", &query.To)
	cli.NumberFlag(command, "max-batches", "Maximum number of batches to list. Default: 100.", &query.MaxBatches, 1, 1_000_000)
	command.Flag("records", "Also print record keys, values and headers.").BoolVar(&query.Records)
	cli.ChoiceFlag(command, "output", "Output format: text or json. Default: text.", &output, "text", "json")
	settings := config.AddFlags(command)
	command.Action(func(*kingpin.ParseContext) error {
		if err := partition.check(); err != nil {
			return err
		}
		from, _ := query.From.Get()
		if to, given := query.To.Get(); given && to < from {
			return cli.Usage(fmt.Errorf("invalid range: --to %d must not be below --from %d", to, from))
		}
		c, err := validConfig(p, settings)
		if err != nil {
			return err
		}
		return cli.Failed(runInspect(p, c, partition, query, output))
	})
}

func runInspect(p *cli.Process, c config.Config, f *partitionFlags, query inspect.Query, output string) error {
	kafka, err := monitor.NewKafka(c, warnTo(p))
	if err != nil {
		return err
	}
	defer kafka.Close()
	partition, err := logread.Locate(p.Stop, kafka, f.topic, int32(f.number))
	if err != nil {
		return err
	}
	listing, err := inspect.Read(p.Stop, partition, query)
	if err != nil {
		return err
	}
	if output == "json" {
		encoder := json.NewEncoder(p.Stdout)
		encoder.SetIndent("", "  ")
		return encoder.Encode(listing)
	}
	_, err = fmt.Fprint(p.Stdout, listing.Text())
	return err
}
