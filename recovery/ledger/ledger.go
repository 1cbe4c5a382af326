// Package ledger keeps the state of restores in the names of transactional IDs.
//
// Restored records carry no header that identifies them. A restore also may not
// write anywhere but to the destination topic and to IDs with the prefix [Prefix]. Each
// transaction therefore gets a new ID that lists the originals which it copies. The
// coordinators map a batch's producer ID back to that list, and the batch's sequence
// numbers select the entries. recovery/README.md describes the protocol.
package ledger

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
)

// Kind is the kind of a transactional producer.
type Kind int

// The kinds.
const (
	// Unlisted is a producer whose ID has expired or is hidden by an ACL, or any producer
	// before Kafka 3.0.
	Unlisted Kind = iota
	Application
	// Restore is a restore whose ID has a Manifest.
	Restore
	// EarlierRestore is a restore by a release whose IDs had no manifest.
	EarlierRestore
)

// Entry is a transactional ID at its coordinator. An application's has only the Kind.
type Entry struct {
	Kind     Kind
	ID       string
	Manifest Manifest
	state    string
}

// Committed reports whether the coordinator has decided to commit the transaction.
func (e Entry) Committed() bool { return e.state == "PrepareCommit" || e.state == "CompleteCommit" }

// Ongoing reports whether the transaction is still undecided.
func (e Entry) Ongoing() bool { return e.state == "Ongoing" }

// Ledger is what the coordinators list.
type Ledger struct {
	// Producers has the entries by producer ID.
	Producers map[int64]Entry
	// Intents has every intent, finished or not.
	Intents []Intent
	// Receipts has the receipts by partition.
	Receipts map[Digest]Receipts

	// Unread is the error of a broker that a ledger from ReadAvailable has had to leave out, or nil.
	Unread error

	cluster  *logread.Cluster
	tolerant bool
}

// Read lists the transactional IDs of all brokers.
func Read(ctx context.Context, cluster *logread.Cluster) (*Ledger, error) {
	l := &Ledger{Producers: make(map[int64]Entry), cluster: cluster}
	return l, l.Update(ctx)
}

// ReadAvailable lists the transactional IDs of the brokers that respond. Any broker can coordinate a
// restore, so nothing may be written on the evidence of such a ledger.
func ReadAvailable(ctx context.Context, cluster *logread.Cluster) *Ledger {
	l := &Ledger{Producers: make(map[int64]Entry), cluster: cluster, tolerant: true}
	_ = cluster.Retry(ctx, func() error {
		if l.Unread = l.list(ctx); errors.Is(l.Unread, kerr.CoordinatorLoadInProgress) {
			return l.Unread // that follows each election of a coordinator, and takes seconds
		}
		return nil
	})
	return l
}

// Update lists the IDs again. It keeps the producers that are no longer listed.
func (l *Ledger) Update(ctx context.Context) error {
	if l.tolerant {
		l.Unread = cmp.Or(l.Unread, l.list(ctx))
		return nil
	}
	return l.cluster.Retry(ctx, func() error { return l.list(ctx) })
}

// list asks each broker once, and returns the first error.
func (l *Ledger) list(ctx context.Context) (failure error) {
	l.Intents, l.Receipts = nil, make(map[Digest]Receipts)
	for _, broker := range l.cluster.Brokers() {
		failure = cmp.Or(failure, l.listBroker(ctx, broker))
		if failure != nil && !l.tolerant {
			break
		}
	}
	return failure
}

func (l *Ledger) listBroker(ctx context.Context, broker int32) error {
	resp, err := logread.Request[*kmsg.ListTransactionsResponse](ctx, l.cluster.Source, broker, kmsg.NewPtrListTransactionsRequest())
	if errors.Is(err, collector.ErrAPIMissing) {
		return nil
	}
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if err != nil {
		return fmt.Errorf("list the transactions of broker %d: %w", broker, err)
	}
	for _, t := range resp.TransactionStates {
		l.add(t.ProducerID, Entry{ID: t.TransactionalID, state: t.TransactionState})
	}
	return nil
}

// Add records a transaction of this process, which brokers before Kafka 3.0 never list.
func (l *Ledger) Add(producer int64, id string) { l.add(producer, Entry{ID: id}) }

func (l *Ledger) add(producer int64, e Entry) {
	if known := l.Producers[producer]; known.Kind == Restore {
		known.state = e.state
		l.Producers[producer] = known
		return
	}
	manifest, hasManifest := parseManifest(e.ID)
	intent, isIntent := ParseIntent(e.ID)
	receipt, isReceipt := parseReceipt(e.ID)
	switch {
	case isReceipt:
		l.Receipts[receipt.Partition] = append(l.Receipts[receipt.Partition], receipt)
		return
	case isIntent:
		intent.Finished = e.Committed()
		l.Intents = append(l.Intents, intent)
		return
	case hasManifest:
		e.Kind, e.Manifest = Restore, manifest
	case strings.HasPrefix(e.ID, Prefix):
		e.Kind = EarlierRestore
	default:
		e = Entry{Kind: Application}
	}
	l.Producers[producer] = e
}
