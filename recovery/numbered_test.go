package recovery_test

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

// This file has the oracle for lost markers: an application that numbers its records and logs their
// outcomes, and an operator who follows the printed steps with that log.

// numbered is a cluster with that application and an exporter.
type numbered struct {
	*harness.Site
	exporter *harness.Site
	version  int
	producer *kgo.Client
	topics   []string

	// committed has the outcome of each record by its value, and open those of the live transaction.
	committed map[string]bool
	open      []string
	// ownMarker has the records that were written after the last leader change.
	ownMarker        []string
	written, backups int
}

func newNumbered(t *testing.T, version int, replicas []int32, topics ...string) *numbered {
	s := harness.NewFragileWith(t, "", map[string]string{
		"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found": "true",
	})
	for _, topic := range topics {
		s.Create(topic, replicas)
		s.Configure(topic, "min.insync.replicas", "1")
	}
	return &numbered{Site: s, version: version, producer: writerOf(s, "app", version), topics: topics, committed: make(map[string]bool)}
}

// replaceExporter starts an exporter that knows nothing, at the address of the last one.
func (n *numbered) replaceExporter(flags ...string) {
	if n.exporter != nil {
		n.exporter.Stop()
	}
	n.exporter = harness.NewSite(n.T, n.Cluster, append(flags, harness.AtFixedPort)...)
	time.Sleep(time.Second)
}

// write begins a transaction with some batches in each topic.
func (n *numbered) write(batches int) {
	n.Must(n.producer.BeginTransaction())
	for range batches {
		for _, topic := range n.topics {
			n.written++
			n.open = append(n.open, fmt.Sprint(topic, "-", n.written))
			n.Must(n.producer.ProduceSync(n.T.Context(), harness.Record(topic, 0, n.open[len(n.open)-1])).FirstErr())
		}
	}
	n.ownMarker = n.open
}

func (n *numbered) finish(how kgo.TransactionEndTry) {
	n.End(n.producer, how)
	for _, value := range n.open {
		n.committed[value] = bool(how)
	}
	n.open = nil
}

// restartProducer aborts any live transaction.
func (n *numbered) restartProducer() {
	n.producer, n.open = writerOf(n.Site, "app", n.version), nil
	_, _, err := n.producer.ProducerID(n.T.Context())
	n.Must(err)
}

// loseCommit commits some batches in an outage, from offset 2. The next transaction aborts them. After a
// pause of 30 s or more, the evidence of version 1 proves the first batch.
func (n *numbered) loseCommit(pause time.Duration, batches int) {
	n.write(1)
	n.finish(kgo.TryCommit)
	time.Sleep(pause)
	n.write(batches)
	during(n.Site, 15*time.Second, func() { n.finish(kgo.TryCommit) })
	n.write(3)
	n.finish(kgo.TryAbort)
}

// denyRead takes the Read ACL on a topic away, until grant is called.
func (n *numbered) denyRead(topic string) (grant func()) {
	allow := func(operations ...kadm.ACLOperation) {
		_, err := n.Admin.CreateACLs(n.T.Context(), kadm.NewACLs().Topics(topic).Operations(operations...).Allow("User:ANONYMOUS").ResourcePatternType(kadm.ACLPatternLiteral))
		n.Must(err)
		time.Sleep(time.Second)
	}
	allow(kadm.OpWrite, kadm.OpAlterConfigs)
	return func() { allow(kadm.OpRead) }
}

// electUncleanly lets broker 3 lead the topics, although it is not in sync.
func (n *numbered) electUncleanly() {
	n.Must(n.Cluster.Start(3))
	time.Sleep(2 * time.Second)
	var partitions kadm.TopicsSet
	for _, topic := range n.topics {
		partitions.Add(topic, 0)
	}
	_, err := n.Admin.ElectLeaders(n.T.Context(), kadm.ElectLiveReplica, partitions)
	n.Must(err)
}

// stored returns every record in a topic's log.
func (n *numbered) stored(topic string) (records []*kgo.Record) {
	cl := harness.Connect(n.T, n.Cluster, kgo.ConsumeTopics(topic))
	defer cl.Close()
	ctx, cancel := context.WithTimeout(n.T.Context(), time.Second)
	defer cancel()
	for ctx.Err() == nil {
		records = append(records, cl.PollFetches(ctx).Records()...)
	}
	return records
}

// damage is how a read_committed consumer's records differ from the application's log.
type damage struct {
	// undelivered records are still in the log, and removed ones are not.
	undelivered, removed, exposed, duplicated []string
}

func (d damage) none() bool {
	return len(d.undelivered)+len(d.removed)+len(d.exposed)+len(d.duplicated) == 0
}

func (n *numbered) damage() (d damage) {
	received, stored := make(map[string]int), make(map[string]bool)
	for _, topic := range n.topics {
		for _, r := range visible(n.Site, topic, 0) {
			received[string(r.Value)]++
		}
		for _, r := range n.stored(topic) {
			stored[string(r.Value)] = true
		}
	}
	for value, times := range received {
		if !n.committed[value] {
			d.exposed = append(d.exposed, value)
		}
		if times > 1 {
			d.duplicated = append(d.duplicated, value)
		}
	}
	for value, committed := range n.committed {
		switch {
		case !committed, received[value] > 0:
		case stored[value]:
			d.undelivered = append(d.undelivered, value)
		default:
			d.removed = append(d.removed, value)
		}
	}
	return d
}

func (n *numbered) mustBeWhole() {
	n.T.Helper()
	if d := n.damage(); !d.none() {
		n.T.Fatalf("%+v", d)
	}
}

// alertCommands returns the commands of the due alerts on transactions.
func alertCommands(s *harness.Site) (commands []string) {
	for _, a := range reportOf(s).Alerts {
		if a.Due() && strings.HasPrefix(a.Name, "KafkaTransaction") {
			commands = append(commands, a.Command)
		}
	}
	return commands
}

// executing turns a dry run into the command that applies it.
func (n *numbered) executing(command string) string {
	if strings.Contains(command, "--execute") {
		return command
	}
	n.backups++
	return fmt.Sprintf("%s --execute --backup=%d.jsonl", command, n.backups)
}

var printedRange = regexp.MustCompile(` --range=(\w+):0:(\d+)-(\d+)`)

// printed returns the repair commands in a plan that end with a flag.
func printed(plan, flag string) []string {
	return regexp.MustCompile(`(?m)lso-exporter repair .* `+flag+`$`).FindAllString(plan, -1)
}

// stateOutcomes follows the steps in a command's output. It states each record's outcome separately.
func (n *numbered) stateOutcomes(output string) {
	n.T.Helper()
	for _, command := range printed(output, "--commit") {
		n.stateRanges(strings.TrimSuffix(command, " --commit"), output)
	}
}

func (n *numbered) stateRanges(command, output string) {
	n.T.Helper()
	for _, step := range printedRange.FindAllStringSubmatch(command, -1) {
		first, _ := strconv.ParseInt(step[2], 10, 64) // the expression has checked both
		last, _ := strconv.ParseInt(step[3], 10, 64)
		for _, r := range n.stored(step[1]) {
			if r.Offset < first || r.Offset > last {
				continue
			}
			if slices.Contains(n.ownMarker, string(r.Value)) {
				n.T.Fatalf("%s is known to be aborted, but called unknown:\n%s", r.Value, output)
			}
			outcome := "--abort"
			if n.committed[string(r.Value)] {
				outcome = "--commit"
			}
			n.Command(0, n.executing(fmt.Sprintf("%s --range=%s:0:%d-%d %s", printedRange.ReplaceAllString(command, ""), step[1], r.Offset, r.Offset, outcome)))
		}
	}
}
