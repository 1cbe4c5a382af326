package repair

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/backup"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/ledger"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
	"github.com/lso-exporter/lso-exporter/recovery/restore"
	"github.com/lso-exporter/lso-exporter/recovery/result"
)

const offsetsTopic = "__consumer_offsets"

// Request is the operator's input.
type Request struct {
	// Topics, TransactionalIDs and ProducerIDs restrict the repair. Empty means all.
	Topics, TransactionalIDs []string
	ProducerIDs              []int64
	// Partition selects a single transaction in the only topic: the one that starts at
	// StartOffset, or else the oldest.
	Partition   lag.Optional[int32]
	StartOffset lag.OptionalInt[int64]
	// Ranges and Since say where to look for a lost marker among transactions that have ended.
	Ranges []Range
	Since  time.Time
	// Marker is the operator's choice. Empty means the proven outcome.
	Marker logread.Marker
	// Kept is proof from earlier, or nil.
	Kept *proof.Set
	// Unreachable is why Kept lacks the proof of an exporter, or nil.
	Unreachable error
	// Rewrite consents to a rewrite that leaves some records in the backup only.
	Rewrite bool
	// ProducerStopped confirms that no producer can write during the repair.
	ProducerStopped bool
	// Save selects live transactions too, and only saves the records.
	Save bool
	// AcceptLoss gives up undelivered records instead of producing them. It selects no open transaction.
	AcceptLoss bool
	// Backup is the file that receives the records. An interrupted run may have left it.
	Backup string
	// Supplied is a backup that the operator already holds, or nil. It replaces the file Backup, and
	// must have all the records.
	Supplied *backup.File
	// OtherPrincipal means that another principal will apply the plan, so missing write ACLs refuse nothing.
	OtherPrincipal bool
}

func (req Request) wantsProducer(id int64) bool {
	return len(req.ProducerIDs) == 0 || slices.Contains(req.ProducerIDs, id)
}

// Action is what a repair does with an open transaction.
type Action string

// The actions.
const (
	None   Action = "none"
	Commit Action = "commit"
	Abort  Action = "abort"
	// Rewrite aborts the records and produces the committed ones again.
	Rewrite Action = "rewrite"
	// Finish produces committed records that are aborted already: by their producer, by another
	// tool or by an interrupted rewrite.
	Finish Action = "finish"
	// Accept records that such records are given up.
	Accept Action = "accept_loss"
	Save   Action = "save"
)

func (a Action) marker() logread.Marker {
	return map[Action]logread.Marker{Commit: logread.Commit, Abort: logread.Abort, Rewrite: logread.Abort, Finish: logread.Abort, Accept: logread.Abort}[a]
}

// copies reports whether the action produces records.
func (a Action) copies() bool { return a == Rewrite || a == Finish }

// Refusal is a reason for leaving a transaction open.
type Refusal struct {
	Code    string `json:"code"`
	Message string `json:"message"`
}

func (r *Refusal) Error() string { return r.Message }

// otherPrincipal is the first advice if an ACL hides the evidence, because it can still prove the outcome.
const otherPrincipal = "pass --credentials with the client properties of a principal that may read the topic and __transaction_state (with kubectl, add --credentials=- < admin.properties)"

// The refusals.
var (
	ErrNotHanging     = &Refusal{"not_hanging", "only a confirmed hanging or ownerless transaction can be repaired: run lso-exporter diagnose for advice"}
	ErrOtherStart     = &Refusal{"other_start", "no open transaction starts at --start-offset: check the offset"}
	ErrUnread         = &Refusal{"evidence_unread", "the evidence could not be read: run repair again"}
	ErrProofUnread    = &Refusal{"proof_unread", "Kafka does not prove the outcome, and --proof could not be read: pass another source, or remove --proof to decide without it"}
	ErrMerged         = &Refusal{"merged", "committed and aborted transactions have merged, so either marker alone would be wrong: remove --commit or --abort"}
	ErrContradiction  = &Refusal{"contradiction", "the requested marker contradicts the proven outcome of open records"}
	ErrUnknownOutcome = &Refusal{"unknown_outcome", "the outcome is unknown: if an exporter saw the hang and this command does not name it yet, add it with --proof; otherwise check the application's log, then pass --commit (exposes the records) or --abort (loses them, even if they were acknowledged)"}
	ErrOutcomeACL     = &Refusal{ErrUnknownOutcome.Code, "the outcome is unknown, because this principal may not read the evidence: " + otherPrincipal + "; only if none exists, check the application's log, then pass --commit (exposes the records) or --abort (loses them, even if they were acknowledged)"}
	ErrPartlyKnownACL = &Refusal{ErrPartlyKnown.Code, "some records are committed, and this principal may not read the evidence on the others: " + otherPrincipal + "; only if none exists, pass --rewrite, which leaves the others in the backup only"}
	ErrPartlyKnown    = &Refusal{"partly_known", "some records are committed, and the outcome of the others is unknown: pass --rewrite to abort all and produce the committed ones again; the others then exist only in the backup"}
	ErrMergedOffsets  = &Refusal{"merged_offsets", "committed offsets have merged with others, and clients cannot write them again: pass --rewrite to abort all and print the offsets to set; select by --transactional-id, so that the decision includes the output"}
	ErrNotFenced      = &Refusal{"not_fenced", "the epoch would not fence a concurrent write: stop the producer, then confirm with --producer-stopped, and start it only after the repair"}
	errNoMarkerAPI    = &Refusal{"api_missing", "the brokers do not support WriteTxnMarkers, so no client can end the transaction: an abort would lose its records, so save them with --save, and then ask the service's support to end it"}
	ErrMarkerACL      = &Refusal{"not_authorized", "not authorized to write the marker: pass the --credentials of a principal with the Alter ACL on the cluster (brokers before Kafka 3.8 need ClusterAction instead)"}
)

// obstacles has the refusal code of each obstacle to a rewrite.
var obstacles = map[error]string{
	restore.ErrContested: "contested", restore.ErrPending: "contested", restore.ErrExpired: "expired", restore.ErrRejected: "rejected",
	restore.ErrUnauthorized: ErrMarkerACL.Code, restore.ErrReprocessed: "reprocessed", restore.ErrOffsetsOpen: "reprocessed", restore.ErrUnverified: "unverified",
	restore.ErrMemory: "memory",
}

// refusalOf returns the refusal of a rewrite that failed to be planned.
func refusalOf(err error) *Refusal {
	for obstacle, code := range obstacles {
		if errors.Is(err, obstacle) {
			return &Refusal{code, err.Error()}
		}
	}
	return &Refusal{ErrUnread.Code, "the rewrite could not be planned: " + err.Error()}
}

var errChanged = errors.New("the transaction changed during the repair: run repair again with a new backup file, and pass this one to --proof")

// ErrSeveral rejects a choice that would apply to more than one transaction.
var ErrSeveral = errors.New("--commit, --abort and --rewrite apply to one transaction only: select it with --topic, --partition and --start-offset, or use the commands that the plan prints without these flags")

// Plan is the state found in the cluster, with what to do. docs/reference/formats.md
// documents its JSON fields.
type Plan struct {
	Format       int      `json:"format"`
	Executed     bool     `json:"executed"`
	Backup       string   `json:"backup,omitempty"`
	Transactions []*Item  `json:"transactions"`
	Warnings     []string `json:"warnings,omitempty"`
	// CheckedSince begins the period in which ended transactions are checked, or is zero.
	CheckedSince time.Time `json:"checked_since,omitzero"`

	// findings has the entries of the result other than Transactions.
	findings []finding
	duty     result.Duty

	request Request
	live    []*evidence.Open // selected open transactions that no action can end
	// markerAccess is unreported if another principal will apply the plan.
	markerAccess logread.MarkerAccess

	// openBefore has the transactions of any producer that were open in the selected partitions.
	openBefore []proof.Key
	// producersAfter is the state of all partitions after an execution that has written something, or nil.
	producersAfter map[logread.TopicPartition]logread.Producers
	// inHiddenTopics has the producers of which a backup or proof knows a transaction in a hidden topic.
	inHiddenTopics []int64
}

// Item is one producer's open transaction in one partition.
type Item struct {
	Topic           string            `json:"topic"`
	Partition       int32             `json:"partition"`
	StartOffset     int64             `json:"start_offset"`
	TransactionalID string            `json:"transactional_id,omitempty"`
	ProducerID      int64             `json:"producer_id"`
	ProducerEpoch   int32             `json:"producer_epoch"`
	Verdict         lag.Verdict       `json:"verdict"`
	Reason          lag.Reason        `json:"reason,omitempty"`
	Outcome         lag.Outcome       `json:"transaction_outcome"`
	OutcomeReason   lag.OutcomeReason `json:"outcome_reason,omitempty"`
	Merged          bool              `json:"merged,omitempty"`
	Evidence        []string          `json:"outcome_evidence,omitempty"`
	// Action is taken unless there is a Refusal.
	Action  Action   `json:"action"`
	Refusal *Refusal `json:"refusal,omitempty"`
	// Restore and Warnings describe the copies of a rewrite.
	Restore  *restore.Item `json:"restore,omitempty"`
	Warnings []string      `json:"warnings,omitempty"`

	// The results of an execution.
	Saved     *int   `json:"saved_records,omitempty"`
	Rewritten *int   `json:"rewritten_records,omitempty"`
	Done      bool   `json:"done"`
	Error     string `json:"error,omitempty"`

	open *evidence.Open
	// trace leads to the other partitions, if the records were read for their evidence.
	trace evidence.Trace
	// aborted is set for the actions Finish and Accept.
	aborted *restore.AbortedTransaction
	// notReprocessed has the records that --commit delivers although their offset commits are in doubt.
	notReprocessed ledger.Spans
	// widerLoss refuses an --accept-loss that would give up more than its ranges, or is nil.
	widerLoss *Refusal
	// corrects means that --commit reverses an earlier --abort of the records.
	corrects bool
	// oldBroker means that a broker lacks an API on which the verdict depends.
	oldBroker bool
	// lostRecords means that Kafka had deleted some records before they were saved.
	lostRecords bool
	// postponed is a receipt that waits until all markers are written, or nil.
	postponed *ledger.Receipt
}

func newItem(o *evidence.Open) *Item {
	reason := o.Reason
	if o.Summary() != lag.OutcomeUnknown {
		reason = ""
	}
	return &Item{
		Topic: o.Partition.Topic, Partition: o.Partition.Number, StartOffset: o.Producer.CurrentTxnStartOffset,
		TransactionalID: o.TransactionalID, ProducerID: o.Producer.ProducerID, ProducerEpoch: o.Producer.ProducerEpoch,
		Verdict: o.Verdict(), Outcome: o.Outcome(), OutcomeReason: reason, Merged: o.Merged(), Evidence: o.Facts, open: o, trace: o.Trace(),
	}
}

func (i *Item) String() string {
	return fmt.Sprintf("%s at offset %d", i.open.Partition, i.StartOffset)
}

func (i *Item) producer() restore.Producer {
	return restore.Producer{Partition: i.open.Partition, ID: i.ProducerID}
}

// start returns the range that names the item.
func (i *Item) start() Range { return Range{TopicPartition: i.open.Partition, First: i.StartOffset} }

// pending returns the items whose action is still to be taken.
func (p *Plan) pending() []*Item {
	return slices.DeleteFunc(slices.Clone(p.Transactions), func(i *Item) bool { return i.Refusal != nil || i.Error != "" || i.Done })
}

// feasible returns the items that are ready, or will be once their producer is stopped.
func (p *Plan) feasible() []*Item {
	return slices.DeleteFunc(slices.Clone(p.Transactions), func(i *Item) bool { return i.Refusal != nil && i.Refusal != ErrNotFenced })
}

// decide returns the action for an item, and any reason against taking it.
func (req Request) decide(i *Item) (Action, *Refusal) {
	switch {
	case !req.atStart(i):
		return None, ErrOtherStart
	case req.Save:
		return Save, nil
	case !i.Verdict.NeedsRepair():
		return None, ErrNotHanging
	case i.open.Err != nil:
		return None, ErrUnread
	case i.open.Incomplete && req.Unreachable != nil:
		return None, ErrProofUnread
	}
	action, refusal := req.choose(i.open)
	if refusal == nil && !i.open.Fenced() && !req.ProducerStopped {
		refusal = ErrNotFenced
	}
	return action, refusal
}

// choose weighs the evidence against the operator's choice, which only proof overrules.
func (req Request) choose(e *evidence.Open) (Action, *Refusal) {
	switch {
	case req.Marker != "" && e.Merged():
		return None, ErrMerged
	case req.Marker == logread.Abort && e.Committed, req.Marker == logread.Commit && e.Aborted:
		return None, ErrContradiction
	case req.Marker == logread.Commit, e.Outcome() == lag.OutcomeCommitted:
		return Commit, nil
	case req.Marker == logread.Abort, e.Outcome() == lag.OutcomeAborted, e.Deleted:
		return Abort, nil
	case !e.Committed && e.Reason == lag.OutcomeNotAuthorized:
		return None, ErrOutcomeACL
	case !e.Committed:
		return None, ErrUnknownOutcome
	case req.Rewrite:
	case e.Partition.Topic == offsetsTopic:
		return None, ErrMergedOffsets
	case e.Incomplete && e.Reason == lag.OutcomeNotAuthorized:
		return None, ErrPartlyKnownACL
	case e.Incomplete:
		return None, ErrPartlyKnown
	}
	return Rewrite, nil
}

// allowsChoice reports whether the request's choice, if it has one, may apply to all the open items.
// An operator who names each by its start offset has decided that they share an outcome.
func (req Request) allowsChoice(items []*Item) bool {
	eachNamed := !slices.ContainsFunc(items, func(i *Item) bool { return !req.namesStart(i.open.Partition, i.StartOffset) })
	switch {
	case req.Rewrite, req.Marker != "" && eachNamed:
		return oneProducer(items)
	case req.Marker != "":
		return single(items)
	}
	return true
}

// single reports whether the items are one transaction: a plan would join them into one decision, and
// their epoch shows no sign of another.
func single(items []*Item) bool {
	separate := func(i *Item) bool { return i.open.Shared || !i.open.Authors().Same(items[0].open.Authors()) }
	return len(items) <= 1 || !slices.ContainsFunc(items, separate)
}

// oneProducer reports whether the items have the same producer.
func oneProducer(items []*Item) bool {
	return !slices.ContainsFunc(items, func(i *Item) bool { return i.ProducerID != items[0].ProducerID })
}

// ProofErr returns the error of an unreachable exporter, unless Kafka itself has proven every outcome.
// An empty plan proves nothing, unless it has checked ended transactions.
func (p *Plan) ProofErr() error {
	provesNothing := len(p.Transactions) == 0 && !p.request.checksEnded()
	if provesNothing || slices.ContainsFunc(p.Transactions, func(i *Item) bool { return i.Refusal == ErrProofUnread }) {
		return cmp.Or(p.request.Unreachable, p.unreadableProofErr())
	}
	return p.unreadableProofErr()
}
