//go:build unix

package docs

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/kafka"
)

var (
	changesOffsets  = regexp.MustCompile(`^kafka-\w+-groups\.sh .*--(reset-offsets|delete)`)
	namesPartitions = regexp.MustCompile(`--(input-)?topic \S+:\d`)
	// copiesOffsets matches the two commands that copy all offsets of billing to the new group billing-v2.
	copiesOffsets = regexp.MustCompile(`--dry-run --export|--group billing-v2 --reset-offsets --from-file`)
	statesRisk    = regexp.MustCompile(`\b(loses|skips|repeats|twice|duplicates)\b`)
)

// offsetCommands returns the documented commands that reset or delete committed offsets.
func offsetCommands(t *testing.T) []command {
	found := slices.DeleteFunc(commands(t), func(c command) bool { return !c.complete() || !changesOffsets.MatchString(c.text) })
	if len(found) == 0 {
		t.Fatal("no command changes offsets")
	}
	return found
}

// Kafka's tools reset a whole topic unless the command names partitions.
func TestOffsetCommandsNameTheirPartitionsAndTheirRisk(t *testing.T) {
	const linesBefore = 3 // a code block follows its paragraph after an empty line and a fence
	content := pages(t)
	for _, c := range offsetCommands(t) {
		if strings.Contains(c.text, "--reset-offsets") && !namesPartitions.MatchString(c.text) && !copiesOffsets.MatchString(c.text) {
			t.Errorf("%s\nresets healthy partitions too: write --topic orders:3", c)
		}
		if strings.Contains(c.text, "--dry-run") {
			continue
		}
		lines := strings.Split(content[c.page], "\n")[max(0, c.line-1-linesBefore):c.line]
		if before, _, _ := strings.Cut(strings.Join(lines, "\n"), c.text); !statesRisk.MatchString(before) {
			t.Errorf("%s\nfollows no sentence on what it loses or repeats", c)
		}
	}
}

// A position is a group's committed offset on a partition.
type position struct {
	group, topic string
	partition    int32
}

// Each command runs with Kafka's own tool. It must change what its page is about, and nothing else.
func TestKafkaToolsLeaveHealthyPartitionsAlone(t *testing.T) {
	const committed = 1 // of two records, so that a reset in either direction shows
	version := kafka.Version(t)
	cluster := kafka.StartFor(t, kafka.Config{Version: version, Brokers: 1, Properties: map[string]string{
		"offsets.topic.replication.factor": "1", "offsets.topic.num.partitions": "1",
	}})
	folder := t.TempDir()
	must(t, kafka.WriteScripts(t.Context(), folder, version))
	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.Bootstrap()...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	must(t, err)
	defer client.Close()
	admin := kadm.NewClient(client)
	_, err = admin.CreateTopics(t.Context(), 4, 1, nil, "orders", "refunds")
	must(t, err)
	positions := []position{{"billing", "orders", 3}, {"billing", "orders", 0}, {"billing", "refunds", 0}, {"shipping", "orders", 3}}
	for _, p := range slices.Repeat(positions, committed+1) {
		must(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: p.topic, Partition: p.partition}).FirstErr())
	}
	for _, c := range offsetCommands(t) {
		for _, p := range positions {
			var offsets kadm.Offsets
			offsets.AddOffset(p.topic, p.partition, committed, -1)
			must(t, admin.CommitAllOffsets(t.Context(), p.group, offsets))
		}
		if status, output := run(t, folder, fill(c.text, cluster.Bootstrap()[0], "", "")); status != 0 || complaint.MatchString(output) {
			t.Errorf("%s\nended with status %d:\n%s", c, status, output)
		}
		for _, p := range positions {
			offsets, err := admin.FetchOffsets(t.Context(), p.group)
			must(t, err)
			offset, found := offsets.Lookup(p.topic, p.partition)
			if changed := !found || offset.At != committed; changed != p.affectedBy(c) {
				t.Errorf("%s\n%+v: changed is %t", c, p, changed)
			}
		}
		t.Log(c)
	}
	copied, err := admin.FetchOffsets(t.Context(), "billing-v2")
	must(t, err)
	for _, p := range positions {
		if offset, found := copied.Lookup(p.topic, p.partition); p.group == "billing" && (!found || offset.At != committed) {
			t.Errorf("billing-v2 has no copy of %+v", p)
		}
	}
}

// affectedBy reports whether a command is meant to change a position. In the manual's examples, billing has a
// problem on orders-3, has dropped refunds, or is retired.
func (p position) affectedBy(c command) bool {
	switch {
	case p.group != "billing" || copiesOffsets.MatchString(c.text):
		return false
	case strings.Contains(c.text, "--reset-offsets"):
		return p.topic == "orders" && p.partition == 3
	case strings.Contains(c.text, "--delete-offsets"):
		return p.topic == "refunds"
	}
	return true
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
