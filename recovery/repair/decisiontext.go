package repair

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// Commands writes the command lines that follow from a plan.
type Commands interface {
	// List returns the commands that list the records.
	List(Decision) []string
	// Choose returns the repair command with a flag such as --commit.
	Choose(d Decision, flag string) string
	// Ranges returns the flags that select the records.
	Ranges(Decision) string
	// Plan returns the dry run for the transactions that start at some places.
	Plan([]result.Place) string
	// Save returns the command that saves the open records of some producers.
	Save(producers []int64) string
}

// A choice is one answer to a question.
type choice struct{ flag, text string }

const (
	compareWithLog = "read_committed consumers have skipped them. Compare them with the application's log. " +
		"A range can have records of several transactions, so narrow its offsets if their outcomes differ."
	findReprocessed = "The transaction's offset commits are not proven committed. A consumer that restarted or rewound has processed that input again, and copies would duplicate its output. " +
		"One that kept running has not, and the output is missing. " +
		"To look for the same records at later offsets, repeat the inspect command below without --to and --producer-id."
	staysListed = "No command settles this: later checks list these records again, even after you have dealt with them, and can exit with 1."
)

// questions has the texts of each question. The records complete ask, which is empty if no command answers it.
var questions = map[question]struct {
	ask     string
	advice  []string
	choices []choice
}{
	whichMarker: {"did the application commit the open transaction", nil, []choice{
		{"--commit", "If it was committed, write the COMMIT marker. Nothing can hide the records again"},
		{"--abort", "If it was aborted, write the ABORT marker. Consumers then never receive the records"},
	}},
	wasCommitted: {"did the application commit the skipped records", []string{compareWithLog}, []choice{
		{"--commit", "If they were committed, deliver them. Nothing can hide them again"},
		{"--abort", "If they were aborted, record that. Consumers then never receive them"},
	}},
	wasWronglyAborted: {"despite the earlier --abort, did the application commit the skipped records", []string{compareWithLog}, []choice{
		{"--commit", "If they were committed, deliver them. Nothing can hide them again"},
		{"--accept-loss", "If they were aborted, or must not be delivered, give them up. Consumers then never receive them"},
	}},
	wasReprocessed: {"has the application processed its input again, and so replaced the skipped records", []string{findReprocessed}, []choice{
		{"--commit", "If it has not produced them again, deliver them. Nothing can hide them again"},
		{"--accept-loss", "If it has, give them up, which ends the alert. Consumers then never receive them"},
	}},
	wasCommittedAndReprocessed: {"did the application commit, and not produce again, the skipped records", []string{compareWithLog, findReprocessed}, []choice{
		{"--commit", "If they were committed and not produced again, deliver them. Nothing can hide them again"},
		{"--accept-loss", "If they were aborted or produced again, give them up, which ends the alert. Consumers then never receive them"},
	}},
	whatTheGroupRead: {advice: []string{"Check whether their group has skipped or repeated input. To search without offset commits, select by --topic.", staysListed}},
	whatWasExposed:   {advice: []string{"read_committed consumers receive them, and nothing can hide them again. Correct the effects of those that the application has aborted.", staysListed}},
	whatWasDeleted:   {advice: []string{"If consumers need them, " + produceAgain + "."}},
}

// offsetChoices replace those of whichMarker if the transaction is open only in __consumer_offsets.
var offsetChoices = []choice{
	{"--commit", "If it was committed, write the COMMIT marker. Its offset commits then take effect, unless the group has committed later ones"},
	{"--abort", "If it was aborted, write the ABORT marker. Its offset commits then never take effect, so the group can process that input again"},
}

func (d Decision) choices() []choice {
	hasOutput := slices.ContainsFunc(d, func(u Unresolved) bool { return u.Topic != offsetsTopic })
	if d.question() == whichMarker && !hasOutput {
		return offsetChoices
	}
	return questions[d.question()].choices
}

// writeQuestions begins a plan with what the operator must decide.
func (p *Plan) writeQuestions(out *strings.Builder) {
	asked := byQuestion(p.decisions())
	for _, similar := range asked {
		all := slices.Concat(similar...)
		fmt.Fprintf(out, "Decision needed: %s of producer %d in %s?\n", questions[all.question()].ask, all[0].ProducerID, all.partitions())
		if len(similar) > 1 {
			fmt.Fprintf(out, "These are %d separate decisions, because the records can be from transactions with different answers.\n", len(similar))
		}
	}
	if len(asked) > 0 {
		out.WriteString("The command for each answer is at the end. It prints its own plan first.\n")
	}
	if len(asked) > 0 && len(p.Transactions) > 0 {
		out.WriteString("\n")
	}
}

// byQuestion groups the decisions that a command can answer, by producer and question.
func byQuestion(decisions []Decision) (groups [][]Decision) {
	for _, d := range decisions {
		at := slices.IndexFunc(groups, func(group []Decision) bool { return d.resembles(group[0]) })
		switch {
		case questions[d.question()].ask == "":
		case at >= 0:
			groups[at] = append(groups[at], d)
		default:
			groups = append(groups, []Decision{d})
		}
	}
	return groups
}

// resembles reports whether one command can answer two decisions.
func (d Decision) resembles(other Decision) bool {
	return d[0].ProducerID == other[0].ProducerID && d.question() == other.question()
}

// DecisionsText lists every decision with its commands.
func (p *Plan) DecisionsText(commands Commands) string {
	var out strings.Builder
	said := make(map[string]bool)
	decisions := p.decisions()
	for _, d := range decisions {
		out.WriteString("\n" + d.describe())
		for _, hint := range d.hints() {
			if !said[hint] {
				fmt.Fprintln(&out, hint)
			}
			said[hint] = true
		}
		if q := d.question(); q != whichMarker && q != whatWasDeleted {
			fmt.Fprintf(&out, "List them:\n   %s\n", strings.Join(commands.List(d), "\n   "))
		}
		for _, c := range d.choices() {
			fmt.Fprintf(&out, "%s:\n   %s\n", c.text, commands.Choose(d, c.flag))
		}
	}
	writeCombinations(&out, decisions, commands)
	writePartlyOpen(&out, decisions)
	return out.String()
}

// writeCombinations shows how to answer several decisions of one producer at once. It prints no complete
// command, which would invite one answer for transactions with different outcomes.
func writeCombinations(out *strings.Builder, decisions []Decision, commands Commands) {
	for _, similar := range byQuestion(decisions) {
		if len(similar) > 1 {
			fmt.Fprintf(out, "\nNothing shows that the ranges of producer %d are from one transaction. To combine those that have the same answer, pass their flags to one command:\n   %s\n",
				similar[0][0].ProducerID, commands.Ranges(slices.Concat(similar...)))
		}
	}
}

// writePartlyOpen explains why a producer's open and ended records have separate commands, although they
// can be from one transaction.
func writePartlyOpen(out *strings.Builder, decisions []Decision) {
	asked := byQuestion(decisions)
	for _, group := range asked {
		first := group[0][0]
		hasEnded := slices.ContainsFunc(asked, func(other []Decision) bool {
			return other[0][0].ProducerID == first.ProducerID && !other[0][0].Open()
		})
		if first.Open() && hasEnded {
			fmt.Fprintf(out, "\nProducer %d has both open and ended records, which cannot share a command. If they are from one transaction, they have the same outcome. "+
				"Run the command for the open records first, which unblocks consumers. It can exit with 1 because the ended records remain. Then run the command for those.\n", first.ProducerID)
		}
	}
}

// describe says what has happened to the records. Ranges with the same fate share a sentence.
func (d Decision) describe() (text string) {
	if d.question() == whichMarker {
		return fmt.Sprintf("The transaction of producer %d is open in %s, and its outcome is unknown.\n", d[0].ProducerID, d.partitions())
	}
	places := make(map[string][]string)
	for _, u := range d {
		places[u.fate()] = append(places[u.fate()], u.place())
	}
	for _, fate := range slices.Sorted(maps.Keys(places)) {
		if list := places[fate]; len(list) == 1 {
			text += fmt.Sprintf("Unresolved: the records of producer %d in %s %s.\n", d[0].ProducerID, list[0], fate)
		} else {
			text += fmt.Sprintf("Unresolved: these records of producer %d %s:\n   %s\n", d[0].ProducerID, fate, strings.Join(list, "\n   "))
		}
	}
	return text
}

// hints returns what the operator can do, beginning with what may still prove the outcome.
func (d Decision) hints() (hints []string) {
	for _, u := range d {
		switch u.Reason {
		case lag.OutcomeNotAuthorized:
			hints = append(hints, "First "+otherPrincipal+".")
		case lag.OutcomeCompacted:
			hints = append(hints, "If an exporter or a backup has kept the proof, first pass it to --proof.")
		case lag.OutcomeReadFailed, lag.OutcomeUnfinished, lag.OutcomeStoppedEarly:
			hints = append(hints, "First run the command again.")
		}
		if u.Outcome == lag.OutcomeUnknown && u.dissent == noDissent {
			hints = append(hints, "A clean leader change during a transaction looks the same. If the partition always had a leader and no unclean election, as in a rolling restart, the marker is right.")
		}
		if u.Outcome == lag.OutcomeUnknown && u.Marker == logread.Commit {
			hints = append(hints, "If the marker is from your own repair, nothing more is needed. Otherwise compare the records with the application's log. If it committed them all, they need no repair.")
		}
	}
	return append(hints, questions[d.question()].advice...)
}
