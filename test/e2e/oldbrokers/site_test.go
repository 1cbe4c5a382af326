package oldbrokers

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/test/kafka"
	"github.com/lso-exporter/lso-exporter/test/kit"
	"github.com/lso-exporter/lso-exporter/test/program"
)

const (
	// patience only ends a failed test, so it allows for a busy machine.
	patience     = 3 * time.Minute
	pollInterval = 500 * time.Millisecond
	// slowPollInterval is for waits that take many seconds.
	slowPollInterval = 3 * time.Second
)

// A site is one broker, and the programs of its operator.
type site struct {
	version string
	cluster *kafka.Cluster
	// broker is the address for superusers.
	broker string
	// connection has the flags with which the operator connects to Kafka.
	connection string
	// bin has lso-exporter and the tools of the broker's version.
	bin      string
	exporter *program.Server
}

func newSite(t *testing.T, version string, security *kafka.Security) *site {
	s := &site{version: version, bin: t.TempDir()}
	s.cluster = kafka.StartFor(t, kafka.Config{Version: version, Brokers: 1, Secured: security, Parent: kafka.InMemory(), Properties: map[string]string{
		"offsets.topic.num.partitions":             "1",
		"offsets.topic.replication.factor":         "1",
		"transaction.state.log.num.partitions":     "5",
		"transaction.state.log.replication.factor": "1",
		"transaction.state.log.min.isr":            "1",
	}})
	s.broker = s.cluster.Bootstrap()[0]
	s.connection = "--bootstrap-server=" + s.broker
	s.allocateProducerIDs(t)
	must(t, kafka.WriteScripts(t.Context(), s.bin, version))
	path := *binary
	if path == "" {
		path = program.Path(t)
	}
	must(t, os.Symlink(path, filepath.Join(s.bin, "lso-exporter")))
	return s
}

// allocateProducerIDs makes the broker fetch its first block of IDs. On Kafka 3.5, each request for
// an ID holds a thread until then, so several at once can leave none for the broker's own request.
func (s *site) allocateProducerIDs(t *testing.T) {
	client := s.newClient(t)
	kit.Until(t, patience, pollInterval, "a producer ID", func() bool {
		resp, err := kmsg.NewPtrInitProducerIDRequest().RequestWith(t.Context(), client)
		return err == nil && resp.ErrorCode == 0
	})
}

func (s *site) startExporter(t *testing.T) {
	s.exporter = program.Serve(t, exec.Command(filepath.Join(s.bin, "lso-exporter"), "serve", s.connection, "--alerts.stalled="+stalled.String()))
}

func (s *site) newClient(t *testing.T, options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(s.broker), kgo.MetadataMinAge(pollInterval))...)
	must(t, err)
	t.Cleanup(client.Close)
	return client
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
