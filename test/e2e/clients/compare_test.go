package clients

import (
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/kafka"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

const topic = "orders"

// commits are the offsets that each client commits on the topic's two
// partitions after reading all that its isolation level allows. Java and
// librdkafka commit their position, past transaction markers and aborted
// records. franz-go commits its last record plus one.
var commits = map[string]map[string][2]string{
	"read_committed":   {"java": {"14", "16"}, "librdkafka": {"14", "16"}, "franz-go": {"13", "10"}},
	"read_uncommitted": {"java": {"21", "16"}, "librdkafka": {"21", "16"}, "franz-go": {"21", "15"}},
}

// story writes the topic that consumers read. Partition 0 has a committed
// transaction and an open one with records after it. Partition 1 has an
// aborted transaction.
//
//	partition 0: 0-9 plain, 10-12 committed, 13 marker, 14-16 open, 17-20 plain
//	partition 1: 0-9 plain, 10-14 aborted, 15 marker
func story(c *cluster) (open *kgo.Client) {
	c.t.Helper()
	c.createTopics(2, topic)
	plain := c.client()
	c.produce(plain, topic, 0, 10)
	c.produce(plain, topic, 1, 10)
	c.end(c.transaction("committed", topic, 0, 3), kgo.TryCommit, topic, 0)
	c.end(c.transaction("aborted", topic, 1, 5), kgo.TryAbort, topic, 1)
	open = c.transaction("open", topic, 0, 3)
	c.produce(plain, topic, 0, 4)
	return open
}

func TestOnSimulator(t *testing.T) {
	kafka.Version(t)
	kafka.Long(t)
	compare(t, startSimulator(t))
}

func TestOnKafka(t *testing.T) { compare(t, startKafka(t)) }

// The exporter's figures match the tool's, apart from the documented
// differences. This holds while consumers run, and after they have left and the
// log has grown.
func compare(t *testing.T, c *cluster) {
	open := story(c)
	e := newExporter(c)
	var running []consumer
	var stops []func()
	for _, one := range consumers() {
		stop, err := one.start(t, c, topic)
		if missing(err) {
			t.Run(one.group(), func(t *testing.T) { t.Skip(err) })
			continue
		}
		c.must(err)
		running, stops = append(running, one), append(stops, stop)
	}
	teams := startTeams(c)
	await(e, running)
	awaitTeams(e, teams)
	atWork := c.send("--state", "--members", "--offsets")
	same(t, "at work", atWork, e, running)
	for _, one := range running {
		teams = append(teams, one.group())
	}
	sameMembers(t, atWork["--offsets"], e, teams)

	var all sync.WaitGroup
	for _, stop := range stops {
		all.Go(stop)
	}
	all.Wait()
	c.end(open, kgo.TryCommit, topic, 0)
	c.produce(c.client(), topic, 1, 5)
	furnish(c)
	e.sweep()
	e.sweep() // a commit above the high watermark is ahead from the second sweep on
	reported := c.send("--state", "--offsets")
	same(t, "gone", reported, e, running)
	differ(t, reported["--offsets"], e)
}

// await waits until every consumer has committed what it can, and the exporter
// has seen it.
func await(e *exporter, running []consumer) {
	e.cluster.t.Helper()
	kit.Await(e.cluster.t, patience, 200*time.Millisecond, func() string {
		e.sweep()
		var waiting []string
		for _, one := range running {
			for partition, want := range commits[one.isolation][one.client] {
				of := []string{"group", one.group(), "topic", topic, "partition", strconv.Itoa(partition)}
				if got := e.show("kafka_group_partition_committed_offset", of...); got != want {
					waiting = append(waiting, one.group()+" "+got+" instead of "+want)
				}
			}
		}
		return strings.Join(waiting, "\n")
	})
}

// same compares the last sweep with the tool's output.
func same(t *testing.T, when string, reported responses, e *exporter, running []consumer) {
	for _, one := range running {
		t.Run(one.group()+" "+when, func(t *testing.T) {
			printed, shown := reported.of(one.group()), e.of(one.group())
			if len(printed) < 3 || !slices.Equal(printed, shown) {
				t.Errorf("kafka-consumer-groups.sh prints\n%s\nthe exporter shows\n%s", strings.Join(printed, "\n"), strings.Join(shown, "\n"))
			}
		})
	}
}
