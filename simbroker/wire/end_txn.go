package wire

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/acl"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/txn"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// endTxn serves EndTxn (rules G12 to G15). It responds when the Prepare state
// is replicated, before the markers are written.
//
// v2: PRODUCER_FENCED replaces INVALID_PRODUCER_EPOCH (rule G7). v5: protocol
// 2, regardless of transaction.version (rule G14); the response has the
// producer ID and epoch for the next transaction.
func (c *call) endTxn(req *kmsg.EndTxnRequest) {
	if !c.may(acl.Write, acl.TransactionalID, req.TransactionalID) {
		c.refuse(kafka.ErrTransactionalIDAuthorizationFailed)
		return
	}
	protocol := txn.TV1
	if req.Version >= 5 {
		protocol = txn.TV2
	}
	c.broker.Txn.EndTxn(txn.EndTxnRequest{
		TransactionalID: req.TransactionalID,
		Producer:        kafka.Producer{ID: kafka.ProducerID(req.ProducerID), Epoch: kafka.ProducerEpoch(req.ProducerEpoch)},
		Commit:          req.Commit,
		ClientVersion:   protocol,
	}, func(p kafka.Producer, err error) {
		if err != nil {
			c.refuse(fencedBefore(2, req.Version, err))
			return
		}
		resp := kmsg.NewPtrEndTxnResponse()
		resp.ProducerID, resp.ProducerEpoch = int64(p.ID), int16(p.Epoch)
		c.send(resp)
	})
}

func refuseEndTxn(_ *kmsg.EndTxnRequest, code int16) kmsg.Response {
	resp := kmsg.NewPtrEndTxnResponse()
	resp.ErrorCode = code
	resp.ProducerID, resp.ProducerEpoch = int64(kafka.NoProducerID), int16(kafka.NoProducerEpoch)
	return resp
}
