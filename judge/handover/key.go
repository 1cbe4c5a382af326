package handover

import (
	"encoding/base64"
	"fmt"
	"strings"

	"github.com/lso-exporter/lso-exporter/judge/history"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A Key is a value of the label subject or pause. This file builds every key.
type Key string

// A Prefix is a sort of limit that a group or an application has.
type Prefix string

// The limits of a group, and then those of an application.
const (
	WithMembers    Prefix = "members/"    // a stop with members
	WithoutMembers Prefix = "group/"      // a stop without members
	OneRecord      Prefix = "one-record/" // NeverDue if the group commits its last record's offset
	Doubt          Prefix = "doubt/"      // the wait after which the group gets a ticket
	Loss           Prefix = "loss/"       // the group has run, so a loss of its records pages
	PendingCommit  Prefix = "pending/"    // a pending offset commit

	Stalled  Prefix = "stalled/"  // a stall by its transaction
	Blocked  Prefix = "blocked/"  // the groups that wait for that transaction
	Deadline Prefix = "deadline/" // the page on its timeout
)

// Of returns the key of the limit of a group or an application.
func (p Prefix) Of(name string) Key { return Key(string(p) + name) }

// OfStall returns the key for the application that a key of Stalled names. It is empty if that key is.
func (p Prefix) OfStall(stall Key) Key {
	return Key(strings.Replace(string(stall), string(Stalled), string(p), 1))
}

// A TopicPrefix is a sort of limit that a group has on one topic.
type TopicPrefix string

// One record on each partition has its own limits on pauses, because it is no wait if the group commits
// its last record's offset.
const (
	Listener                     TopicPrefix = "listener/"  // Doubt for a topic that has lost its member
	Retention                    TopicPrefix = "retention/" // the group has worked there, so a loss gets at least a ticket
	PauseWithMembers             TopicPrefix = "pause/members/"
	PauseWithoutMembers          TopicPrefix = "pause/empty/"
	OneRecordPauseWithMembers    TopicPrefix = "pause/members-one-record/"
	OneRecordPauseWithoutMembers TopicPrefix = "pause/empty-one-record/"
)

// Of returns the key of a group's limit on a topic. A topic's name has no slash.
func (p TopicPrefix) Of(h *history.Subject) Key { return Key(string(p) + h.Topic + "/" + h.Group) }

// The values of Request.Unlearned that ask for no limit.
const (
	// Fault marks every Kafka fault. With it, the rules give an exporter that only presumes a fault
	// the start and the threshold that its predecessor had.
	Fault Key = "fault"
	// Unassigned marks the page on a topic that has lost its member. It lets the rules pass the threshold
	// of a pending alert to a new exporter, which has not seen the topic being read.
	Unassigned Key = "unassigned"
	// Lapsed marks a stop that has outlasted alerts.group_seen. If a remembered pause has delayed the
	// page, the rules delay its end by as much.
	Lapsed Key = "lapsed"
	// Repeat marks skips that KafkaGroupCommitsLost may have reported. Only the rules know whether that page
	// was sent: it can be an earlier exporter's, or too brief for them. They begin this page unless it was.
	Repeat Key = "repeat"
)

// Lost identifies the deleted offsets of a group on a topic. No limit has this key. It passes a pending
// page's threshold to a next exporter that cannot tell whether those offsets held a record.
func Lost(h *history.Subject, episode string, lost []*lag.GroupPartitionView) Key {
	var deleted lag.Count
	for _, row := range lost {
		deleted += row.Lost.OrZero()
	}
	return Key(fmt.Sprintf("lost/%s/%s/%s+%d", h.Group, h.Topic, episode, deleted))
}

// BoundaryOf returns a boundary on one of a subject's partitions.
func BoundaryOf(h *history.Subject, partition int32, end lag.Offset) Boundary {
	prefix := fmt.Sprintf("cleared/%s/%d/", base64.RawURLEncoding.EncodeToString(h.Log.ID[:]), partition)
	return Boundary{Key: TopicPrefix(prefix).Of(h), Group: h.Group, End: end}
}
