package alertoracle

import (
	"fmt"
	"time"
)

// A listener reads a topic with one partition as a real client does: if its position was deleted, it
// continues at the log start. Several listeners can share a group.
type listener struct {
	*group
	position int64
	// short is 1 for a client that commits the offset of its last record.
	short int64
	// assigns means that it commits without joining its group, and purges that it deletes what it has committed.
	assigns, purges bool
	// limit returns the offset up to which it can read.
	limit func() int64
}

// listen starts a listener at the end of the topic.
func (t *topic) listen(group string, p pace) *listener {
	l := &listener{group: t.groupNamed(group), position: -1, limit: func() int64 { return t.end[0] }}
	t.each(func() {
		records := p()
		l.attendTopic(records != gone && !l.assigns)
		if records > 0 {
			l.poll(records)
		}
	})
	return l
}

// attendTopic lets the listener's member join or leave. The group's other members then get their new epoch.
func (l *listener) attendTopic(present bool) {
	switch {
	case present == l.hasMembers():
		return
	case present:
		l.heartbeat(l.addMember(fmt.Sprint(l.input.name, "-", l.now), pod(0)))
	default:
		l.leaveAll()
	}
	for _, g := range l.groups {
		if g.name == l.name {
			g.settle(1, 0)
		}
	}
}

func (l *listener) poll(records int64) {
	switch {
	case l.position < 0:
		l.position = l.input.end[0]
	case l.input.shrinks:
		l.position = max(l.position, l.input.logStart())
	}
	l.position = max(l.position, min(l.limit(), l.position+records))
	if l.position-l.short <= l.at[0] {
		return
	}
	l.seek(0, l.position-l.short)
	if l.purges {
		l.input.deleteBefore(l.position)
	}
}

// promptCluster assigns partitions and applies the retention without Kafka's usual delays.
var promptCluster = layout{properties: map[string]string{"group.consumer.assignment.interval.ms": "0", "log.retention.check.interval.ms": "60000"}}

// retained returns a busy topic that keeps its records for some time.
func (w *world) retained(name string, retention time.Duration) *topic {
	return w.busy(name, 1, "retention.ms", fmt.Sprint(retention.Milliseconds()), "segment.ms", fmt.Sprint(retention.Milliseconds()/20))
}

// beside is listen for a group whose other listener keeps working.
func (t *topic) beside(group string, p pace) *listener {
	if t.topics["orders"] == nil {
		t.busy("orders", 1)
	}
	t.topics["orders"].listen(group, at(plenty))
	return t.listen(group, p)
}
