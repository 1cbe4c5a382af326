// Package litmus holds the litmus tests: minimal scenarios that distinguish correct
// Kafka behaviour from incorrect. They run on the simulator, in process with simulated
// time and over TCP, and on a real Kafka. The expected outputs come from Apache Kafka
// 4.3.1. README.md explains what is not covered.
package litmus

import (
	"embed"
	"fmt"
	"io/fs"
	"strings"

	"github.com/lso-exporter/lso-exporter/simbroker/scenario"
)

//go:embed *.txt
var texts embed.FS

//go:embed server.properties
var serverProperties string

// Scenarios are all litmus tests, by name.
func Scenarios() ([]*scenario.Scenario, error) {
	names, err := fs.Glob(texts, "*.txt")
	if err != nil {
		return nil, err
	}
	var scenarios []*scenario.Scenario
	for _, name := range names {
		text, err := texts.ReadFile(name)
		if err != nil {
			return nil, err
		}
		s, err := scenario.Parse(strings.TrimSuffix(name, ".txt"), string(text))
		if err != nil {
			return nil, err
		}
		scenarios = append(scenarios, s)
	}
	return scenarios, nil
}

// Properties returns the broker properties for the litmus tests.
func Properties() map[string]string {
	properties := map[string]string{}
	for line := range strings.SplitSeq(serverProperties, "\n") {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		name, value, found := strings.Cut(line, "=")
		if !found {
			panic(fmt.Sprintf("server.properties: %q is not NAME=VALUE", line))
		}
		properties[name] = value
	}
	return properties
}
