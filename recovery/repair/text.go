package repair

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/restore"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// maxLines limits a transaction's evidence. Lists that the operator must act on are never cut short.
const maxLines = 8

var effects = map[Action]string{
	Commit:  "Write the COMMIT marker. read_committed consumers will receive the records.",
	Abort:   "Write the ABORT marker. read_committed consumers will never see the records.",
	Rewrite: "Replace the records: produce the committed ones again and write the ABORT marker.",
	Finish:  "Deliver the records that were committed. Their producer, another tool or an interrupted rewrite has aborted them. Produce those again that have no copy yet.",
	Accept:  "Accept the loss: save the records, and record in Kafka that they need no copy. read_committed consumers will not receive the undelivered ones unless you restore the backup.",
	Save:    "Save the records.",
}

// offsetEffects replace the effects in __consumer_offsets, whose records no consumer receives.
var offsetEffects = map[Action]string{
	Commit: "Write the COMMIT marker. The offset commits will take effect, unless their group has committed later ones.",
	Abort:  "Write the ABORT marker. The offset commits will never take effect.",
}

// effectOn says what a group's action does.
func effectOn(group []*Item) string {
	action := group[0].Action
	hasOutput := slices.ContainsFunc(group, func(i *Item) bool { return i.Topic != offsetsTopic })
	hasRecords := slices.ContainsFunc(group, func(i *Item) bool { return i.aborted == nil || !i.aborted.Gone })
	switch {
	case !hasOutput && offsetEffects[action] != "":
		return offsetEffects[action]
	case !hasRecords && action == Accept:
		return "Accept the loss: record in Kafka that the records need no copy. Kafka has deleted them, so the new backup will lack them."
	}
	return effects[action]
}

// A heading is what the text says once for a group of items.
type heading struct {
	producerID           int64
	verdict              lag.Verdict
	outcome              lag.Outcome
	action               Action
	refusal              *Refusal
	merged, losesNothing bool
}

func (i *Item) heading() heading {
	return heading{i.ProducerID, i.Verdict, i.Outcome, i.Action, i.Refusal, i.Merged, i.losesNothing()}
}

// Text renders the plan. It groups the partitions that a producer shares a result in.
func (p *Plan) Text() string {
	var out strings.Builder
	p.writeQuestions(&out)
	for left := slices.Clone(p.Transactions); len(left) > 0; {
		first := left[0]
		var group []*Item
		left = slices.DeleteFunc(left, func(i *Item) bool {
			same := i.heading() == first.heading()
			if same {
				group = append(group, i)
			}
			return same
		})
		p.writeGroup(&out, group)
	}
	if copying := copyingIn(p.Transactions); len(copying) > 0 {
		fmt.Fprintf(&out, "%s\n\n", strings.Join(append([]string{restore.Effects}, hints(copying)...), "\n"))
	}
	writeList(&out, "Not examined: %s.\n", p.unexaminedByReason())
	if slices.ContainsFunc(p.findings, finding.lacksAccess) {
		fmt.Fprintf(&out, "To examine them, %s.\n", otherPrincipal)
	}
	writeList(&out, "WARNING: %s\n", p.Warnings)
	return p.withoutRepetitions(out.String())
}

// withoutRepetitions gives each paragraph once that several transactions or partitions can share.
func (p *Plan) withoutRepetitions(text string) string {
	once := func(paragraph, reference string) {
		if before, after, found := strings.Cut(text, paragraph); found {
			text = before + paragraph + strings.ReplaceAll(after, paragraph, reference)
		}
	}
	for _, i := range p.Transactions {
		if i.Refusal != nil && len(i.Refusal.Message) > result.LongText {
			once(i.Refusal.Message, firstStatement(i.Refusal.Message)+" (see above)")
		}
	}
	once(restore.AdviceWithBackup, "the advice above on restoring the backup applies here too")
	once(adviceWithoutBackup, "the advice above on producing them again applies here too")
	once(produceAgain, "have the application produce them again")
	return text
}

func writeList(out *strings.Builder, format string, lines []string) {
	for _, line := range lines {
		fmt.Fprintf(out, format, line)
	}
}

// nothingFound explains an empty plan in which only hidden topics were not checked. It says what was checked.
func (p *Plan) nothingFound() string {
	const (
		inReadable = "Nothing to repair in the topics that this principal may read.\n"
		onlyOpen   = "Ended transactions were not checked in Kafka. To find records that a wrong marker has lost, add an alert's --range, or --since with the start of the outage.\n"
	)
	switch req, topicsHidden := p.request, slices.ContainsFunc(p.findings, finding.hidden); {
	case topicsHidden && (req.AcceptLoss || req.Save):
		return "" // the records may be in those topics, and an abort may follow
	case req.AcceptLoss:
		return "Nothing to accept: no undelivered records are known in the selection. If an alert reports some, pass its --range and --proof.\n"
	case req.Save:
		return "Nothing to save: no open transaction was found in the selection, and no undelivered record.\n"
	case len(p.Warnings) > 0:
		return "Nothing to repair among the records that were checked. The warnings above say what was not checked.\n"
	case topicsHidden && (req.checksEnded() || req.looksBack()):
		return inReadable
	case topicsHidden:
		return inReadable + onlyOpen
	case req.StartOffset.IsKnown():
		return fmt.Sprintf("Nothing to repair: no transaction is open at offset %d, and none of its records there awaits delivery. Remove --start-offset to look for later ones.\n", req.StartOffset.OrZero())
	case req.checksEnded(), req.looksBack():
		return "Nothing to repair: no selected transaction hangs, and none of the checked records awaits delivery.\n"
	}
	return "Nothing to repair among the open transactions of the selection.\n" + onlyOpen
}

func (p *Plan) writeGroup(out *strings.Builder, group []*Item) {
	fact := func(label string, values ...string) {
		for _, v := range values {
			fmt.Fprintf(out, "%-13s%s\n", label, v)
			label = ""
		}
	}
	first := group[0]
	var partitions, facts []string
	for _, i := range group {
		extent := fmt.Sprintf("open from offset %d, epoch %d", i.StartOffset, i.ProducerEpoch)
		if i.aborted != nil {
			extent = fmt.Sprint("ended, from offset ", i.StartOffset)
		}
		partitions = append(partitions, fmt.Sprintf("%s, %s", i.open.Partition, extent))
		facts = slicesx.AppendNew(facts, i.Evidence...)
	}
	if len(facts) > maxLines {
		facts = append(facts[:maxLines], "The rest is in --output json.")
	}
	if first.TransactionalID != "" {
		fact("Transaction:", fmt.Sprintf("%q", first.TransactionalID))
	}
	fact("Producer:", fmt.Sprint(first.ProducerID))
	fact("Partitions:", partitions...)
	fact("Verdict:", string(first.Verdict))
	if first.Verdict == lag.Unknown {
		fact("Reason:", first.explainReason())
	}
	if first.Merged {
		fact("Outcome:", "merged: some records are committed, others aborted")
	} else {
		fact("Outcome:", string(first.Outcome))
	}
	fact("Evidence:", facts...)
	for _, i := range group {
		if i.aborted == nil {
			continue
		}
		for _, span := range i.aborted.Stated {
			fact("Stated:", fmt.Sprintf("The records in %s at offsets %d to %d are %s.", i.open.Partition, span.First, span.Last, p.request.Marker.Outcome()))
		}
	}
	if onlyRecordsOutcome(group) {
		fact("Plan:", "Save the records, and record the stated outcome in Kafka.")
	} else if first.losesNothing() {
		fact("Plan:", "Nothing is lost: the committed records were already delivered, and --accept-loss cannot take the copies back. Save the records, and record in Kafka that they need no further copy, which ends any remaining alert.")
	} else if first.Action != None {
		fact("Plan:", effectOn(group))
	}
	if copying := copyingIn(group); len(copying) > 0 {
		var lines []string
		for _, i := range copying {
			lines = append(lines, fmt.Sprintf("Records of %s to produce again: %d", i, i.Restore.Records))
		}
		fact("Rewrite:", append(lines, skippedLines(copying)...)...)
	}
	if first.Refusal == ErrNotFenced { // DryRunText does not count it as refused
		fact("Not ready:", first.Refusal.Message+".")
	} else if first.Refusal != nil {
		fact("Refused:", first.Refusal.Message+".")
	}
	out.WriteString("\n")
}

// explainReason tells apart the causes that share the reason api_missing.
func (i *Item) explainReason() string {
	switch {
	case i.Reason != lag.ReasonAPIMissing:
		return string(i.Reason)
	case i.oldBroker:
		return string(i.Reason) + " (coordinators describe their transactions only since Kafka 3.0)"
	}
	return string(i.Reason) + " (Kafka's ACLs do not show whether this cluster hides the transactional ID)"
}

// onlyRecordsOutcome reports whether a group has nothing to copy, and only a statement to record.
func onlyRecordsOutcome(group []*Item) bool {
	return !slices.ContainsFunc(group, func(i *Item) bool { return i.Action != Finish || !i.aborted.Closed })
}

// copyingIn returns the items that have a plan for copies.
func copyingIn(items []*Item) []*Item {
	return slices.DeleteFunc(slices.Clone(items), func(i *Item) bool { return i.Restore == nil || !i.Action.copies() })
}

// ApplyWithFlags says how to apply a plan on a machine that can store the backup.
func ApplyWithFlags(unfenced bool) string {
	if unfenced {
		return "To apply the plan, add --execute --backup FILE --producer-stopped\n"
	}
	return "To apply the plan, add --execute --backup FILE\n"
}

// needDecision lists the refusals that the operator can decide on, and for which the plan prints no command.
var needDecision = []*Refusal{ErrPartlyKnown, ErrPartlyKnownACL}

// DryRunText sums up the plan. apply says how to apply it, and learns whether producers must be stopped.
func (p *Plan) DryRunText(apply func(unfenced bool) string) string {
	var ready, unfenced, refused int
	for _, i := range p.Transactions {
		switch i.Refusal {
		case nil:
			ready++
		case ErrNotFenced:
			unfenced++
		default:
			refused++
		}
	}
	text := fmt.Sprintf("Dry run: nothing was written. Ready: %d. Ready once their producer is stopped: %d. Refused: %d.\n", ready, unfenced, refused)
	if slices.ContainsFunc(p.feasible(), func(i *Item) bool { return i.aborted == nil }) {
		text += "A marker cannot be undone. repair saves the records and checks everything again before it writes one.\n"
		if p.markerAccess == logread.MarkerUnreported {
			text += "It needs the Alter ACL on the cluster. Brokers before Kafka 3.8 need ClusterAction instead. If this principal is an exporter's, pass an operator's --credentials.\n"
		}
	}
	switch {
	case unfenced > 0:
		text += "The producers marked above must be stopped for --execute. Stop a two-phase sink such as Flink only with a savepoint: its other open transactions would time out and lose their records.\n" +
			apply(true)
	case ready > 0:
		text += apply(false)
	}
	if slices.ContainsFunc(p.Transactions, func(i *Item) bool { return slices.Contains(needDecision, i.Refusal) }) && len(p.Transactions) > 1 {
		text += "To decide on one transaction, select it with --topic, --partition and --start-offset.\n"
	}
	return text
}
