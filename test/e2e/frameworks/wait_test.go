//go:build linux

package frameworks

import (
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// wait runs that command, and requires an exit status.
func (s *site) wait(status int, arguments ...string) {
	s.t.Helper()
	cmd := exec.CommandContext(s.t.Context(), s.path("lso-exporter"), append([]string{"wait", "--bootstrap-server", s.bootstrap}, arguments...)...)
	out, err := cmd.CombinedOutput()
	s.t.Logf("wait %s\n%s", strings.Join(arguments, " "), out)
	if cmd.ProcessState.ExitCode() != status {
		s.t.Fatalf("got %v, want the exit status %d", err, status)
	}
}

// toolLag returns the sum of the column LAG of kafka-consumer-groups.sh.
func (s *site) toolLag(group string) (sum int) {
	const lagColumn = 5
	out, err := s.cluster.Tool(s.t.Context(), "consumer.group.ConsumerGroupCommand", "--bootstrap-server", s.bootstrap, "--describe", "--group", group)
	s.must(err)
	for line := range strings.Lines(out) {
		if columns := strings.Fields(line); len(columns) > lagColumn && columns[0] == group {
			n, _ := strconv.Atoi(columns[lagColumn]) // a partition without a committed offset has "-"
			sum += n
		}
	}
	return sum
}

// The application stage-0 is exactly-once, and copies input to the topic stage-0 through a repartition topic.
func TestWait(t *testing.T) {
	const records = 20000
	s := newSite(t, "clients")
	t.Parallel()
	ctx, producer := t.Context(), s.client(kgo.DefaultProduceTopic("input"), kgo.TransactionalID("source"))
	created, err := kadm.NewClient(producer).CreateTopics(ctx, 3, 1, nil, "input", "stage-0")
	s.must(err)
	s.must(created.Error())
	for _, how := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort} {
		s.must(producer.BeginTransaction())
		for n := range records {
			producer.Produce(ctx, kgo.KeyStringRecord(strconv.Itoa(n), strconv.Itoa(n)), nil)
		}
		s.must(producer.Flush(ctx))
		s.must(producer.EndTransaction(ctx, how))
	}

	s.wait(2, "--group=stage-0", "--timeout=2s")
	s.clients("clients", "stage-0")
	s.wait(0, "--group=stage-0", "--max-lag=0s", "--timeout=4m")

	// The reader commits the offset after its last record, as most clients do.
	reader := s.client(kgo.ConsumerGroup("reader"), kgo.ConsumeTopics("stage-0"), kgo.DisableAutoCommit())
	read := func(n int) {
		for n > 0 {
			fetched := reader.PollRecords(ctx, n)
			s.must(fetched.Err())
			s.must(reader.CommitRecords(ctx, fetched.Records()...))
			n -= fetched.NumRecords()
		}
	}
	read(records - 1)
	s.wait(1, "--group=reader", "--timeout=5s")
	read(1)
	s.wait(0, "--group=reader", "--timeout=30s")
	if s.toolLag("reader") == 0 {
		t.Error("Kafka's tool shows no lag, so the reader has left no marker")
	}
}
