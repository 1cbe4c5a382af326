package outcomes

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/test/kafka"
)

const offsetsTopic = "__consumer_offsets"

func TestRepairCommand(t *testing.T) {
	t.Parallel()
	l, _ := onSimulator(t)
	l.checkRepairs(false)
	l.run(2, "--backup", "repair", "--topic=kept", "--partition=0", "--execute")
	l.run(2, "mutually exclusive", "repair", "--topic=kept", "--partition=0", "--commit", "--abort")
	l.run(2, "--all", "repair")
}

func TestRepairCommandOnKafka(t *testing.T) {
	onKafka(t).checkRepairs(strings.HasPrefix(kafka.Version(t), "3."))
}

// hangAll leaves a committed transaction open in kept and __consumer_offsets, and
// an aborted one in dropped. Kafka 4 skips the marker of a leaderless partition.
// Kafka 3 does not, so there an unclean election loses it.
func (l *live) hangAll(kafka3 bool) {
	replicas, topics := []int32{2}, []string{"kept", "dropped", offsetsTopic}
	if kafka3 {
		replicas = []int32{3, 2}
	}
	for _, topic := range topics {
		l.create(topic, replicas, "unclean.leader.election.enable=true")
	}
	l.create(elsewhere, []int32{coordinator})
	committer, aborter := l.begin(l.writer(transactionalID), "kept", "a", "b"), l.begin(l.writer("aborter"), "dropped", "x")
	l.write(l.client(), "kept", "plain")
	l.write(committer, "kept", "c")
	l.sendOffset(committer, 42)
	l.must(l.brokers.Stop(l.ctx, 2))
	l.end(committer, kgo.TryCommit)
	l.end(aborter, kgo.TryAbort)
	if kafka3 {
		l.must(l.brokers.Stop(l.ctx, 3))
	}
	l.must(l.brokers.Start(l.ctx, 2))
	for _, topic := range topics {
		l.awaitOffsets(topic, 0, 1)
	}
	// Now each coordinator state is the opposite of the hanging outcome.
	l.end(l.begin(committer, elsewhere, "v"), kgo.TryAbort)
	l.end(l.begin(aborter, elsewhere, "v"), kgo.TryCommit)
}

// sendOffset adds an offset commit to the open transaction.
func (l *live) sendOffset(cl *kgo.Client, offset int64) {
	id, epoch, err := cl.ProducerID(l.ctx)
	l.must(err)
	added, err := (&kmsg.AddOffsetsToTxnRequest{TransactionalID: transactionalID, ProducerID: id, ProducerEpoch: epoch, Group: "group"}).RequestWith(l.ctx, cl)
	l.must(err)
	l.must(kerr.ErrorForCode(added.ErrorCode))
	topics, err := l.admin.ListTopics(l.ctx, elsewhere) // from Kafka 4.4, the request has the topic's ID
	l.must(err)
	sent, err := (&kmsg.TxnOffsetCommitRequest{TransactionalID: transactionalID, ProducerID: id, ProducerEpoch: epoch, Group: "group", Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: elsewhere, TopicID: topics[elsewhere].ID, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: offset}}}},
	}).RequestWith(l.ctx, cl)
	l.must(err)
	l.must(kerr.ErrorForCode(sent.Topics[0].Partitions[0].ErrorCode))
}

func (l *live) checkRepairs(kafka3 bool) {
	l.hangAll(kafka3)
	dir := l.t.TempDir()
	execute := func(topic, backup string) []string {
		args := []string{"repair", "--topic", topic, "--partition=0", "--execute", "--backup", filepath.Join(dir, backup)}
		if kafka3 {
			args = append(args, "--producer-stopped")
		}
		return args
	}
	l.run(1, `"transaction_outcome": "committed"`, "diagnose", "--topic=kept", "--output=json")
	l.run(0, "Write the COMMIT marker", "repair", "--topic=kept", "--partition=0")
	l.t.Log(l.run(0, "Wrote the COMMIT marker", execute("kept", "1")...))
	l.run(0, "Nothing to repair", execute("kept", "1")...)
	l.run(1, "never overwritten", execute("dropped", "1")...)
	l.run(0, "Wrote the ABORT marker", execute("dropped", "2")...)
	l.run(0, "Wrote the COMMIT marker", execute(offsetsTopic, "3")...)

	l.checkBackup(filepath.Join(dir, "1"), `"version":4`, `"key":null,"value":"YQ=="`, `"value":"Yg=="`, `"offset":3`, `{"type":"end","records":3}`)
	l.checkVisible(transactionalID, "kept", "a", "b", "plain", "c")
	l.checkVisible("aborter", "dropped")
	l.await("the committed offset", func() bool {
		offsets, err := l.admin.FetchOffsets(kadm.RequireStable(l.ctx), "group")
		return err == nil && offsets[elsewhere][0].At == 42
	})
}

// checkBackup requires mode 0600 and one line for each text.
func (l *live) checkBackup(path string, texts ...string) {
	info, err := os.Stat(path)
	l.must(err)
	content, err := os.ReadFile(path)
	l.must(err)
	if info.Mode().Perm() != 0o600 || !slices.EqualFunc(slices.Collect(strings.Lines(string(content))), texts, strings.Contains) {
		l.t.Errorf("backup with mode %v:\n%s", info.Mode(), content)
	}
}

// checkVisible commits one more record with the repaired ID, and compares what a
// read_committed consumer receives up to it.
func (l *live) checkVisible(id, topic string, want ...string) {
	l.end(l.begin(l.writer(id), topic, "last"), kgo.TryCommit)
	reader := l.client(kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	var got []string
	l.await("the last record of "+topic, func() bool {
		reader.PollFetches(l.ctx).EachRecord(func(r *kgo.Record) { got = append(got, string(r.Value)) })
		return slices.Contains(got, "last")
	})
	if !slices.Equal(got, append(want, "last")) {
		l.t.Errorf("%s has %q, want %q and last", topic, got, want)
	}
}
