package monitor

import (
	"slices"
	"sync"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// unapplied names the configuration's patterns that apply to no group or producer. A misspelled declaration
// would otherwise only show as a late page. It is safe for concurrent use.
type unapplied struct {
	mu     sync.Mutex
	config config.Config

	ofGroups, ofProducers findings
}

// findings are the unapplied patterns for one sort of name.
type findings struct {
	// sentences are those of the last sweep that listed all names. checked means that there was such a
	// sweep under the present configuration.
	sentences []string
	checked   bool
}

// configure applies a configuration from the next view on.
func (u *unapplied) configure(c config.Config) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.config = c
	u.ofGroups, u.ofProducers = findings{}, findings{}
}

// observe applies a view. It warns once for each configuration, because groups come and go.
func (u *unapplied) observe(view *lag.View, warn func(string)) {
	if view.Coverage.Scoped || view.Coverage.Shard != "" {
		return // these exporters share their lists, and each sees only some groups
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.ofGroups.update(u.config.UnappliedPatterns(groupNames(view)), listsAllGroups(view), warn)
	if counts, known := view.TransactionalIDs.Get(); known {
		u.ofProducers.update(u.config.UnmatchedProducers(applicationsIn(counts)), true, warn)
	}
}

// update applies the sentences of a sweep. One that has not listed all names can only end a finding.
func (f *findings) update(sentences []string, listsAll bool, warn func(string)) {
	if !listsAll {
		f.sentences = slices.DeleteFunc(sentences, func(s string) bool { return !slices.Contains(f.sentences, s) })
		return
	}
	f.sentences = sentences
	if !f.checked {
		f.checked = true
		for _, s := range sentences {
			warn(s)
		}
	}
}

// applicationsIn returns the applications that have some transactional ID.
func applicationsIn(counts []lag.IDCount) map[string]bool {
	applications := make(map[string]bool)
	for _, c := range counts {
		applications[c.Application] = true
	}
	return applications
}

// list returns a sentence for each pattern that applies to nothing.
func (u *unapplied) list() []string {
	u.mu.Lock()
	defer u.mu.Unlock()
	return slices.Concat(u.ofGroups.sentences, u.ofProducers.sentences)
}

// groupNames returns the groups of a view, including those that could not be read.
func groupNames(view *lag.View) (names []string) {
	for i := range view.Groups {
		names = append(names, view.Groups[i].Name)
	}
	for _, m := range view.Missed {
		if m.Resource.Type == lag.ResourceGroup {
			names = append(names, m.Resource.Name)
		}
	}
	return names
}

// listsAllGroups reports whether a sweep has the name of every monitored group. It need not be complete,
// so that an unrelated missing ACL does not hide a typo.
func listsAllGroups(view *lag.View) bool {
	hidesNames := func(m lag.Miss) bool {
		switch {
		case m.Resource.Type == lag.ResourceGroup, m.Resource.Type == lag.ResourceTopic:
			return false
		case m.Resource.Type == lag.AllGroups, m.API == lag.APIListGroups, m.API == lag.APIFindCoordinator:
			return true
		}
		return m.Silent() || m.Kind == lag.MissDeadline || m.Kind == lag.MissThrottled || m.Kind == lag.MissNoCoordinator
	}
	lostCoordinator := func(i *outage.Impairment) bool {
		return i.Topic == outage.OffsetsTopic && i.Availability == outage.NoLeader
	}
	return view.Failure == "" && !slices.ContainsFunc(view.Missed, hidesNames) && !slices.ContainsFunc(view.Outages.Impaired(), lostCoordinator)
}
