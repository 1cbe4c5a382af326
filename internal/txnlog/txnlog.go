// Package txnlog decodes the records of __transaction_state, the transaction coordinators' log.
package txnlog

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Record is the new state of a transactional ID.
type Record struct {
	kmsg.TxnMetadataValue
	// TransactionalID is empty for a record of another type.
	TransactionalID string
	// HasState is false for such a record, and for the tombstone of an expired ID.
	HasState bool
}

var errFormat = errors.New("unknown record format")

// Decode fills a zero Record in place, which saves a sweep a copy of each. It returns an error if the key is
// that of a transactional ID, and the value is malformed or too new.
func (r *Record) Decode(key, value []byte) error {
	var k kmsg.TxnMetadataKey
	if k.ReadFrom(key) != nil || k.Version != 0 {
		return nil
	}
	if value != nil && (r.ReadFrom(value) != nil || r.Version > 1) { // kmsg accepts future versions
		return errFormat
	}
	r.TransactionalID, r.HasState = k.TransactionalID, value != nil
	return nil
}
