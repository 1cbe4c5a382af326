package diagnose

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Investigate calls gather with the last view and uses the result in reports on
// that view. Without it, every transaction outcome is unknown.
func (w *Watch) Investigate(gather func(*lag.View) map[*lag.Blocker]lag.Evidence) {
	w.evidence = make(map[*lag.Blocker]lag.Evidence)
	for b, e := range gather(w.last) {
		w.evidence[b] = e
		for _, h := range e.Behind {
			w.evidence[h.Blocker] = h.Evidence
		}
	}
}

// withHangs returns a partition once for its blocker, and once for each transaction that has lost a
// marker behind the blocker.
func (r *reporter) withHangs(p *lag.PartitionView) []*lag.PartitionView {
	if p == nil {
		return nil
	}
	all := []*lag.PartitionView{p}
	for _, h := range r.evidence[p.Blocker].Behind {
		behind := *p
		behind.Blocker, behind.Application, behind.UsualTransaction = h.Blocker, "", lag.OptionalInt[time.Duration]{}
		if id := h.Blocker.TransactionalID; id != "" && r.ApplicationOfID != nil {
			behind.Application = r.ApplicationOfID(id)
		}
		all = append(all, &behind)
	}
	return all
}

// addEvidence adds the evidence from one of the transaction's partitions.
func (r *reporter) addEvidence(t *transactionDraft, b *lag.Blocker) {
	e, gathered := r.evidence[b]
	t.continued = t.continued || b.Continued
	t.mayHoldCommitted = t.mayHoldCommitted || advice.EndsCommitted(&e)
	t.elsewhere = slicesx.AppendNew(t.elsewhere, e.Elsewhere...)
	unexamined := e.Reason == lag.OutcomeStoppedEarly
	replacesVerdict := gathered && b.Reason == lag.ReasonAPIMissing
	if relevant := b.Verdict.NeedsRepair() || advice.SuggestsCommit(&e) || unexamined || replacesVerdict; !relevant {
		return
	}
	if !gathered {
		e.Facts = []string{"Not read yet. The exporter reads it unless transactions.outcomes is off, and so do the diagnose and repair commands."}
	}
	t.Outcome, t.Merged = e.Outcome(), merged(b, e)
	t.coversHere = t.coversHere || advice.SuggestsCommit(&e)
	t.evidenceCompacted = t.evidenceCompacted || e.Reason == lag.OutcomeCompacted
	t.topicCompacted = t.topicCompacted || e.TopicCompacted
	t.holdsAborted = t.holdsAborted || e.Aborted
	if offset, known := e.Boundary.Get(); known {
		t.probableEnds = append(t.probableEnds, offset)
	}
	for _, fact := range e.Facts {
		t.Evidence = slicesx.AppendNew(t.Evidence, quote.Printable(fact))
	}
}

// lostMarker reports whether open records of a transaction have missed their marker in any partition, or
// appear to. Such a stall is a finding however young the live transaction above them is.
func (r *reporter) lostMarker(b *lag.Blocker) bool {
	e := r.evidence[b]
	return b.Verdict.NeedsRepair() || advice.EndsCommitted(&e)
}

// doNotEndYet replaces the steps that end a transaction while awaitsEvidence holds.
const doNotEndYet = "Do not abort the transaction or restart its application yet. A leader election can have left committed records " +
	"among its open ones, and the check for them has not finished. Get this report again in a minute."

// awaitsEvidence reports whether the open records of a transactional ID are still being checked for a lost
// marker. A restart ends them in every partition, including those that are not selected. Unidentified
// transactions all have the empty ID, because any of them can be the same. Any ID can be behind a blocker.
func (r *reporter) awaitsEvidence(transactionalID string) bool {
	for b, e := range r.evidence {
		alone := b.OpenTransactions == lag.KnownInt[lag.Count](1)
		if e.Pending() && (b.TransactionalID == transactionalID || !alone) {
			return true
		}
	}
	return false
}

// merged reports whether committed records are proven to be open together with aborted records, or
// with the records of a live transaction.
func merged(b *lag.Blocker, e lag.Evidence) bool {
	if e.Merged() {
		return true
	}
	partlyCommitted := e.Committed && e.Incomplete
	liveTransaction := b.Continued || !b.Verdict.NeedsRepair()
	return partlyCommitted && liveTransaction
}

const dryRun = "This dry run prints the plan and the flags that apply it:"

// warnOfCommitted gives the advice for a live transaction whose marker will also end the records of a
// committed transaction.
func (r *reporter) warnOfCommitted(t *transactionDraft) {
	if t.coversHere {
		t.meaning("The open records appear to begin in an earlier transaction that was committed but has no marker here. They will share the outcome of the current transaction.")
	}
	t.nameCoveredElsewhere()
	if len(t.probableEnds) == 1 && len(t.Partitions) == 1 {
		t.meaning("The committed transaction probably ends at offset %d, after which the leader changed. If the records are aborted, restore them with --include unknown --to %[1]d.", t.probableEnds[0])
	} else if len(t.probableEnds) > 0 {
		t.meaning("The leader changed where the committed transaction probably ends. The backup has that offset for each partition, and the restore command names it for --to.")
	}
	r.explainRestore(t)
	if t.holdsAborted {
		t.meaning("They also include aborted records, so neither outcome is right: a commit exposes the aborted records for good, and an abort hides the committed ones until they are restored.")
		t.remedy("Save the records now. Then keep the transaction from committing: have %s abort it, or restart that application. Finally, run the restore command on the file. "+
			"A two-phase sink such as Flink also loses its current transaction that way, unless you restore it with --include aborted and --from:", t.owner())
	} else {
		t.remedy("Let the transaction commit if you can. %s The restore command can then produce them again:", advice.SaveCommitted)
	}
	t.Commands = append(t.Commands, r.saveCommand(t.Transaction))
}

// nameCoveredElsewhere names the committed records that the transaction covers outside its listed partitions.
func (t *transactionDraft) nameCoveredElsewhere() {
	var places []string
	for _, c := range t.elsewhere {
		if !slices.ContainsFunc(t.Partitions, func(p HeldPartition) bool { return p.Topic == c.Topic && p.Partition == c.Partition }) {
			places = append(places, fmt.Sprintf("%s-%d from offset %d", quote.Name(c.Topic), c.Partition, c.Start))
		}
	}
	if len(places) > 0 {
		t.meaning("The transaction also covers records that appear to be committed, but have no marker: %s. They will share its outcome.", enumerate(places))
	}
}

// explainRestore says whether committed records need a copy once they are aborted, and when.
func (r *reporter) explainRestore(t *transactionDraft) {
	if r.offsetsEndangered(t) {
		t.meaning("The committed transaction's offset commits lack their marker too. If they are aborted with its output, the application may process that input again, and a copy would duplicate the output. " +
			"The plans of repair and restore therefore ask you whether it has.")
	} else {
		t.meaning("If the transaction's offset commits are aborted too, the application may produce the records again by itself. The plans of repair and restore check that.")
	}
	for _, p := range t.Partitions {
		if strings.HasSuffix(p.Topic, "-changelog") {
			t.meaning("%s appears to be a Kafka Streams changelog, which the application reads only when it starts. If the records are aborted, keep the application stopped until they are produced again.", quote.Name(p.Topic))
			return
		}
	}
}

// offsetsEndangered reports whether the view shows committed offsets of the transaction's
// producer that lack their marker.
func (r *reporter) offsetsEndangered(t *transactionDraft) bool {
	topic := r.view.Topic(offsetsTopic)
	if topic == nil || t.ProducerID == nil {
		return false
	}
	for i := range topic.Partitions {
		for _, p := range r.withHangs(r.withBlocker(offsetsTopic, &topic.Partitions[i])) {
			producer, known := p.Blocker.Producer.Get()
			sameProducer := known && producer.ID == *t.ProducerID
			if e := r.evidence[p.Blocker]; sameProducer && advice.SuggestsCommit(&e) {
				return true
			}
		}
	}
	return false
}

// explainOutcome gives the advice for a hanging or ownerless transaction.
func (r *reporter) explainOutcome(t *transactionDraft) {
	if t.continued && t.Merged {
		r.warnOfCommitted(t)
		return
	}
	hang := advice.Hang{Outcome: t.Outcome, Continued: t.continued, Compacted: t.topicCompacted}
	switch {
	case t.Merged:
		t.meaning("Committed and aborted transactions have merged in the partition. A COMMIT marker would expose aborted records, and an ABORT marker alone would lose committed ones.")
		r.explainRestore(t)
		hang.Outcome = lag.OutcomeMerged
	case t.Outcome == lag.OutcomeCommitted:
		t.meaning("The transaction was committed, but its marker is missing here.")
	case t.Outcome == lag.OutcomeAborted:
		t.meaning("The transaction was aborted. Its marker is missing here, or the records arrived after it.")
	default:
		t.meaning("The outcome is unknown. If repair cannot prove it either, check the application's log, then pass --commit or --abort.")
	}
	if t.evidenceCompacted && t.Outcome == lag.OutcomeUnknown && !t.Merged {
		t.meaning("Kafka has compacted the evidence. If an exporter saw the hang, it has kept the proof: add --proof with its HOST:PORT or its proof directory.")
	}
	switch {
	case t.continued && t.Outcome == lag.OutcomeUnknown:
		t.meaning("The ID's live transaction, of a later epoch, has added the partition and will end these records with its own outcome. Once it has written there, repair can only save the records (--save).")
	case t.continued:
		t.meaning("The ID's live transaction, of a later epoch, has added the partition and will end these records with its own outcome. Repair now. Until then, do not restart %s or abort its transaction.", t.owner())
	case t.Verdict == lag.Hanging:
		t.meaning("Repair soon: the ID's next transaction in the partition would commit or abort these records along with its own.")
	}
	if !hang.Repairable() {
		t.remedy("%s", hang.Step())
		t.Commands = append(t.Commands, r.saveCommand(t.Transaction))
		return
	}
	repair := r.commands().Repair(advice.Locate(t.firstPart)...)
	if r.hangs == 1 {
		t.remedy("%s %s", hang.Step(), dryRun)
		t.Commands = append(t.Commands, repair)
		return
	}
	t.remedy("%s %s\n%s", hang.Step(), dryRun, repair)
	t.remedy("To plan the repair of all %s at once, run this instead:", text.Count(r.hangs, "transaction"))
	t.Commands = append(t.Commands, r.repairAll)
}

// commands returns the writer of lso-exporter's own commands. A running exporter prints the same
// commands as in its alerts.
func (r *reporter) commands() advice.Commands {
	if c := r.decided.Commands; len(c.Connection) > 0 || c.Container != nil {
		return c
	}
	return advice.Commands{Connection: r.connection()}
}

// repairCommand returns the one command that repairs some transactions.
func (r *reporter) repairCommand(list ...Transaction) string {
	selection := advice.Select(partsOf(list...)...)
	limited := r.TopicsFiltered || r.view.Coverage.Shard != "" || r.Narrowed()
	if len(selection) > 1 && !limited {
		selection = []advice.Flag{{Name: "--all"}}
	}
	return r.commands().Repair(selection...)
}

// saveCommand returns the command that saves every open record of a transaction.
func (r *reporter) saveCommand(t Transaction) string { return r.commands().Save(partsOf(t)...) }

// partsOf returns an entry for each partition of some transactions.
func partsOf(list ...Transaction) (parts []advice.Transaction) {
	for _, t := range list {
		for _, p := range t.Partitions {
			part := advice.Transaction{TransactionalID: t.TransactionalID, Topic: p.Topic, Partition: p.Partition, Start: p.LastStableOffset}
			if t.ProducerID != nil {
				part.ProducerID = lag.KnownInt(int64(*t.ProducerID))
			}
			parts = append(parts, part)
		}
	}
	return parts
}

// PassToRepair sets the flags with which the report's repair commands get their proof.
func (r *Report) PassToRepair(flags [][2]string) {
	extend := func(commands []string) {
		for i, command := range commands {
			commands[i] = advice.WithProof(command, flags)
		}
	}
	for _, t := range r.Transactions {
		extend(t.Commands)
		for i, step := range t.Remedy {
			if words, command, has := strings.Cut(step, "\n"); has {
				t.Remedy[i] = words + "\n" + advice.WithProof(command, flags)
			}
		}
		for _, p := range t.Partitions {
			if p.Abort != nil {
				p.Abort.SaveCommand = advice.WithProof(p.Abort.SaveCommand, flags)
			}
		}
	}
	for _, c := range r.Conditions {
		extend(c.Commands)
	}
}

// connection returns the flags with which the commands of a single diagnosis connect.
func (r *reporter) connection() (flags []string) {
	for _, flag := range r.Connection {
		flags = append(flags, flag[0]+"="+quote.Shell(flag[1]))
	}
	if len(flags) > 0 {
		return flags
	}
	flags = []string{"--kafka.brokers=" + quote.Shell(r.Bootstrap)}
	if r.CommandConfig != "" {
		flags = append(flags, "--command-config="+quote.Shell(r.CommandConfig))
	}
	return flags
}
