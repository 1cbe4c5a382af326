package monitor

import (
	"slices"
	"sync"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// unapplied names the configuration's patterns that apply to no group. A misspelled declaration would
// otherwise only show as a late page. It is safe for concurrent use.
type unapplied struct {
	mu     sync.Mutex
	config config.Config
	// sentences are those of the last sweep that listed all groups. checked means that there was such a
	// sweep under config.
	sentences []string
	checked   bool
}

// configure applies a configuration from the next view on.
func (u *unapplied) configure(c config.Config) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.config = c
	u.sentences = nil
	u.checked = false
}

// observe applies a view. It warns once for each configuration, because groups come and go.
func (u *unapplied) observe(view *lag.View, warn func(string)) {
	if view.Coverage.Scoped || view.Coverage.Shard != "" {
		return // these exporters share their lists, and each sees only some groups
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	sentences := u.config.UnappliedPatterns(groupNames(view))
	if !listsAllGroups(view) {
		u.sentences = slices.DeleteFunc(sentences, func(s string) bool { return !slices.Contains(u.sentences, s) })
		return
	}
	u.sentences = sentences
	if !u.checked {
		u.checked = true
		for _, s := range sentences {
			warn(s)
		}
	}
}

// list returns a sentence for each pattern that applies to no group.
func (u *unapplied) list() []string {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.sentences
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
