package command

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/garbage"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/monitor"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/produce"
	"github.com/lso-exporter/lso-exporter/recovery/restore"
)

// This file has what the commands that read partitions share: inspect, repair and restore.

// partitionFlag adds a flag for an optional partition number.
func partitionFlag(command *kingpin.CmdClause, flag, help string, value *lag.Optional[int32]) {
	command.Flag(flag, help).PlaceHolder("NUMBER").SetValue(cli.Checked{Flag: flag, Parse: func(text string) error {
		n, err := strconv.ParseInt(text, 10, 32)
		if err != nil || n < 0 {
			return fmt.Errorf("must be an integer from 0 to %d", math.MaxInt32)
		}
		*value = lag.Known(int32(n))
		return nil
	}})
}

// int64Flag adds a flag for an optional offset or producer ID.
func int64Flag(command *kingpin.CmdClause, flag, placeholder, help string, value *lag.OptionalInt[int64]) {
	command.Flag(flag, help).PlaceHolder(placeholder).SetValue(cli.Checked{Flag: flag, Parse: func(text string) error {
		n, err := parseNonNegative(text)
		*value = lag.KnownInt(n)
		return err
	}})
}

func parseNonNegative(text string) (int64, error) {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < 0 {
		return 0, errors.New("must be a non-negative integer")
	}
	return n, nil
}

func checkRange(from, to lag.OptionalInt[int64]) error {
	first := from.OrZero()
	if last, given := to.Get(); given && last < first {
		return cli.Usage(fmt.Errorf("invalid range: --to %d must not be below --from %d", last, first))
	}
	return nil
}

func outputFlag(command *kingpin.CmdClause, value *string) {
	*value = "text"
	cli.ChoiceFlag(command, "output", "Output format: text or json. Default: text.", value, "text", "json")
}

func writeJSON[T any](w io.Writer, document *T) error {
	encoder := json.NewEncoder(w)
	encoder.SetIndent("", "  ")
	return encoder.Encode(document)
}

// progressInterval is the time before the first progress line, and between lines.
const progressInterval = 5 * time.Second

// openSource connects to the cluster. Long reads report their progress on standard error.
func openSource(p *cli.Process, c config.Config) (logread.Source, func(), error) {
	kafka, err := monitor.NewKafka(c, warnTo(p))
	if err != nil {
		return logread.Source{}, nil, err
	}
	last := time.Now()
	return logread.Source{Client: kafka, Progress: func(text string) {
		if time.Since(last) >= progressInterval {
			last = time.Now()
			warnTo(p)(text)
		}
	}}, kafka.Close, nil
}

// openRestorer connects to the cluster for reading and producing.
func openRestorer(p *cli.Process, c config.Config) (restore.Restorer, func(), error) {
	source, closeSource, err := openSource(p, c)
	if err != nil {
		return restore.Restorer{}, nil, err
	}
	writer, closeWriter, err := monitor.NewWriter(c, warnTo(p), produce.Options()...)
	if err != nil {
		closeSource()
		return restore.Restorer{}, nil, err
	}
	restorer := restore.Restorer{Source: source, Writer: produce.Over(writer)}
	if c.Pod != nil {
		if free, limited := garbage.ShareContainer(); limited {
			restorer.Memory = lag.KnownInt(free)
		}
	}
	return restorer, func() { closeWriter(); closeSource() }, nil
}

// warnTo returns a function that prints connection warnings.
func warnTo(p *cli.Process) func(string) {
	return func(message string) { fmt.Fprintf(p.Stderr, "lso-exporter: %s\n", message) }
}
