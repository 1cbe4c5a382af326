package diagnose

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// selectsEnded reports whether an ended hang belongs to the selection.
func (r *reporter) selectsEnded(e lag.EndedHang) bool {
	foreign := e.TransactionalID == "" && e.Application == "" && r.writesOnlyElsewhere(e.Topic)
	return r.selectsTopicOf(e) || !foreign && r.maySelectProducerOf(e)
}

func (r *reporter) selectsTopicOf(e lag.EndedHang) bool {
	return r.selected.HasWholeTopic(e.Topic) || r.reads(e.Topic, outage.AnyPartition)
}

func (r *reporter) maySelectProducerOf(e lag.EndedHang) bool {
	if len(r.producers()) > 0 {
		application := e.Application
		if p := r.partition(e.Topic, e.Partition); application == "" && p != nil {
			application = p.Application // its last holder
		}
		if application == "" || slices.Contains(r.Applications, application) {
			return true
		}
	}
	return r.mayName(e.TransactionalID)
}

// endedBehind returns the selected ended hangs behind a condition.
func (r *reporter) endedBehind(c *condition.Condition) []lag.EndedHang {
	return slices.DeleteFunc(condition.EndedBehind(r.view, c), func(e lag.EndedHang) bool { return !r.selectsEnded(e) })
}

// doubtsBehind returns the offset ranges that could not be checked after an outage, on the selected
// partitions of a condition.
func (r *reporter) doubtsBehind(c *condition.Condition) []lag.Doubt {
	return slices.DeleteFunc(condition.DoubtsBehind(r.view, c.Subject).Doubts, func(d lag.Doubt) bool {
		return !r.selectsEnded(lag.EndedHang{Topic: d.Topic, Partition: d.Partition})
	})
}

func (r *reporter) adviseOnUndelivered(out *Condition, c *condition.Condition) {
	step, command := r.commands().Deliver(r.endedBehind(c))
	out.NextStep, out.Commands = step, []string{command}
}

func (r *reporter) adviseOnRecords(out *Condition, c *condition.Condition) {
	for _, e := range r.endedBehind(c) {
		out.Commands = append(out.Commands, r.commands().Inspect(e))
	}
}

func (r *reporter) adviseOnDoubts(out *Condition, c *condition.Condition) {
	check := condition.DoubtsBehind(r.view, c.Subject)
	check.Doubts = r.doubtsBehind(c)
	step, command := r.commands().CheckOutage(check)
	out.NextStep = step
	if command != "" {
		out.Commands = []string{command}
	}
	summary, impact := condition.DescribeOutage(r.view, c.Subject)
	out.Headline = strings.Replace(out.Headline, c.Kind.Summary, summary, 1)
	out.Meaning = []string{impact, c.Detail}
}

// unfinishedCheck returns why the check after an outage or a start keeps the selection from being healthy, or "".
// An outage lists only its first doubts, so the others can be in any selection.
func (r *reporter) unfinishedCheck() string {
	const unfinished = "the check for lost transaction markers has not finished"
	pending := r.view.PastLog.PendingTopics
	for _, check := range r.view.OutageChecks {
		pending = slices.Concat(pending, check.PendingTopics)
	}
	switch where := r.firstConnected(pending); {
	case where != "" && r.Narrowed():
		return unfinished + " in " + where
	case where != "":
		return unfinished
	case slices.ContainsFunc(r.view.OutageChecks, func(check lag.OutageCheck) bool { return check.Unlisted }):
		return unfinished + ": an outage has left unchecked records that the exporter cannot locate, and that may be in any topic"
	case r.view.PastLog.State == lag.PastLogReading:
		return "the exporter is still reading the transaction log of the hour before its start"
	}
	return ""
}

// firstConnected names the first of some topics that concerns the selection, and why. It is empty if none does.
func (r *reporter) firstConnected(topics []string) string {
	for _, topic := range topics {
		if connection := r.connectionTo(topic); connection != "" {
			return "topic " + quote.Name(topic) + ", " + connection
		}
	}
	return ""
}

// uncheckedHangs lists the ended hangs whose records may be undelivered.
func (r *reporter) uncheckedHangs() {
	for _, e := range r.view.EndedHangs {
		if e.Result != lag.HangUnchecked || !r.selectsEnded(e) {
			continue
		}
		subject := fmt.Sprintf("%s-%d", quote.Name(e.Topic), e.Partition)
		sentence := fmt.Sprintf("the transaction that hung in %s at offset %d has ended, and it is not known yet whether its records were delivered", subject, e.Start)
		if e.Failure != "" {
			sentence += ": " + quote.Printable(e.Failure)
		}
		r.omit(NotChecked{Kind: "ended_hang", Subject: subject, Count: 1, Detail: e.Failure, Sentence: sentence})
	}
}

// unreadableProof returns the unreadable sources that can have proof on the selection. Such a source hides its
// transactional ID, and can be older than all that the exporter knows of a producer's topics.
func (r *reporter) unreadableProof() []lag.UnreadableProof {
	return slices.DeleteFunc(slices.Clone(r.view.Proof.Unreadable), func(u lag.UnreadableProof) bool {
		return u.Hang.Topic != "" && !r.selectsTopicOf(u.Hang) && !r.maySelectProducerOf(u.Hang)
	})
}

// dependsOnProof reports whether a kind of problem with proof belongs to the selection. Unsaved proof
// hides nothing, because the exporter still has it.
func (r *reporter) dependsOnProof(kind *condition.Kind) bool {
	return !r.Narrowed() || kind == condition.ProofUnreadable && len(r.unreadableProof()) > 0
}

func (r *reporter) adviseOnUnreadable(out *Condition, c *condition.Condition) {
	const most = 20 // a damaged volume can have thousands
	sources := r.unreadableProof()
	listed := sources[:min(len(sources), most)]
	out.Meaning = []string{c.Kind.Impact}
	for i := range listed {
		out.Meaning = append(out.Meaning, condition.DescribeUnreadable(listed[i:i+1]))
	}
	if len(sources) > most {
		out.Meaning = append(out.Meaning, fmt.Sprintf("Further files: %d.", len(sources)-most))
	}
	for hang := range slices.Chunk(condition.NamedHangs(listed), 1) {
		out.Commands = append(out.Commands, r.commands().CheckHangs(hang))
	}
}
