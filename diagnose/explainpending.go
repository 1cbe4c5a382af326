package diagnose

import (
	"fmt"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/judge/denial"
)

// This file explains offset commits that wait in an open transaction.

// explainPending describes offset commits in an open transaction.
func (r *reporter) explainPending(f *Group) {
	since := longest(f.Partitions, func(p *GroupPartition) float64 { return p.PendingSeconds })
	f.Headline = fmt.Sprintf("group %s waits for a transaction: its commits on %s are in one that is still open", quote.Name(f.Group), f.names())
	if since > 0 {
		f.Headline += ", seen for " + text.Span(since)
	}
	f.meaning("Consumers that require stable offsets (every exactly-once application) do not start on these partitions until it ends, though they may have lag to read.")
	partition, transaction := r.offsetsBlocker(f.Group)
	switch {
	case transaction != "":
		f.meaning("The group's offsets are stored in %s, which %s blocks. They belong to that transaction or a later one.", partition, transaction)
	case r.view.Topic(offsetsTopic) != nil:
		f.meaning("The group's offsets are stored in %s.", partition)
	}
	f.remedy("%s", r.stepForPending(f))
	f.Runbook = pendingRunbook
	switch {
	case transaction != "":
	case denial.LacksTransactionAPIs(r.view):
		f.meaning("The transaction's ID is unknown. %s", cannotListTransactions)
	default:
		f.remedy("To identify it, list the transactions, and describe each Ongoing one with --transactional-id. It is as old as this wait, and its partitions include %s:", offsetsTopic)
		f.Commands = []string{r.tool("kafka-transactions.sh") + " list"}
	}
}

// describeCommitInside names a stuck group's partitions with pending offsets and
// returns their number.
func (r *reporter) describeCommitInside(f *Group) int {
	inside := r.pendingAmong(f)
	if len(inside) == 0 {
		return 0
	}
	partition, transaction := r.offsetsBlocker(f.Group)
	if transaction == "" {
		transaction = "a transaction"
	}
	f.meaning("Its offsets for %s are pending: %s blocks %s, which stores them. Members that require stable offsets cannot start until the transaction ends.", enumerate(inside), transaction, partition)
	f.Runbook = pendingRunbook
	return len(inside)
}

// stepForPending points at the transaction that has an entry's offsets. A sidecar does not watch
// __consumer_offsets, so it knows that transaction by its name or not at all.
func (r *reporter) stepForPending(f *Group) string {
	partition, blocker := r.offsetsBlocker(f.Group)
	holder := r.holderOfOffsets(f)
	if blocker != "" {
		blockingID := r.partition(offsetsTopic, r.offsetsPartitionOf(f.Group)).Blocker.TransactionalID
		if holder == "" || holder == blockingID {
			return "Follow the advice for the transaction that blocks " + partition + "."
		}
	}
	if holder != "" {
		return "Follow the advice for the transaction " + quote.Name(holder) + ", which probably has these offsets."
	}
	return advice.FindHolder
}

// holderOfOffsets returns the transactional ID to which the alerts attribute an entry's pending offsets, or "".
func (r *reporter) holderOfOffsets(f *Group) string {
	for _, p := range f.Partitions {
		subject := condition.OfPartition(f.Topic, p.Partition)
		subject.Group = f.Group
		if a := r.alertOn(condition.PendingCommit, subject); a != nil && a.RelatedID != "" {
			return a.RelatedID
		}
	}
	if page := r.alertOn(condition.Stopped, f.subject()); page != nil {
		return page.RelatedID
	}
	return ""
}
