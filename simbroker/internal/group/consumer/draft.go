package consumer

import (
	"maps"
	"slices"

	"github.com/lso-exporter/lso-exporter/simbroker/internal/group"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/record"
	"github.com/lso-exporter/lso-exporter/simbroker/internal/group/shard"
)

// draft is a group with unwritten changes. Each record is applied to it
// immediately, so that later decisions see it. The group itself changes when
// the records are in the log.
type draft struct {
	*Group
	copied bool // the draft has its own copy of the group
	shard.Changes
}

// emit adds a record.
func (d *draft) emit(r group.Record) {
	if !d.copied {
		d.Group, d.copied = d.Group.clone(), true
	}
	d.Records = append(d.Records, r)
	d.Group.Replay(r, 0)
}

// replace transfers a static member's membership and partitions to a new member
// ID.
func (d *draft) replace(old *member, id string) *member {
	m := *old
	m.id, m.Epoch, m.Previous = id, group.JoinEpoch, group.JoinEpoch
	target := d.target[old.id]
	d.removeMember(old.id)
	d.emit(memberRecord(d.id, &m))
	d.emit(targetRecord(d.id, id, target))
	d.emit(currentRecord(d.id, &m))
	return &m
}

// removeMember emits the tombstones of a member.
func (d *draft) removeMember(id string) {
	d.emit(group.Record{Key: record.MemberKey(record.ConsumerCurrent, d.id, id)})
	d.emit(group.Record{Key: record.MemberKey(record.ConsumerTarget, d.id, id)})
	d.emit(group.Record{Key: record.MemberKey(record.ConsumerMember, d.id, id)})
}

// dropUnusedRegexes removes regular expressions without subscribers.
func (d *draft) dropUnusedRegexes() {
	subscribers := d.regexSubscribers()
	for _, regex := range slices.Sorted(maps.Keys(d.regexes)) {
		if subscribers[regex] == 0 {
			d.emit(group.Record{Key: record.MemberKey(record.ConsumerRegex, d.id, regex)})
		}
	}
}
