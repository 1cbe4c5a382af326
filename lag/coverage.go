package lag

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

// Coverage says which part of the cluster a sweep was meant to read. The zero value is the whole
// cluster. View.Missed says what the sweep failed to read within that part.
type Coverage struct {
	// Scoped means that a scope selects the partitions, as in a sidecar.
	Scoped bool
	// Shard names the shard, such as "shard 0 of 4". It is empty without shards.
	Shard string
	// TopicsFiltered and GroupsFiltered mean that a filter can hide some.
	TopicsFiltered, GroupsFiltered bool
	// Disabled names the disabled collectors among offsets, groups and transactions.
	Disabled []string
	// TransactionLog means that the txnlog collector is on.
	TransactionLog bool
}

// Selection is a section of the configuration that limits what is monitored.
type Selection string

// The selections.
const (
	SelectTopics Selection = "topics"
	SelectGroups Selection = "groups"
	SelectScope  Selection = "scope"
)

// Unmatched is a filter or scope that selected nothing. A filter is unmatched
// only if the cluster has names that it rejected.
type Unmatched struct {
	Selection Selection
	// Examples are a few of the rejected values, sorted: topic names, group names,
	// transactional IDs, or members as "client-id@host".
	Examples []string
	// Advice, unless empty, replaces the default advice for a scope.
	Advice string
}

// String describes the problem in one line and names the settings to check.
func (u Unmatched) String() string {
	text := "the scope selects no partition: " + cmp.Or(u.Advice, "check scope.host, scope.client_id or scope.transactional_ids")
	if u.Selection != SelectScope {
		text = fmt.Sprintf("%[1]s.include and %[1]s.exclude select none of the %[1]s: "+
			"each is one regular expression that must match the whole name", u.Selection)
	}
	if len(u.Examples) == 0 {
		return text
	}
	quoted := make([]string, len(u.Examples))
	for i, example := range u.Examples {
		quoted[i] = strconv.Quote(example)
	}
	return text + " (not selected: " + strings.Join(quoted, ", ") + ")"
}
