package diagnose

import (
	"fmt"
	"slices"
	"strings"
	"time"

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

// withHangs returns a partition once for its blocker, and once for each transaction
// that hangs behind it.
func (r *reporter) withHangs(p *lag.PartitionView) []*lag.PartitionView {
	if p == nil {
		return nil
	}
	all := []*lag.PartitionView{p}
	for _, h := range r.evidence[p.Blocker].Behind {
		behind := *p
		behind.Blocker, behind.Application, behind.UsualTransaction = h.Blocker, "", lag.Optional[time.Duration]{}
		all = append(all, &behind)
	}
	return all
}

// addEvidence adds the evidence from one of the transaction's partitions.
func (r *reporter) addEvidence(t *Transaction, b *lag.Blocker) {
	e, gathered := r.evidence[b]
	t.continued = t.continued || b.Continued
	if !r.lostMarker(b) && e.Reason != lag.OutcomeStoppedEarly && (b.Reason != lag.ReasonAPIMissing || !gathered) {
		return
	}
	if !gathered {
		e.Facts = []string{"Not read yet. The exporter reads it unless transactions.outcomes is off, and so do the diagnose and repair commands."}
	}
	t.Outcome, t.Merged = e.Outcome(), merged(b, e)
	t.endangered = t.endangered || e.Committed || e.Suspect
	t.compacted = t.compacted || e.Reason == lag.OutcomeCompacted
	t.tainted = t.tainted || e.Aborted
	if offset, known := e.Boundary.Get(); known {
		t.boundaries = append(t.boundaries, offset)
	}
	for _, fact := range e.Facts {
		fact = printable(fact)
		if !slices.Contains(t.Evidence, fact) {
			t.Evidence = append(t.Evidence, fact)
		}
	}
}

// lostMarker reports whether open records have missed their marker, or appear to. Such a stall
// is a finding however young the live transaction above them is.
func (r *reporter) lostMarker(b *lag.Blocker) bool {
	return b.Verdict.NeedsRepair() || r.evidence[b].Committed || r.evidence[b].Suspect
}

// merged reports whether committed records are proven to be open together with aborted
// ones, or with those of a live transaction.
func merged(b *lag.Blocker, e lag.Evidence) bool {
	return e.Merged() || e.Committed && e.Incomplete && (b.Continued || !b.Verdict.NeedsRepair())
}

const dryRun = "This dry run prints the plan and the flags that apply it:"

// warnOfCommitted gives the advice for a live transaction whose marker will also end the
// records of a committed one.
func (r *reporter) warnOfCommitted(t *Transaction) {
	t.meaning("The open records appear to begin in an earlier transaction that was committed but has no marker here. They will share the outcome of the current transaction.")
	if len(t.boundaries) == 1 && len(t.Partitions) == 1 {
		t.meaning("The committed transaction probably ends at offset %d, after which the leader changed. If the records are aborted, restore them with --include unknown --to %[1]d.", t.boundaries[0])
	} else if len(t.boundaries) > 0 {
		t.meaning("The leader changed where the committed transaction probably ends. The backup has that offset for each partition, and the restore command names it for --to.")
	}
	r.explainRestore(t)
	if t.tainted {
		t.meaning("They also include aborted records, so neither outcome is right: a commit exposes the aborted records for good, and an abort hides the committed ones until they are restored.")
		t.remedy("Save the records now. Then keep the transaction from committing: have %s abort it, or restart that application. Finally, run the restore command on the file. "+
			"A two-phase sink such as Flink also loses its current transaction that way, unless you restore it with --include unknown:", t.owner())
	} else {
		t.remedy("Let the transaction commit if you can. An abort, a restart or a timeout also loses the earlier committed records. Save them now, so that the restore command can produce them again:")
	}
	t.Commands = append(t.Commands, r.saveCommand(t.Partitions...))
}

// explainRestore says whether committed records need a copy once they are aborted, and when.
func (r *reporter) explainRestore(t *Transaction) {
	if r.offsetsEndangered(t) {
		t.meaning("The committed transaction's offset commits lack their marker too. If they are aborted with its output, the application processes that input again, and a copy would duplicate the output. " +
			"The restore command therefore skips those records.")
	} else {
		t.meaning("If the transaction's offset commits are aborted too, the application produces the records again by itself. The plans of repair and restore check that.")
	}
	for _, p := range t.Partitions {
		if strings.HasSuffix(p.Topic, "-changelog") {
			t.meaning("%s appears to be a Kafka Streams changelog, which the application reads only when it starts. If the records are aborted, keep the application stopped until they are produced again.", name(p.Topic))
			return
		}
	}
}

// offsetsEndangered reports whether the view shows committed offsets of the transaction's
// producer that lack their marker.
func (r *reporter) offsetsEndangered(t *Transaction) bool {
	topic := r.topics[offsetsTopic]
	if topic == nil || t.ProducerID == nil {
		return false
	}
	for i := range topic.Partitions {
		for _, p := range r.withHangs(r.withBlocker(offsetsTopic, &topic.Partitions[i])) {
			producer, known := p.Blocker.Producer.Get()
			if e := r.evidence[p.Blocker]; known && producer.ID == *t.ProducerID && (e.Committed || e.Suspect) {
				return true
			}
		}
	}
	return false
}

// explainOutcome gives the advice for a hanging or ownerless transaction.
func (r *reporter) explainOutcome(t *Transaction) {
	if t.continued && t.Merged {
		r.warnOfCommitted(t)
		return
	}
	step := "Write the missing marker. If repair cannot prove the outcome, check the application's log, then pass --commit or --abort."
	switch {
	case t.Merged:
		t.meaning("Committed and aborted transactions have merged in the partition. A COMMIT marker would expose aborted records, and an ABORT marker alone would lose committed ones.")
		r.explainRestore(t)
		step = "Let repair save the records, produce the committed ones again and abort the originals."
	case t.Outcome == lag.OutcomeCommitted:
		t.meaning("The transaction was committed, but its marker is missing here. Do not abort it: that loses records that were acknowledged as committed.")
		step = "Write the missing COMMIT marker."
	case t.Outcome == lag.OutcomeAborted:
		t.meaning("The transaction was aborted. Its marker is missing here, or the records arrived after it.")
		step = "Write the missing ABORT marker."
	default:
		t.meaning("The outcome is unknown. The records may have been acknowledged as committed, in which case an abort loses them.")
	}
	if t.compacted && t.Outcome == lag.OutcomeUnknown && !t.Merged {
		step = "Kafka has compacted the evidence. If an exporter saw the hang, it has kept the proof: add --proof with its HOST:PORT or its proof directory. " + step
	}
	switch {
	case t.continued && t.Outcome == lag.OutcomeUnknown:
		t.meaning("The ID's live transaction, of a later epoch, has added the partition and will end these records with its own outcome. Once it has written there, repair can only save the records (--save). Until they are repaired or saved, do not restart %s or abort its transaction.", t.owner())
	case t.continued:
		t.meaning("The ID's live transaction, of a later epoch, has added the partition and will end these records with its own outcome. Repair now. Until then, do not restart %s or abort its transaction.", t.owner())
	case t.Verdict == lag.Hanging:
		t.meaning("Repair soon: the ID's next transaction in the partition would commit or abort these records along with its own.")
	}
	if r.Unending && (t.Merged || t.Outcome != lag.OutcomeUnknown) { // an exporter does not know the address at which it is reached
		step += " Add --proof with this exporter's HOST:PORT, because Kafka may have compacted the evidence since."
	}
	t.remedy("%s %s", step, dryRun)
	if r.repairAll == "" {
		r.repairAll = r.repairCommand(slices.DeleteFunc(slices.Clone(r.report.Transactions), func(x Transaction) bool { return !x.Verdict.NeedsRepair() })...)
	}
	t.Commands = append(t.Commands, r.repairAll)
}

// repairCommand returns the one command that repairs some transactions. It stays within
// the report's selection.
func (r *reporter) repairCommand(list ...Transaction) string {
	var partitions []HeldPartition
	var ids, topics []string
	for _, t := range list {
		partitions, ids = append(partitions, t.Partitions...), append(ids, t.TransactionalID)
		for _, p := range t.Partitions {
			topics = append(topics, p.Topic)
		}
	}
	limited := r.TopicsFiltered || r.Shard != "" || len(r.Topics)+len(r.Groups) > 0
	byID := !slices.Contains(ids, "") && (len(r.TransactionalIDs) > 0 || len(distinct(ids)) == 1)
	var flags []string
	if byID {
		flags = repeated("--transactional-id", ids)
	}
	switch {
	case len(partitions) == 1 && partitions[0].StartOffset != nil:
		flags = []string{partitions[0].flags(), fmt.Sprint("--start-offset ", *partitions[0].StartOffset)}
	case limited, !byID && len(distinct(topics)) == 1:
		flags = append(flags, repeated("--topic", topics)...)
	case !byID:
		flags = []string{"--all"}
	}
	return fmt.Sprintf("lso-exporter repair %s %s", r.connection(), strings.Join(flags, " "))
}

// PassToRepair adds flags to the report's repair commands.
func (r *Report) PassToRepair(flags [][2]string) {
	var suffix string
	for _, flag := range flags {
		suffix += " " + option(flag[0], flag[1])
	}
	extend := func(commands []string) {
		for i, command := range commands {
			if strings.HasPrefix(command, "lso-exporter repair ") {
				commands[i] += suffix
			}
		}
	}
	for _, t := range r.Transactions {
		extend(t.Commands)
	}
	for _, c := range r.Conditions {
		extend(c.Commands)
	}
}

// saveCommand returns a command that saves every open record of some partitions, or fails.
func (r *reporter) saveCommand(partitions ...HeldPartition) string {
	var topics []string
	for _, p := range partitions {
		topics = append(topics, p.Topic)
	}
	first := partitions[0]
	flags, offset := strings.Join(repeated("--topic", topics), " "), first.LastStableOffset
	if len(partitions) == 1 && first.StartOffset != nil {
		flags, offset = fmt.Sprintf("%s --start-offset %d", first.flags(), *first.StartOffset), *first.StartOffset
	}
	return fmt.Sprintf("lso-exporter repair %s %s --save %s", r.connection(), flags, option("--backup", fmt.Sprintf("open-%s-%d-%d.jsonl", first.Topic, first.Partition, offset)))
}

func distinct(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

// repeated repeats a flag for each distinct value.
func repeated(flag string, values []string) []string {
	values = distinct(values)
	for i, v := range values {
		values[i] = option(flag, v)
	}
	return values
}

// connection returns the flags with which lso-exporter's own commands connect.
func (r *reporter) connection() string {
	if len(r.Connection) == 0 {
		return "--kafka.brokers " + shell(r.Bootstrap) + r.clientConfig("--command-config")
	}
	flags := make([]string, len(r.Connection))
	for i, flag := range r.Connection {
		flags[i] = option(flag[0], flag[1])
		if flag[1] == "true" || flag[1] == "false" {
			flags[i] = flag[0] + "=" + flag[1] // a boolean takes no separate value
		}
	}
	return strings.Join(flags, " ")
}
