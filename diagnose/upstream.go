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
	p := pipelines{reporter: r, blocked: make(map[string]bool), alerted: make(map[string]bool), visited: make(map[string]bool)}
	for i := range r.decided.All {
		a := &r.decided.All[i]
		p.alerted[a.Group] = true
		if a.Kind == condition.Blocked && a.State != alert.Ended && !r.selected.NamesGroup(a.Group) {
			p.blocked[a.Group] = true
		}
	}
	if len(p.blocked) == 0 {
		return
	}
	p.index()
	for _, g := range r.selected.groups {
		if !p.mayStarve(g) {
			continue
		}
		blocked, connection := p.upstreamOf(g)
		if blocked == "" {
			blocked, connection = p.unseenUpstreamOf(g)
		}
		if blocked != "" {
			r.omit(mayBeDownstream.of("pipeline", quote.Name(g.Name), quote.Name(blocked), connection))
			return
		}
	}
}

// pipelines follows the input of groups back to a blocked group.
type pipelines struct {
	*reporter
	// These are sets of groups. alerted have an alert in any state, and visited lead to no blocked group.
	blocked, alerted, visited map[string]bool

	writersOf map[string][]lag.Writer // by topic, sorted
	// named and storedIn have the groups that can be a writer's: by its names, and by the partition of
	// __consumer_offsets to which it commits.
	named    map[lag.Writer][]*lag.GroupView
	storedIn map[int32][]*lag.GroupView
}

func (p *pipelines) index() {
	p.writersOf, p.named, p.storedIn = make(map[string][]lag.Writer), make(map[lag.Writer][]*lag.GroupView), make(map[int32][]*lag.GroupView)
	var byName identity.Index[lag.Writer]
	for _, w := range slices.SortedFunc(maps.Keys(p.outputs), func(a, b lag.Writer) int {
		return cmp.Or(cmp.Compare(a.Application, b.Application), cmp.Compare(a.ID, b.ID))
	}) {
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

// upstreamOf returns a blocked group whose output leads to a group, and the last step of that way. Both are
// empty if there is none.
func (p *pipelines) upstreamOf(g *lag.GroupView) (blocked, connection string) {
	p.visited[g.Name] = true
	for _, topic := range inputsOf(g) {
		if p.selected.NamesGroup(g.Name) && !p.selected.namesGroupOn(g.Name, topic) {
			continue
		}
		for _, w := range p.writersOf[topic] {
			for _, source := range p.groupsOf(w) {
				switch {
				case p.blocked[source.Name]:
					blocked = source.Name
				case !p.visited[source.Name] && p.mayStarve(source):
					blocked, _ = p.upstreamOf(source)
				}
				if blocked != "" {
					return blocked, fmt.Sprintf("it reads topic %s, which producer %s writes, probably for group %s",
						quote.Name(topic), quote.Name(cmp.Or(w.ID, w.Application)), quote.Name(source.Name))
				}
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

// unseenUpstreamOf is upstreamOf for a blocked group whose own producer was not seen to write, as if it has been
// blocked since long before the exporter started. A group that has committed since then has other input.
func (p *pipelines) unseenUpstreamOf(g *lag.GroupView) (blocked, connection string) {
	if p.SeenProducers == nil || p.judged.Observed-g.QuietFor >= p.StillAfter {
		return "", ""
	}
	seen := make(map[string]bool)
	for w := range p.outputs {
		seen[w.Application] = true
	}
	for _, name := range slices.Sorted(maps.Keys(p.blocked)) {
		if application := cmp.Or(p.view.ApplicationOfGroup(name), name); !seen[application] && p.SeenProducers(application) {
			return name, fmt.Sprintf("the exporter has not seen to which topics application %s writes", quote.Name(application))
		}
	}
	return "", ""
}

// mayStarve reports whether a group has nothing to read and no recent commit, and no alert of its own says why.
func (p *pipelines) mayStarve(g *lag.GroupView) bool {
	return g.QuietFor >= p.StillAfter && !hasUnread(g) && !p.alerted[g.Name]
}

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
