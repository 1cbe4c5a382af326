package restore

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/quote"
)

// This file keeps an answer on one producer's records from applying to another's. A backup of a topic
// has the open transactions of every application, and the operator has usually checked only one.

// isAnswer reports whether including a reason states what became of a transaction. The other reasons
// describe the topic, which is the same for all its producers.
func (r Reason) isAnswer() bool { return r != Superseded && r != Recreated && r != Repartitioned }

// checkAnswers returns an error if an included reason decides on any record, and can be meant for several
// producers. The operator may have checked a producer whose records need no answer, or no longer do.
func (r *run) checkAnswers() error {
	producers := r.inQuestion()
	for _, answer := range r.Include {
		decides := func(s *saved) bool { return r.decidesOn(s, answer) }
		if len(producers) > 1 && answer.isAnswer() && slices.ContainsFunc(r.saved, decides) {
			return severalProducers(answer, producers)
		}
	}
	return nil
}

// inQuestion returns a transaction of each producer whose selected records are not delivered by a COMMIT
// marker of their own.
func (r *run) inQuestion() (producers []*saved) {
	for _, s := range r.saved {
		listed := slices.ContainsFunc(producers, func(other *saved) bool { return other.ProducerID == s.ProducerID })
		committed := s.fate == markedCommit && !r.decidesOn(s, Deleted)
		if !listed && !committed && slices.ContainsFunc(s.records, func(rec *record) bool { return rec.selected }) {
			producers = append(producers, s)
		}
	}
	return producers
}

// decidesOn reports whether an answer lifts an objection to a selected record that may still get a copy.
// That includes the records of an open transaction, which can end during the run.
func (r *run) decidesOn(s *saved, answer Reason) bool {
	d := r.byPartition[s.destination()]
	return slices.ContainsFunc(s.records, func(rec *record) bool {
		if !rec.selected || r.reason(d, rec).Settlement() == Settled {
			return false
		}
		objections := r.objections(d, rec)
		return slices.ContainsFunc(objections[:], func(o objection) bool { return o.applies && o.reason.includedAs() == answer })
	})
}

func severalProducers(answer Reason, producers []*saved) error {
	var selections []string
	for _, s := range producers {
		selection := fmt.Sprint("--producer-id ", s.ProducerID)
		if id := s.backup.TransactionalID; id != "" {
			selection += " (transactional ID " + quote.Name(id) + ")"
		}
		selections = append(selections, selection)
	}
	return fmt.Errorf("--include %s can be meant for the records of %d producers, whose transactions can have ended differently: check each producer separately, and select it with %s",
		answer, len(producers), strings.Join(selections, " or "))
}
