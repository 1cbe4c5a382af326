package diagnose

import (
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/denial"
)

// This file explains the lag of a group that is not stopped.

// explainConsuming gives a consuming group's lag and rate.
func (r *reporter) explainConsuming(f *Group, who, where string) {
	unread, end := f.unread()
	behind := lagOf(unread, "offset") + " behind " + end
	if f.LagSeconds != nil {
		behind += fmt.Sprintf(", its next record %s old", text.Span(time.Duration(*f.LagSeconds*float64(time.Second))))
	}
	idle := f.part(func(p GroupPartition) bool { return p.idleFor >= r.StillAfter })
	switch {
	case idle != nil && len(idle.Partitions) == len(f.Partitions):
		f.Headline = fmt.Sprintf("%s on %s has not committed for at least %s: %s", who, where, text.Span(f.idleFor()), behind)
		f.meaning("It does not count as stopped yet. %s", r.describeLimit(f))
	case idle != nil:
		f.Headline = fmt.Sprintf("%s on %s is %s: %s", who, where, f.Kind, behind)
		f.meaning("Records have waited for at least %s on %s. That does not count as a stop yet. %s", text.Span(idle.idleFor()), idle.names(), r.describeLimit(f))
	case f.Kind == KindSlow:
		f.Headline = fmt.Sprintf("%s on %s is slow: %s", who, where, behind)
		f.meaning("The group commits, and no transaction blocks these records.")
	default:
		f.Headline = fmt.Sprintf("%s on %s is consuming: %s", who, where, behind)
	}
	if f.Kind == KindConsuming {
		return
	}
	if f.pace >= 1 && r.watched() > 0 {
		pace := fmt.Sprintf("It consumes %s per second", text.Count(int64(f.pace), "offset"))
		if unread != nil {
			pace += fmt.Sprintf(". Without new records it would catch up in %s", text.Span(time.Duration(float64(*unread)/f.pace*float64(time.Second))))
		}
		f.meaning("%s.", pace)
	}
	r.explainOwners(f)
	if f.mayBeAborted {
		f.remedy("Its lag may consist of aborted records, or of records that a long transaction has just released. Check the topic's producers first.")
		return
	}
	if condition.OneMemberPerPartition(f.topic) {
		f.remedy(condition.SpeedUp)
		return
	}
	f.remedy("Add members, up to one per partition, or speed up the processing.")
}

// explainEndMarkers says what a lag without readable records consists of.
func (r *reporter) explainEndMarkers(f *Group, who, where string) {
	f.Headline = fmt.Sprintf("%s on %s has read everything: its lag of %s is ", who, where, lagOf(f.LSOLag, "offset"))
	if r.explainAborted(f) {
		f.Headline += "aborted records and their markers"
		return
	}
	f.Headline += "transaction markers"
	if slices.ContainsFunc(f.Partitions, func(p GroupPartition) bool { return p.Readable == nil }) {
		f.Headline += " or aborted records"
	}
	f.meaning("A transaction marker takes an offset. A consumer that commits its last record plus one keeps this lag until the next record arrives.")
}

// explainAborted points at the producer if an entry's lag has only aborted records on some partition. It
// reports whether it did.
func (r *reporter) explainAborted(f *Group) bool {
	aborted := f.part(func(p GroupPartition) bool { return p.onlyAborted })
	if aborted == nil {
		return false
	}
	first := aborted.Partitions[0].Partition
	f.meaning("A producer has aborted its records on %s, and no committed record was found after them. One abort is harmless. If this lag grows, the producer commits nothing.", aborted.names())
	if holder := r.partition(f.Topic, first).HolderName(); holder != "" {
		f.meaning("The last transaction that was seen open there belonged to %s.", quote.Name(holder))
	}
	const findError = "If the lag grows, look for an error that repeats in the producer's log. A standalone exporter with collectors.txnlog names that producer, and pages for it."
	f.Runbook = runbookOf(condition.Aborting)
	if denial.LacksTransactionAPIs(r.view) {
		f.remedy("%s %s", findError, cannotListTransactions)
		return true
	}
	f.remedy("%s Otherwise take the latest producer ID from the first command, and find its transactional ID with the second:", findError)
	tool := r.tool("kafka-transactions.sh")
	f.Commands = []string{fmt.Sprintf("%s describe-producers %s --partition %d", tool, quote.Option("--topic", f.Topic), first), tool + " list"}
	return true
}
