package group

import (
	"slices"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Topic is a topic as a coordinator sees it.
type Topic struct {
	Name       string
	ID         kafka.TopicID
	Partitions int32
}

// Topics provides this broker's topic metadata. Its methods are synchronous,
// and their results change only with the broker's metadata.
type Topics interface {
	Topic(name string) (Topic, bool)
	TopicByID(id kafka.TopicID) (Topic, bool)
	// Names lists all topics, sorted.
	Names() []string
	// Version returns the broker's current metadata offset.
	Version() int64
}

// SortedNames returns the names sorted and without duplicates.
func SortedNames(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }
