package scenario

import (
	"context"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func aclVerbs() []Verb {
	return []Verb{
		{
			Name:  "acl",
			Usage: "acl allow|deny USER|* OPERATION RESOURCE",
			Doc: "Creates an ACL and waits until every running broker has it. OPERATION is Kafka's name, such as READ. RESOURCE is topic T1, " +
				"group G1, id X1 or cluster. T1* is a prefix, and * matches all names. Prints ok, or the error.",
			Parse: func(words []string) (Action, error) { return parseACL(words, (*Play).createACL) },
		},
		{
			Name:  "revoke",
			Usage: "revoke allow|deny USER|* OPERATION RESOURCE",
			Doc:   "Deletes an ACL and waits until no running broker has it. Prints the number deleted.",
			Parse: func(words []string) (Action, error) { return parseACL(words, (*Play).deleteACL) },
		},
	}
}

// aclRef is an ACL in a command.
type aclRef struct {
	permission kmsg.ACLPermissionType
	user       string // U1, or * for every user
	operation  kmsg.ACLOperation
	kind       kmsg.ACLResourceType
	resource   string // T1, G1 or X1, with a trailing * for a prefix; * for all; empty for the cluster
}

var aclKinds = map[string]struct {
	kind   kmsg.ACLResourceType
	symbol func(string) bool
}{
	"topic":   {kmsg.ACLResourceTypeTopic, topicSymbol.MatchString},
	"group":   {kmsg.ACLResourceTypeGroup, groupSymbol.MatchString},
	"id":      {kmsg.ACLResourceTypeTransactionalId, idSymbol.MatchString},
	"cluster": {kmsg.ACLResourceTypeCluster, func(string) bool { return false }},
}

const star = "*"

func parseACL(words []string, do func(*Play, context.Context, aclRef) (string, error)) (Action, error) {
	if len(words) < 4 || len(words) > 5 {
		return nil, fmt.Errorf("expected 4 or 5 arguments, got %d", len(words))
	}
	var ref aclRef
	switch words[0] {
	case "allow":
		ref.permission = kmsg.ACLPermissionTypeAllow
	case "deny":
		ref.permission = kmsg.ACLPermissionTypeDeny
	default:
		return nil, fmt.Errorf("invalid permission %s; expected allow or deny", words[0])
	}
	ref.user = words[1]
	if ref.user != star && !userSymbol.MatchString(ref.user) {
		return nil, fmt.Errorf("invalid user %s", ref.user)
	}
	var err error
	if ref.operation, err = kmsg.ParseACLOperation(words[2]); err != nil {
		return nil, fmt.Errorf("unknown operation %s; expected a Kafka ACL operation such as READ", words[2])
	}
	kind, ok := aclKinds[words[3]]
	if !ok || (len(words) == 5) == (words[3] == "cluster") {
		return nil, fmt.Errorf("invalid resource; expected topic T1, group G1, id X1 or cluster")
	}
	ref.kind = kind.kind
	if len(words) == 5 {
		ref.resource = words[4]
		if ref.resource != star && !kind.symbol(strings.TrimSuffix(ref.resource, star)) {
			return nil, fmt.Errorf("invalid %s %s", words[3], ref.resource)
		}
	}
	return func(ctx context.Context, p *Play) (string, error) { return do(p, ctx, ref) }, nil
}

// resolved returns an ACL with its symbols replaced by real names.
func (p *Play) resolved(ctx context.Context, ref aclRef) (kmsg.CreateACLsRequestCreation, error) {
	c := kmsg.NewCreateACLsRequestCreation()
	c.ResourceType, c.Operation, c.PermissionType = ref.kind, ref.operation, ref.permission
	c.Host, c.ResourcePatternType = star, kmsg.ACLResourcePatternTypeLiteral
	c.Principal = "User:" + star
	if ref.user != star {
		c.Principal = "User:" + p.userName(ref.user)
	}
	symbol, prefixed := strings.CutSuffix(ref.resource, star)
	switch {
	case ref.resource == "":
		c.ResourceName = "kafka-cluster"
		return c, nil
	case ref.resource == star:
		c.ResourceName = star
		return c, nil
	case prefixed:
		c.ResourcePatternType = kmsg.ACLResourcePatternTypePrefixed
	}
	if topicSymbol.MatchString(symbol) {
		c.ResourceName = p.topicName(symbol)
		return c, nil
	}
	var err error
	c.ResourceName, err = p.name(ctx, symbol)
	return c, err
}

func (p *Play) createACL(ctx context.Context, ref aclRef) (string, error) {
	creation, err := p.resolved(ctx, ref)
	if err != nil {
		return "", err
	}
	req := kmsg.NewPtrCreateACLsRequest()
	req.Version, req.Creations = p.version(req.Key(), -1), []kmsg.CreateACLsRequestCreation{creation}
	resp, err := p.sendToAny(ctx, req)
	if err != nil {
		return "", err
	}
	if code := resp.(*kmsg.CreateACLsResponse).Results[0].ErrorCode; code != 0 {
		return renderError(code), nil
	}
	p.granted = append(p.granted, creation)
	return ok, p.awaitACL(ctx, creation, true)
}

func (p *Play) deleteACL(ctx context.Context, ref aclRef) (string, error) {
	creation, err := p.resolved(ctx, ref)
	if err != nil {
		return "", err
	}
	results, err := p.deleteACLs(ctx, creation)
	if err != nil {
		return "", err
	}
	if code := results[0].ErrorCode; code != 0 {
		return renderError(code), nil
	}
	return fmt.Sprintf("%d deleted", len(results[0].MatchingACLs)), p.awaitACL(ctx, creation, false)
}

// deleteACLs deletes ACLs, one result each.
func (p *Play) deleteACLs(ctx context.Context, creations ...kmsg.CreateACLsRequestCreation) ([]kmsg.DeleteACLsResponseResult, error) {
	req := kmsg.NewPtrDeleteACLsRequest()
	req.Version = p.version(req.Key(), -1)
	for i := range creations {
		c, f := &creations[i], kmsg.NewDeleteACLsRequestFilter()
		f.ResourceType, f.ResourceName, f.ResourcePatternType = c.ResourceType, &c.ResourceName, c.ResourcePatternType
		f.Principal, f.Host, f.Operation, f.PermissionType = &c.Principal, &c.Host, c.Operation, c.PermissionType
		req.Filters = append(req.Filters, f)
	}
	resp, err := p.sendToAny(ctx, req)
	if err != nil {
		return nil, err
	}
	return resp.(*kmsg.DeleteACLsResponse).Results, nil
}

// revokeAll deletes the ACLs that the scenario created.
func (p *Play) revokeAll(ctx context.Context) error {
	if len(p.granted) == 0 {
		return nil
	}
	granted := p.granted
	p.granted = nil
	_, err := p.deleteACLs(ctx, granted...)
	return err
}

// awaitACL waits until every running broker has applied an ACL's creation or
// deletion.
func (p *Play) awaitACL(ctx context.Context, c kmsg.CreateACLsRequestCreation, present bool) error {
	for _, broker := range p.running() {
		err := p.until(ctx, fmt.Sprintf("wait for an ACL at broker %d", broker), func() (bool, error) {
			req := kmsg.NewPtrDescribeACLsRequest()
			req.Version = p.version(req.Key(), -1)
			req.ResourceType, req.ResourceName, req.ResourcePatternType = c.ResourceType, &c.ResourceName, c.ResourcePatternType
			req.Principal, req.Host = &c.Principal, &c.Host
			req.Operation, req.PermissionType = c.Operation, c.PermissionType
			resp, err := p.send(ctx, broker, req)
			if err != nil {
				return false, err
			}
			return (len(resp.(*kmsg.DescribeACLsResponse).Resources) > 0) == present, nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
