package restore

import "errors"

// Reason is why a saved record is not restored.
type Reason string

// The reasons.
const (
	Unknown       Reason = "unknown"
	Aborted       Reason = "aborted"
	Open          Reason = "open"
	Superseded    Reason = "superseded"
	Deleted       Reason = "deleted"
	Recreated     Reason = "recreated"
	Repartitioned Reason = "repartitioned"
	Reprocessed   Reason = "reprocessed"
	OffsetsOpen   Reason = "offsets_open" // overridden together with Reprocessed
	Unverified    Reason = "unverified"
	Visible       Reason = "visible"
	Pending       Reason = "pending"
	Unrepaired    Reason = "unrepaired"
	Contested     Reason = "contested" // overridden together with Superseded
	Offsets       Reason = "consumer_offsets"
	Internal      Reason = "internal_topic"
)

// Overridable lists the reasons that a request can include.
var Overridable = []Reason{Unknown, Aborted, Open, Superseded, Deleted, Recreated, Repartitioned, Reprocessed, Unverified}

// includedAs returns the reason that a request must include to override this one.
func (r Reason) includedAs() Reason {
	if r == OffsetsOpen {
		return Reprocessed
	}
	return r
}

// Settlement is what a skipped record still needs.
type Settlement int

// The settlements.
const (
	// Unsettled: consumers may lack the record.
	Unsettled Settlement = iota
	// Undecided: only the operator can know whether it needs a copy. repair asks that question.
	Undecided
	// Presumed: it most likely has a copy, but no coordinator confirms that.
	Presumed
	// Settled: it needs no copy.
	Settled
)

// Settlement is the only place that decides whether a reason leaves work to do.
func (r Reason) Settlement() Settlement {
	switch r {
	case Visible, Aborted, Superseded:
		return Settled
	case Offsets: // no copy is possible, so the plan lists the offsets to set
		return Settled
	case Unverified:
		return Presumed
	case Unknown, Reprocessed:
		return Undecided
	}
	return Unsettled
}

// AdviceWithBackup is the advice on deleted records that a backup has. Kafka shows the same after a repair
// as after a loss.
const AdviceWithBackup = "if a repair has delivered these records, or the application aborted them, do not restore them. " +
	"Otherwise check whether consumers received them, because a restore would then duplicate them. " +
	"If they did not, run " + ForDeleted + " with this backup, and add --include unknown if only the application's log shows their commit"

// ForDeleted is the command that delivers deleted records. Without the selection, it would duplicate those
// of the backup's other partitions that consumers have read and purged.
const ForDeleted = "restore --include deleted (select only their partition, with --source-topic and --source-partition)"

// explanations are in the order of the output. A doubt is a case in which skipping the
// record can be as wrong as restoring it, so the operator must decide.
var explanations = []struct {
	reason Reason
	doubt  bool
	text   string
}{
	{Visible, false, "already visible to read_committed consumers, or delivered by a restore that has already been committed"},
	{Pending, false, "a copy is in an open transaction; --execute waits for it, and aborts it if its run was interrupted"},
	{Unrepaired, false, "they are committed, but their transaction has not ended here, so a copy would deliver them twice; repair it, or let the producer's live transaction end"},
	{Open, false, "the transaction has not ended and may still commit; repair it first. If it commits, restore --include open duplicates the records"},
	{Aborted, false, "the transaction was aborted; restore --include aborted produces them anyway"},
	{Unknown, false, "the outcome is unknown; nothing can hide a copy again, so use restore --include unknown only if the application committed them"},
	{Superseded, false, "the key has a newer value in the compacted topic; restore --include superseded overwrites it"},
	{Contested, false, "the key has a newer value in an open transaction, which may still abort"},
	{Deleted, true, "the originals and their marker are deleted, or the originals may have been deleted before their COMMIT marker; " + AdviceWithBackup},
	{Recreated, true, "the topic was re-created or truncated since the backup; consumers of the old log may receive the records twice, but if they belong in the new log, use restore --include recreated"},
	{Repartitioned, true, "the topic has gained partitions since the backup, or is compacted and the backup has no partition count, so a key can have newer records in another partition; " +
		"restore --include repartitioned uses the old partition anyway, and restore --topic writes to a topic from which you can forward them by key"},
	{Reprocessed, true, "the transaction's offset commits are not proven committed, so the application may have processed that input again and produced this output itself; " +
		"copies would then be duplicates; if it has not, use restore --include reprocessed, and if it has, end any alert with repair --accept-loss"},
	{OffsetsOpen, true, "the transaction's offset commits are still open, and their marker decides whether the application produces this output itself; repair " + offsetsTopic + " first"},
	{Unverified, true, "an equal record exists that may be a copy, but no coordinator confirms that a restore wrote it; a second copy would be a duplicate, so use restore --include unverified only if it is no copy"},
	{Offsets, false, "clients cannot write to " + offsetsTopic},
	{Internal, false, "clients cannot write to Kafka's internal topics; choose another --topic"},
}

// Reasons for refusing a restore.
var (
	ErrNothing   = errors.New("no record qualifies for a restore")
	ErrPending   = errors.New("another open transaction has or may have copies in the partition: try again once it has ended, or repair it if it hangs (diagnose shows which)")
	ErrContested = errors.New("the only newer value of some keys is in another open transaction, whose outcome decides whether to produce them again: " +
		"wait until it has ended, or repair it if it hangs (diagnose shows which), then try again")
	ErrExpired     = errors.New("retention could delete the copies at once, because they keep their timestamps: raise the topic's retention.ms until consumers have read them, then try again")
	ErrReprocessed = errors.New("the transaction's offset commits are open too, were aborted or could not be read, and this command does not commit them. If they get a COMMIT marker, repair them first. " +
		"Otherwise pass --transactional-id and --rewrite to abort both. The application may then process that input again, so you decide on its output afterwards, with --commit or --accept-loss")
	ErrOffsetsOpen = errors.New("the transaction's offset commits are still open, and their marker decides whether the application produces these records again: " +
		"select by --transactional-id, which repairs both, or wait until the live transaction has ended")
	ErrUnverified = errors.New("some records have an equal record that may be a copy, but no coordinator confirms that a restore wrote it: " +
		"pass --rewrite to copy only the others; if it is no copy, run restore --include unverified afterwards")
	ErrRejected     = errors.New("the topic would reject some records")
	ErrUnauthorized = errors.New("not authorized")
)

const offsetsTopic = "__consumer_offsets"

// internal reports whether only brokers can write to a topic.
func internal(topic string) bool {
	return topic == offsetsTopic || topic == "__transaction_state" || topic == "__share_group_state"
}
