package alertoracle

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// group is a consumer group that reads one topic.
type group struct {
	*world
	name    string
	input   *topic
	members []*member
	at      []int64 // the committed offset of each partition
	stuck   int     // the number of partitions that the group cannot read
}

// group returns a group that has the name of its topic.
func (t *topic) group() *group { return t.groupNamed(t.name) }

func (t *topic) groupNamed(name string) *group {
	g := &group{world: t.world, name: name, input: t, at: make([]int64, len(t.end))}
	t.groups = append(t.groups, g)
	return g
}

// seek commits an offset on a partition.
func (g *group) seek(partition int, offset int64) {
	g.at[partition] = min(offset, g.input.end[partition])
	g.commit(g.name, g.committer(partition), g.input.name, int32(partition), g.at[partition])
	g.noteCommit(g.name, g.input.name, &g.input.end, partition, g.at[partition])
}

// seekAll commits one offset on every partition.
func (g *group) seekAll(offset int64) {
	for partition := range g.at {
		g.seek(partition, offset)
	}
}

// read commits up to n more records of each partition.
func (g *group) read(n int64) {
	for p, at := range g.at {
		readable := at < g.input.end[p] && p >= g.stuck
		if readable || g.now == 0 {
			g.seek(p, at+n)
		}
	}
}

// readAs commits more records of the partitions that a member owns. limit returns at most how many.
func (g *group) readAs(m *member, limit func(partition int) int64) {
	for _, owned := range m.partitions {
		p := int(owned)
		if n := limit(p); n > 0 && g.at[p] < g.input.end[p] {
			g.seek(p, g.at[p]+n)
		}
	}
}

// serves has a member while up holds, which reads at most n records per tick.
func (g *group) serves(n int64, up func() bool) *group {
	g.each(func() {
		g.attend(up())
		if up() {
			g.read(n)
		}
	})
	return g
}

// until makes the group a healthy service until a time, and calls then in every tick afterwards.
func (g *group) until(at time.Duration, then func(*group)) {
	g.each(func() {
		if g.now >= at {
			then(g)
			return
		}
		g.attend(true)
		g.read(plenty)
	})
}

func (g *group) delete() {
	g.noteDeletion(func(p *progress) bool { return p.group == g.name })
	send(g.client, &kmsg.DeleteGroupsRequest{Version: 2, Groups: []string{g.name}}, func(r *kmsg.DeleteGroupsResponse) int16 { return r.Groups[0].ErrorCode })
}
