package e2e

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
)

// readmeIncident leaves a transaction open for five minutes. G1 has read everything before the
// transaction, and the member of G2 is frozen.
const readmeIncident = `# A blocked consumer and a dead one.
property group.consumer.max.session.timeout.ms=3600000
property group.consumer.session.timeout.ms=3600000
topic T1

N(100) T1-0 => ok @0
OffsetCommit G1 T1-0 100 => ok
OffsetCommit G2 T1-0 40 => ok
joinConsumer G1 T1 => ok
joinConsumer G2 T1 => ok
InitProducerId X1 timeout=900s => ok (P1,0)
T(P1,0,0,150) T1-0 => ok @100
sweep => complete
observe 5m
`

// Each sample that the README shows is in the scrape of the incident that the README describes.
func TestMetricsInTheReadme(t *testing.T) {
	readme, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	samples := regexp.MustCompile(`(?m)^(kafka_\w+)\{(.*)\} (\S+)$`).FindAllStringSubmatch(string(readme), -1)
	if len(samples) == 0 {
		t.Fatal("the README shows no sample")
	}
	symbols := strings.NewReplacer(
		`partition="0",topic="orders"`, "T1-0", `topic="orders"`, "T1",
		`group="billing"`, "G1", `group="refunds"`, "G2", `"`, "", ",", " ",
	)
	text := readmeIncident
	for _, sample := range samples {
		name, labels, value := sample[1], sample[2], sample[3]
		text += fmt.Sprintf("show %s %s round=1 => %s\n", name, symbols.Replace(labels), value)
	}
	synctest.Test(t, func(t *testing.T) {
		s, opts := simulatedStage(t, "readme", text, nil)
		play(t, "", "readme", text, s, opts, false)
	})
}
