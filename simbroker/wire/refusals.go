package wire

import (
	"github.com/lso-exporter/lso-exporter/simbroker/internal/controller"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// denied returns an authorization error with Kafka's message.
func denied(err kafka.Error) error { return &controller.Refusal{Err: err, Message: spelledOut[err]} }

// invalidRequest returns INVALID_REQUEST with a custom message.
func invalidRequest(message string) error {
	return &controller.Refusal{Err: kafka.ErrInvalidRequest, Message: message}
}

// fencedBefore maps PRODUCER_FENCED to INVALID_PRODUCER_EPOCH for versions that
// predate it (rule G7).
func fencedBefore(introduced, version int16, err error) error {
	if version < introduced && domainError(err) == kafka.ErrProducerFenced {
		return kafka.ErrInvalidProducerEpoch
	}
	return err
}
