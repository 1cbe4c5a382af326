package wire

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// kafkaNames are Kafka's names of APIs that kmsg calls otherwise.
var kafkaNames = map[string]kmsg.Key{
	"AlterPartitionReassignments": kmsg.AlterPartitionAssignments,
}

// APINamed looks up an API that a broker can serve by name, ignoring case.
func APINamed(name string) (key kmsg.Key, ok bool) {
	for own, key := range kafkaNames {
		if strings.EqualFold(own, name) {
			return key, true
		}
	}
	for key := range handlers {
		if strings.EqualFold(kmsg.NameForKey(key), name) {
			return kmsg.Key(key), true
		}
	}
	return 0, false
}

// ErrorNamed looks up an error that has an error code by its Kafka name.
func ErrorNamed(name string) (kafka.Error, bool) {
	_, ok := codes[kafka.Error(name)]
	return kafka.Error(name), ok
}
