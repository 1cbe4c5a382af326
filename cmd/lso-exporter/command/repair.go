package command

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/monitor"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/repair"
)

type repairFlags struct {
	repair.Request
	all, execute, commit, abort bool
	output                      string
	proof                       proofFlags
	operator                    operatorInput
	// given has the flags that the commands of a dry run in a pod repeat.
	given []advice.Flag
}

// repairCommand adds the command that ends hanging transactions.
func repairCommand(app *kingpin.Application, p *cli.Process) {
	command := app.Command("repair", "End hanging transactions, and deliver committed records that were aborted.")
	f := &repairFlags{}
	command.Flag("all", "Repair every hanging transaction, and report the past hour's lost records.").BoolVar(&f.all)
	command.Flag("transactional-id", "Repair this transactional ID. May be repeated.").PlaceHolder("ID").StringsVar(&f.TransactionalIDs)
	command.Flag("producer-id", "Repair this producer ID. May be repeated.").PlaceHolder("ID").
		SetValue(cli.Checked{Flag: "producer-id", Repeatable: true, Parse: func(text string) error {
			id, err := parseNonNegative(text)
			f.ProducerIDs = append(f.ProducerIDs, id)
			return err
		}})
	command.Flag("topic", "Repair this topic. May be repeated.").PlaceHolder("NAME").StringsVar(&f.Topics)
	partitionFlag(command, "partition", "Repair one transaction in this partition of --topic.", &f.Partition)
	int64Flag(command, "start-offset", "OFFSET", "With --partition, where the transaction starts. Default: the oldest.", &f.StartOffset)
	f.addLocations(command)
	command.Flag("execute", "Apply the plan. Needs --backup. Default: only print the plan.").BoolVar(&f.execute)
	command.Flag("backup", "New file for records. With -, a dry run prints it and --execute reads it.").PlaceHolder("FILE").StringVar(&f.Backup)
	command.Flag("save", "Only save the open records to --backup, also those of live transactions.").BoolVar(&f.Save)
	command.Flag("commit", "Commit one transaction or --range that the plan asks about. Its records become visible.").BoolVar(&f.commit)
	command.Flag("abort", "Abort one transaction or --range of unknown outcome. Its records are lost.").BoolVar(&f.abort)
	command.Flag("rewrite", "Let a rewrite leave one producer's doubtful records in the backup.").BoolVar(&f.Rewrite)
	command.Flag("accept-loss", "Give up committed records that were aborted, and end their alert.").BoolVar(&f.AcceptLoss)
	command.Flag("producer-stopped", "Confirm that the producers are stopped, if the plan asks for it.").BoolVar(&f.ProducerStopped)
	f.proof.add(command)
	f.operator.add(command)
	outputFlag(command, &f.output)
	settings := config.AddFlags(command)
	command.Action(func(parsed *kingpin.ParseContext) error {
		if err := f.check(); err != nil {
			return cli.Usage(err)
		}
		if f.commit {
			f.Marker = logread.Commit
		} else if f.abort {
			f.Marker = logread.Abort
		}
		c, err := f.operator.config(p, settings)
		if err != nil {
			return err
		}
		f.Kept, err = f.proof.load(p, c)
		if err != nil {
			return err
		}
		f.given = withFixedSince(planFlags(parsed), f.Since)
		f.OtherPrincipal = c.Pod != nil && c.Kafka.Authenticates() && f.operator.credentials == "" && !f.execute
		f.Unreachable = f.proof.unreachable
		if f.execute || f.Save {
			p.OutliveOutput()
		}
		return cli.Failed(runRepair(p, c, f))
	})
}

func (f *repairFlags) check() error {
	named := slices.Concat(f.Topics, f.TransactionalIDs)
	switch {
	case f.execute && f.Backup == "":
		return errors.New("--execute needs --backup FILE: the records are saved before a marker is written")
	case f.commit && f.abort, f.Rewrite && (f.commit || f.abort):
		return errors.New("--commit, --abort and --rewrite are mutually exclusive: pass only one")
	case f.AcceptLoss && (f.commit || f.abort || f.Rewrite || f.Save):
		return errors.New("--accept-loss ends no transaction: pass it without --commit, --abort, --rewrite and --save")
	case f.Save && (f.Backup == "" || f.execute || f.commit || f.abort || f.Rewrite):
		return errors.New("--save writes no marker: pass it with --backup FILE, and without --execute, --commit, --abort and --rewrite")
	case f.Partition.IsKnown() && len(f.Topics) != 1:
		return errors.New("--partition needs exactly one --topic, for example --topic orders --partition 3")
	case f.StartOffset.IsKnown() && !f.Partition.IsKnown():
		return errors.New("--start-offset needs --topic and --partition")
	case !f.Since.IsZero() && (f.commit || f.abort):
		return errors.New("--commit and --abort need exact records: replace --since with the --range that its plan prints")
	case f.all == (len(named)+len(f.ProducerIDs)+len(f.Ranges) > 0), slices.Contains(named, ""):
		return errors.New("select the transactions either with --transactional-id ID, --producer-id ID, --topic NAME and --range RANGE, or with --all")
	}
	return nil
}

func runRepair(p *cli.Process, c config.Config, f *repairFlags) (err error) {
	out := p.Stdout
	exports := f.Backup == standardStream && !f.execute
	switch {
	case exports:
		out = p.Stderr
	case f.Backup == standardStream:
		if f.Supplied, err = f.operator.openBackup(f.Backup); err != nil {
			return fmt.Errorf("no marker was written: %w", err)
		}
		defer f.Supplied.Close()
		f.Backup = "standard input"
		// The backup of another cluster would otherwise end in "Nothing to repair".
		if err := (intendedCluster{id: f.Supplied.Transactions[0].ClusterID}).checkKafka(p, c); err != nil {
			return err
		}
	}
	restorer, closeRestorer, err := openRestorer(p, c)
	if err != nil {
		return err
	}
	defer closeRestorer()
	if f.Supplied != nil {
		if err := f.Supplied.Attach(p.Stop, restorer.Source); err != nil {
			return fmt.Errorf("no marker was written: %w", err)
		}
	}
	repairer := repair.Repairer{
		Restorer: restorer, Sweep: monitor.VerdictOptions(c),
		Log: func(line string) { fmt.Fprintln(out, line) },
	}
	plan, err := repairer.Plan(p.Stop, f.Request)
	if err != nil {
		return err
	}
	if f.output == "json" {
		repairer.Log = warnTo(p)
	} else if _, err := fmt.Fprint(out, plan.Text()); err != nil {
		return err
	}
	switch {
	case exports:
		err = repairer.Export(p.Stop, plan, p.Stdout)
	case f.execute || f.Save:
		err = repairer.Execute(p.Stop, plan)
	case f.output == "text" && len(plan.Transactions) > 0:
		_, err = fmt.Fprint(out, plan.DryRunText(f.howToApply(c)))
	}
	repairer.FindRemaining(p.Stop, plan)
	conclusion := plan.Conclude()
	err = cmp.Or(err, conclusion.Err)
	if f.output == "json" {
		err = errors.Join(err, writeJSON(out, plan.Document(conclusion)))
	} else {
		commands := f.decisionCommands(c)
		fmt.Fprint(out, plan.ConclusionText(conclusion, commands), plan.DecisionsText(commands))
	}
	for _, line := range plan.Resumption(conclusion) {
		repairer.Log(line)
	}
	return err
}

// howToApply returns the last part of a dry run.
func (f *repairFlags) howToApply(c config.Config) func(unfenced bool) string {
	if c.Pod == nil {
		return repair.ApplyWithFlags
	}
	return func(unfenced bool) string { return applyInPod(c, f.given, unfenced) }
}
