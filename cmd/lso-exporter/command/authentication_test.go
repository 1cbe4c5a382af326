package command

import (
	"context"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/connect/socket"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/memnet"
	"github.com/lso-exporter/lso-exporter/test/tokens"
)

// newSASLCluster starts a broker that accepts alice's password "right" and unsigned
// tokens. Its sessions last one minute.
func newSASLCluster(t *testing.T) *simbroker.Cluster {
	return startCluster(t, simbroker.Config{Properties: map[string]string{
		"listeners":                                       "SASL://:0",
		"listener.security.protocol.map":                  "SASL:SASL_PLAINTEXT",
		"inter.broker.listener.name":                      "SASL",
		"sasl.enabled.mechanisms":                         "PLAIN,OAUTHBEARER",
		"connections.max.reauth.ms":                       "60000",
		"listener.name.sasl.plain.sasl.jaas.config":       `org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="right";`,
		"listener.name.sasl.oauthbearer.sasl.jaas.config": `org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="broker";`,
	}})
}

// writeSecret writes a file and returns the setting that refers to it.
func writeSecret(t *testing.T, dir, content string) string {
	path := filepath.Join(dir, "secret")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return "file:" + path
}

// A wrong password is not retried every sweep. A corrected one is tried in the next.
func TestFailedAuthenticationBacksOff(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		cluster, dir, dial := newSASLCluster(t), t.TempDir(), socket.Dial
		var attempts atomic.Int32
		socket.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
			attempts.Add(1)
			return dial(ctx, network, address)
		}
		// Without reloads, only the connector can notice the new password.
		s := newSite(t, cluster, "--reload.interval=0s", "--kafka.sasl.mechanism=PLAIN", "--kafka.sasl.username=alice", "--kafka.sasl.password="+writeSecret(t, dir, "wrong"))
		time.Sleep(295 * time.Second)
		// There are four rounds of attempts. The audit can connect beside the sweep.
		n := attempts.Load()
		if n < 4 || n > 8 {
			t.Errorf("%d connections in 30 sweeps, want 4 to 8", n)
		}
		if lacks := has(page{
			`lso_exporter_sweeps_total{result="failed"}`:                                       30,
			`lso_exporter_errors_total{kind="authentication"}`:                                 30,
			`lso_exporter_requests_total{api="Metadata",broker="seed",error="authentication"}`: float64(n),
		})(s.scrape()); lacks != "" {
			t.Errorf("want %s", lacks)
		}
		if n := s.logged("SASL authentication failed"); n != 1 {
			t.Errorf("the failure was logged %d times", n)
		}
		writeSecret(t, dir, "right")
		time.Sleep(10 * time.Second)
		if s.scrape()[sweepSuccess] != 1 {
			t.Error("the next sweep did not use the corrected password")
		}
	})
}

// Expiring sessions are reauthenticated in time and without errors (KIP-368).
func TestSessionsAreRenewed(t *testing.T) {
	check := func(t *testing.T, arguments ...string) {
		s := newSite(t, newSASLCluster(t), arguments...)
		time.Sleep(295 * time.Second)
		if lacks := has(page{
			`lso_exporter_sweeps_total{result="complete"}`:     30,
			`lso_exporter_errors_total{kind="authentication"}`: 0,
			`lso_exporter_errors_total{kind="unreachable"}`:    0,
		})(s.scrape()); lacks != "" {
			t.Errorf("want %s", lacks)
		}
	}
	t.Run("password", func(t *testing.T) {
		memnet.Test(t, func(t *testing.T) {
			check(t, "--kafka.sasl.mechanism=PLAIN", "--kafka.sasl.username=alice", "--kafka.sasl.password="+writeSecret(t, t.TempDir(), "right"))
		})
	})
	t.Run("token", func(t *testing.T) {
		memnet.Test(t, func(t *testing.T) {
			issuer := tokens.NewIssuer(t)
			issuer.Unsecured, issuer.Lifetime, issuer.Clients["exporter"] = true, 80*time.Second, "right"
			check(t, "--kafka.sasl.mechanism=OAUTHBEARER", "--kafka.sasl.oauth.token-url=http://"+serveHTTP(t, issuer)+"/token",
				"--kafka.sasl.oauth.client-id=exporter", "--kafka.sasl.oauth.client-secret="+writeSecret(t, t.TempDir(), "right"))
			// Fewer than 4 tokens cannot cover the time. Sweeps share them.
			if n := issuer.Requests(); n < 4 || n > 10 {
				t.Errorf("%d tokens were requested in 30 sweeps", n)
			}
		})
	})
}

// serveHTTP serves until the test ends, and returns the address.
func serveHTTP(t *testing.T, handler http.Handler) string {
	listener, err := socket.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: handler}
	go server.Serve(listener)
	t.Cleanup(func() { server.Close() })
	return listener.Addr().String()
}
