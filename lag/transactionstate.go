package lag

// TransactionState is Kafka's name for the state of a transaction.
type TransactionState string

// The transaction states that the tracker distinguishes.
const (
	Empty          TransactionState = "Empty"
	Ongoing        TransactionState = "Ongoing"
	PrepareCommit  TransactionState = "PrepareCommit"
	PrepareAbort   TransactionState = "PrepareAbort"
	CompleteCommit TransactionState = "CompleteCommit"
	CompleteAbort  TransactionState = "CompleteAbort"
)

// Preparing reports whether the outcome is decided and markers are being written.
func (s TransactionState) Preparing() bool { return s == PrepareCommit || s == PrepareAbort }

// Ended reports whether the coordinator has no open transaction.
func (s TransactionState) Ended() bool {
	return s == Empty || s == CompleteCommit || s == CompleteAbort
}
