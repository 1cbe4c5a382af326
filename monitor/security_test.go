package monitor

import (
	"os"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/config"
)

// Printed commands carry the properties file, and IAM rules out the verdict ownerless.
func TestSecurityReachesReportsAndCollector(t *testing.T) {
	for _, test := range []struct {
		settings, commandConfig string
		external                bool
	}{
		{"", "", false},
		{"COMMAND_CONFIG=" + os.DevNull, os.DevNull, false},
		{"TLS_ENABLED=true", "client.properties", false},
		{"SASL_MECHANISM=AWS_MSK_IAM SASL_AWS_CREDENTIALS=static", "client.properties", true},
	} {
		environment := []string{"AWS_REGION=eu-west-1", "AWS_ACCESS_KEY_ID=id", "AWS_SECRET_ACCESS_KEY=secret"}
		for setting := range strings.FieldsSeq("BROKERS=127.0.0.1:1 " + test.settings) {
			environment = append(environment, "LSO_EXPORTER_KAFKA_"+setting)
		}
		loaded, err := config.Load(config.Sources{Environment: environment})
		if err != nil {
			t.Fatal(err)
		}
		c, err := Validate(loaded)
		if err != nil {
			t.Fatal(err)
		}
		kafka, err := NewKafka(c, nil)
		if err != nil {
			t.Fatal(err)
		}
		if file, external := diagnoseOptions(c, kafka).CommandConfig, VerdictOptions(c).ExternalAuthorization; file != test.commandConfig || external != test.external {
			t.Errorf("%s: --command-config %q, external authorization %t", test.settings, file, external)
		}
		kafka.Close()
	}
}
