package assignment

import "github.com/lso-exporter/lso-exporter/simbroker/kafka"

// Assignee is a member as an assignor sees it.
type Assignee struct {
	ID         string
	InstanceID *string
	// Topics maps the subscribed topics to their partition counts.
	Topics map[kafka.TopicID]int32
	Has    Set // current target assignment
}
