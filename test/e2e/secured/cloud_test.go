package secured

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/collector/security"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/monitor"
	"github.com/lso-exporter/lso-exporter/simbroker"
)

// platform is the environment that the clouds give a workload. It points every
// endpoint at the mock, so no test can reach a default one.
const platform = `AWS_REGION=` + cloudRegion + ` AWS_ENDPOINT_URL_STS={url} AWS_EC2_METADATA_SERVICE_ENDPOINT={url}
	AWS_ROLE_ARN=irsa AWS_WEB_IDENTITY_TOKEN_FILE={dir}/identity
	AWS_CONTAINER_CREDENTIALS_FULL_URI={url}/pod AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE={dir}/identity
	AWS_SHARED_CREDENTIALS_FILE={dir}/credentials AWS_CONFIG_FILE={dir}/config
	AZURE_AUTHORITY_HOST={url}/ AZURE_TENANT_ID=tenant AZURE_CLIENT_ID=client AZURE_FEDERATED_TOKEN_FILE={dir}/identity
	GCE_METADATA_HOST={host}`

const (
	iam         = "MECHANISM=AWS_MSK_IAM AWS_CREDENTIALS="
	bearer      = "MECHANISM=OAUTHBEARER OAUTH_"
	unavailable = "is unavailable (503 Service Unavailable"
)

type cloudCase struct {
	name     string
	settings string // variables without LSO_EXPORTER_KAFKA_SASL_
	issuer   string // of the credentials that the broker must see
	expired  string // the error once they have expired during an outage
}

var cloudCases = []cloudCase{
	{"static keys", iam + "static AWS_ACCESS_KEY_ID=file:{dir}/id AWS_SECRET_ACCESS_KEY=file:{dir}/secret AWS_SESSION_TOKEN=file:{dir}/session", "file", ""},
	{"profile", iam + "profile", "file", ""},
	{"profile with a role", iam + "profile AWS_PROFILE=chained", "assumed", unavailable},
	{"IRSA", iam + "irsa", "irsa", unavailable},
	{"pod identity", iam + "pod_identity", "pod", unavailable},
	{"instance role", iam + "instance_role", "node", unavailable},
	{"assumed role", iam + "web_identity AWS_ROLE_ARN=assumed AWS_EXTERNAL_ID=external", "assumed", unavailable},
	{"token file", bearer + "TOKEN_FILE={dir}/token", "file", "have expired"},
	{"Azure", bearer + "SOURCE=azure", "azure", unavailable},
	{"Google", bearer + "SOURCE=google", "google", unavailable},
}

func TestCloudIdentities(t *testing.T) {
	cluster, err := simbroker.Start(simbroker.Config{Brokers: 1, ListenAddress: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cluster.Close() })
	(&world{seed: cluster.Bootstrap()[0]}).createTopic(t)
	for _, c := range matrix.Sample(cloudCases, 4) {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			p := startProvider(t)
			fill := strings.NewReplacer("{url}", p.url, "{dir}", p.dir, "{host}", strings.TrimPrefix(p.url, "http://")).Replace
			environment := strings.Fields(fill(platform + strings.ReplaceAll(" "+c.settings, " ", " LSO_EXPORTER_KAFKA_SASL_")))
			environment = append(environment, "LSO_EXPORTER_KAFKA_BROKERS="+startGateway(t, cluster.Bootstrap()[0], p.verify))
			var output string
			t.Run("serve", func(t *testing.T) { output = monitored(t, environment) })
			output += c.lifecycle(t, p, environment)
			p.locked(func() { requireNoLeak(t, output, p.secrets...) })
		})
	}
}

// monitored runs the exporter until it has read the test topic, and returns its
// log and pages.
func monitored(t *testing.T, environment []string, arguments ...string) string {
	t.Helper()
	s := serve(t, environment, append(arguments, "--sweep.interval=2s", "--kafka.request-timeout=1s")...)
	s.until("topic orders is seen", func() bool { return s.sample(seen) == "0" })
	return s.pages() + s.Output()
}

func requireNoLeak(t *testing.T, output string, secrets ...string) {
	t.Helper()
	for _, secret := range secrets {
		if form := leak(output, secret); form != "" {
			t.Errorf("the output contains the secret %s", form)
		}
	}
}

// lifecycle connects through an outage, expiry, rotation and revocation. It
// returns the errors.
func (c cloudCase) lifecycle(t *testing.T, p *provider, environment []string) (output string) {
	connect := connectorOnClock(t, p, environment)
	step := func(name string, skip time.Duration, down bool, want string) {
		t.Helper()
		p.locked(func() { p.skipped, p.down = p.skipped+skip, down })
		err := connect()
		output += fmt.Sprintln(err)
		p.locked(func() {
			if !strings.Contains(fmt.Sprint(err), cmp.Or(want, "<nil>")) || p.accepted.issuer != c.issuer {
				t.Errorf("%s: got %v with credentials from %q, want %q", name, err, p.accepted.issuer, want)
			}
		})
	}
	step("first connection", 0, false, "")
	step("outage before expiry", lifetime/2, true, "")
	step("outage after expiry", lifetime, true, c.expired)
	p.rotate(t)
	step("rotated", time.Minute, false, "")
	p.locked(func() { clear(p.grants) })
	step("revoked", 0, false, "SASL authentication failed")
	p.rotate(t)
	step("rotated after revocation", time.Minute, false, "")
	return output
}

// connectorOnClock returns a function that opens one authenticated connection.
func connectorOnClock(t *testing.T, p *provider, environment []string) func() error {
	loaded, err := config.Load(config.Sources{Environment: environment})
	if err != nil {
		t.Fatal(err)
	}
	c, err := loaded.Validated()
	if err != nil {
		t.Fatal(err)
	}
	settings := monitor.SecuritySettings(c, nil)
	settings.Now = func() (now time.Time) {
		p.locked(func() { now = p.now() })
		return now
	}
	connector, err := security.New(settings)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(connector.Close)
	return func() error {
		client, err := kgo.NewClient(append(connector.Options(), kgo.SeedBrokers(c.Kafka.Brokers...), kgo.DisableClientMetrics())...)
		if err != nil {
			return err
		}
		defer client.Close()
		return connector.Explain(client.Ping(t.Context()), c.Kafka.Brokers[0])
	}
}
