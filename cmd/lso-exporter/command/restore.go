package command

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/alecthomas/kingpin/v2"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/recovery/restore"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

type restoreFlags struct {
	restore.Request
	execute, verify bool
	backup, output  string
	proof           proofFlags
	operator        operatorInput
}

// restoreCommand adds the command that produces the records of a backup again.
func restoreCommand(app *kingpin.Application, p *cli.Process) {
	command := app.Command("restore", "Produce the committed records of a repair backup again.")
	f := &restoreFlags{}
	command.Flag("backup", "File that repair wrote, or - for standard input. Required.").PlaceHolder("FILE").StringVar(&f.backup)
	command.Flag("execute", "Produce the records. Default: only print the plan.").BoolVar(&f.execute)
	command.Flag("verify", "Only check that the backup is complete and undamaged, without connecting.").BoolVar(&f.verify)
	command.Flag("topic", "Destination topic. Required in another cluster. Default: the saved topic.").PlaceHolder("NAME").StringVar(&f.Topic)
	command.Flag("include", "Also restore a kind of record that the plan skips, such as unknown. May be repeated.").PlaceHolder("KIND").
		SetValue(cli.Checked{Flag: "include", Repeatable: true, Parse: func(text string) error {
			if !slices.Contains(restore.Overridable, restore.Reason(text)) {
				return errors.New("must be unknown, aborted, open, superseded, deleted, recreated, repartitioned, reprocessed or unverified")
			}
			f.Include = append(f.Include, restore.Reason(text))
			return nil
		}})
	command.Flag("source-topic", "Restore only the records saved from this topic.").PlaceHolder("NAME").StringVar(&f.SourceTopic)
	partitionFlag(command, "source-partition", "Restore only the records saved from this partition.", &f.SourcePartition)
	int64Flag(command, "producer-id", "ID", "Restore only the records of this producer ID.", &f.ProducerID)
	int64Flag(command, "from", "OFFSET", "First saved offset to restore.", &f.From)
	int64Flag(command, "to", "OFFSET", "Last saved offset to restore.", &f.To)
	f.proof.add(command)
	f.operator.add(command)
	outputFlag(command, &f.output)
	settings := config.AddFlags(command)
	command.Action(func(*kingpin.ParseContext) error {
		if f.backup == "" {
			return cli.Usage(errors.New("--backup FILE is required: pass the file that repair wrote"))
		}
		if f.verify {
			return verifyBackup(p, f)
		}
		if err := checkRange(f.From, f.To); err != nil {
			return err
		}
		c, err := f.operator.config(p, settings)
		if err != nil {
			return err
		}
		f.Kept, err = f.proof.load(p, c)
		if err != nil {
			return err
		}
		if f.proof.unreachable != nil {
			return cli.Failed(f.proof.unreachable)
		}
		if f.execute {
			p.OutliveOutput()
		}
		return cli.Failed(runRestore(p, c, f))
	})
}

// verifyBackup reads a whole backup, which checks its counts and checksums.
func verifyBackup(p *cli.Process, f *restoreFlags) error {
	if f.execute || f.operator.credentials != "" || f.output != "text" {
		return cli.Usage(errors.New("--verify only reads the backup: pass it without --execute, --credentials and --output"))
	}
	f.operator.rest = p.Stdin
	file, err := f.operator.openBackup(f.backup)
	if err != nil {
		return cli.Failed(err)
	}
	defer file.Close()
	_, err = fmt.Fprintln(p.Stdout, "The backup is complete, and can be read.")
	return cli.Failed(err)
}

func (f *restoreFlags) duty() result.Duty {
	switch {
	case !f.execute:
		return result.Planning
	case f.From.IsKnown() || f.To.IsKnown():
		return result.SettlingSelection
	}
	return result.SettlingTransactions
}

func runRestore(p *cli.Process, c config.Config, f *restoreFlags) error {
	file, err := f.operator.openBackup(f.backup)
	if err != nil {
		return err
	}
	defer file.Close()
	f.Transactions = file.Transactions
	restorer, closeRestorer, err := openRestorer(p, c)
	if err != nil {
		return err
	}
	defer closeRestorer()
	if err := file.Attach(p.Stop, restorer.Source); err != nil {
		return fmt.Errorf("nothing was restored: %w", err)
	}
	var plan *restore.Plan
	if f.execute {
		plan, err = restorer.Execute(p.Stop, f.Request)
	} else {
		plan, err = restorer.Plan(p.Stop, f.Request)
	}
	if plan == nil {
		return err
	}
	conclusion := plan.Conclude(f.duty())
	err = cmp.Or(err, conclusion.Err)
	if f.output == "json" {
		return errors.Join(err, writeJSON(p.Stdout, plan))
	}
	text := plan.Text()
	switch {
	case plan.Executed:
		text += fmt.Sprintf("Records restored: %d\n", plan.Records) + conclusion.Text()
	case !f.execute && plan.Obstacle != nil:
		text += fmt.Sprintf("Dry run: --execute would restore nothing: %v.\n", plan.Obstacle)
	case !f.execute && (plan.Records > 0 || slices.ContainsFunc(plan.Transactions, func(i *restore.Item) bool { return i.Waiting() > 0 })):
		text += "Dry run: nothing was written. To apply the plan, add --execute\n"
	case !f.execute:
		text += "Dry run: there is nothing to restore.\n"
	}
	_, printErr := fmt.Fprint(p.Stdout, text)
	return errors.Join(err, printErr)
}
