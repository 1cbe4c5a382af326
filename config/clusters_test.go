package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const twoClusters = `sweep: {interval: 20s}
clusters:
  - cluster: blue
    kafka: {brokers: ["blue:9092"], sasl: {mechanism: PLAIN, username: u, password: "${PASSWORD}"}}
  - cluster: green
    kafka: {brokers: ["green:9092"]}
    sweep: {interval: 30s}
`

func loadClustersFile(t *testing.T, content string) (*Loaded, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "exporter.yml")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return Load(Sources{File: path, Environment: []string{"PASSWORD=hunter2"}})
}

// The second round loads what the first printed.
func TestClustersInheritAndPrint(t *testing.T) {
	content := twoClusters
	for range 2 {
		loaded, err := loadClustersFile(t, content)
		if err != nil {
			t.Fatal(err)
		}
		for i, want := range []struct {
			name, user string
			interval   time.Duration
		}{{"blue", "u", 20 * time.Second}, {"green", "", 30 * time.Second}} {
			if c, err := loaded.Clusters()[i].Validated(); err != nil || c.Cluster != want.name || c.Kafka.SASL.Username != want.user || c.Sweep.Interval != want.interval {
				t.Errorf("%+v, %v; want %+v", c, err, want)
			}
		}
		var printed strings.Builder
		if err := loaded.Print(&printed); err != nil || strings.Contains(printed.String(), "hunter2") {
			t.Fatalf("%v\n%s", err, &printed)
		}
		content = printed.String()
	}
}

func TestInvalidClusters(t *testing.T) {
	for extra, want := range map[string]string{
		"":                                   "has several clusters; choose one",
		"cluster: red":                       "choose one of blue, green",
		"kafka: {sasl: {password: hunter2}}": "is not shared between clusters",
		"  - cluster: blue":                  ":8: clusters has an entry without a name of its own",
		"  - red":                            ":8: clusters has an entry without a name of its own",
		"    log: {level: debug}":            ":8: log.level applies to the whole process",
		"    clusters: [{cluster: red}]":     "is an unknown key",
		"  - cluster: red\ncluster: red":     ":8: kafka.brokers",
	} {
		loaded, err := loadClustersFile(t, twoClusters+extra)
		if err == nil {
			_, err = loaded.Validated()
		}
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v, want %q", extra, err, want)
		}
	}
}
