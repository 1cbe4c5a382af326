package group

import (
	"fmt"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Refusal is an error with Kafka's accompanying message.
type Refusal struct {
	Err     kafka.Error
	Message string
}

// Error returns the message.
func (r *Refusal) Error() string { return r.Message }

// Unwrap returns the kafka.Error.
func (r *Refusal) Unwrap() error { return r.Err }

// Refuse makes a Refusal.
func Refuse(err kafka.Error, format string, args ...any) error {
	return &Refusal{Err: err, Message: fmt.Sprintf(format, args...)}
}

// NotA returns Kafka's error for a request that targets a group of another
// type.
func NotA(kind, id string) error {
	return Refuse(kafka.ErrGroupIDNotFound, "Group %s is not a %s group.", id, kind)
}

// NotFound returns the error for a group that does not exist.
func NotFound(id string) error {
	return Refuse(kafka.ErrGroupIDNotFound, "Group %s not found.", id)
}
