package repair

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/recovery/restore"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// This file passes a plan's entries to package result, and presents the conclusion.

// Conclude returns the result of the command so far.
func (p *Plan) Conclude() result.Conclusion { return result.Conclude(p.duty, p.entries()) }

func (p *Plan) entries() (all []result.Entry) {
	for _, i := range p.Transactions {
		all = append(all, i.entry())
	}
	for _, f := range p.findings {
		all = append(all, f.Entry)
	}
	asked := slices.Concat(slices.Concat(byQuestion(p.decisions())...)...)
	for n, e := range all {
		if e.State == result.Undecided && slices.ContainsFunc(asked, func(u Unresolved) bool { return e.Includes(u.entryPlace()) }) {
			all[n].Doubt = result.Asked
		}
		all[n].Brief = brief(e.Detail)
	}
	if err := p.ProofErr(); err != nil {
		all = append(all, result.Entry{State: result.Failed, Detail: err.Error()})
	}
	return all
}

// brief returns the first statement of a long detail, or "". The plan or the log has all of it.
func brief(detail string) string {
	if first := firstStatement(detail); len(detail) > result.LongText && first != detail {
		return first + " (the output above has the details)"
	}
	return ""
}

var statementEnd = regexp.MustCompile(`[;.] `)

func firstStatement(text string) string { return statementEnd.Split(text, 2)[0] }

func (i *Item) place() result.Place {
	return result.In(i.open.Partition).Of(i.ProducerID).At(i.StartOffset)
}

func (i *Item) entry() result.Entry {
	e := result.Entry{Place: i.place(), State: i.state(), Required: !i.Done}
	if e.State == result.Undecided {
		e.Doubt = result.LeftInBackup
	}
	if i.Refusal != nil {
		e.Detail = fmt.Sprintf("refused: %s: %s", i, i.Refusal.Message)
	}
	if i.Error != "" {
		e.Detail = fmt.Sprintf("%s: %s", i, i.Error)
	}
	return e
}

func (i *Item) state() result.State {
	switch {
	case i.Error != "":
		return result.Failed
	case i.Refusal != nil:
		return i.Refusal.state()
	case !i.Done:
		return result.Ready
	case i.Action == Save:
		return result.Saved
	case i.Action == Commit, i.losesNothing():
		return result.Delivered
	case i.Action == Abort:
		return result.Aborted
	case i.Action == Accept:
		return result.LossAccepted
	}
	return i.stateOfCopies()
}

func (r *Refusal) state() result.State {
	switch {
	case r == ErrOriginalsGone, r == errOriginalsGoneWithBackup:
		return result.Undelivered
	case r.Code == ErrOriginalsGone.Code: // the marker is deleted too
		return result.Purged
	}
	return result.Refused
}

// stateOfCopies returns the state of a Rewrite or Finish that is done. What a Finish leaves undecided
// has findings of its own.
func (i *Item) stateOfCopies() result.State {
	_, settlement := i.Restore.LeastSettled()
	switch {
	case i.Topic == offsetsTopic:
		return result.OffsetsAborted
	case settlement == restore.Presumed:
		return result.Unchecked
	case i.Action == Rewrite && settlement != restore.Settled:
		return result.Undecided
	case i.Action == Finish && i.aborted.StartDeleted && !i.aborted.Saved:
		return result.Purged
	case i.Restore.Committed == 0, i.onlyStatesAbort():
		return result.Aborted
	}
	return result.Delivered
}

// onlyStatesAbort reports whether a statement has added no record to those that were delivered before.
func (i *Item) onlyStatesAbort() bool {
	stated := i.Action == Finish && len(i.aborted.Stated) > 0
	return stated && i.Restore.Records+i.Restore.Skipped[restore.Superseded] == 0
}

// Document is the JSON form of a plan and its conclusion. docs/reference/formats.md documents its fields.
type Document struct {
	*Plan
	Partitions []result.Entry `json:"partitions,omitempty"`
	Complete   bool           `json:"complete,omitempty"`

	// These fields repeat some of the entries.
	Unread     []string       `json:"unread,omitempty"`
	Unchecked  []string       `json:"unchecked,omitempty"`
	Unresolved []Unresolved   `json:"unresolved,omitempty"`
	Hanging    []result.Place `json:"still_hanging,omitempty"`
}

// Document presents the plan's conclusion as JSON.
func (p *Plan) Document(c result.Conclusion) *Document {
	d := &Document{Plan: p, Partitions: c.Entries, Complete: c.Complete, Unresolved: p.unresolved()}
	for _, f := range p.findings {
		switch {
		case f.State == result.Hanging:
			d.Hanging = append(d.Hanging, f.Place)
		case !f.unexamined():
		case f.State == result.Unread:
			d.Unread = append(d.Unread, f.Detail)
		default:
			d.Unchecked = append(d.Unchecked, f.Detail)
		}
	}
	return d
}

// ConclusionText presents the plan's conclusion, with the selections that lead to what remains.
func (p *Plan) ConclusionText(c result.Conclusion, commands Commands) string {
	var out strings.Builder
	p.writeAtRisk(&out, commands)
	if p.foundNothing() && p.ProofErr() == nil {
		out.WriteString(p.nothingFound())
	}
	out.WriteString(p.periodText())
	if p.hasWritten() {
		out.WriteString(c.Text())
	}
	if c.Complete {
		out.WriteString("The repair is complete: nothing of these transactions remains open or undecided.\n")
	}
	var producers, ranges []string
	for _, f := range p.findings {
		switch {
		case f.State != result.Hanging:
		case p.confirmsHangOf(*f.ProducerID):
			fmt.Fprintf(&out, "Still hanging outside the selection: %s.\n", f.Place)
			producers = slicesx.AppendNew(producers, fmt.Sprint("--producer-id=", *f.ProducerID))
		default:
			fmt.Fprintf(&out, "Also open outside the selection: %s.\n", f.Place)
		}
		if f.needsPlan && !f.AtRisk {
			ranges = slicesx.AppendNew(ranges, rangeFlag(f.Place))
		}
	}
	if len(producers) > 0 {
		fmt.Fprintf(&out, "WARNING: The producer's next transaction there can lose or expose records. To repair the whole transaction, select only %s\n", strings.Join(producers, " "))
	}
	if len(ranges) > 0 {
		fmt.Fprintf(&out, "WARNING: The transaction has also ended in other partitions, where its marker is or may be wrong. To see that plan, select only %s\n", strings.Join(ranges, " "))
	}
	return out.String()
}

// confirmsHangOf reports whether the plan has a transaction of a producer that hangs or has hung. Without a
// verdict, as on Kafka 2.8, its transaction may be live, and a wider repair would be refused.
func (p *Plan) confirmsHangOf(producer int64) bool {
	return slices.ContainsFunc(p.Transactions, func(i *Item) bool {
		return i.ProducerID == producer && (i.Verdict.NeedsRepair() || i.aborted != nil)
	})
}

// rangeFlag selects a place that has a start offset.
func rangeFlag(p result.Place) string {
	return "--range=" + quote.Shell(fmt.Sprintf("%s:%d:%d", p.Topic, *p.Partition, *p.StartOffset))
}
