package config

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestTheStateDirectoryIsTheDefaultForProof(t *testing.T) {
	const twoClusters = `clusters: [{cluster: a, kafka: {brokers: ["a:1"]}}, {cluster: b, kafka: {brokers: ["b:1"]}, transactions: {proof_directory: /own}}]`
	for name, c := range map[string]struct {
		file, state string
		want        []string
	}{
		"no variable":         {"{}", "", []string{""}},
		"one directory":       {"{}", "/state", []string{"/state"}},
		"several directories": {"{}", "/state:/other", []string{"/state"}},
		"a setting":           {"transactions: {proof_directory: /own}", "/state", []string{"/own"}},
		"an empty setting":    {`transactions: {proof_directory: ""}`, "/state", []string{"/state"}},
		"several clusters":    {twoClusters, "/state", []string{"/state", "/own"}},
	} {
		file := filepath.Join(t.TempDir(), "lso-exporter.yml")
		if err := os.WriteFile(file, []byte(c.file), 0o600); err != nil {
			t.Fatal(err)
		}
		loaded, err := Load(Sources{File: file, Environment: []string{"STATE_DIRECTORY=" + c.state}})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		var got []string
		for _, cluster := range loaded.Clusters() {
			got = append(got, cluster.config.Transactions.ProofDirectory)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: the proof directories are %q, want %q", name, got, c.want)
		}
	}
}
