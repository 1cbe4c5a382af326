package config

import (
	"errors"
	"fmt"
	"net"
	"regexp"
)

// Scope is which part of the cluster the exporter shows.
type Scope struct {
	Kind ScopeKind
	// Host and ClientID tell the members that count under ScopeAssigned: by the
	// address from which they connect, without Kafka's slash, and by client id.
	// Empty and nil for any; not both.
	Host     string
	ClientID *regexp.Regexp
	// TransactionalIDs matches the ids that count under ScopeTransactionalID; it
	// matches whole ids. nil for none.
	TransactionalIDs *regexp.Regexp
}

// ScopeKind is how a scope is told.
type ScopeKind string

const (
	// ScopeAll is everything that the filters pick.
	ScopeAll ScopeKind = "all"
	// ScopeAssigned is the partitions that some members of groups are assigned.
	ScopeAssigned ScopeKind = "assigned"
	// ScopeTransactionalID is the partitions that some transactional ids write.
	ScopeTransactionalID ScopeKind = "transactional-id"
)

var scopeSettings = []setting{
	choice("scope.kind", "scope.kind", "What is shown: everything; or only the partitions that members of consumer groups are assigned which scope.host and scope.client_id tell, for an exporter beside each consumer; or only the partitions that the producers with scope.transactional_ids write in transactions, for an exporter of a team's own.",
		func(c *Config) *string { return (*string)(&c.Scope.Kind) }, string(ScopeAll), string(ScopeAssigned), string(ScopeTransactionalID)),
	namesHost(text("scope.host", "scope.host", "Address from which the members connect, as Kafka shows it; of a pod, its IP.",
		func(c *Config) *string { return &c.Scope.Host }, address)),
	expression("scope.client_id", "scope.client-id", "Client ids of the members. With scope.host, both have to match.",
		func(c *Config) **regexp.Regexp { return &c.Scope.ClientID }, false),
	expression("scope.transactional_ids", "scope.transactional-ids", "Transactional ids of the producers. The expression matches whole ids.",
		func(c *Config) **regexp.Regexp { return &c.Scope.TransactionalIDs }, false),
}

// checkScope complains of a scope that is not told, or told without effect, or
// that other settings contradict.
func (c *Config) checkScope(complain func(key, fault string)) {
	members, ids := c.Scope.Host != "" || c.Scope.ClientID != nil, c.Scope.TransactionalIDs != nil
	switch c.Scope.Kind {
	case ScopeAll:
		if members {
			complain("scope.kind", fmt.Sprintf("leaves scope.host and scope.client_id without effect; write %s, or remove them", ScopeAssigned))
		}
		if ids {
			complain("scope.kind", fmt.Sprintf("leaves scope.transactional_ids without effect; write %s, or remove it", ScopeTransactionalID))
		}
	case ScopeAssigned:
		switch {
		case !members:
			complain("scope.kind", "needs to be told the members; set scope.host, scope.client_id or both")
		case ids:
			complain("scope.kind", "leaves scope.transactional_ids without effect; remove it")
		case c.Granularity != GranularityPartition:
			complain("granularity", fmt.Sprintf("does not go with scope.kind %s, which shows nothing but partitions; write %s", ScopeAssigned, GranularityPartition))
		case !c.Collectors.Groups:
			complain("collectors.groups", fmt.Sprintf("does not go with scope.kind %s, which groups tell; write true", ScopeAssigned))
		}
	case ScopeTransactionalID:
		switch {
		case !ids:
			complain("scope.kind", "needs to be told the ids; set scope.transactional_ids")
		case members:
			complain("scope.kind", "leaves scope.host and scope.client_id without effect; remove them")
		case !c.Collectors.Transactions:
			complain("collectors.transactions", fmt.Sprintf("does not go with scope.kind %s, which coordinators tell; write true", ScopeTransactionalID))
		}
	}
}

// address accepts an IP address, as brokers show where clients connect from.
func address(text string) error {
	if text != "" && net.ParseIP(text) == nil {
		return errors.New("is no IP address; write such as 10.1.2.3")
	}
	return nil
}
