package repair

import (
	"context"
	"fmt"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// FindRemaining adds to a plan what its actions leave: the rest of its transactions, and other records at risk.
func (r *Repairer) FindRemaining(ctx context.Context, plan *Plan) {
	r.findRest(ctx, plan)
	if err := r.findAtRisk(ctx, plan); err != nil {
		plan.add(finding{Entry: result.Entry{State: result.Unchecked, Detail: "search for records at risk: " + err.Error(), Required: true, AtRisk: true}})
	}
}

// findRest adds what a plan's selection leaves of its transactions. After an execution, that includes the
// partitions in which they have ended.
func (r *Repairer) findRest(ctx context.Context, plan *Plan) {
	selectsTopics := len(plan.request.Topics) > 0
	if len(plan.Transactions) == 0 || !(selectsTopics || plan.hasWritten()) {
		return
	}
	rest := plan.rest()
	if err := r.checkRest(ctx, plan, rest); err != nil {
		rest.unread(err)
	}
	for _, text := range plan.adopt(rest) {
		r.warn(plan, text)
	}
}

// hasWritten reports whether an execution has completed an action that changes Kafka.
func (p *Plan) hasWritten() bool {
	return slices.ContainsFunc(p.Transactions, func(i *Item) bool { return i.Done && i.Action != Save })
}

// rest returns an empty plan that selects everything of the same producers. It is never executed.
func (p *Plan) rest() *Plan {
	rest := &Plan{request: Request{Rewrite: p.request.Rewrite, Kept: p.request.Kept}}
	for _, i := range p.Transactions {
		rest.request.ProducerIDs = slicesx.AppendNew(rest.request.ProducerIDs, i.ProducerID)
	}
	return rest
}

func (r *Repairer) checkRest(ctx context.Context, plan, rest *Plan) error {
	cluster, err := r.Source.Connect(ctx)
	if err != nil {
		return err
	}
	if plan.request.leavesOutHangs() {
		if err := plan.findHanging(ctx, cluster, rest); err != nil {
			return err
		}
	}
	if !plan.hasWritten() {
		return nil
	}
	plan.producersAfter = cluster.Producers(ctx, evidence.AllPartitions(cluster)...)
	return r.findEnded(ctx, cluster, plan, rest)
}

// leavesOutHangs reports whether a selected producer can have a hang that is not in the plan.
func (req Request) leavesOutHangs() bool {
	return len(req.Topics) > 0 || req.onlyRanges() || req.AcceptLoss
}

// findHanging adds the hangs outside the plan's selection to its rest.
func (p *Plan) findHanging(ctx context.Context, cluster *logread.Cluster, rest *Plan) error {
	survey, err := evidence.Find(ctx, cluster, evidence.AllPartitions(cluster))
	if err != nil {
		return err
	}
	for _, o := range survey.Open {
		place := placeOf(o.Key())
		if o.MayHang() && rest.request.wantsProducer(o.Producer.ProducerID) && !p.actsOn(place) {
			rest.note(place, result.Hanging, "")
		}
	}
	hidden, others := splitHidden(survey.Unread)
	rest.unread(hidden...)
	if len(others) > 0 { // one broker's failure repeats for each of its partitions
		rest.unread(others[0])
	}
	return nil
}

func placeOf(key proof.Key) result.Place {
	return result.In(key.TopicPartition()).Of(key.ProducerID).At(key.StartOffset)
}

func (p *Plan) actsOn(place result.Place) bool {
	return slices.ContainsFunc(p.Transactions, func(i *Item) bool { return i.place().Includes(place) })
}

// findEnded checks the repaired transactions in their other partitions, where the producer's next
// transaction can have ended them with the wrong marker.
func (r *Repairer) findEnded(ctx context.Context, cluster *logread.Cluster, plan, rest *Plan) error {
	done := slices.DeleteFunc(slices.Clone(plan.Transactions), func(i *Item) bool { return !i.Done })
	s := r.newSearch(ctx, cluster, rest, plan.request.Kept)
	s.planned = plan.Transactions
	s.scanAgain(ctx, slices.DeleteFunc(slices.Clone(done), func(i *Item) bool { return !plan.needsSecondLook(i) }))
	origins := s.originsOf(done)
	s.scanRelated(ctx, origins)
	s.checkOffsetCommits(ctx, origins)
	return r.planRest(ctx, s, evidence.AllPartitions(cluster), plan)
}

// planRest decides on the suspects of a search whose plan is never executed. It leaves out the items of the
// command's own plan.
func (r *Repairer) planRest(ctx context.Context, s *search, partitions []logread.TopicPartition, plan *Plan) (err error) {
	rest, cluster := s.plan, s.cluster
	if rest.Transactions, err = rest.abortedIn(ctx, s, partitions, nil); err != nil {
		return err
	}
	isPlanned := func(i *Item) bool { return plan.actsOn(i.place()) }
	rest.Transactions = slices.DeleteFunc(rest.Transactions, func(i *Item) bool { return isPlanned(i) && !plan.leavesUndecided(i.place()) })
	r.previewRewrites(ctx, cluster, rest)
	if err := r.decideOnReprocessed(ctx, cluster, rest); err != nil {
		return err
	}
	rest.Transactions = slices.DeleteFunc(rest.Transactions, isPlanned)
	rest.decideOnAborted()
	return nil
}

// needsSecondLook reports whether a finished item is read again: to compare the operator's answer with
// earlier ones, or to ask about the records that a rewrite has left in the backup.
func (p *Plan) needsSecondLook(i *Item) bool {
	answered := p.request.Marker != "" && i.Outcome == lag.OutcomeUnknown
	return answered || i.state() == result.Undecided
}

// leavesUndecided reports whether a rewrite has left the records of a place in the backup.
func (p *Plan) leavesUndecided(place result.Place) bool {
	return slices.ContainsFunc(p.Transactions, func(i *Item) bool { return i.place().Includes(place) && i.state() == result.Undecided })
}

// scanAgain reads the records of some items after their marker.
func (s *search) scanAgain(ctx context.Context, items []*Item) {
	for _, i := range items {
		if err := s.scanRange(ctx, i.start()); err != nil {
			s.plan.unjudged(result.In(i.open.Partition), result.Unchecked, i.start(), err)
		}
	}
	evidence.Decide(ctx, s.cluster, s.named)
}

// adopt adds the findings of the plan's rest, and returns the warnings on them. They are outside the
// selection, so none is required.
func (p *Plan) adopt(rest *Plan) (warnings []string) {
	for _, f := range rest.findings {
		if f.Topic == offsetsTopic && f.State == result.Settled && f.StartOffset != nil { // this run has decided on their output
			p.findings = slices.DeleteFunc(p.findings, func(old finding) bool { return f.Includes(old.Place) })
		}
	}
	p.inHiddenTopics = slicesx.AppendNew(p.inHiddenTopics, rest.inHiddenTopics...)
	rest.findings = slices.DeleteFunc(rest.findings, p.knows)
	for _, line := range rest.unexaminedByReason() {
		warnings = append(warnings, "The transactions may also hang or have a wrong marker outside the selection: "+line+".")
	}
	for _, i := range rest.Transactions {
		if f := i.leftOut(); !p.knows(f) {
			rest.add(f)
		}
	}
	for _, f := range rest.findings {
		if f.records != nil {
			f.records.Outside = true
		}
		f.Required = false
		p.add(f)
	}
	return slices.Concat(rest.Warnings, rest.gapWarnings(), warnings)
}

// knows reports whether the plan has its own entry for a finding of its rest. The rest lacks the plan's
// backup, and any answer without a receipt. On the plan's items, it can therefore only add that two
// answers disagree, or the question on what a rewrite has left.
func (p *Plan) knows(f finding) bool {
	same := func(old finding) bool {
		sameTransaction := !old.State.IsSettled() && old.StartOffset != nil && old.Includes(f.Place)
		return sameTransaction || (f.Detail != "" && old.Detail == f.Detail)
	}
	disagrees := f.records != nil && f.records.dissent != noDissent
	asks := f.records != nil && f.State == result.Undecided && p.leavesUndecided(f.Place)
	return slices.ContainsFunc(p.findings, same) || (p.actsOn(f.Place) && !disagrees && !asks)
}

// leftOut returns the finding on an aborted transaction that no command has selected.
func (i *Item) leftOut() finding {
	state, fate := result.Undelivered, "are committed, but got an ABORT marker"
	if i.state() == result.Purged {
		state, fate = result.Purged, "are deleted, and may not have been delivered"
	}
	detail := fmt.Sprintf("the records of producer %d in %s %s", i.ProducerID, i, fate)
	return finding{Entry: result.Entry{Place: i.place(), State: state, Detail: detail}, needsPlan: true}
}
