// Package suggest writes entries of the setting "applications" for the groups and producers that nothing
// declares yet. It uses no clock and no I/O.
//
// Merging a suggestion must page nobody while the applications behave as they did. An entry that cannot
// promise that is commented out, with the reason.
package suggest

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Suggestion is what "config suggest" prints.
type Suggestion struct {
	// ClusterID is Kafka's.
	ClusterID string `json:"cluster_id"`
	// YAML is a configuration file with only the setting "applications". It has no control characters but line breaks.
	YAML string `json:"yaml"`
	// Warnings say why applications can be missing. YAML has them as comments too.
	Warnings []string `json:"warnings"`
}

// entry is one suggested application: a group, a producer, or both if their names are equal.
type entry struct {
	name                                string
	groups                              string
	transactionalIDs                    []string
	commitInterval, transactionDuration time.Duration
	// doubt is why the entry is commented out, or "". notes are further comments.
	doubt string
	notes []string
}

// A suggester makes one suggestion.
type suggester struct {
	*Observations
	config   config.Config
	declared *config.Declared
	entries  map[string]bool   // the names of those that the configuration has
	replaced map[string]string // see replacedGroups
	ids      []string          // of all producers, sorted
}

// Suggest returns the suggestion of an exporter with some configuration. view is the last one that was
// observed, and must have reached the cluster.
func (o *Observations) Suggest(c config.Config, view *lag.View) Suggestion {
	s := suggester{Observations: o, config: c, declared: c.Declared(), entries: make(map[string]bool), replaced: o.replacedGroups(), ids: o.transactionalIDs()}
	for _, a := range s.declared.Applications() {
		s.entries[a.Name] = true
	}
	byName, leftOut := make(map[string]*entry), make(map[string]int)
	for i := range view.Groups {
		g := &view.Groups[i]
		if kind := whyLeftOut(g); kind != "" {
			leftOut[kind]++
		} else {
			byName[g.Name] = s.groupEntry(g)
		}
	}
	for name, p := range o.producers {
		if s.undeclared(name, p) {
			byName[name] = s.withProducer(byName[name], name, p)
		}
	}
	// Doubtful entries come last, so that they are the first to exceed a limit.
	entries := slices.SortedFunc(maps.Values(byName), func(a, b *entry) int {
		return cmp.Or(cmp.Compare(min(len(a.doubt), 1), min(len(b.doubt), 1)), strings.Compare(a.name, b.name))
	})
	s.chooseNames(entries, view)
	d := document{leftOut: leftOut, warnings: blindSpots(view)}
	d.fill(entries, roomIn(c))
	return Suggestion{view.Cluster.OrZero().ID, d.text(), d.warnings}
}
