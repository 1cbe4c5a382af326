package harness

import (
	"maps"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/internal/connect/socket"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

// A Site is a simulated cluster with a client, and perhaps a running exporter. Its methods fail T
// instead of returning an error. Everything stops with the test.
type Site struct {
	T       *testing.T
	Cluster *simbroker.Cluster
	Client  *kgo.Client
	Admin   *kadm.Client
	URL     string // of the exporter's pages
	Log     *Journal
	Stop    func() // ends the exporter before the test does
	Stdin   string // of its commands
}

// SiteOf returns a site without an exporter.
func SiteOf(t *testing.T, cluster *simbroker.Cluster) *Site {
	t.Helper()
	client := Connect(t, cluster, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	return &Site{T: t, Cluster: cluster, Client: client, Admin: kadm.NewClient(client)}
}

// NewUnmonitored starts three brokers with further properties, and no exporter.
func NewUnmonitored(t *testing.T, properties map[string]string) *Site {
	t.Helper()
	all := map[string]string{
		"offsets.topic.num.partitions":         "3",
		"transaction.state.log.num.partitions": "3",
	}
	maps.Copy(all, properties)
	cluster := StartCluster(t, simbroker.Config{Brokers: 3, Properties: all})
	return SiteOf(t, cluster)
}

// Must ends the test if there is an error.
func (s *Site) Must(err error) {
	s.T.Helper()
	if err != nil {
		s.T.Fatal(err)
	}
}

// poll retries until the condition holds, and names the condition on timeout.
func (s *Site) poll(what string, done func() bool) {
	s.T.Helper()
	kit.Until(s.T, Patience, 20*time.Millisecond, what, done)
}

// Patience is the simulated time that a test waits for a condition.
const Patience = 5 * time.Minute

// StartCluster starts a cluster that closes with the test.
func StartCluster(t *testing.T, config simbroker.Config) *simbroker.Cluster {
	t.Helper()
	config.ListenAddress, config.Listen = "127.0.0.1:0", socket.Listen
	cluster, err := simbroker.Start(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := cluster.Close(); err != nil {
			t.Error(err)
		}
	})
	return cluster
}

// NewCluster starts three brokers.
func NewCluster(t *testing.T) *simbroker.Cluster {
	return StartCluster(t, simbroker.Config{Brokers: 3, Properties: map[string]string{"offsets.topic.num.partitions": "3"}})
}

// NewSASLCluster starts a broker that accepts alice's password "right" and unsigned
// tokens. Its sessions last one minute.
func NewSASLCluster(t *testing.T) *simbroker.Cluster {
	return StartCluster(t, simbroker.Config{Properties: map[string]string{
		"listeners":                                       "SASL://:0",
		"listener.security.protocol.map":                  "SASL:SASL_PLAINTEXT",
		"inter.broker.listener.name":                      "SASL",
		"sasl.enabled.mechanisms":                         "PLAIN,OAUTHBEARER",
		"connections.max.reauth.ms":                       "60000",
		"listener.name.sasl.plain.sasl.jaas.config":       `org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="right";`,
		"listener.name.sasl.oauthbearer.sasl.jaas.config": `org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="broker";`,
	}})
}

// Connect returns a client that closes with the test.
func Connect(t *testing.T, cluster *simbroker.Cluster, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(cluster.Bootstrap()...), kgo.Dialer(socket.Dial))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}
