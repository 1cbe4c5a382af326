//go:build unix

package docs

import (
	"context"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/kafka"
)

// complaint matches the error output of tools that exit with status 0 on
// failure.
var complaint = regexp.MustCompile(`(?m)^Error|^\s*at [a-z]+\.|Exception`)

// Kafka's tools accept the documented commands. Each runs in a shell with the
// tools' scripts, against resources that exist.
func TestKafkaTools(t *testing.T) {
	version := kafka.Version(t)
	kafka.Long(t)
	if strings.HasPrefix(version, "3.") {
		t.Skip("not run: the documentation describes the Kafka 4 tools")
	}
	cluster := kafka.StartFor(t, kafka.Config{Version: version, Brokers: 3, Secured: &kafka.Security{}})
	folder := t.TempDir()
	if err := kafka.WriteScripts(t.Context(), folder, version); err != nil {
		t.Fatal(err)
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.Bootstrap()...))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	begin(t, cluster.Bootstrap())
	if _, err := admin.CreateTopic(t.Context(), 1, 1, nil, "refunds"); err != nil { // a runbook deletes its offsets
		t.Fatal(err)
	}
	user := kadm.UpsertSCRAM{User: "lso-exporter", Mechanism: kadm.ScramSha512, Iterations: 4096, Password: "secret"}
	if _, err := admin.AlterUserSCRAMs(t.Context(), nil, []kadm.UpsertSCRAM{user}); err != nil {
		t.Fatal(err)
	}
	for _, text := range toolCommands(t) {
		// An earlier command may have deleted the group or ended the transaction.
		createGroup(t, admin)
		offset := held(t, admin, cluster.Bootstrap())
		text = fill(text, strings.Join(cluster.Bootstrap(), ","), fmt.Sprint(offset), segment(t, admin))
		status, output := run(t, folder, text)
		if status != 0 || complaint.MatchString(output) {
			t.Errorf("%s\nended with status %d:\n%s", text, status, output)
		}
		t.Logf("%s\n%s", text, output)
	}
}

// toolCommands returns the distinct documented commands of Kafka's tools.
func toolCommands(t *testing.T) []string {
	// The pages show these only in part.
	texts := []string{
		"kafka-dump-log.sh --print-data-log --files …",
		"kafka-features.sh --bootstrap-server BROKER upgrade --feature transaction.version=2",
		"kafka-features.sh --bootstrap-server BROKER upgrade --feature group.version=1",
		"kafka-share-groups.sh --bootstrap-server BROKER --describe --all-groups",
	}
	for _, c := range commands(t) {
		if strings.HasPrefix(program(c.text), "kafka-") && c.complete() && !slices.Contains(texts, c.text) {
			texts = append(texts, c.text)
		}
	}
	return texts
}

// createGroup commits an offset for the group billing.
func createGroup(t *testing.T, admin *kadm.Client) {
	t.Helper()
	var offsets kadm.Offsets
	offsets.AddOffset("orders", 3, 0, -1)
	if err := admin.CommitAllOffsets(t.Context(), "billing", offsets); err != nil {
		t.Fatal(err)
	}
}

// held returns the first offset of the open transaction in orders-3. If a
// command ended that transaction, it starts another.
func held(t *testing.T, admin *kadm.Client, seeds []string) int64 {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	var orders kadm.TopicsSet
	orders.Add("orders", 3)
	described, err := admin.DescribeProducers(ctx, orders)
	if err != nil {
		t.Fatal(err)
	}
	for _, topic := range described {
		for _, partition := range topic.Partitions {
			for _, producer := range partition.ActiveProducers {
				if producer.CurrentTxnStartOffset >= 0 {
					return producer.CurrentTxnStartOffset
				}
			}
		}
	}
	return begin(t, seeds)
}

// segment returns the path of a broker's segment file for orders-3.
func segment(t *testing.T, admin *kadm.Client) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	directories, err := admin.DescribeAllLogDirs(ctx, nil)
	if err != nil {
		t.Fatal(err)
	}
	file := ""
	directories.Each(func(d kadm.DescribedLogDir) {
		if _, found := d.Topics.Lookup("orders", 3); found {
			file = filepath.Join(d.Dir, "orders-3", "00000000000000000000.log")
		}
	})
	return file
}

// fill replaces the documentation's example values with real ones.
func fill(text, brokers, offset, segment string) string {
	return strings.NewReplacer(
		"--bootstrap-server …", "--bootstrap-server "+brokers,
		"BROKER", brokers, "kafka-1:9092", brokers,
		"--topic TOPIC", "--topic orders", "--topic T ", "--topic orders ", "--topic …", "--topic orders", "--entity-name TOPIC", "--entity-name orders",
		"--partition PARTITION", "--partition 3", "--partition P", "--partition 3", "--partition …", "--partition 3",
		"--group GROUP", "--group billing", "--group …", "--group billing",
		"--transactional-id ID", "--transactional-id billing-7", "--transactionalId ID", "--transactionalId billing-7", "--transactionalId …", "--transactionalId billing-7",
		"--start-offset OFFSET", "--start-offset "+offset, "--start-offset …", "--start-offset "+offset, "9123", offset,
		"--to-offset N", "--to-offset 0", "--to-datetime …", "--to-datetime 2026-01-01T00:00:00.000", "retention.ms=…", "retention.ms=604800000",
		"--files …", "--files "+segment,
		"User:PRINCIPAL", "User:lso-exporter", "--entity-name USER", "--entity-name lso-exporter",
	).Replace(text)
}
