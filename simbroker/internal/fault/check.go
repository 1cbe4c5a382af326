package fault

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/simbroker/wire"
)

// Check validates a fault independently of any cluster. Errors use the JSON field
// names.
func Check(f Fault) error {
	switch f := f.(type) {
	case HoldMarkers:
		return checkPartitions(f.Partitions)
	case DropMarkers:
		return checkPartitions(f.Partitions)
	case HoldFetches:
		return cmp.Or(checkBroker(f.Broker), checkPartitions(f.Partitions))
	case DelayRequests:
		return cmp.Or(checkRequests(f.Broker, f.APIs), checkPositive("delay", f.Delay))
	case FailRequests:
		return cmp.Or(checkRequests(f.Broker, f.APIs), checkCode(f.Err), checkTimes(f.Times))
	case LoseRequests:
		return checkRequests(f.Broker, f.APIs)
	case TrickleAnswers:
		return cmp.Or(checkRequests(f.Broker, f.APIs), checkBytes(f.Bytes, 1), checkPositive("every", f.Every))
	case CutAnswers:
		return cmp.Or(checkRequests(f.Broker, f.APIs), checkBytes(f.Bytes, 0), checkTimes(f.Times))
	case SkewClock:
		if f.By == 0 {
			return errors.New("by is missing; expected a duration such as 5m or -5m")
		}
		return checkBroker(f.Broker)
	case CutOff:
		return checkBroker(f.Broker)
	case DelayLoading:
		return f.check()
	case ForgetTransactionalID:
		if f.ID == "" {
			return errors.New("transactional_id is missing")
		}
	}
	return nil
}

func (f DelayLoading) check() error {
	switch {
	case f.Unaware < 0:
		return checkPositive("unaware", f.Unaware)
	case f.Loading < 0:
		return checkPositive("loading", f.Loading)
	case f.Unaware+f.Loading == 0:
		return errors.New("unaware and loading are missing; expected at least one of them, a duration such as 5s")
	case f.Topic != "" && f.Topic != kafka.TransactionStateTopic && f.Topic != kafka.ConsumerOffsetsTopic:
		return fmt.Errorf("topic %q has no coordinators; expected %s, %s, or no topic for both", f.Topic, kafka.TransactionStateTopic, kafka.ConsumerOffsetsTopic)
	}
	return cmp.Or(checkBroker(f.Broker), checkPartitions(f.Partitions))
}

func checkBroker(id kafka.BrokerID) error {
	if id < 0 {
		return fmt.Errorf("invalid broker %d; expected a positive ID, or omit it for all brokers", id)
	}
	return nil
}

func checkPartitions(partitions []int32) error {
	for _, p := range partitions {
		if p < 0 {
			return fmt.Errorf("partitions: invalid partition %d; expected non-negative integers, or omit the field for all partitions", p)
		}
	}
	return nil
}

func checkRequests(broker kafka.BrokerID, apis []kmsg.Key) error {
	for _, api := range apis {
		if _, served := wire.APINamed(api.Name()); !served {
			return fmt.Errorf("apis: unsupported API %s (%d); expected a Kafka API such as ListOffsets", api.Name(), api.Int16())
		}
	}
	return checkBroker(broker)
}

func checkCode(e kafka.Error) error {
	if _, ok := wire.ErrorNamed(string(e)); !ok {
		return fmt.Errorf("unknown error %q; expected a Kafka error name such as COORDINATOR_NOT_AVAILABLE", string(e))
	}
	return nil
}

func checkTimes(n int) error {
	if n < 0 {
		return fmt.Errorf("invalid times %d; expected a positive count, or omit it for no limit", n)
	}
	return nil
}

func checkBytes(n, least int) error {
	if n < least {
		return fmt.Errorf("invalid bytes %d; expected at least %d", n, least)
	}
	return nil
}

func checkPositive(field string, d time.Duration) error {
	switch {
	case d == 0:
		return fmt.Errorf("%s is missing; expected a duration such as 5s", field)
	case d < 0:
		return fmt.Errorf("invalid %s %v; expected a positive duration such as 5s", field, d)
	}
	return nil
}

// BrokerOf returns the broker that a fault targets, or 0 for all brokers.
func BrokerOf(f Fault) kafka.BrokerID {
	switch f := f.(type) {
	case HoldFetches:
		return f.Broker
	case DelayRequests:
		return f.Broker
	case FailRequests:
		return f.Broker
	case LoseRequests:
		return f.Broker
	case TrickleAnswers:
		return f.Broker
	case CutAnswers:
		return f.Broker
	case SkewClock:
		return f.Broker
	case CutOff:
		return f.Broker
	case DelayLoading:
		return f.Broker
	}
	return 0
}
