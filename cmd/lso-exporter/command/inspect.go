package command

import (
	"errors"
	"fmt"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/inspect"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// inspectCommand adds the command that lists a partition's batches.
func inspectCommand(app *kingpin.Application, p *cli.Process) {
	command := app.Command("inspect", "List a partition's record batches and transaction markers.")
	var (
		topic, output string
		partition     lag.Optional[int32]
		query         = inspect.Query{MaxBatches: 100}
	)
	command.Flag("topic", "Topic name. Required.").PlaceHolder("NAME").StringVar(&topic)
	partitionFlag(command, "partition", "Partition number. Required.", &partition)
	int64Flag(command, "from", "OFFSET", "First offset to list. Default: 20 batches before the LSO.", &query.From)
	int64Flag(command, "to", "OFFSET", "Last offset to list. Default: up to the high watermark.", &query.To)
	int64Flag(command, "producer-id", "ID", "List only this producer's batches and markers.", &query.Producer)
	cli.NumberFlag(command, "max-batches", "Maximum number of batches to list. Default: 100.", &query.MaxBatches, 1, 1_000_000)
	command.Flag("records", "Also print record keys, values and headers.").BoolVar(&query.Records)
	var operator operatorInput
	operator.add(command)
	outputFlag(command, &output)
	settings := config.AddFlags(command)
	command.Action(func(*kingpin.ParseContext) error {
		number, given := partition.Get()
		if topic == "" || !given {
			return cli.Usage(errors.New("--topic and --partition are required, for example --topic orders --partition 3"))
		}
		if err := checkRange(query.From, query.To); err != nil {
			return err
		}
		c, err := operator.config(p, settings)
		if err != nil {
			return err
		}
		query.Fold = output == "text" && !query.Records && !query.Producer.IsKnown()
		return cli.Failed(runInspect(p, c, logread.TopicPartition{Topic: topic, Number: number}, query, output))
	})
}

func runInspect(p *cli.Process, c config.Config, tp logread.TopicPartition, query inspect.Query, output string) error {
	source, closeSource, err := openSource(p, c)
	if err != nil {
		return err
	}
	defer closeSource()
	cluster, err := source.Connect(p.Stop)
	if err != nil {
		return err
	}
	partition, err := cluster.Partition(p.Stop, tp)
	if err != nil {
		return err
	}
	listing, err := inspect.Read(p.Stop, partition, query)
	if err != nil {
		return err
	}
	if output == "text" {
		_, err = fmt.Fprint(p.Stdout, listing.Text())
		return err
	}
	if listing.Truncated && query.Records {
		warnTo(p)(fmt.Sprintf("the listing is incomplete: continue with --from %d, or save open records with repair --save", listing.Next))
	}
	return writeJSON(p.Stdout, listing)
}
