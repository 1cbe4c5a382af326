package main

import (
	"fmt"
	"slices"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/app/cli"
	"github.com/lso-exporter/lso-exporter/internal/judge/advice"
	"github.com/lso-exporter/lso-exporter/internal/monitor"
	"github.com/lso-exporter/lso-exporter/internal/recovery/repair"
	"github.com/lso-exporter/lso-exporter/lag"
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

// howToResolve returns the commands that list unresolved records, and that state their outcome.
func (f *repairFlags) howToResolve(c config.Config) func(repair.Unresolved) string {
	var commands advice.Commands
	if c.Pod != nil {
		commands = advice.Commands{Container: monitor.Container(c)}.AtProof()
	}
	common, redirect := without(f.given, selectingFlags), ""
	if f.operator.credentials != "" {
		common = append(common, advice.Flag{Name: "--credentials", Value: f.operator.credentials})
	}
	if f.operator.credentials == standardStream {
		redirect = " < admin.properties"
	}
	line := func(subcommand string, flags ...[]advice.Flag) string {
		return "   " + commands.Line(subcommand, slices.Concat(flags...)...) + redirect + "\n"
	}
	return func(u repair.Unresolved) string {
		if u.Outcome == lag.OutcomeCommitted { // they are deleted, or offset commits
			return ""
		}
		records := lag.Doubt{Topic: u.Topic, Partition: u.Partition, First: lag.Offset(u.FirstOffset), Last: lag.Offset(u.LastOffset)}
		selection := []advice.Flag{{Name: "--producer-id", Value: fmt.Sprint(u.ProducerID)}}
		text := "List them:\n" + line("inspect", without(common, provingFlags), selection, advice.Listing(records))
		if !u.Deliverable() {
			return text
		}
		if u.NeedsStart {
			selection = append(selection, advice.Transaction{Topic: u.Topic, Partition: u.Partition, Start: lag.Offset(u.StartOffset)}.Range())
		}
		selection = append(selection, advice.RangeOf(records))
		return text + "Then state their outcome. Narrow the offsets if it differs between them. Each command prints its plan first.\n" +
			"If they were committed, deliver them. Nothing can hide them again:\n" + line("repair", common, selection, []advice.Flag{{Name: "--commit"}}) +
			"If they were aborted, record that. Consumers then never receive them:\n" + line("repair", common, selection, []advice.Flag{{Name: "--abort"}})
	}
}
