package diagnose

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/judge/condition"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/identity"
)

// A group behind a blocked application has no lag, and looks healthy. A running exporter reads no records to
// follow a pipeline, but the transaction log shows each producer's topics, and where it commits offsets.

var mayBeDownstream = omission{"upstream", "group %s has nothing to read and no recent commit, and may be downstream of the blocked group %s: %s; " +
	"run diagnose with --bootstrap-server instead of --exporter to follow the pipeline"}

// checkUpstream reports the first selected group that may lack the output of a blocked group.
func (r *reporter) checkUpstream() {
	if !r.Unending || len(r.selected.groups) == 0 {
		return
	}
	blockedGroups := make(map[string]bool)
	for i := range r.decided.All {
		if a := &r.decided.All[i]; a.Kind == condition.Blocked && a.State != alert.Ended && !r.selected.NamesGroup(a.Group) {
			blockedGroups[a.Group] = true
		}
	}
	if len(blockedGroups) == 0 {
		return
	}
	p, visited := r.pipelines(), make(map[string]bool)
	for _, g := range r.selected.groups {
		if !p.mayStarve(g) {
			continue
		}
		blocked, connection := p.upstreamOf(g, visited, func(source *lag.GroupView) bool { return blockedGroups[source.Name] })
		if blocked == "" {
			blocked, connection = p.unseenUpstreamOf(g, slices.Sorted(maps.Keys(blockedGroups)))
		}
		if blocked != "" {
			r.omit(mayBeDownstream.of("pipeline", quote.Name(g.Name), quote.Name(blocked), connection))
			return
		}
	}
}

// upstreamInputs returns the topics that the earlier stages of the quiet selected groups read. Each has its
// connection, in the words of connectionTo.
func (r *reporter) upstreamInputs() map[string]string {
	if r.upstream != nil {
		return r.upstream
	}
	r.upstream = make(map[string]string)
	visited, noted := make(map[string]bool), make(map[string]bool)
	for _, g := range r.selected.groups {
		if p := r.pipelines(); p.mayStarve(g) {
			p.upstreamOf(g, visited, func(source *lag.GroupView) bool {
				if !noted[source.Name] {
					noted[source.Name] = true
					for _, topic := range inputsOf(source) {
						r.upstream[topic] = fmt.Sprintf("which group %s reads, probably upstream of group %s", quote.Name(source.Name), quote.Name(g.Name))
					}
				}
				return false
			})
		}
	}
	return r.upstream
}

// pipelines links groups to the producers that write their input and their output.
type pipelines struct {
	*reporter
	// alerted has the groups with an alert in any state.
	alerted map[string]bool

	// These are sorted. The truncated writers may write to any topic.
	writers, truncated []lag.Writer
	writersOf          map[string][]lag.Writer // by topic
	// named and storedIn have the groups that can be a writer's: by its names, and by the partition of
	// __consumer_offsets to which it commits.
	named    map[lag.Writer][]*lag.GroupView
	storedIn map[int32][]*lag.GroupView
}

func (r *reporter) pipelines() *pipelines {
	if r.stages == nil {
		r.stages = &pipelines{reporter: r, alerted: make(map[string]bool)}
		for i := range r.decided.All {
			r.stages.alerted[r.decided.All[i].Group] = true
		}
		r.stages.index()
	}
	return r.stages
}

func (p *pipelines) index() {
	p.writersOf, p.named, p.storedIn = make(map[string][]lag.Writer), make(map[lag.Writer][]*lag.GroupView), make(map[int32][]*lag.GroupView)
	p.writers = slices.SortedFunc(maps.Keys(p.outputs), func(a, b lag.Writer) int {
		return cmp.Or(cmp.Compare(a.Application, b.Application), cmp.Compare(a.ID, b.ID))
	})
	var byName identity.Index[lag.Writer]
	for _, w := range p.writers {
		if p.outputs.Truncated(w) {
			p.truncated = append(p.truncated, w)
		}
		byName.Add(w.Application, w)
		byName.Add(w.ID, w)
		for _, o := range p.outputs[w] {
			p.writersOf[o.Topic] = append(p.writersOf[o.Topic], w)
		}
	}
	for i := range p.view.Groups {
		g := &p.view.Groups[i]
		partition := p.offsetsPartitionOf(g.Name)
		p.storedIn[partition] = append(p.storedIn[partition], g)
		for _, w := range byName.Related(g.Name, g.Application) {
			if !p.view.DeclaredApart(g.Name, w.Application) {
				p.named[w] = append(p.named[w], g)
			}
		}
	}
}

// upstreamOf returns a wanted group whose output leads to a group, and the last step of that way. Both are
// empty if there is none. The visited groups lead to no wanted group.
func (p *pipelines) upstreamOf(g *lag.GroupView, visited map[string]bool, wanted func(*lag.GroupView) bool) (found, connection string) {
	visited[g.Name] = true
	for _, topic := range inputsOf(g) {
		if p.selected.NamesGroup(g.Name) && !p.selected.namesGroupOn(g.Name, topic) {
			continue
		}
		for i, w := range slices.Concat(p.writersOf[topic], p.truncated) {
			for _, source := range p.groupsOf(w) {
				switch {
				case wanted(source):
					found = source.Name
				case !visited[source.Name] && p.idle(source):
					found, _ = p.upstreamOf(source, visited, wanted)
				}
				if found == "" {
					continue
				}
				writes := "writes"
				if i >= len(p.writersOf[topic]) {
					writes = "may write among its many topics"
				}
				return found, fmt.Sprintf("it reads topic %s, which producer %s %s, probably for group %s",
					quote.Name(topic), quote.Name(cmp.Or(w.ID, w.Application)), writes, quote.Name(source.Name))
			}
		}
	}
	return "", ""
}

// groupsOf returns the groups whose input a writer may process. A partition of __consumer_offsets stores many
// groups, so a name or a declaration chooses among them if it can.
func (p *pipelines) groupsOf(w lag.Writer) []*lag.GroupView {
	var stored []*lag.GroupView
	for _, o := range p.outputs[w] {
		if o.Topic == offsetsTopic {
			stored = append(stored, p.storedIn[o.Partition]...)
		}
	}
	if len(stored) == 0 {
		return p.named[w]
	}
	if both := slices.DeleteFunc(slices.Clone(p.named[w]), func(g *lag.GroupView) bool { return !slices.Contains(stored, g) }); len(both) > 0 {
		return both
	}
	return stored
}

// unseenUpstreamOf returns one of the blocked groups whose output the exporter may have missed, and why.
//
// If the log was read when a group last committed, it shows who wrote that input. Otherwise the input can come from
// a producer that has been blocked since long before the exporter started.
func (p *pipelines) unseenUpstreamOf(g *lag.GroupView, blocked []string) (found, connection string) {
	committedSinceStart := p.judged.Observed-g.QuietFor >= p.StillAfter
	unread := p.unreadLog()
	switch gap, past := p.judged.LogGap, p.view.PastLog; {
	case unread != "":
	case gap.State == condition.GapClosed && p.view.Ended.Sub(gap.Ended)-g.QuietFor < p.StillAfter:
		unread = "the transaction log was denied earlier"
	case !committedSinceStart && (past.State < lag.PastLogRead || past.Cut):
		unread = "a part of the transaction log from before the exporter's start is unread"
	}
	if unread != "" {
		return blocked[0], "the producers of its input are unknown, as " + unread
	}
	if p.SeenProducers == nil || committedSinceStart {
		return "", ""
	}
	seen := make(map[string]bool)
	for w := range p.outputs {
		seen[w.Application] = true
	}
	for _, name := range blocked {
		if application := cmp.Or(p.view.ApplicationOfGroup(name), name); !seen[application] && p.SeenProducers(application) {
			return name, fmt.Sprintf("the exporter has not seen to which topics application %s writes", quote.Name(application))
		}
	}
	return "", ""
}

// mayStarve reports whether a group has nothing to read and no recent commit, and no alert of its own says why.
func (p *pipelines) mayStarve(g *lag.GroupView) bool {
	return p.idle(g) && !p.alerted[g.Name]
}

func (p *pipelines) idle(g *lag.GroupView) bool { return g.QuietFor >= p.StillAfter && !hasUnread(g) }

// hasUnread reports whether a group may have something to read on any partition.
func hasUnread(g *lag.GroupView) bool {
	for t := range g.AllTopics {
		for row := range t.AllPartitions {
			if row.HasUnread {
				return true
			}
		}
	}
	return false
}
