package monitor_test

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/internal/connect/socket"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
	"github.com/lso-exporter/lso-exporter/test/tokens"
)

// A wrong password is not retried every sweep. A corrected one is tried in the next.
func TestFailedAuthenticationBacksOff(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		cluster, dir, dial := harness.NewSASLCluster(t), t.TempDir(), socket.Dial
		var attempts atomic.Int32
		socket.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
			attempts.Add(1)
			return dial(ctx, network, address)
		}
		// Without reloads, only the connector can notice the new password.
		s := harness.NewSite(t, cluster, "--reload.interval=0s", "--kafka.sasl.mechanism=PLAIN", "--kafka.sasl.username=alice", "--kafka.sasl.password="+harness.WriteSecret(t, dir, "wrong"))
		time.Sleep(295 * time.Second)
		// There are four rounds of attempts. The audit can connect beside the sweep.
		n := attempts.Load()
		if n < 4 || n > 8 {
			t.Errorf("%d connections in 30 sweeps, want 4 to 8", n)
		}
		if lacks := harness.Has(harness.Samples{
			`lso_exporter_sweeps_total{result="failed"}`:                                       30,
			`lso_exporter_errors_total{kind="authentication"}`:                                 30,
			`lso_exporter_requests_total{api="Metadata",broker="seed",error="authentication"}`: float64(n),
		})(s.Scrape()); lacks != "" {
			t.Errorf("want %s", lacks)
		}
		if n := s.Logged("SASL authentication failed"); n != 1 {
			t.Errorf("the failure was logged %d times", n)
		}
		harness.WriteSecret(t, dir, "right")
		time.Sleep(10 * time.Second)
		if s.Scrape()[harness.SweepSuccess] != 1 {
			t.Error("the next sweep did not use the corrected password")
		}
	})
}

// Open connections stay authenticated, so only the check of the bootstrap addresses tries a new password.
func TestAWrongPasswordBesideOpenConnectionsIsLoggedAndBacksOff(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		cluster, dir := harness.StartCluster(t, simbroker.Config{Brokers: 3, Properties: map[string]string{
			"listeners": "SASL://:0", "listener.security.protocol.map": "SASL:SASL_PLAINTEXT", "inter.broker.listener.name": "SASL",
			"sasl.enabled.mechanisms":                   "PLAIN",
			"listener.name.sasl.plain.sasl.jaas.config": `org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="right";`,
		}}), t.TempDir()
		s := harness.NewSite(t, cluster, "--reload.interval=0s", "--no-collector.audit",
			"--kafka.sasl.mechanism=PLAIN", "--kafka.sasl.username=alice", "--kafka.sasl.password="+harness.WriteSecret(t, dir, "right"))
		mustHaveFailed := func(logins int) {
			t.Helper()
			if lacks := harness.Has(harness.Samples{
				`lso_exporter_requests_total{api="Metadata",broker="seed",error="authentication"}`: float64(logins),
				`lso_exporter_errors_total{kind="authentication"}`:                                 float64(logins),
				harness.SweepSuccess: 1,
			})(s.Scrape()); lacks != "" {
				t.Errorf("want %s", lacks)
			}
			if n := s.Logged("SASL authentication failed"); n != logins || s.Logged("mistyped") > 0 {
				t.Errorf("%d failures were logged, want %d, and not the password", n, logins)
			}
		}
		time.Sleep(25 * time.Second)
		harness.WriteSecret(t, dir, "mistyped")
		time.Sleep(time.Minute)
		mustHaveFailed(1)
		time.Sleep(20 * time.Minute)
		mustHaveFailed(4) // after 2, 4 and 8 more checks

		harness.WriteSecret(t, dir, "right")
		time.Sleep(20 * time.Minute)
		harness.WriteSecret(t, dir, "mistyped")
		time.Sleep(4 * time.Minute)
		mustHaveFailed(6) // the success has ended the backoff
	})
}

// Expiring sessions are reauthenticated in time and without errors (KIP-368).
func TestSessionsAreRenewed(t *testing.T) {
	check := func(t *testing.T, arguments ...string) {
		s := harness.NewSite(t, harness.NewSASLCluster(t), arguments...)
		time.Sleep(295 * time.Second)
		if lacks := harness.Has(harness.Samples{
			`lso_exporter_sweeps_total{result="complete"}`:     30,
			`lso_exporter_errors_total{kind="authentication"}`: 0,
			`lso_exporter_errors_total{kind="unreachable"}`:    0,
		})(s.Scrape()); lacks != "" {
			t.Errorf("want %s", lacks)
		}
	}
	t.Run("password", func(t *testing.T) {
		memnet.Test(t, func(t *testing.T) {
			check(t, "--kafka.sasl.mechanism=PLAIN", "--kafka.sasl.username=alice", "--kafka.sasl.password="+harness.WriteSecret(t, t.TempDir(), "right"))
		})
	})
	t.Run("token", func(t *testing.T) {
		memnet.Test(t, func(t *testing.T) {
			issuer := tokens.NewIssuer(t)
			issuer.Unsecured, issuer.Lifetime, issuer.Clients["exporter"] = true, 80*time.Second, "right"
			check(t, "--kafka.sasl.mechanism=OAUTHBEARER", "--kafka.sasl.oauth.token-url=http://"+harness.ServeHTTP(t, issuer)+"/token",
				"--kafka.sasl.oauth.client-id=exporter", "--kafka.sasl.oauth.client-secret="+harness.WriteSecret(t, t.TempDir(), "right"))
			// Fewer than 4 tokens cannot cover the time. Sweeps share them.
			if n := issuer.Requests(); n < 4 || n > 10 {
				t.Errorf("%d tokens were requested in 30 sweeps", n)
			}
		})
	})
}
