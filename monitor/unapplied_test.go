package monitor

import (
	"slices"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
)

func viewOfGroups(names ...string) *lag.View {
	view := &lag.View{}
	for _, name := range names {
		view.Groups = append(view.Groups, lag.GroupView{Name: name})
	}
	return view
}

func TestWhichSweepsNameAPattern(t *testing.T) {
	missed := func(m lag.Miss) *lag.View { return &lag.View{Missed: []lag.Miss{m}} }
	for name, c := range map[string]struct {
		view  *lag.View
		named int
	}{
		"a complete sweep":           {viewOfGroups("refunds"), 1},
		"the group exists":           {viewOfGroups("billing"), 0},
		"a sidecar":                  {&lag.View{Coverage: lag.Coverage{Scoped: true}}, 0},
		"a shard":                    {&lag.View{Coverage: lag.Coverage{Shard: "shard 0 of 2"}}, 0},
		"a failed sweep":             {&lag.View{Failure: "connection refused"}, 0},
		"a silent broker":            {missed(lag.Miss{Kind: lag.MissTimeout, Resource: lag.Resource{Type: lag.ResourceBroker}}), 0},
		"a failed listing":           {missed(lag.Miss{Kind: lag.MissOther, API: lag.APIListGroups}), 0},
		"all groups are hidden":      {missed(lag.Miss{Kind: lag.MissUnauthorized, Resource: lag.Resource{Type: lag.AllGroups}}), 0},
		"the group is denied":        {missed(lag.Miss{Kind: lag.MissUnauthorized, Resource: lag.GroupResource("billing")}), 0},
		"another group is denied":    {missed(lag.Miss{Kind: lag.MissUnauthorized, Resource: lag.GroupResource("refunds")}), 1},
		"the txnlog's ACL is denied": {missed(lag.Miss{Kind: lag.MissUnauthorized, API: lag.APITransactionLog, Resource: lag.TopicResource("__transaction_state")}), 1},
	} {
		var u unapplied
		u.configure(configWith(t, "GROUPS_COMMIT_INTERVALS=billing 10s"))
		warnings := 0
		u.observe(c.view, func(string) { warnings++ })
		if warnings != c.named || len(u.list()) != c.named {
			t.Errorf("%s: %d warnings and the list %q, want %d of each", name, warnings, u.list(), c.named)
		}
	}
}

func TestAPatternIsLoggedOnceAndListedUntilItApplies(t *testing.T) {
	var u unapplied
	c := configWith(t, "GROUPS_COMMIT_INTERVALS=billing 10s")
	u.configure(c)
	warnings := 0
	expect := func(step string, view *lag.View, logged, listed int) {
		t.Helper()
		u.observe(view, func(string) { warnings++ })
		if warnings != logged || len(u.list()) != listed {
			t.Errorf("%s: %d warnings and the list %q, want %d and %d entries", step, warnings, u.list(), logged, listed)
		}
	}
	failed := &lag.View{Failure: "connection refused"}
	expect("at the start", failed, 0, 0)
	expect("after the first listing", viewOfGroups(), 1, 1)
	expect("after the second", viewOfGroups(), 1, 1)
	expect("during an outage", failed, 1, 1)
	expect("once the group is deployed", viewOfGroups("billing"), 1, 0)
	expect("during the next outage", failed, 1, 0)
	expect("once it is deleted", viewOfGroups(), 1, 1)
	u.configure(c)
	expect("after a reload", viewOfGroups(), 2, 1)
}

func TestThePatternsOfAnEntryAreNamed(t *testing.T) {
	var u unapplied
	u.configure(configWith(t, "APPLICATIONS=[{name: billing, groups: biling, transactional_ids: tx-bil}, {name: shop, groups: shop, transactional_ids: shop-.*}]"))
	var warnings []string
	view := viewOfGroups("billing", "shop")
	u.observe(view, func(w string) { warnings = append(warnings, w) })
	view.TransactionalIDs = lag.Known([]lag.IDCount{{Application: "tx-bill", Count: 1}, {Application: "shop", Count: 1}})
	u.observe(view, func(w string) { warnings = append(warnings, w) })
	want := []string{`applications: the entry "billing: biling" matches no monitored group`, `applications: the entry "billing: tx-bil" applies to no transactional ID`}
	if !slices.EqualFunc(warnings, want, strings.HasPrefix) || !slices.Equal(u.list(), warnings) {
		t.Errorf("got the warnings %q and the list %q", warnings, u.list())
	}
}
