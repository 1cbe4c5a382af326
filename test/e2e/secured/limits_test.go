package secured

import (
	"crypto/tls"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	saslplain "github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/certificates"
)

// A simulated listener enforces its TLS versions and its maximum SASL message
// size.
func TestLimitsOfAListener(t *testing.T) {
	pair := certificates.NewAuthority(t, "ca").Issue(t, certificates.Request{Names: []string{"127.0.0.1"}})
	password := strings.Repeat("x", 5000)
	for _, test := range []struct {
		protocols, size string
		version         uint16
		served          bool
	}{
		{"TLSv1.3", "6000", tls.VersionTLS13, true},
		{"TLSv1.3", "6000", tls.VersionTLS12, false},
		{"TLSv1.2", "6000", tls.VersionTLS12, true},
		{"TLSv1.2", "6000", tls.VersionTLS13, false},
		{"TLSv1.3", "4000", tls.VersionTLS13, false},
	} {
		cluster, err := simbroker.Start(simbroker.Config{ListenAddress: "127.0.0.1:0", Properties: map[string]string{
			"listeners": "PLAINTEXT://:0,SASL_SSL://:0", "sasl.enabled.mechanisms": "PLAIN",
			"listener.name.sasl_ssl.plain.sasl.jaas.config": plainModule + ` user_a="` + password + `";`,

			"ssl.keystore.key": string(pair.Key), "ssl.keystore.certificate.chain": string(pair.Chain),
			"ssl.enabled.protocols": test.protocols, "sasl.server.max.receive.size": test.size,
		}})
		if err != nil {
			t.Fatal(err)
		}
		defer cluster.Close()
		client, err := kgo.NewClient(kgo.SeedBrokers(cluster.BootstrapOf("SASL_SSL")...), kgo.SASL(saslplain.Auth{User: "a", Pass: password}.AsMechanism()),
			kgo.DialTLSConfig(&tls.Config{InsecureSkipVerify: true, MinVersion: test.version, MaxVersion: test.version}))
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		if err := client.Ping(t.Context()); (err == nil) != test.served {
			t.Errorf("%+v: %v", test, err)
		}
	}
}
