package command

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/monitor"
	"github.com/lso-exporter/lso-exporter/recovery/repair"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// addLocations adds the flags that say where to look among ended transactions.
func (f *repairFlags) addLocations(command *kingpin.CmdClause) {
	command.Flag("range", "Check TOPIC:PARTITION:FIRST-LAST, or the transaction at TOPIC:PARTITION:START, for a lost marker. May be repeated.").PlaceHolder("RANGE").
		SetValue(cli.Checked{Flag: "range", Repeatable: true, Parse: func(text string) error {
			r, err := repair.ParseRange(text)
			f.Ranges = append(f.Ranges, r)
			return err
		}})
	command.Flag("since", "Check the transactions that have ended since this time, or in a period such as 2h, for a lost marker.").PlaceHolder("TIME").
		SetValue(cli.Checked{Flag: "since", Parse: func(text string) (err error) {
			f.Since, err = parseSince(text, time.Now())
			return err
		}})
}

// Flags of repair that a follow-up command does not repeat. inspect takes no proof either.
var (
	selectingFlags = []string{
		"--all", "--transactional-id", "--producer-id", "--topic", "--partition", "--start-offset", "--range", "--since",
		"--save", "--commit", "--abort", "--rewrite", "--accept-loss", "--producer-stopped",
	}
	provingFlags = []string{"--proof", "--exporter.http-config"}
)

func without(flags []advice.Flag, names []string) []advice.Flag {
	return slices.Clip(slices.DeleteFunc(slices.Clone(flags), func(f advice.Flag) bool { return slices.Contains(names, f.Name) }))
}

// decisionCommands writes the commands that list unresolved records, and that decide on them.
type decisionCommands struct {
	commands advice.Commands
	// common has the flags of this run that select nothing, and redirect supplies their standard input.
	common   []advice.Flag
	redirect string
}

func (f *repairFlags) decisionCommands(c config.Config) decisionCommands {
	w := decisionCommands{common: without(f.given, selectingFlags)}
	if c.Pod != nil {
		w.commands = advice.Commands{Container: monitor.Container(c)}.AtProof()
	}
	if f.operator.credentials != "" {
		w.common = append(w.common, advice.Flag{Name: "--credentials", Value: f.operator.credentials})
	}
	if f.operator.credentials == standardStream {
		w.redirect = " < admin.properties"
	}
	return w
}

func (w decisionCommands) line(subcommand string, flags ...[]advice.Flag) string {
	return w.commands.Line(subcommand, slices.Concat(flags...)...) + w.redirect
}

// List implements repair.Commands.
func (w decisionCommands) List(d repair.Decision) (lines []string) {
	for _, u := range d {
		lines = append(lines, w.line("inspect", without(w.common, provingFlags), producerFlag(d), advice.Listing(recordsOf(u))))
	}
	return lines
}

// Choose implements repair.Commands.
func (w decisionCommands) Choose(d repair.Decision, flag string) string {
	return w.line("repair", w.common, producerFlag(d), rangeFlags(d), []advice.Flag{{Name: flag}})
}

// Ranges implements repair.Commands.
func (decisionCommands) Ranges(d repair.Decision) string {
	var words []string
	for _, f := range rangeFlags(d) {
		words = append(words, f.Name+"="+quote.Shell(f.Value))
	}
	return strings.Join(words, " ")
}

// Plan implements repair.Commands.
func (w decisionCommands) Plan(places []result.Place) string {
	var ranges []advice.Flag
	for _, p := range places {
		ranges = append(ranges, advice.Transaction{Topic: p.Topic, Partition: *p.Partition, Start: lag.Offset(*p.StartOffset)}.Range())
	}
	return w.line("repair", w.common, ranges)
}

// Save implements repair.Commands.
func (w decisionCommands) Save(producers []int64) string {
	flags := slices.Clone(w.common)
	for _, id := range producers {
		flags = append(flags, advice.Flag{Name: "--producer-id", Value: fmt.Sprint(id)})
	}
	return w.commands.SaveSelection(flags, w.redirect, timedFile("open"))
}

// producerFlag is empty for an open transaction, because it would select the producer's others too.
func producerFlag(d repair.Decision) []advice.Flag {
	if d[0].Open() {
		return nil
	}
	return []advice.Flag{{Name: "--producer-id", Value: fmt.Sprint(d[0].ProducerID)}}
}

func rangeFlags(d repair.Decision) (flags []advice.Flag) {
	for _, u := range d {
		if u.Open() || u.NeedsStart {
			flags = append(flags, advice.Transaction{Topic: u.Topic, Partition: u.Partition, Start: lag.Offset(u.StartOffset)}.Range())
		}
		if !u.Open() {
			flags = append(flags, advice.RangeOf(recordsOf(u)))
		}
	}
	return flags
}

func recordsOf(u repair.Unresolved) lag.Doubt {
	return lag.Doubt{Topic: u.Topic, Partition: u.Partition, First: lag.Offset(u.FirstOffset), Last: lag.Offset(u.LastOffset)}
}
