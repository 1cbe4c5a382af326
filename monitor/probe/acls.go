package probe

import (
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/diagnose/setup"
	"github.com/lso-exporter/lso-exporter/judge/grant"
)

var resources = map[kmsg.ACLResourceType]grant.Resource{
	kmsg.ACLResourceTypeTopic: grant.Topics, kmsg.ACLResourceTypeGroup: grant.Groups,
	kmsg.ACLResourceTypeTransactionalId: grant.IDs, kmsg.ACLResourceTypeCluster: grant.Cluster,
}

// listACLs reads the patterns of the ACLs on a type of resource. A Deny ACL hides a name, and on a cluster
// that is open by default, so does any ACL of another principal.
func (p *Prober) listACLs(ctx context.Context, on kmsg.ACLResourceType, a *setup.Answers) {
	req := &kmsg.DescribeACLsRequest{
		ResourceType: on, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
		Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
	}
	resp, ok := send[*kmsg.DescribeACLsResponse](ctx, p, p.anyBroker(), req, &a.ACLs)
	if !ok {
		return
	}
	record(&a.ACLs, req, grant.ClusterName, resp.ErrorCode, kerr.SecurityDisabled) // without an authorizer, nothing is hidden
	a.NoAuthorizer = resp.ErrorCode == kerr.SecurityDisabled.Code
	if resp.ErrorCode != 0 {
		return
	}
	a.Patterns = make(map[grant.Resource]grant.Names)
	for _, on := range resources {
		a.Patterns[on] = make(grant.Names)
	}
	denies := func(acl kmsg.DescribeACLsResponseResourceACL) bool {
		return acl.PermissionType == kmsg.ACLPermissionTypeDeny
	}
	for _, r := range resp.Resources {
		if on, known := resources[r.ResourceType]; known {
			a.Patterns[on][grant.Pattern(r.ResourceName, r.ResourcePatternType == kmsg.ACLResourcePatternTypePrefixed)] = true
			a.HasDenyACLs = a.HasDenyACLs || slices.ContainsFunc(r.ACLs, denies)
		}
	}
}

// standIns maps the names in a request to the names or prefixes that they stand for.
type standIns map[string]grant.Name

func (s standIns) sorted() []string { return slices.Sorted(maps.Keys(s)) }

// standInsFor returns a stand-in for each of some names. patterns are those of the cluster's ACLs, if known.
func standInsFor(names []grant.Name, patterns grant.Names) standIns {
	s := make(standIns)
	for _, n := range names {
		s[example(n, patterns)] = n
	}
	return s
}

// literally returns names that stand for themselves.
func literally(names ...string) standIns {
	s := make(standIns)
	for _, text := range names {
		s[text] = grant.Name{Text: text}
	}
	return s
}

// example returns a name that needs the same permission as a name or prefix. It avoids the narrower
// patterns, whose ACLs say nothing about the rest of the prefix.
func example(n grant.Name, patterns grant.Names) string {
	if !n.Prefix {
		return n.Text
	}
	meetsNoNarrower := func(suffix string) bool {
		for length := range len(suffix) {
			if patterns[grant.Name{Text: n.Text + suffix[:length+1], Prefix: true}] {
				return false
			}
		}
		return true
	}
	at := slices.IndexFunc(grant.Unused, meetsNoNarrower)
	return n.Text + grant.Unused[max(at, 0)]
}

// withPatterns adds the patterns within a selection, which the selection's own stand-ins would not meet.
func withPatterns(selected []grant.Name, patterns grant.Names, filter config.Filter) standIns {
	names, selection := slices.Clone(selected), grant.SetOf(selected)
	for n := range patterns {
		// The selection takes a dot in the expression for a dot, whereas the filter also matches other names.
		if selection.HasWider(n) && maySelect(filter, n) || !n.Prefix && filter.Include != nil && filter.Match(n.Text) {
			names = append(names, n)
		}
	}
	return standInsFor(names, patterns)
}

// maySelect reports whether a filter selects a name, or can select one that has a prefix.
func maySelect(filter config.Filter, n grant.Name) bool {
	if !n.Prefix {
		return filter.Include == nil || filter.Match(n.Text)
	}
	// An expression that excludes both a short and a long name is taken to exclude the whole prefix.
	return filter.Exclude == nil || !filter.Exclude.MatchString(n.Text+"0") || !filter.Exclude.MatchString(example(n, nil))
}

// probeUnused finds out what Kafka does with names that have no ACL of their own.
func (p *Prober) probeUnused(ctx context.Context) (u setup.Unused) {
	unused := literally(grant.Unused...)
	u.Groups, u.IDs = p.describeGroups(ctx, unused), p.describeIDs(ctx, unused)
	req, results := p.metadata(ctx, &u.Topics, grant.Unused...)
	for _, t := range results {
		name, access := unused[*t.Topic], grant.AccessOf(t.AuthorizedOperations)
		if access == grant.Restricted {
			u.Topics.Denied = append(u.Topics.Denied, name)
			continue
		}
		record(&u.Topics, req, name, t.ErrorCode, kerr.UnknownTopicOrPartition)
		u.Unrestricted = u.Unrestricted || access == grant.Unrestricted
	}
	u.Unrestricted = u.Unrestricted || u.Groups.Allowed > 0 && p.groupsUnrestricted(ctx)
	return u
}

// deadGroupsRequest is a DescribeGroups request of a version that describes an unused name as a dead group.
// Later versions return an error, and no operations.
type deadGroupsRequest struct{ *kmsg.DescribeGroupsRequest }

func (deadGroupsRequest) MaxVersion() int16 { return 5 }

// groupsUnrestricted reports whether the principal may do anything with an unused group. Only the
// coordinator says so, and FindCoordinator could create __consumer_offsets, so the brokers are asked in turn.
func (p *Prober) groupsUnrestricted(ctx context.Context) bool {
	for _, broker := range p.brokers {
		req := deadGroupsRequest{&kmsg.DescribeGroupsRequest{Groups: grant.Unused, IncludeAuthorizedOperations: true}}
		resp, ok := send[*kmsg.DescribeGroupsResponse](ctx, p, broker, req, &setup.Answer{})
		if !ok {
			continue
		}
		for _, g := range resp.Groups {
			if access := grant.AccessOf(g.AuthorizedOperations); access != grant.Unreported {
				return access == grant.Unrestricted
			}
		}
	}
	return false
}
