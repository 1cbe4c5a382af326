package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/cli"
	"github.com/lso-exporter/lso-exporter/internal/logread"
	"github.com/lso-exporter/lso-exporter/internal/monitor"
	"github.com/lso-exporter/lso-exporter/internal/repair"
)

type repairFlags struct {
	partition              *partitionFlags
	request                repair.Request
	execute, commit, abort bool
	backup                 string
}

// repairCommand adds the command that ends a hanging transaction.
func repairCommand(app *kingpin.Application, p *cli.Process) {
	command := app.Command("repair", "End a hanging transaction with its missing marker. Without --execute, only print the plan.")
	f := &repairFlags{partition: addPartitionFlags(command)}
	offsetFlag(command, "start-offset", "Only repair the transaction that starts at this offset. Default: the one at the LSO.", &f.request.StartOffset)
	command.Flag("execute", "Write the marker. Needs --backup, and the Alter ACL on the cluster.").BoolVar(&f.execute)
	command.Flag("backup", "New file that receives the transaction's records, as JSON Lines.").PlaceHolder("FILE").StringVar(&f.backup)
	command.Flag("commit", "Commit a transaction whose outcome is unknown. Its records become visible.").BoolVar(&f.commit)
	command.Flag("abort", "Abort a transaction whose outcome is unknown. Its records are lost.").BoolVar(&f.abort)
	command.Flag("producer-stopped", "Confirm that the producer is stopped. Required if its epoch would not fence a concurrent write.").BoolVar(&f.request.ProducerStopped)
	settings := config.AddFlags(command)
	command.Action(func(*kingpin.ParseContext) error {
		if err := f.resolve(); err != nil {
			return err
		}
		c, err := validConfig(p, settings)
		if err != nil {
			return err
		}
		return cli.Failed(runRepair(p, c, f))
	})
}

// resolve validates the flags and completes the request.
func (f *repairFlags) resolve() error {
	switch {
	case f.execute && f.backup == "":
		return cli.Usage(errors.New("--execute needs --backup FILE: the records are saved before the marker is written"))
	case f.commit && f.abort:
		return cli.Usage(errors.New("--commit and --abort are mutually exclusive: pass only one"))
	case f.commit:
		f.request.Marker = logread.Commit
	case f.abort:
		f.request.Marker = logread.Abort
	}
	f.request.Topic, f.request.Partition = f.partition.topic, int32(f.partition.number)
	return f.partition.check()
}

func runRepair(p *cli.Process, c config.Config, f *repairFlags) error {
	kafka, err := monitor.NewKafka(c, warnTo(p))
	if err != nil {
		return err
	}
	defer kafka.Close()
	repairer := repair.Repairer{Client: kafka, Sweep: monitor.VerdictOptions(c), Sleep: time.Sleep}
	plan, err := repairer.Plan(p.Stop, f.request)
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintln(p.Stdout, plan.Text()); err != nil || plan.Blocker == nil {
		return err
	}
	if !f.execute {
		next := "To apply the plan, add --execute --backup FILE"
		if _, refusal := plan.Decide(); refusal != nil {
			next = "--execute --backup FILE would be refused because " + refusal.Error()
		}
		_, err := fmt.Fprintf(p.Stdout, "Dry run: nothing was written.\n%s.\n", next)
		return err
	}
	admin, closeAdmin, err := monitor.NewAdmin(c, warnTo(p))
	if err != nil {
		return err
	}
	defer closeAdmin()
	repairer.Admin = admin
	return repairer.Execute(p.Stop, plan, f.backup, p.Stdout)
}
