package harness

import (
	"maps"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/lso-exporter/lso-exporter/internal/connect/socket"
	"github.com/lso-exporter/lso-exporter/simbroker"
)

// Secured is a cluster with ACLs and the topic shop.orders. The exporter and the commands are
// User:ANONYMOUS. The test's clients are a super user, on a second listener.
type Secured struct{ *Site }

// NewSecured grants the exporter some ACLs, and does not start it.
func NewSecured(t *testing.T, acls ...string) Secured {
	s := NewSecuredWith(t, "", nil)
	s.Grant(acls...)
	return s
}

// NewSecuredWith starts a vendor's brokers with further properties, and grants nothing.
func NewSecuredWith(t *testing.T, vendor string, further map[string]string) Secured {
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
	s := Secured{&Site{T: t, Cluster: StartCluster(t, simbroker.Config{Vendor: vendor, Brokers: 3, Properties: properties})}}
	s.Client = s.Connect()
	s.Admin = kadm.NewClient(s.Client)
	s.Create("shop.orders", Everywhere(1))
	return s
}

// NewHosted returns a cluster that allows everything, and on which a transaction has been committed.
func NewHosted(t *testing.T, vendor string) Secured {
	s := NewSecuredWith(t, vendor, map[string]string{"allow.everyone.if.no.acl.found": "true"})
	s.Transact(s.Producer("invoicing-0", time.Minute), kgo.TryCommit, time.Second)
	return s
}

// Connect returns a client of the super user.
func (s Secured) Connect(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(s.Cluster.BootstrapOf("SASL")...), kgo.Dialer(socket.Dial),
		kgo.SASL(plain.Auth{User: "admin", Pass: "right"}.AsMechanism()), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	s.Must(err)
	s.T.Cleanup(client.Close)
	return client
}

// Serve starts the exporter.
func (s Secured) Serve(arguments ...string) { s.URL = NewSite(s.T, s.Cluster, arguments...).URL }

// Producer returns a transactional client.
func (s Secured) Producer(id string, timeout time.Duration) *kgo.Client {
	return s.Connect(kgo.TransactionalID(id), kgo.TransactionTimeout(timeout))
}

// Transact ends a transaction on shop.orders every 20 seconds, for some time.
func (s Secured) Transact(producer *kgo.Client, how kgo.TransactionEndTry, lasting time.Duration) {
	for end := time.Now().Add(lasting); time.Now().Before(end); time.Sleep(20 * time.Second) {
		s.Begin(producer, "shop.orders", 0, 1)
		s.End(producer, how)
	}
}

// Work commits a transaction and an offset on a topic.
func (s Secured) Work(topic, group, id string) {
	producer := s.Producer(id, time.Minute)
	s.Begin(producer, topic, 0, 1)
	s.End(producer, kgo.TryCommit)
	s.Commit(group, topic, 0, 1)
}
