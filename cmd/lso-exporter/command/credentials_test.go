package command_test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/tokens"
)

func runIn(t *testing.T, environment []string, line string) (status int, output string) {
	r := harness.Run(t.Context(), environment, "", strings.Fields(line)...)
	return r.Status, r.Stdout + r.Stderr
}

func TestTheDocumentedTestFailsWithAWrongPassword(t *testing.T) {
	manual, err := os.ReadFile("../../../docs/guides/planned-work.md")
	documented := regexp.MustCompile(`(?m)^(kubectl .* -- )?lso-exporter (diagnose --(?:config.file|wait).*)$`).FindAllStringSubmatch(string(manual), -1)
	if err != nil || len(documented) != 2 {
		t.Fatalf("want one test for a pod and one for elsewhere, got %q: %v", documented, err)
	}
	harness.InDirectory(t, func(t *testing.T) {
		cluster := harness.NewSASLCluster(t)
		file := fmt.Sprintf("kafka: {brokers: [%q], sasl: {mechanism: PLAIN, username: alice, password: %q}}\nweb: {listen_address: ['127.0.0.1:10308']}\n",
			cluster.Bootstrap()[0], harness.WriteSecret(t, ".", "right"))
		if err := os.WriteFile("lso-exporter.yml", []byte(file), 0o600); err != nil {
			t.Fatal(err)
		}
		inherited := []string{"LSO_EXPORTER_CONFIG_FILE=lso-exporter.yml"}
		pod := append(inherited, harness.PodVariables...)
		harness.NewSiteWith(t, cluster, pod, harness.AtFixedPort).Await(harness.Has(harness.Samples{harness.SweepSuccess: 1}))
		harness.WriteSecret(t, ".", "wrong")
		for _, c := range []struct {
			environment []string
			line        string
			connects    bool
		}{
			{nil, documented[0][2], true},
			{pod, documented[0][2], true},
			{pod, documented[1][2], true},
			{inherited, "diagnose", true},
			{pod, "diagnose", false}, // the command of an alert
		} {
			status, output := runIn(t, c.environment, c.line)
			if failed := status == 2 && strings.Contains(output, "SASL authentication failed"); failed != c.connects {
				t.Errorf("%s with %q: status %d\n%s", c.line, c.environment, status, output)
			}
		}
	})
}

func TestPrintedCommandsLackTheValuesOfOAuthFlags(t *testing.T) {
	const value = "hunter2"
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragileWith(t, "", map[string]string{
			"listeners":                                       "PLAINTEXT://:0,SASL://:0",
			"listener.security.protocol.map":                  "PLAINTEXT:PLAINTEXT,SASL:SASL_PLAINTEXT",
			"sasl.enabled.mechanisms":                         "OAUTHBEARER",
			"listener.name.sasl.oauthbearer.sasl.jaas.config": `org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="broker";`,
		})
		s.Create("orders", harness.Fragile)
		s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Keyed("a", "1"))
		issuer := tokens.NewIssuer(t)
		issuer.Unsecured, issuer.Clients["exporter"] = true, "right"
		flags := []string{
			"--kafka.sasl.mechanism=OAUTHBEARER", "--kafka.sasl.oauth.token-url=http://" + harness.ServeHTTP(t, issuer) + "/token?key=" + value,
			"--kafka.sasl.oauth.client-id=exporter", "--kafka.sasl.oauth.client-secret=" + harness.WriteSecret(t, ".", "right"),
			"--kafka.sasl.oauth.extensions=pool=" + value, "--kafka.sasl.oauth.parameters=password=" + value,
		}
		var outputs []string
		for _, command := range []string{"diagnose", "repair --all", "config print"} {
			_, output := runIn(t, harness.PodVariables, fmt.Sprint(command, " --bootstrap-server=", s.Cluster.BootstrapOf("SASL")[0], " ", strings.Join(flags, " ")))
			outputs = append(outputs, output)
		}
		_, served := harness.Get(t, harness.NewSiteWith(t, harness.NewSASLCluster(t), harness.PodVariables, flags...).URL+"/config")
		for _, output := range append(outputs, served) {
			if strings.Contains(output, value) || !strings.Contains(output, "pool=<secret>") {
				t.Errorf("want only the extension's name in\n%s", output)
			}
		}
	})
}
