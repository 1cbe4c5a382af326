package repair

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// This file checks the offset commits of a repaired transaction. No copy can deliver them, but if they
// are aborted, the application can process their input again and repeat its output.

// offsetsPatience limits the check that precedes the markers, because consumers are blocked meanwhile.
const offsetsPatience = 10 * time.Second

// duplicateRisks says what is known of offset commits that are not proven committed.
var duplicateRisks = map[result.State]string{
	result.OffsetsAborted: "got an ABORT marker. " + ifReprocessed,
	result.Open:           "are still open, and this plan does not commit them. " + ifReprocessed,
	result.Purged:         "were compacted, so their marker is unknown. Compaction is usual there, and is no sign of an abort. " + onlyIfAborted,
	result.Unchecked:      "could not be read, which is no sign of an abort. " + onlyIfAborted,
}

const (
	ifReprocessed = "If the application processes that input again, or already has, the COMMIT marker duplicates its output."
	onlyIfAborted = "If the producer's next transaction did abort, and the application processes that input again, the COMMIT marker duplicates its output."
)

// warnOfDuplicates warns of the COMMIT markers that can deliver output for a second time.
func (r *Repairer) warnOfDuplicates(ctx context.Context, cluster *logread.Cluster, plan *Plan) {
	commits := slices.DeleteFunc(plan.feasible(), func(i *Item) bool { return i.Action != Commit })
	output := slices.DeleteFunc(slices.Clone(commits), func(i *Item) bool { return i.Topic == offsetsTopic })
	if len(output) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, offsetsPatience)
	defer cancel()
	s := r.newSearch(ctx, cluster, plan.rest(), plan.request.Kept)
	s.planned = commits
	s.checkOffsetCommits(ctx, s.originsOf(output))
	for _, f := range s.plan.findings {
		if risk := duplicateRisks[f.State]; risk != "" && f.Topic == offsetsTopic {
			plan.warn("The offset commits of producer %d in %s %s", *f.ProducerID, f.Place, risk)
		}
	}
	for _, i := range output {
		if i.mayHideOffsetCommits() {
			plan.warn("Any offset commits of producer %d in %s %s", i.ProducerID, offsetsTopic, duplicateRisks[result.Unchecked])
		}
	}
}

// mayHideOffsetCommits reports that neither the coordinator's log nor the leaders show whether the
// transaction has offset commits.
func (i *Item) mayHideOffsetCommits() bool {
	return i.open.OffsetsUnknown && len(i.trace.Partitions) == 0
}

// hasHiddenOffsetCommits reports that kept proof shows open offset commits, which this principal cannot check.
func (i *Item) hasHiddenOffsetCommits() bool {
	hasOffsets := func(p *proof.Proof) bool { return len(p.OpenOffsets) > 0 }
	return i.open.OffsetsUnknown && slices.ContainsFunc(i.open.Kept.Of(i.open.Key()), hasOffsets)
}

// offsetCommits is what a scan has found of the offset commits that a lead points to.
type offsetCommits struct {
	lead
	scanResult
	err error
}

// checkOffsetCommits adds a finding for the offset commits of some items.
func (s *search) checkOffsetCommits(ctx context.Context, origins []origin) {
	leads := s.leads(ctx, origins, func(topic string) bool { return topic == offsetsTopic })
	var scans []offsetCommits
	var suspects []*evidence.Stretch
	scanFor := func(l lead) int {
		return slices.IndexFunc(scans, func(c offsetCommits) bool { return c.to == l.to && c.trace.Covers(l.trace) })
	}
	for _, l := range leads {
		if scanFor(l) < 0 {
			found, err := s.scanLead(ctx, l)
			scans = append(scans, offsetCommits{l, found, err})
			suspects = append(suspects, found.suspects...)
		}
	}
	evidence.Decide(ctx, s.cluster, suspects)
	overwritten := make(map[*evidence.Stretch]bool)
	for _, x := range suspects {
		overwritten[x] = x.Overwritten(ctx)
	}
	for _, l := range leads {
		s.addOffsetCommits(l, scans[scanFor(l)], overwritten)
	}
	for _, o := range origins {
		if o.item.mayHideOffsetCommits() {
			detail := fmt.Sprintf("any offset commits of producer %d in %s", o.item.ProducerID, offsetsTopic)
			s.plan.add(finding{Entry: result.Entry{State: result.Unchecked, Detail: detail, Hypothetical: true}})
		}
		if o.item.hasHiddenOffsetCommits() {
			s.plan.inHiddenTopics = slicesx.AppendNew(s.plan.inHiddenTopics, o.item.ProducerID)
		}
		if s.abortsOffsetsOfOutput(o) {
			s.plan.note(result.In(o.partition).Of(o.trace.ProducerID), result.OffsetsAborted, "")
		}
	}
}

// abortsOffsetsOfOutput reports whether the operator has just aborted offset commits whose output has a COMMIT marker.
func (s *search) abortsOffsetsOfOutput(o origin) bool {
	onOperatorsWord := o.item.Action == Abort && o.item.Outcome == lag.OutcomeUnknown
	committed := func(x *evidence.Stretch) bool { return o.trace.Leads(x) && x.Marker.Type == logread.Commit }
	return o.partition.Topic == offsetsTopic && onOperatorsWord && slices.ContainsFunc(s.related, committed)
}

func (s *search) addOffsetCommits(l lead, found offsetCommits, overwritten map[*evidence.Stretch]bool) {
	output := s.outputOf(l)
	for _, x := range found.suspects {
		place, state := placeOf(x.Key()), offsetsState(x, output)
		if state.IsSettled() || overwritten[x] {
			s.plan.note(place, result.Settled, "")
			continue
		}
		detail := fmt.Sprintf("the offset commits of producer %d in %s got the marker %s, unlike their output: check whether their group has skipped or repeated input", x.Producer.ProducerID, place, x.Marker.Type)
		s.plan.note(place, state, detail)
	}
	// The topic is always compacted, so only a gap at an election counts.
	mayHideAbort := found.gap == gapAtElection && len(found.suspects) == 0 && !s.recordsCommit(l)
	switch {
	case found.err != nil:
		s.plan.unjudged(l.place(), result.Unchecked, l.to, found.err)
	case mayHideAbort && output == deliveredUnasked:
		s.plan.partlyChecked(l.place(), alsoWroteThere(l.trace.ProducerID))
	case l.certain():
		s.plan.note(l.place(), result.Settled, "")
	}
}

// outputFate is what a repair has done with the output of some offset commits.
type outputFate int

const (
	// deliveredUnasked: consumers receive it, whether or not the application has produced it again.
	deliveredUnasked outputFate = iota
	// decidedOn: the plan asks whether the application has, before it makes copies or gives them up.
	decidedOn
	// withheldAsAborted: consumers never receive it, so the application must process the input again.
	withheldAsAborted
)

func (s *search) outputOf(l lead) outputFate {
	hasCopies := func(x *evidence.Stretch) bool {
		return l.trace.Leads(x) && len(s.recorded(x.Key()).Announced) > 0
	}
	switch {
	case l.item.state() == result.Aborted:
		return withheldAsAborted
	case l.item.Action != Commit, slices.ContainsFunc(s.related, hasCopies):
		return decidedOn
	}
	return deliveredUnasked
}

// offsetsState judges offset commits whose marker can be a later transaction's. Unless their own outcome
// is proven, the marker is right if it agrees with their output.
func offsetsState(x *evidence.Stretch, output outputFate) result.State {
	if x.Marker.Type == logread.Abort {
		if mayBeCommitted := x.Committed || x.Incomplete; mayBeCommitted && output == deliveredUnasked {
			return result.OffsetsAborted
		}
		return result.Settled
	}
	switch {
	case x.Aborted:
		return result.Exposed
	case x.Incomplete && output == withheldAsAborted:
		return result.Undecided
	}
	return result.Settled
}

// recordsCommit reports whether a receipt shows a COMMIT marker for a lead.
func (s *search) recordsCommit(l lead) bool {
	receipt, found := s.receiptFor(l)
	return found && receipt.Marker == logread.Commit
}
