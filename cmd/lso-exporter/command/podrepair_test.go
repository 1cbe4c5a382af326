package command

import (
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/config"
)

func TestPrintedCommandsTakeCredentialsIfThePodAuthenticates(t *testing.T) {
	for mechanism, want := range map[string]int{"none": 0, "PLAIN": 2} {
		c := config.Config{Pod: &config.Pod{Namespace: "shop", Container: "lso-exporter", Workload: "pod"}}
		c.Kafka.SASL.Mechanism = mechanism
		text := applyInPod(c, nil, false)
		supplied := strings.Count(text, "< admin.properties") + strings.Count(text, "cat admin.properties repair-")
		if strings.Count(text, "--credentials=-") != want || supplied != want {
			t.Errorf("with %s, want credentials in %d commands:\n%s", mechanism, want, text)
		}
	}
}
