package repair

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/slicesx"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

// This file tells the operator what can resume after an execution. That needs less than a complete
// repair, which also vouches for other producers, and for topics that the principal may not read.

// Resumption returns the last lines of an execution: the partitions that it has unblocked, and the
// producers that can start. It follows FindRemaining, and omits every producer with something unsettled.
func (p *Plan) Resumption(c result.Conclusion) []string {
	if p.producersAfter == nil {
		return nil
	}
	unsettled := slices.DeleteFunc(slices.Clone(c.Entries), func(e result.Entry) bool { return e.State.IsSettled() || isUnsearched(e) })
	repaired := slices.DeleteFunc(slices.Clone(p.Transactions), func(i *Item) bool {
		concerns := func(e result.Entry) bool { return p.mayConcern(e, i) }
		return slices.ContainsFunc(unsettled, concerns) || slices.Contains(p.inHiddenTopics, i.ProducerID)
	})
	lines := p.partitionLines(repaired)
	open := p.openProducers()
	var free []string
	for _, i := range repaired {
		if open[i.ProducerID] {
			lines = slicesx.AppendNew(lines, fmt.Sprintf("The producer %s has another open transaction. If it is stopped, run diagnose before you start it.", i.producerName()))
		} else {
			free = slicesx.AppendNew(free, i.producerName())
		}
	}
	if len(free) == 0 {
		return lines
	}
	// One outage often leaves hangs of several IDs of an application, and a page's command selects only one.
	if len(repaired) < len(p.Transactions) || len(open) > 0 {
		lines = append(lines, "If the application has other producers, check with repair --all that none of them hangs. A restart can lose their records.")
	}
	return append(lines, startLines(free, slices.ContainsFunc(c.Entries, isUnsearched) || !p.sawAllPartitions())...)
}

// isUnsearched reports whether an entry is only a place that could not be read. A partition that a
// transaction is known to have there gets an entry of its own.
func isUnsearched(e result.Entry) bool {
	unavailable := e.State == result.Unread && e.ProducerID == nil
	return unavailable || e.HiddenTopic != "" || e.Hypothetical
}

// sawAllPartitions reports whether every partition that an ACL does not hide has listed its producers after
// the execution. Markers get lost in exactly those partitions that fail to.
func (p *Plan) sawAllPartitions() bool {
	for _, producers := range p.producersAfter {
		if producers.Err != nil && hiddenBy(producers.Err) == "" {
			return false
		}
	}
	return true
}

// openProducers returns the producers that have an open transaction after the execution.
func (p *Plan) openProducers() map[int64]bool {
	found := make(map[int64]bool)
	for _, producers := range p.producersAfter {
		for id := range producers.ByID {
			if _, open := producers.Open(id); open {
				found[id] = true
			}
		}
	}
	return found
}

// mayConcern reports whether an entry can be about an item's producer. The failed check of a partition
// is recorded only once, for the first of the producers that have written there.
func (p *Plan) mayConcern(e result.Entry, i *Item) bool {
	switch {
	case e.ProducerID == nil, *e.ProducerID == i.ProducerID:
		return true
	case e.StartOffset != nil:
		return false
	}
	tp := logread.TopicPartition{Topic: e.Topic, Number: *e.Partition}
	_, wrote := p.producersAfter[tp].ByID[i.ProducerID]
	return wrote || slices.ContainsFunc(p.Transactions, func(other *Item) bool {
		return other.ProducerID == i.ProducerID && slices.Contains(other.trace.Partitions, tp)
	})
}

// partitionLines says which partitions the markers of some items have unblocked.
func (p *Plan) partitionLines(items []*Item) (lines []string) {
	var unblocked, held []string
	for _, i := range items {
		switch {
		case i.aborted != nil: // it had its marker before
		case p.producersAfter[i.open.Partition].Err != nil: // another transaction may hold it
		case p.isStillHeld(i.open.Partition):
			held = slicesx.AppendNew(held, i.open.Partition.String())
		default:
			unblocked = slicesx.AppendNew(unblocked, i.open.Partition.String())
		}
	}
	if len(unblocked) > 0 {
		lines = append(lines, fmt.Sprintf("Unblocked: %s.", strings.Join(unblocked, ", ")))
	}
	if len(held) > 0 {
		lines = append(lines, fmt.Sprintf("Another transaction is still open in %s. Run diagnose if it does not end.", strings.Join(held, ", ")))
	}
	return lines
}

// isStillHeld reports whether a transaction has outlasted the repair. Later ones are a partition's usual traffic.
func (p *Plan) isStillHeld(tp logread.TopicPartition) bool {
	return slices.ContainsFunc(p.openBefore, func(before proof.Key) bool {
		after, open := p.producersAfter[tp].Open(before.ProducerID)
		return before.TopicPartition() == tp && open && after.CurrentTxnStartOffset == before.StartOffset
	})
}

// startLines lets some producers start. A place that was not searched can have a hang of theirs, which the start would end.
func startLines(producers []string, someUnsearched bool) []string {
	subject := "the producer " + producers[0]
	if len(producers) > 1 {
		subject = "the producers " + strings.Join(producers, ", ")
	}
	if !someUnsearched {
		return []string{"You can now start " + subject + ", if stopped."}
	}
	return []string{
		"Starting a producer can lose the records of a hang in a topic that was not searched. If it writes or commits offsets to one, first run repair again, once that topic is available and with --credentials that may read it.",
		"Otherwise you can now start " + subject + ", if stopped.",
	}
}

// producerName prefers the transactional ID, which people recognize.
func (i *Item) producerName() string {
	if i.TransactionalID == "" {
		return strconv.FormatInt(i.ProducerID, 10)
	}
	return strconv.Quote(i.TransactionalID)
}
