package diagnose

import (
	"fmt"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/denial"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Abort has the commands that abort a hanging or ownerless transaction in one
// partition with Kafka's own tools. They lose data unless the transaction's
// Outcome is aborted.
type Abort struct {
	// Command needs Kafka 3.0 or later. OlderCommand is for earlier brokers, which
	// cannot find a transaction by its start offset.
	Command      string `json:"command"`
	OlderCommand string `json:"older_command"`
	// SaveCommand saves the records in a file that the restore command reads.
	SaveCommand string `json:"save_command"`
	// Discards describes the records that read_committed consumers will never see.
	Discards string `json:"discards"`
}

// A guardedAbort is an Abort with the command that must succeed before it.
type guardedAbort struct {
	Abort
	// guard saves only the records that the abort discards, and fails if one is proven committed.
	guard string
}

// abortOf returns nil for an ongoing transaction, and if the producer or its start offset is unknown.
func (r *reporter) abortOf(b *lag.Blocker, p *HeldPartition) *guardedAbort {
	producer, known := b.Producer.Get()
	if b.Verdict == lag.OngoingTransaction || !known || p.StartOffset == nil {
		return nil
	}
	tool := r.changingTool("kafka-transactions.sh") + " abort " + p.flags()
	from := max(*p.StartOffset, p.LastStableOffset) // retention may have passed the start
	discards := fmt.Sprintf("every record of producer %d in %s from offset %d on", producer.ID, p.name(), from)
	switch e := r.evidence[b]; {
	case e.Committed:
		discards += ", including records acknowledged as committed"
	case e.Outcome() == lag.OutcomeUnknown:
		discards += ", even if it was acknowledged as committed"
	}
	part := advice.TransactionOf(p.Topic, p.Partition, b)
	abort := Abort{
		Command: fmt.Sprintf("%s --start-offset %d", tool, *p.StartOffset),
		OlderCommand: fmt.Sprintf("%s --producer-id %d --producer-epoch %d --coordinator-epoch %d",
			tool, producer.ID, producer.Epoch, max(0, producer.CoordinatorEpoch)),
		SaveCommand: r.commands().Save(part),
		Discards:    discards,
	}
	return &guardedAbort{Abort: abort, guard: r.commands().BeforeAbort(part)}
}

// stopIfCommitted belongs to every save that precedes an abort. A report can lack evidence that the save finds.
const stopIfCommitted = "If the command warns of committed records, stop here, and do not abort the transaction."

// explainManualAbort gives the advice where no verdict is possible, as on Kafka 2.8 and on some hosted
// services. The operator then confirms the hang.
func (r *reporter) explainManualAbort(t *transactionDraft) {
	const tryRepair = "Try the repair command. It works here if " + stateTopic + " shows that the transaction has completed."
	switch {
	case t.mayHoldCommitted:
		t.remedy("%s %s", tryRepair, dryRun)
		t.Commands = append(t.Commands, r.repairCommand(t.Transaction))
		return
	case t.Reason == lag.ReasonNoTransactionState: // only the coordinators' log can replace the verdict
		t.meaning("The repair command refuses a hang that it cannot prove. The steps below end it with an abort, which can lose committed records.")
	default:
		t.remedy("%s If its plan shows the outcome (committed, aborted or merged), stop here and follow that plan. Continue with the next step only if the outcome stays unknown. "+
			"A missing ACL is no reason to continue: add --credentials with an operator's client properties to this and every later repair command%s. %s\n%s",
			tryRepair, r.credentialsInPod(), dryRun, r.repairCommand(t.Transaction))
	}
	t.remedy("Confirm that it hangs. While %s has its in-sync replicas, Kafka ends every live transaction within transaction.max.timeout.ms (15 minutes by default). "+
		"It hangs if the LSO is still the same after that time.", stateTopic)
	t.remedy("If it hangs, stop the producer between two transactions. Stop a two-phase sink only with a savepoint.")
	t.remedy("Save its records in all partitions, and use this file for any restore. The first abort can destroy the evidence of their outcome. %s\n%s", stopIfCommitted, r.saveCommand(t.Transaction))
	t.remedy("Abort it, using kafka-transactions.sh from Kafka 3.0 or later, %s %s Each line first saves that partition again, and stops if that fails or shows committed records. "+
		"WARNING: the abort permanently discards %s, and likewise in any other partition:", r.abortNeeds(), asAdministrator, t.aborts[0].Discards)
	for _, abort := range t.aborts {
		switch {
		case abort == nil:
		case denial.LacksTransactionAPIs(r.view):
			t.Commands = append(t.Commands, advice.Chain(abort.guard, abort.OlderCommand))
		default:
			t.Commands = append(t.Commands, advice.Chain(abort.guard, abort.Command))
		}
	}
}

// abortNeeds ends a sentence with the permission that Kafka's tool needs for an abort.
func (r *reporter) abortNeeds() string {
	const orSupport = " If your service allows no abort, ask its support to end the transaction."
	switch {
	case r.Authorization == advice.IAM:
		return "which needs kafka-cluster:AlterCluster and brokers of Kafka 3.8 or later." + orSupport
	case denial.LacksTransactionAPIs(r.view):
		return "which needs the ClusterAction ACL."
	}
	return "which needs the Alter permission on the cluster, or ClusterAction before Kafka 3.8." + orSupport
}

// credentialsInPod is a remark on the flag --credentials. It is empty outside Kubernetes.
func (r *reporter) credentialsInPod() string {
	if r.commands().Container == nil {
		return ""
	}
	return " (with kubectl, put --credentials=- < admin.properties directly after the word repair)"
}

// asAdministrator accompanies a command of Kafka's tools that changes something.
const asAdministrator = "Run the tool with an administrator's --command-config file, because the exporter's principal may only read."

// whoseFile returns asAdministrator, after a space, if the commands name a file.
func (r *reporter) whoseFile() string {
	if r.CommandConfig == "" {
		return ""
	}
	return " " + asAdministrator
}

// tool starts the command line of one of Kafka's admin tools, for a command that only reads.
func (r *reporter) tool(script string) string { return r.toolWith(script, r.CommandConfig) }

// changingTool is tool for a command that changes Kafka. A running exporter's principal may only read. A
// single diagnosis has the file that its user has passed, which may be an administrator's.
func (r *reporter) changingTool(script string) string {
	if r.Unending {
		return r.toolWith(script, advice.AdminFile)
	}
	return r.tool(script)
}

// toolWith omits the file of client properties if the listener needs none.
func (r *reporter) toolWith(script, file string) string {
	command := script + " --bootstrap-server " + quote.Shell(r.Bootstrap)
	if r.CommandConfig == "" {
		return command
	}
	return command + " " + quote.Option("--command-config", file)
}

// flags select the partition in a command line.
func (p *HeldPartition) flags() string {
	return fmt.Sprintf("%s --partition %d", quote.Option("--topic", p.Topic), p.Partition)
}
