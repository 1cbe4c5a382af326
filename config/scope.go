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
	// Host and ClientID select members by IP address (without Kafka's leading slash) and
	// by client ID. ScopeAssigned has at least one of them.
	Host     string
	ClientID *regexp.Regexp
	// Pod is the pod's name, by which ScopeAuto also recognizes members.
	Pod string
	// PodAtHost is the name of the pod whose address is the Host of ScopeAssigned. It identifies
	// static members, whose address can be stale.
	PodAtHost string
	// TransactionalIDs matches whole IDs; nil for none.
	TransactionalIDs *regexp.Regexp

	autoWithSidecar bool // --sidecar would have made ScopeAuto the default
}

// WithoutScope returns the configuration for the whole cluster. A sidecar's topic and group
// filters name its application, so they are removed with the scope. That also holds for
// another command that runs with the sidecar's settings in its pod.
func (c Config) WithoutScope() Config {
	whole := defaultConfig()
	if c.Scope.Kind == ScopeAuto || c.Scope.autoWithSidecar {
		c.Topics, c.Groups = whole.Topics, whole.Groups
	}
	c.Scope = whole.Scope
	return c
}

// ScopeKind is the way a scope selects partitions.
type ScopeKind string

const (
	// ScopeAll selects everything that passes the filters.
	ScopeAll ScopeKind = "all"
	// ScopeAuto selects what concerns one pod: the partitions of its members, and the
	// groups, topics and transactional IDs that the configuration names.
	ScopeAuto ScopeKind = "auto"
	// ScopeAssigned selects the partitions assigned to matching group members.
	ScopeAssigned ScopeKind = "assigned"
	// ScopeTransactionalID selects the partitions that matching transactional IDs write
	// to.
	ScopeTransactionalID ScopeKind = "transactional-id"
)

var scopeSettings = []setting{
	choice("scope.kind", "scope.kind", "Partitions to report. auto reports those of a pod's own group members and of the named groups, topics and transactional IDs; it is the default with --sidecar in a pod. assigned reports those of the members that match scope.host and scope.client_id. transactional-id reports those that scope.transactional_ids write to.",
		func(c *Config) *string { return (*string)(&c.Scope.Kind) }, string(ScopeAll), string(ScopeAuto), string(ScopeAssigned), string(ScopeTransactionalID)),
	namesHost(plainText("scope.host", "scope.host", "IP address of the group members as brokers see it. In a pod, the variable POD_IP supplies it.",
		func(c *Config) *string { return &c.Scope.Host }, address)),
	expression("scope.client_id", "scope.client-id", "Client IDs of the group members. With scope.kind assigned and scope.host, both must match.",
		func(c *Config) **regexp.Regexp { return &c.Scope.ClientID }, false),
	plainText("scope.pod", "scope.pod", "Pod name that scope.kind auto looks for in client IDs and instance IDs. In a pod, the variable POD_NAME supplies it.",
		func(c *Config) *string { return &c.Scope.Pod }, oneLine),
	expression("scope.transactional_ids", "scope.transactional-ids", "Transactional IDs of the producers. The expression matches whole IDs.",
		func(c *Config) **regexp.Regexp { return &c.Scope.TransactionalIDs }, false),
}

// The variables in which a sidecar's manifest passes the identity of its pod.
const (
	podIPVariable   = "POD_IP"
	podNameVariable = "POD_NAME"
)

// applyScopeDefaults completes the scope from the pod and from the names in the client
// properties file. It runs after all other sources, and fills in only what they left
// unset, so that each of them can override it.
func (l *Loaded) applyScopeDefaults(names []assignment) (problems Problems) {
	s := &l.config.Scope
	ip, pod := l.environment[podIPVariable], l.environment[podNameVariable]
	fill := func(key, text string, origin Origin) {
		if _, set := l.origins[key]; set || text == "" {
			return
		}
		setting, _ := lookUp(key)
		if p := l.assign(assignment{setting: setting, texts: []string{text}, shown: setting.shown(text), origin: origin}); p != nil {
			problems = append(problems, *p)
		}
	}
	// Other commands get these defaults too where the scope would be invalid without
	// them, so that they can run with the sidecar's settings.
	_, explicit := l.origins["scope.kind"]
	selectsMembers := s.Host != "" || s.ClientID != nil
	if ip != "" || pod != "" {
		origin := Origin{Source: "sidecar default", Key: "scope.kind"}
		switch named := s.TransactionalIDs != nil || s.Pod != ""; {
		case selectsMembers && !named:
			fill("scope.kind", string(ScopeAssigned), origin)
		case l.sidecar || named:
			fill("scope.kind", string(ScopeAuto), origin)
		default:
			s.autoWithSidecar = !explicit
		}
	}
	// The kind assigned with a client ID is complete without an address. It gets one only
	// in the project's manifests, which are recognized by POD_NAME.
	complete := explicit && selectsMembers && !(l.sidecar && pod != "")
	if s.Kind == ScopeAuto || s.Kind == ScopeAssigned && !complete {
		fill("scope.host", ip, Origin{Source: fromEnvironment, Key: podIPVariable})
	}
	if s.Kind == ScopeAssigned && ip != "" && s.Host == ip {
		s.PodAtHost = pod
	}
	if s.Kind != ScopeAuto {
		return problems
	}
	fill("scope.pod", pod, Origin{Source: fromEnvironment, Key: podNameVariable})
	if !l.config.Groups.Named() && !l.config.Topics.Named() && s.TransactionalIDs == nil {
		for _, a := range names {
			if a.setting.key != "scope.transactional_ids" || l.config.Collectors.Transactions {
				fill(a.setting.key, a.texts[0], a.origin)
			}
		}
	}
	return problems
}

// checkScope reports a scope that is incomplete or conflicts with other settings.
func (c *Config) checkScope(complain func(key, fault string)) {
	members, ids := c.Scope.Host != "" || c.Scope.ClientID != nil, c.Scope.TransactionalIDs != nil
	onlyTotals := c.Granularity == GranularityTopic || c.Granularity == GranularityGroup
	const needsPartitions = "must be partition or compact with scope.kind %s, which has no totals of its members' partitions"
	if c.Scope.Pod != "" && c.Scope.Kind != ScopeAuto {
		complain("scope.kind", fmt.Sprintf("must be %s when scope.pod is set", ScopeAuto))
	}
	switch c.Scope.Kind {
	case ScopeAuto:
		switch {
		case onlyTotals:
			complain("granularity", fmt.Sprintf(needsPartitions, ScopeAuto))
		case ids && !c.Collectors.Transactions:
			complain("collectors.transactions", "must be true with scope.transactional_ids, which needs transaction lookups")
		}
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
		case onlyTotals:
			complain("granularity", fmt.Sprintf(needsPartitions, ScopeAssigned))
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
