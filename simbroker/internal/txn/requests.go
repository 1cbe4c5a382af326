package txn

import (
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// ClientVersion is a request's transaction protocol, which follows from its API
// version (rule G14).
type ClientVersion int16

// Transaction protocols. TV1 covers transaction versions 0 and 1, which clients
// cannot distinguish: EndTxn up to v4, AddPartitionsToTxn up to v4, Produce up
// to v11, TxnOffsetCommit up to v4. TV2 is KIP-890 part 2: EndTxn v5,
// AddPartitionsToTxn v5, Produce v12, TxnOffsetCommit v5.
const (
	TV1 ClientVersion = 0
	TV2 ClientVersion = 2
)

// InitProducerIDRequest requests a producer ID and epoch.
type InitProducerIDRequest struct {
	// TransactionalID is nil for an idempotent producer without transactions.
	TransactionalID *string
	// Timeout is the transaction timeout.
	Timeout time.Duration
	// Expected is the producer ID and epoch that the client has (v3+), or
	// NoProducerID and NoProducerEpoch.
	Expected kafka.Producer
}

// AddPartitionsRequest adds partitions to a transaction. One error applies to
// all of them, as in Kafka. The caller must check that the topics exist (rule
// G8).
type AddPartitionsRequest struct {
	TransactionalID string
	Producer        kafka.Producer
	Partitions      []kafka.TopicPartition
	ClientVersion   ClientVersion
}

// VerifyPartitionsRequest checks which partitions are in a transaction
// (AddPartitionsToTxn v4+ with verifyOnly).
type VerifyPartitionsRequest struct {
	TransactionalID string
	Producer        kafka.Producer
	Partitions      []kafka.TopicPartition
}

// EndTxnRequest ends a transaction.
type EndTxnRequest struct {
	TransactionalID string
	Producer        kafka.Producer
	Commit          bool // otherwise abort
	ClientVersion   ClientVersion
}

// Description is the DescribeTransactions result for one transactional ID (rule
// G22).
type Description struct {
	TransactionalID string
	State           State
	Timeout         time.Duration
	// Start is when the transaction began; the zero time if the state is Empty.
	Start    time.Time
	Producer kafka.Producer
	// Partitions is sorted. It lists all partitions in state Ongoing, those
	// without a marker in a Prepare state, and none afterwards.
	Partitions []kafka.TopicPartition
}

// ListRequest selects transactions (rule G21). Empty filters select all.
type ListRequest struct {
	States      []string // Kafka's names, case-sensitive
	ProducerIDs []kafka.ProducerID
	// Duration selects transactions that have run longer than this. A negative
	// value disables the filter.
	Duration time.Duration
	// Pattern is a regular expression for the whole ID; "" is no filter.
	Pattern string
}

// Listing is one transaction of a list.
type Listing struct {
	TransactionalID string
	ProducerID      kafka.ProducerID
	State           State
}

// ListResult is the response to ListTransactions.
type ListResult struct {
	UnknownStates []string // state filters that name no state, in the order given
	Transactions  []Listing
}
