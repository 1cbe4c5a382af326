package kafka

import (
	"context"
	"errors"
	"fmt"
	"os"
	"testing"
)

// VersionVariable is the environment variable that names the version of Kafka
// on which tests are to run.
const VersionVariable = "LSO_KAFKA"

// Version returns the Kafka version from the environment. It skips the test if
// none is set.
func Version(t testing.TB) string {
	t.Helper()
	version := os.Getenv(VersionVariable)
	if version == "" {
		t.Skipf("not run: set %s=4.3.1 to test against a real Kafka (needs Java 25 and Maven)", VersionVariable)
	}
	return version
}

// LongVariable is the environment variable that enables long-running tests
// against a real Kafka.
const LongVariable = "LSO_LONG"

// Long skips the test unless LongVariable is set.
func Long(t testing.TB) {
	t.Helper()
	if os.Getenv(LongVariable) == "" {
		t.Skipf("not run: set %s=1 to run long tests", LongVariable)
	}
}

// InMemory returns a memory-backed Config.Parent, or "" if there is none.
// Kafka flushes files for each replica that it creates. On a slow disk, brokers
// report partitions long before they lead them.
func InMemory() string {
	const folder = "/dev/shm"
	if info, err := os.Stat(folder); err != nil || !info.IsDir() {
		return ""
	}
	return folder
}

// StartFor starts a cluster that stops with the test. It skips the test if a
// prerequisite is missing.
func StartFor(t testing.TB, config Config) *Cluster {
	t.Helper()
	c, err := Start(context.Background(), config)
	if errors.Is(err, ErrNotRun) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() && os.Getenv("LSO_KAFKA_LOGS") != "" {
			for _, n := range c.nodes {
				t.Log(fmt.Sprintf("log of node %d:\n", n.id) + c.Log(int32(n.id)))
			}
		}
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	})
	return c
}
