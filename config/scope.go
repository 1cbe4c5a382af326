package config

import (
	"errors"
	"fmt"
	"net"
	"regexp"
)

// Scope selects the part of the cluster that the exporter reports.
type Scope struct {
	Kind ScopeKind
	// Host and ClientID select the members for ScopeAssigned, by IP address (without
	// Kafka's leading slash) and by client ID. At least one is set.
	Host     string
	ClientID *regexp.Regexp
	// TransactionalIDs matches whole IDs for ScopeTransactionalID; nil for none.
	TransactionalIDs *regexp.Regexp
}

// ScopeKind is the way a scope selects partitions.
type ScopeKind string

const (
	// ScopeAll selects everything that passes the filters.
	ScopeAll ScopeKind = "all"
	// ScopeAssigned selects the partitions assigned to matching group members.
	ScopeAssigned ScopeKind = "assigned"
	// ScopeTransactionalID selects the partitions that matching transactional IDs write
	// to.
	ScopeTransactionalID ScopeKind = "transactional-id"
)

var scopeSettings = []setting{
	choice("scope.kind", "scope.kind", "Partitions to report: all, those assigned to the group members that match scope.host and scope.client_id (a sidecar), or those that scope.transactional_ids write to.",
		func(c *Config) *string { return (*string)(&c.Scope.Kind) }, string(ScopeAll), string(ScopeAssigned), string(ScopeTransactionalID)),
	namesHost(text("scope.host", "scope.host", "IP address of the group members as brokers see it; in Kubernetes, the pod IP.",
		func(c *Config) *string { return &c.Scope.Host }, address)),
	expression("scope.client_id", "scope.client-id", "Client IDs of the group members. If scope.host is also set, both must match.",
		func(c *Config) **regexp.Regexp { return &c.Scope.ClientID }, false),
	expression("scope.transactional_ids", "scope.transactional-ids", "Transactional IDs of the producers. The expression matches whole IDs.",
		func(c *Config) **regexp.Regexp { return &c.Scope.TransactionalIDs }, false),
}

// checkScope reports a scope that is incomplete or conflicts with other settings.
func (c *Config) checkScope(complain func(key, fault string)) {
	members, ids := c.Scope.Host != "" || c.Scope.ClientID != nil, c.Scope.TransactionalIDs != nil
	switch c.Scope.Kind {
	case ScopeAll:
		if members {
			complain("scope.kind", fmt.Sprintf("must be %s when scope.host or scope.client_id is set", ScopeAssigned))
		}
		if ids {
			complain("scope.kind", fmt.Sprintf("must be %s when scope.transactional_ids is set", ScopeTransactionalID))
		}
	case ScopeAssigned:
		switch {
		case !members:
			complain("scope.kind", "needs a member selector; set scope.host, scope.client_id or both")
		case ids:
			complain("scope.kind", "ignores scope.transactional_ids; remove it")
		case c.Granularity != GranularityPartition:
			complain("granularity", fmt.Sprintf("must be %s with scope.kind %s, which exports only partition series", GranularityPartition, ScopeAssigned))
		case !c.Collectors.Groups:
			complain("collectors.groups", fmt.Sprintf("must be true with scope.kind %s, which needs group assignments", ScopeAssigned))
		}
	case ScopeTransactionalID:
		switch {
		case !ids:
			complain("scope.kind", "needs transactional IDs; set scope.transactional_ids")
		case members:
			complain("scope.kind", "ignores scope.host and scope.client_id; remove them")
		case !c.Collectors.Transactions:
			complain("collectors.transactions", fmt.Sprintf("must be true with scope.kind %s, which needs transaction lookups", ScopeTransactionalID))
		}
	}
}

// address accepts an IP address.
func address(text string) error {
	if text != "" && net.ParseIP(text) == nil {
		return errors.New("must be an IP address, such as 10.1.2.3")
	}
	return nil
}
