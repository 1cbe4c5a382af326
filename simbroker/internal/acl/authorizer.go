package acl

import (
	"slices"
	"strings"
)

// Config holds a broker's authorizer properties.
type Config struct {
	// SuperUsers are the principals that bypass all ACLs (super.users).
	SuperUsers []string
	// AllowIfNoACL allows access to resources that match no binding
	// (allow.everyone.if.no.acl.found).
	AllowIfNoACL bool
}

// Client identifies the sender of a request by its principal, such as
// User:alice, and its IP address.
type Client struct{ Principal, Host string }

// Authorizer authorizes one broker's requests using the most recently loaded
// bindings.
type Authorizer struct {
	cfg    Config
	byType map[ResourceType]*section
}

// section holds the bindings for one resource type, keyed by pattern name.
// Wildcards count as literals here.
type section struct {
	literal, prefixed map[string][]Binding
}

// NewAuthorizer returns an authorizer without bindings.
func NewAuthorizer(cfg Config) *Authorizer { return &Authorizer{cfg: cfg} }

// Load replaces the bindings.
func (a *Authorizer) Load(bindings []Binding) {
	a.byType = make(map[ResourceType]*section)
	for _, b := range bindings {
		s := a.byType[b.ResourceType]
		if s == nil {
			s = &section{literal: make(map[string][]Binding), prefixed: make(map[string][]Binding)}
			a.byType[b.ResourceType] = s
		}
		if b.PatternType == Prefixed {
			s.prefixed[b.Name] = append(s.prefixed[b.Name], b)
		} else {
			s.literal[b.Name] = append(s.literal[b.Name], b)
		}
	}
}

// Allows reports whether a client may perform op on a resource. Super users are
// always allowed. Otherwise a deny overrides any allow, and the default is to
// deny. AllowIfNoACL applies only if no pattern matches the resource.
func (a *Authorizer) Allows(c Client, op Operation, kind ResourceType, name string) bool {
	if a.isSuper(c.Principal) {
		return true
	}
	named, allowed := false, false
	for b := range a.about(kind, name) {
		named = true
		if !b.speaksOf(c, op) {
			continue
		}
		if b.Permission == Deny {
			return false
		}
		allowed = true
	}
	return allowed || !named && a.cfg.AllowIfNoACL
}

func (a *Authorizer) isSuper(principal string) bool {
	return slices.Contains(a.cfg.SuperUsers, principal)
}

// about yields the bindings whose patterns match a resource.
func (a *Authorizer) about(kind ResourceType, name string) func(yield func(Binding) bool) {
	return func(yield func(Binding) bool) {
		s := a.byType[kind]
		if s == nil {
			return
		}
		each := func(bindings []Binding) bool {
			for _, b := range bindings {
				if !yield(b) {
					return false
				}
			}
			return true
		}
		if !each(s.literal[name]) || name != Wildcard && !each(s.literal[Wildcard]) || len(s.prefixed) == 0 {
			return
		}
		for end := 1; end <= len(name); end++ {
			if !each(s.prefixed[name[:end]]) {
				return
			}
		}
	}
}

// speaksOf reports whether a binding applies to a client and op. An allow
// implies other operations, but a deny does not: READ, WRITE, DELETE and ALTER
// imply DESCRIBE, and ALTER_CONFIGS implies DESCRIBE_CONFIGS.
func (b Binding) speaksOf(c Client, op Operation) bool {
	if b.Principal != c.Principal && b.Principal != everybody || b.Host != c.Host && b.Host != Wildcard {
		return false
	}
	return b.Operation == AllOperations || b.Operation == op || b.Permission == Allow && b.Operation.implies(op)
}

func (o Operation) implies(op Operation) bool {
	switch op {
	case Describe:
		return o == Read || o == Write || o == Delete || o == Alter
	case DescribeConfigs:
		return o == AlterConfigs
	}
	return false
}

// AllowsAny reports whether a client may perform op on at least one resource of
// a type, whether or not it exists. Kafka uses this check for idempotent
// producers, which need no separate ACL since KIP-679. Implied operations do
// not count here.
func (a *Authorizer) AllowsAny(c Client, op Operation, kind ResourceType) bool {
	if a.Allows(c, op, kind, "hardcode") { // Kafka's own probe, so that both agree on a topic of that name
		return true
	}
	s := a.byType[kind]
	if s == nil {
		return false
	}
	says := func(bindings []Binding, p Permission) bool {
		for _, b := range bindings {
			if b.Permission == p && (b.Operation == op || b.Operation == AllOperations) && b.speaksOf(c, op) {
				return true
			}
		}
		return false
	}
	if says(s.literal[Wildcard], Deny) {
		return false
	}
	if says(s.literal[Wildcard], Allow) {
		return true
	}
	prefixDenied := func(name string) bool {
		for end := 1; end <= len(name); end++ {
			if says(s.prefixed[name[:end]], Deny) {
				return true
			}
		}
		return false
	}
	for name, bindings := range s.literal {
		if says(bindings, Allow) && !says(bindings, Deny) && !prefixDenied(name) {
			return true
		}
	}
	for name, bindings := range s.prefixed {
		if says(bindings, Allow) && !prefixDenied(name) {
			return true
		}
	}
	return false
}

// Operations lists the operations that a resource supports and the client may
// perform.
func (a *Authorizer) Operations(c Client, kind ResourceType, name string) []Operation {
	var allowed []Operation
	for _, op := range supported[kind] {
		if a.Allows(c, op, kind, name) {
			allowed = append(allowed, op)
		}
	}
	return allowed
}

// ParseSuperUsers parses super.users, a semicolon-separated list of principals.
// The error names the invalid principal.
func ParseSuperUsers(value string) ([]string, error) {
	var users []string
	for user := range strings.SplitSeq(value, ";") {
		user = strings.TrimSpace(user)
		if user == "" {
			continue
		}
		if kind, name, ok := strings.Cut(user, ":"); !ok || kind == "" || name == "" {
			return nil, invalidError("expected a string in format principalType:principalName but got " + user)
		}
		users = append(users, user)
	}
	return users, nil
}
