package main

import (
	"errors"
	"fmt"
	"math"
	"strconv"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/internal/cli"
	"github.com/lso-exporter/lso-exporter/lag"
)

// partitionFlags select the partition of inspect and repair.
type partitionFlags struct {
	topic  string
	number int
}

func addPartitionFlags(command *kingpin.CmdClause) *partitionFlags {
	f := &partitionFlags{number: -1}
	command.Flag("topic", "Topic name. Required.").PlaceHolder("NAME").StringVar(&f.topic)
	cli.NumberFlag(command, "partition", "Partition number. Required.", &f.number, 0, math.MaxInt32)
	return f
}

func (f *partitionFlags) check() error {
	if f.topic == "" || f.number < 0 {
		return cli.Usage(errors.New("--topic and --partition are required, for example --topic orders --partition 3"))
	}
	return nil
}

// offsetFlag adds a flag for an optional offset.
func offsetFlag(command *kingpin.CmdClause, flag, help string, value *lag.Optional[int64]) {
	command.Flag(flag, help).PlaceHolder("OFFSET").SetValue(cli.Checked{Flag: flag, Parse: func(text string) error {
		n, err := strconv.ParseInt(text, 10, 64)
		if err != nil || n < 0 {
			return errors.New("must be a non-negative integer")
		}
		*value = lag.Known(n)
		return nil
	}})
}

// warnTo returns a function that prints connection warnings.
func warnTo(p *cli.Process) func(string) {
	return func(message string) { fmt.Fprintf(p.Stderr, "lso-exporter: %s\n", message) }
}
