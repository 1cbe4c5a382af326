package repair

import (
	"context"
	"errors"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/restore"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// This file handles the topics that the principal may describe, but not read. A search cannot see
// whether a transaction hangs there.
//
// A range alone selects no other topic, so it fails only for one that the coordinator's log names.

// hiddenBy returns the topic whose Read ACL an error asks for, or "".
func hiddenBy(err error) string {
	denied, _ := errors.AsType[logread.DeniedError](err)
	return denied.Topic
}

// searchFailed records that a search for transactions has failed.
func (p *Plan) searchFailed(state result.State, err error) {
	p.add(finding{Entry: result.Entry{State: state, Detail: err.Error(), Required: true, HiddenTopic: hiddenBy(err)}})
}

// unread records the failures of a search for open transactions.
func (p *Plan) unread(failures ...error) {
	sameText := func(a, b error) bool { return a.Error() == b.Error() } // as for the partitions of a hidden topic
	for _, err := range slices.CompactFunc(slices.Clone(failures), sameText) {
		p.searchFailed(result.Unread, err)
	}
}

// splitHidden separates the failures that are due to a hidden topic from the others.
func splitHidden(failures []error) (hidden, others []error) {
	for _, err := range failures {
		if hiddenBy(err) != "" {
			hidden = append(hidden, err)
		} else {
			others = append(others, err)
		}
	}
	return hidden, others
}

// warnOfHiddenTransactions names what a backup or proof knows of the plan's producers in hidden topics.
// The line that counts those topics would drop these places, like those of other teams' transactions.
func (s *search) warnOfHiddenTransactions(failures []error) {
	for _, err := range failures {
		e, ok := errors.AsType[restore.UnexaminedError](err)
		if !ok {
			continue
		}
		s.plan.inHiddenTopics = slicesx.AppendNew(s.plan.inHiddenTopics, e.Key.ProducerID)
		if s.hasProducer(e.Key.ProducerID) {
			s.plan.warn("Producer %d has a transaction in %s that may hang or be undelivered. Checking it needs the Read ACL on that topic.", e.Key.ProducerID, placeOf(e.Key))
		}
	}
}

// hasProducer reports whether the selection has a transaction of a producer.
func (s *search) hasProducer(id int64) bool {
	return slices.ContainsFunc(s.plan.Transactions, func(i *Item) bool { return i.ProducerID == id }) ||
		slices.ContainsFunc(s.named, func(x *evidence.Stretch) bool { return x.Key().ProducerID == id })
}

// asksForRanges reports whether the request is about the transactions of its ranges, as an alert's command
// is. One ID beside them only widens the search to that producer's other hangs. A topic, a period or a
// second ID asks for more.
func (req Request) asksForRanges() bool {
	oneProducer := len(req.TransactionalIDs) <= 1 && len(req.ProducerIDs) <= 1
	return len(req.Ranges) > 0 && oneProducer && len(req.Topics) == 0 && req.Since.IsZero()
}

// excuseHidden keeps a hidden topic from failing the command if the coordinator's log proves that no
// transaction of the plan or its ranges has written there. The topic stays unsettled, because it can
// hold another hang of the same producer. Neither kept proof nor the operator's answer
// replaces that log.
func (s *search) excuseHidden(ctx context.Context, aborted []*Item) {
	p := s.plan
	if !p.request.asksForRanges() || !slices.ContainsFunc(p.findings, finding.hidden) {
		return
	}
	reach, brokers := s.reach(aborted), s.cluster.Verification(ctx)
	for n, f := range p.findings {
		if f.hidden() && reach.Excludes(f.HiddenTopic, brokers) {
			p.findings[n].Required = false
			p.findings[n].Excused = true
		}
	}
}

// reach returns that of the transactions in the plan and in the request's ranges.
func (s *search) reach(aborted []*Item) evidence.Reach {
	unexamined := func(r Range) bool { return !s.examined(r) }
	if len(s.deleted) > 0 || slices.ContainsFunc(s.plan.request.Ranges, unexamined) {
		return evidence.Reach{}
	}
	var all []evidence.Reach
	for _, i := range s.plan.Transactions {
		all = append(all, i.open.Reach())
	}
	for _, i := range aborted {
		all = append(all, s.evidenceOn(i.aborted.Key()).Reach())
	}
	for _, x := range s.named {
		all = append(all, x.Reach())
	}
	return evidence.Union(all)
}

// examined reports whether a range lies within records whose evidence was read.
func (s *search) examined(r Range) bool {
	last, bounded := r.Last.Get()
	beginsIn := func(tp logread.TopicPartition, start int64) bool {
		return r.names(tp, start) || (bounded && r.TopicPartition == tp && start <= r.First)
	}
	isOpen := func(i *Item) bool { return beginsIn(i.open.Partition, i.StartOffset) }
	hasEnded := func(x *evidence.Stretch) bool {
		return beginsIn(x.Partition, x.Key().StartOffset) && (!bounded || last <= x.LastOffset())
	}
	return slices.ContainsFunc(s.plan.Transactions, isOpen) || slices.ContainsFunc(s.named, hasEnded)
}

func (f finding) hidden() bool { return f.HiddenTopic != "" }
