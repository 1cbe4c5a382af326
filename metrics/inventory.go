package metrics

import (
	"cmp"
	"slices"
)

// A bundle is a set of series that a sample limit keeps or omits together.
type bundle struct {
	bundleID
	size int
	// turn counts the earlier bundles that differ only in partition. Keeping the lowest turns gives every
	// topic some detail, where one wide transaction would displace all other incidents.
	turn int
}

// byTurn orders the bundles of a rank. Topics come before groups, and a group's topics stay together.
func byTurn(a, b *bundle) int {
	return cmp.Or(cmp.Compare(a.turn, b.turn), cmp.Compare(a.group, b.group))
}

// A bundleID identifies a bundle from sweep to sweep. Names that its series do not share are empty.
type bundleID struct {
	rank rank
	kind string // tells the bundles of one subject apart
	subject
}

// A run is a number of consecutive samples of a metric that belong to one bundle.
type run struct {
	bundle *bundle
	length int
}

// An inventory assigns every sample of a view to a bundle. It relies on each metric yielding its samples
// in the same order every time.
type inventory struct {
	bundles [rankCount][]*bundle
	runs    map[string][]run // by metric
}

// inventoryOf takes the inventory of a page that omits nothing.
func inventoryOf(p *page) *inventory {
	v := &inventory{runs: make(map[string][]run)}
	known, turns := make(map[bundleID]*bundle), make(map[bundleID]int)
	bundleOf := func(id bundleID) *bundle {
		if known[id] == nil {
			queue := bundleID{id.rank, id.kind, subject{group: id.group, topic: id.topic}}
			known[id] = &bundle{bundleID: id, turn: turns[queue]}
			turns[queue]++
			v.bundles[id.rank] = append(v.bundles[id.rank], known[id])
		}
		return known[id]
	}
	ranking := rankingOf(p.objects)
	for i := range sources {
		s := &sources[i]
		var runs []run
		classify := ranking.classifier(s)
		p.each(s, func(labels []*label, _ float64) {
			if id := classify(labels); len(runs) == 0 || runs[len(runs)-1].bundle.bundleID != id {
				runs = append(runs, run{bundle: bundleOf(id)})
			}
			last := &runs[len(runs)-1]
			last.length++
			last.bundle.size++
		})
		v.runs[s.Name] = runs
	}
	return v
}

// eachExcept yields a metric's samples, except those of some bundles.
func (v *inventory) eachExcept(omitted map[bundleID]bool, s *source, o *objects, yield func([]*label, float64)) {
	runs := v.runs[s.Name]
	kept := func(r run) bool { return !omitted[r.bundle.bundleID] }
	if !slices.ContainsFunc(runs, kept) {
		return
	}
	left, keep := 0, false // of the current run
	s.each(o, func(labels []*label, value float64) {
		if left == 0 {
			left = runs[0].length
			keep = kept(runs[0])
			runs = runs[1:]
		}
		left--
		if keep {
			yield(labels, value)
		}
	})
}
