package harness

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The ACLs of monitoring, in the notation of ACLOf.
const (
	DescribeTopics  = "Describe --topic '*'"
	DescribeGroups  = "Describe --group '*'"
	DescribeCluster = "Describe --cluster"
	DescribeIDs     = "Describe --transactional-id '*'"
	ReadShop        = "Read --topic shop."
	ReadOffsets     = "Read --topic __consumer_offsets"
	ReadLog         = "Read --topic __transaction_state"
	TopicConfigs    = "DescribeConfigs --topic '*'"
	GroupConfigs    = "DescribeConfigs --group '*'"
	ClusterConfigs  = "DescribeConfigs --cluster"
)

// AllACLsBut returns the ACLs of monitoring without some.
func AllACLsBut(withheld ...string) []string {
	all := []string{DescribeTopics, DescribeGroups, DescribeCluster, DescribeIDs, ReadShop, ReadOffsets, ReadLog, TopicConfigs, GroupConfigs, ClusterConfigs}
	return slices.DeleteFunc(all, func(acl string) bool { return slices.Contains(withheld, acl) })
}

// LogDenials has the ACLs to withhold so that Kafka denies the txnlog collector in each way.
var LogDenials = map[string][]string{"unreadable": {ReadLog}, "hidden": {ReadLog, DescribeTopics}}

// ACLOf reads the end of a kafka-acls.sh command, such as "Read --topic orders". A name that ends in
// a dot is a prefix.
func ACLOf(t *testing.T, text string) kmsg.CreateACLsRequestCreation {
	t.Helper()
	words := append(strings.Fields(text), "kafka-cluster")
	operation, err := kmsg.ParseACLOperation(words[0])
	if err != nil {
		t.Fatal(err)
	}
	resource, err := kmsg.ParseACLResourceType(strings.TrimPrefix(words[1], "--"))
	if err != nil {
		t.Fatal(err)
	}
	acl := kmsg.CreateACLsRequestCreation{
		ResourceType: resource, ResourceName: strings.Trim(words[2], "'"), ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
		Principal: "User:ANONYMOUS", Host: "*", Operation: operation, PermissionType: kmsg.ACLPermissionTypeAllow,
	}
	if strings.HasSuffix(acl.ResourceName, ".") {
		acl.ResourcePatternType = kmsg.ACLResourcePatternTypePrefixed
	}
	return acl
}

// Grant gives the exporter ACLs in the notation of ACLOf.
func (s Secured) Grant(acls ...string) {
	s.T.Helper()
	for _, text := range acls {
		s.Add(ACLOf(s.T, text))
	}
}

// Add creates ACLs.
func (s Secured) Add(acls ...kmsg.CreateACLsRequestCreation) {
	s.T.Helper()
	for _, acl := range acls {
		resp, err := (&kmsg.CreateACLsRequest{Creations: []kmsg.CreateACLsRequestCreation{acl}}).RequestWith(s.T.Context(), s.Client)
		if err != nil || resp.Results[0].ErrorCode != 0 {
			s.T.Fatalf("add %+v: %+v, %v", acl, resp, err)
		}
	}
}

// Revoke deletes ACLs of the exporter, in the notation of ACLOf.
func (s Secured) Revoke(acls ...string) {
	s.T.Helper()
	for _, text := range acls {
		acl := ACLOf(s.T, text)
		resp, err := (&kmsg.DeleteACLsRequest{Filters: []kmsg.DeleteACLsRequestFilter{{
			ResourceType: acl.ResourceType, ResourceName: &acl.ResourceName, ResourcePatternType: acl.ResourcePatternType,
			Operation: acl.Operation, PermissionType: acl.PermissionType,
		}}}).RequestWith(s.T.Context(), s.Client)
		if err != nil || len(resp.Results[0].MatchingACLs) != 1 {
			s.T.Fatalf("revoke %s: %+v, %v", text, resp, err)
		}
	}
}

var grantCommand = regexp.MustCompile(`(?m)kafka-acls.sh --bootstrap-server \S+ --add --allow-principal User:ANONYMOUS --operation ([^<\n]+)`)

// GrantsIn returns the ACLs that the commands in a text grant, in the notation of ACLOf.
func GrantsIn(text string) (acls []string) {
	for _, match := range grantCommand.FindAllStringSubmatch(text, -1) {
		acls = append(acls, match[1])
	}
	return acls
}

// MustGrant requires that the commands in a text grant exactly some ACLs, in any order.
func MustGrant(t *testing.T, where, text string, want ...string) {
	t.Helper()
	if got := GrantsIn(text); !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
		t.Errorf("%s grants %q, want %q:\n%s", where, got, want, text)
	}
	if len(want) > 0 && !strings.Contains(text, "Run kafka-acls.sh with an administrator's --command-config file") {
		t.Errorf("%s does not say who may run the commands", where)
	}
}
