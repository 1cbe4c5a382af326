package command

import (
	"maps"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/lso-exporter/lso-exporter/internal/connect/socket"
	"github.com/lso-exporter/lso-exporter/simbroker"
)

// secured is a cluster with ACLs and the topic shop.orders. The exporter and the commands are
// User:ANONYMOUS. The test's clients are a super user, on a second listener.
type secured struct{ *site }

// newSecured grants the exporter some ACLs, and does not start it.
func newSecured(t *testing.T, acls ...string) secured {
	s := newSecuredWith(t, "", nil)
	s.grant(acls...)
	return s
}

// newSecuredWith starts a vendor's brokers with further properties, and grants nothing.
func newSecuredWith(t *testing.T, vendor string, further map[string]string) secured {
	properties := map[string]string{
		"offsets.topic.num.partitions":              "3",
		"transaction.state.log.num.partitions":      "3",
		"listeners":                                 "PLAINTEXT://:0,SASL://:0",
		"listener.security.protocol.map":            "PLAINTEXT:PLAINTEXT,SASL:SASL_PLAINTEXT",
		"sasl.enabled.mechanisms":                   "PLAIN",
		"listener.name.sasl.plain.sasl.jaas.config": `org.apache.kafka.common.security.plain.PlainLoginModule required user_admin="right";`,
		"authorizer.class.name":                     "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"super.users":                               "User:admin",
	}
	maps.Copy(properties, further)
	s := secured{&site{t: t, cluster: startCluster(t, simbroker.Config{Vendor: vendor, Brokers: 3, Properties: properties})}}
	s.client = s.connect()
	s.admin = kadm.NewClient(s.client)
	s.create("shop.orders", everywhere(1))
	return s
}

// connect returns a client of the super user.
func (s secured) connect(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(s.cluster.BootstrapOf("SASL")...), kgo.Dialer(socket.Dial),
		kgo.SASL(plain.Auth{User: "admin", Pass: "right"}.AsMechanism()), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	s.must(err)
	s.t.Cleanup(client.Close)
	return client
}

// serve starts the exporter.
func (s secured) serve(arguments ...string) { s.base = newSite(s.t, s.cluster, arguments...).base }

// producer returns a transactional client.
func (s secured) producer(id string, timeout time.Duration) *kgo.Client {
	return s.connect(kgo.TransactionalID(id), kgo.TransactionTimeout(timeout))
}

// transact ends a transaction on shop.orders every 20 seconds, for some time.
func (s secured) transact(producer *kgo.Client, how kgo.TransactionEndTry, lasting time.Duration) {
	for end := time.Now().Add(lasting); time.Now().Before(end); time.Sleep(20 * time.Second) {
		s.begin(producer, "shop.orders", 0, 1)
		s.end(producer, how)
	}
}

// aclOf reads the end of a kafka-acls.sh command, such as "Read --topic orders". A name that ends in
// a dot is a prefix.
func aclOf(t *testing.T, text string) kmsg.CreateACLsRequestCreation {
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

// grant gives the exporter ACLs in the notation of aclOf.
func (s secured) grant(acls ...string) {
	s.t.Helper()
	for _, text := range acls {
		s.add(aclOf(s.t, text))
	}
}

// add creates ACLs.
func (s secured) add(acls ...kmsg.CreateACLsRequestCreation) {
	s.t.Helper()
	for _, acl := range acls {
		resp, err := (&kmsg.CreateACLsRequest{Creations: []kmsg.CreateACLsRequestCreation{acl}}).RequestWith(s.t.Context(), s.client)
		if err != nil || resp.Results[0].ErrorCode != 0 {
			s.t.Fatalf("add %+v: %+v, %v", acl, resp, err)
		}
	}
}

// revoke undoes grant.
func (s secured) revoke(acls ...string) {
	s.t.Helper()
	for _, text := range acls {
		acl := aclOf(s.t, text)
		resp, err := (&kmsg.DeleteACLsRequest{Filters: []kmsg.DeleteACLsRequestFilter{{
			ResourceType: acl.ResourceType, ResourceName: &acl.ResourceName, ResourcePatternType: acl.ResourcePatternType,
			Operation: acl.Operation, PermissionType: acl.PermissionType,
		}}}).RequestWith(s.t.Context(), s.client)
		if err != nil || len(resp.Results[0].MatchingACLs) != 1 {
			s.t.Fatalf("revoke %s: %+v, %v", text, resp, err)
		}
	}
}

var grantCommand = regexp.MustCompile(`(?m)kafka-acls.sh --bootstrap-server \S+ --add --allow-principal User:ANONYMOUS --operation ([^<\n]+)`)

// grantsIn returns the ACLs that the commands in a text grant, in the notation of aclOf.
func grantsIn(text string) (acls []string) {
	for _, match := range grantCommand.FindAllStringSubmatch(text, -1) {
		acls = append(acls, match[1])
	}
	return acls
}
