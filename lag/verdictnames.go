package lag

// Verdict classifies a blocker.
type Verdict string

// The verdicts. Every sweep evaluates the table in verdict/finding.go.
const (
	// Completing: the outcome is decided and the markers are being written.
	Completing Verdict = "completing"
	// Ownerless: no coordinator knows the producer ID. No timeout ends the transaction.
	Ownerless Verdict = "ownerless"
	// OngoingTransaction: the transaction is open and within its timeout.
	OngoingTransaction Verdict = "ongoing"
	// Overdue: the coordinator should already have aborted the transaction.
	Overdue Verdict = "overdue"
	// Hanging: the coordinator has finished with the transaction that wrote the oldest
	// open records. No timeout gives them their marker.
	Hanging Verdict = "hanging"
	// Unknown: see Blocker.Reason.
	Unknown Verdict = "unknown"
)

// Reason explains an Unknown verdict or an uncertain transactional ID.
// docs/concepts/blocking-transactions.md lists a fix for each.
type Reason string

// The reasons.
const (
	ReasonNone Reason = "none"
	// ReasonNotYetConfirmed: the verdict needs a second sweep, or too few brokers
	// confirmed the leaders.
	ReasonNotYetConfirmed Reason = "not_yet_confirmed"
	// ReasonStaleAnswer: the DescribeProducers response does not match the offsets.
	ReasonStaleAnswer Reason = "stale_answer"
	// ReasonAmbiguous: several transactions wait for their markers. The oldest is
	// reported.
	ReasonAmbiguous Reason = "ambiguous"
	// ReasonUnexpectedState: the transaction state does not show whether the transaction
	// holds the partition.
	ReasonUnexpectedState Reason = "unexpected_state"

	// ReasonNoReadOnTopic: DescribeProducers needs the Read ACL on the topic.
	ReasonNoReadOnTopic Reason = "no_read_on_topic"
	// ReasonReadWithheld: the same, but the operator withholds that ACL on purpose. The rules of every
	// release raise a ticket on ReasonNoReadOnTopic, so this case needs a value of its own.
	ReasonReadWithheld Reason = "read_withheld"
	// ReasonNoDescribeOnTransactionalID: without the Describe ACL on all transactional
	// IDs, an existing ID can appear absent.
	ReasonNoDescribeOnTransactionalID Reason = "no_describe_on_transactional_id"
	// ReasonNoTransactionState: Metadata does not list __transaction_state, which needs
	// the Describe ACL.
	ReasonNoTransactionState Reason = "no_describe_on_transaction_state"
	// ReasonNoDescribeOnCluster: the Describe ACL on the cluster is needed to rule out
	// ACLs that deny individual transactional IDs.
	ReasonNoDescribeOnCluster Reason = "no_describe_on_cluster"

	// ReasonLeaderChanged: the partition's leader changed during the lookup.
	ReasonLeaderChanged Reason = "leader_changed"
	// ReasonLeaderUnreachable: the partition's leader did not respond.
	ReasonLeaderUnreachable Reason = "leader_unreachable"
	// ReasonCoordinatorLoading: a coordinator is loading its partition of
	// __transaction_state.
	ReasonCoordinatorLoading Reason = "coordinator_loading"
	// ReasonCoordinatorUnreachable: a coordinator did not respond.
	ReasonCoordinatorUnreachable Reason = "coordinator_unreachable"
	// ReasonCoordinatorUnavailable: a partition of __transaction_state has no
	// leader, or the coordinator has moved.
	ReasonCoordinatorUnavailable Reason = "coordinator_unavailable"

	// ReasonAPIMissing: a broker does not support a required API (Kafka before 3.0, some
	// managed services).
	ReasonAPIMissing Reason = "api_missing"
	// ReasonBudget: the sweep reached its deadline.
	ReasonBudget Reason = "budget"
	// ReasonError: a broker returned another error.
	ReasonError Reason = "error"
)

// Reasons lists every reason.
func Reasons() []Reason {
	return []Reason{
		ReasonNone, ReasonNotYetConfirmed, ReasonStaleAnswer, ReasonAmbiguous, ReasonUnexpectedState,
		ReasonNoReadOnTopic, ReasonReadWithheld, ReasonNoDescribeOnTransactionalID, ReasonNoTransactionState, ReasonNoDescribeOnCluster,
		ReasonLeaderChanged, ReasonLeaderUnreachable,
		ReasonCoordinatorLoading, ReasonCoordinatorUnreachable, ReasonCoordinatorUnavailable,
		ReasonAPIMissing, ReasonBudget, ReasonError,
	}
}

// Verdicts lists every verdict.
func Verdicts() []Verdict {
	return []Verdict{Completing, Ownerless, OngoingTransaction, Overdue, Hanging, Unknown}
}

// NeedsRepair reports whether no coordinator will ever end the transaction.
func (v Verdict) NeedsRepair() bool { return v == Hanging || v == Ownerless }
