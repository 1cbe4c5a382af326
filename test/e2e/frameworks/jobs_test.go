//go:build linux

package frameworks

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/internal/daemon"
)

func (s *site) client(options ...kgo.Opt) *kgo.Client {
	cl, err := kgo.NewClient(append(options, kgo.SeedBrokers(s.cluster.Bootstrap()...), kgo.FetchIsolationLevel(kgo.ReadCommitted()))...)
	s.must(err)
	s.t.Cleanup(cl.Close)
	return cl
}

// startTraffic writes one numbered record per second to the topic input and to
// input.txt, and runs a read_committed group NAME-reader on each topic.
func (s *site) startTraffic(topics []string) {
	ctx, producer := s.t.Context(), s.client(kgo.DefaultProduceTopic("input"))
	created, err := kadm.NewClient(producer).CreateTopics(ctx, 1, 1, nil, append(topics, "input")...)
	s.must(err)
	s.must(created.Error())
	file, err := os.Create(s.path("input.txt"))
	s.must(err)
	var running sync.WaitGroup
	s.t.Cleanup(running.Wait)
	running.Go(func() {
		defer file.Close()
		for n := 0; ctx.Err() == nil; n++ {
			producer.Produce(ctx, kgo.StringRecord(strconv.Itoa(n)), nil)
			fmt.Fprintln(file, n)
			time.Sleep(time.Second)
		}
	})
	for _, topic := range topics {
		reader := s.client(kgo.ConsumerGroup(topic+"-reader"), kgo.ConsumeTopics(topic))
		running.Go(func() {
			for ctx.Err() == nil {
				reader.PollFetches(ctx)
			}
		})
	}
}

// awaitOutput waits until every topic has a record.
func (s *site) awaitOutput(topics []string) {
	admin := kadm.NewClient(s.client())
	for _, topic := range topics {
		s.await("output in "+topic, func() bool {
			ends, err := admin.ListEndOffsets(s.t.Context(), topic)
			return err == nil && ends[topic][0].Offset > 0
		})
	}
}

// missing counts the numbers below n that a topic's committed records lack. A
// duplicate fails the test.
func (s *site) missing(topic string, n int) (missing int) {
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	reader := s.client(kgo.ConsumeTopics(topic))
	for next := 0; next < n; {
		fetched := reader.PollFetches(ctx)
		s.must(fetched.Err())
		for _, r := range fetched.Records() {
			got, err := strconv.Atoi(string(r.Value))
			if err != nil || got < next {
				s.t.Fatalf("%s has %q after %d", topic, r.Value, next-1)
			}
			missing, next = missing+got-next, got+1
		}
	}
	return missing
}

func (s *site) flink(name string, jobs ...string) *os.Process {
	return s.java(name, "flink", "FlinkJobs", append([]string{s.bootstrap}, jobs...)...)
}

func (s *site) clients(name string, jobs ...string) *os.Process {
	return s.java(name, "clients", "ClientJobs", append([]string{s.bootstrap}, jobs...)...)
}

const workerProperties = `bootstrap.servers=%s
listeners=http://%s
group.id=connect-cluster
exactly.once.source.support=enabled
plugin.discovery=service_load
key.converter=org.apache.kafka.connect.storage.StringConverter
value.converter=org.apache.kafka.connect.storage.StringConverter
config.storage.topic=connect-configs
config.storage.replication.factor=1
offset.storage.topic=connect-offsets
offset.storage.replication.factor=1
status.storage.topic=connect-status
status.storage.replication.factor=1
`

// connect starts a worker with an exactly-once source and a sink.
func (s *site) connect() *os.Process {
	address := daemon.FreeAddress(s.t)
	s.write("worker.properties", fmt.Sprintf(workerProperties, s.bootstrap, address))
	worker := s.java("connect", "clients", "org.apache.kafka.connect.cli.ConnectDistributed", "worker.properties")
	for _, connector := range []string{
		`{"name": "files-source", "config": {"connector.class": "FileStreamSource", "file": "input.txt", "topic": "files",
			"transaction.boundary": "interval", "transaction.boundary.interval.ms": "30000"}}`,
		`{"name": "files-sink", "config": {"connector.class": "FileStreamSink", "file": "output.txt", "topics": "input"}}`,
	} {
		s.await("Connect to accept "+connector, func() bool {
			resp, err := http.Post("http://"+address+"/connectors", "application/json", strings.NewReader(connector))
			return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusCreated
		})
	}
	return worker
}

// awaitYoungTransaction waits until a topic has a transaction with only a few
// records, which is therefore not about to commit.
func (s *site) awaitYoungTransaction(topic string) {
	admin := kadm.NewClient(s.client())
	s.await("an open transaction in "+topic, func() bool {
		ends, err := admin.ListEndOffsets(s.t.Context(), topic)
		s.must(err)
		stable, err := admin.ListCommittedOffsets(s.t.Context(), topic)
		s.must(err)
		open := ends[topic][0].Offset - stable[topic][0].Offset
		return open > 0 && open < 15
	})
}
