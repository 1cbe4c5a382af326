package condition

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// retriedAfter is the time in which a check that has failed at once is repeated.
const retriedAfter = 30 * time.Second

// checkOverdue reports whether the check of an unchecked hang has failed, or has had all its time.
func checkOverdue(e lag.EndedHang, now time.Time) bool {
	if e.Failure != "" {
		return now.Sub(e.Since) >= retriedAfter
	}
	return now.Sub(e.Since) >= lag.LongestCheck
}

// AwaitsCheck reports whether a partition's hang has ended, and neither a result nor Unchecked says how yet.
// The page on the hang lasts that long, so that a loss is never without an alert.
func AwaitsCheck(view *lag.View, subject Subject) bool {
	ends := endedIn(view, subject, lag.HangUnchecked)
	return len(ends) > 0 && !slices.ContainsFunc(ends, func(e lag.EndedHang) bool { return checkOverdue(e, view.Ended) })
}

// Unchecked holds while the exporter fails to compare the marker of a hang with its proof.
var Unchecked = &Kind{
	Name: "unchecked", Alert: "KafkaTransactionUnchecked", Level: Partition,
	Summary:  "had a hang whose marker the exporter cannot check",
	Impact:   "Records may be lost or duplicated, and no other alert would say so.",
	NextStep: "Fix the error in the detail, or finish the check with lso-exporter repair.",
	Meaning:  "A transaction may have lost its marker in a hang or an outage, and the exporter cannot determine what became of its records.",
	Runbook:  Undelivered.Runbook,
	finder: stateless(func(s *evaluation) {
		for subject, ends := range s.endedWith(lag.HangUnchecked) {
			if i := slices.IndexFunc(ends, func(e lag.EndedHang) bool { return checkOverdue(e, s.Ended) }); i >= 0 {
				e := ends[i]
				detail := fmt.Sprintf("It began at offset %d.", e.Start)
				if e.Failure != "" {
					detail += " The last error: " + labelText(e.Failure) + "."
				}
				s.put(Condition{Subject: subject, For: s.Ended.Sub(e.Since), Detail: detail})
			}
		}
	}),
}

const finishCheck = "Finish the check with lso-exporter repair, which prints the next steps."

// Unproven holds after a hang has ended, if nothing shows that its marker did no harm.
var Unproven = &Kind{
	Name: "unproven", Alert: Unchecked.Alert, Level: Partition, Event: true,
	Summary:  "had a hang that may have lost or duplicated records",
	Impact:   Unchecked.Impact,
	NextStep: finishCheck,
	Meaning:  "A hang of unknown outcome has ended in the last 10 minutes, or committed offsets got an ABORT marker.",
	Runbook:  Unchecked.Runbook,
	finder:   endedEvent(describeUnproven, lag.HangUnproven, lag.HangOffsetsAborted),
}

func describeUnproven(e lag.EndedHang) string {
	switch {
	case e.Result == lag.HangOffsetsAborted:
		return fmt.Sprintf("The %s are committed offsets, but got an ABORT marker. Their group may process that input again.", recordsOf(e))
	case e.Marker == "":
		return fmt.Sprintf("The marker of the %s is deleted, or beyond the read limit.", recordsOf(e))
	}
	return fmt.Sprintf("The %s got the marker %s, and their outcome is unknown.", recordsOf(e), e.Marker)
}

// OutageUnchecked holds after the check of an outage has left records in doubt. One condition, on
// the first such partition, stands for the whole outage.
var OutageUnchecked = &Kind{
	Name: "outage_unchecked", Alert: Unchecked.Alert, Level: Partition, Event: true,
	Summary:  "may have lost a transaction marker in an outage",
	Impact:   Unchecked.Impact,
	NextStep: finishCheck,
	Meaning:  "Partitions have returned from an outage, and in the last 10 minutes the exporter gave up comparing their markers with the coordinators' log.",
	Runbook:  Unchecked.Runbook,
	finder: stateless(func(s *evaluation) {
		reported := make(map[Subject]bool)
		for _, check := range slices.Backward(s.OutageChecks) {
			if subject, doubted := doubtedIn(s.View, check); doubted && !reported[subject] {
				reported[subject] = true
				s.put(Condition{Subject: subject, For: s.Ended.Sub(check.DoubtedAt), Detail: describeDoubts(DoubtsBehind(s.View, subject).Doubts)})
			}
		}
	}),
}

// doubtedIn returns the subject of an outage's condition, if the outage has a condition.
func doubtedIn(view *lag.View, check lag.OutageCheck) (Subject, bool) {
	if len(check.Doubts) == 0 || view.Ended.Sub(check.DoubtedAt) >= EventLasts {
		return Subject{}, false
	}
	return OfPartition(check.Doubts[0].Topic, check.Doubts[0].Partition), true
}

// DoubtsBehind sums up the checks behind a condition of the kind OutageUnchecked, newest outage first.
// Unchecked counts the partitions with a doubt.
func DoubtsBehind(view *lag.View, subject Subject) (sum lag.OutageCheck) {
	for _, check := range slices.Backward(view.OutageChecks) {
		if first, doubted := doubtedIn(view, check); doubted && first == subject {
			sum.Doubts = append(sum.Doubts, check.Doubts...)
			sum.Unchecked = max(sum.Unchecked, check.Unchecked)
			sum.Unlisted = sum.Unlisted || check.Unlisted
			sum.LastRead = check.LastRead
		}
	}
	listed := make(map[Subject]bool)
	for _, d := range sum.Doubts {
		listed[OfPartition(d.Topic, d.Partition)] = true
	}
	sum.Unchecked = max(sum.Unchecked, len(listed))
	return sum
}

// DescribeOutage returns what replaces the Summary and the Impact of a condition of the kind
// OutageUnchecked. The summary is about the condition's own partition, and counts the others.
func DescribeOutage(view *lag.View, subject Subject) (summary, impact string) {
	check := DoubtsBehind(view, subject)
	own := slices.DeleteFunc(check.Doubts, func(d lag.Doubt) bool { return OfPartition(d.Topic, d.Partition) != subject })
	summary, impact = OutageUnchecked.Summary, OutageUnchecked.Impact
	others := "unchecked"
	switch {
	case slices.ContainsFunc(own, func(d lag.Doubt) bool { return d.Removed }):
		summary, others = "has lost records in an unclean election", "affected"
		impact = "Kafka had acknowledged the records, and no longer has them. New records take their offsets."
	case allTruncated(own):
		summary = "may have lost records in an unclean election"
	}
	if check.Unchecked > 1 {
		summary += fmt.Sprintf(", and is 1 of %d %s partitions", check.Unchecked, others)
	}
	return summary, impact
}

func allTruncated(doubts []lag.Doubt) bool {
	return !slices.ContainsFunc(doubts, func(d lag.Doubt) bool { return d.Reason != lag.OutcomeTruncated })
}

func describeDoubts(doubts []lag.Doubt) string {
	const most = 3 // a label has no room for more
	var removed, unchecked, sentences []string
	for _, d := range doubts[:min(len(doubts), most)] {
		if d.Removed {
			removed = append(removed, fmt.Sprintf("offsets %d to %d of %s-%d", d.First, d.Last, labelText(d.Topic), d.Partition))
		} else {
			unchecked = append(unchecked, fmt.Sprintf("%s-%d at offsets %d to %d (%s)", labelText(d.Topic), d.Partition, d.First, d.Last, d.Reason))
		}
	}
	if len(removed) > 0 {
		sentences = append(sentences, "The election removed "+strings.Join(removed, ", ")+".")
	}
	if slices.ContainsFunc(doubts, func(d lag.Doubt) bool { return d.Reason == lag.OutcomeNotAuthorized }) {
		sentences = append(sentences, "The check needs the Read ACL on the topics and on __transaction_state.")
	}
	if len(unchecked) > 0 {
		sentences = append(sentences, "Not checked: "+strings.Join(unchecked, ", ")+".")
	}
	if len(doubts) > most {
		sentences = append(sentences, "The outage's incident has more.")
	}
	return strings.Join(sentences, " ")
}

// EndedBehind returns the ended hangs behind a condition, oldest first.
func EndedBehind(view *lag.View, c *Condition) []lag.EndedHang {
	return endedIn(view, c.Subject, hangResults[c.Kind]...)
}

// OfEndedHangs reports whether the conditions of a kind are about ended hangs.
func (k *Kind) OfEndedHangs() bool { return hangResults[k] != nil }

var hangResults = map[*Kind][]lag.HangResult{
	Undelivered: {lag.HangUndelivered},
	Deleted:     {lag.HangDeleted},
	Exposed:     {lag.HangExposed},
	Unchecked:   {lag.HangUnchecked},
	Unproven:    {lag.HangUnproven, lag.HangOffsetsAborted},
}
