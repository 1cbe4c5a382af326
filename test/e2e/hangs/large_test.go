package hangs

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/test/kafka"
	"github.com/lso-exporter/lso-exporter/test/program"
)

// TestALargeLossOutlastsItsExporter lets a librdkafka transaction of 300 MB lose its COMMIT marker. The
// producer's next transaction aborts it, and the exporter is replaced before anybody acts.
func TestALargeLossOutlastsItsExporter(t *testing.T) {
	const (
		topic, id         = "orders", "checkpoints"
		records, perFlush = 300_000, 10_000
	)
	if *wanted == 0 {
		t.Skip("not run: it is part of make hangs")
	}
	r := &run{t: t, dir: t.TempDir(), kafka3: strings.HasPrefix(kafka.Version(t), "3.")}
	r.must(os.Symlink(program.Path(t), filepath.Join(r.dir, "lso-exporter")))
	r.cluster = kafka.StartFor(t, kafka.Config{Version: kafka.Version(t), Brokers: 3, Properties: map[string]string{
		"transaction.state.log.num.partitions": "1", "transaction.state.log.min.isr": "1", "unclean.leader.election.interval.ms": "1000",
	}})
	r.client = r.newClient(kgo.RecordPartitioner(kgo.ManualPartitioner()))
	r.admin = kadm.NewClient(r.client)
	r.createOn(steadyBroker, "__transaction_state", "compact")
	loseMarker := r.createFragile(topic)
	producer := libraries(t, r.cluster.Bootstrap())["librdkafka"]
	do := func(commands ...string) {
		for _, command := range commands {
			r.must(producer(id, command))
		}
	}
	free, err := net.Listen("tcp", "127.0.0.1:0") // both exporters need the address in the alert
	r.must(err)
	r.must(free.Close())
	serve := "serve --web.listen-address=" + free.Addr().String()

	var command string
	if !t.Run("the first exporter", func(t *testing.T) {
		exporter := program.Serve(t, r.program(serve))
		do("init", "begin")
		for first := 0; first < records; first += perFlush {
			do(fmt.Sprintf("fill %s %d %d", topic, first, first+perFlush), "flush")
		}
		loseMarker(func() { do("commit") })
		do("begin", "send orders 0 withdrawn", "flush", "abort")
		command = r.commandOnLoss(exporter)
	}) {
		return
	}
	program.Serve(t, r.program(serve))

	out, status := r.apply(command, "first.jsonl")
	if statement := regexp.MustCompile(`lso-exporter repair .* --commit`).FindString(out); status != 0 && statement != "" {
		_, status = r.apply(statement, "stated.jsonl")
	}
	if out, again := r.apply(command, "again.jsonl"); status != 0 || again != 0 || !strings.Contains(out, "Nothing to repair") {
		t.Errorf("the steps end with status %d, and the repeated command with %d", status, again)
	}
	received := r.committedRecords(topic)
	for n, record := range received {
		if string(record.Key) != strconv.Itoa(n) {
			t.Fatalf("record %d has the key %q", n, record.Key)
		}
	}
	if len(received) != records {
		t.Errorf("a read_committed consumer receives %d of %d records", len(received), records)
	}
}

// commandOnLoss waits for an alert on lost records, and returns its repair command.
func (r *run) commandOnLoss(exporter *program.Server) (command string) {
	r.await("an alert on the records", func() bool {
		var alerts struct{ Items []diagnose.Alert }
		r.must(json.Unmarshal([]byte(exporter.Get("/api/v1/alerts")), &alerts))
		for _, a := range alerts.Items {
			onLoss := a.Name == "KafkaTransactionUndelivered" || a.Name == "KafkaTransactionUnchecked"
			if a.Due() && onLoss && strings.HasPrefix(a.Command, "lso-exporter repair") {
				r.t.Log(a.Name, a.Detail)
				command = a.Command
			}
		}
		return command != ""
	})
	return command
}

// apply runs a repair command with --execute.
func (r *run) apply(command, file string) (out string, status int) {
	command += " --execute --backup=" + file
	began := time.Now()
	out, status = r.shell(command)
	r.t.Logf("%s\n%sstatus %d after %v", command, out, status, time.Since(began).Round(time.Second))
	return out, status
}
