package hangs

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/test/kafka"
	"github.com/lso-exporter/lso-exporter/test/program"
)

// TestAStartAfterTheDamage starts an exporter after a rolling restart, and another one after real losses.
func TestAStartAfterTheDamage(t *testing.T) {
	const otherBroker = 6 - steadyBroker - fragileBroker // the IDs are 1 to 3
	r := &run{t: t, dir: t.TempDir(), kafka3: strings.HasPrefix(kafka.Version(t), "3.")}
	r.must(os.Symlink(program.Path(t), filepath.Join(r.dir, "lso-exporter")))
	r.cluster = kafka.StartFor(t, kafka.Config{Version: kafka.Version(t), Brokers: 3, Parent: kafka.InMemory(), Properties: map[string]string{
		"transaction.state.log.num.partitions": "1", "transaction.state.log.min.isr": "1", "broker.heartbeat.interval.ms": "1000",
		"unclean.leader.election.interval.ms": "1000", "transaction.abort.timed.out.transaction.cleanup.interval.ms": "1000",
	}})
	r.client = r.newClient()
	r.admin, r.libraries = kadm.NewClient(r.client), libraries(t, r.cluster.Bootstrap())
	r.createOn(steadyBroker, stateTopic, "compact", fragileBroker, otherBroker)
	r.createOn(fragileBroker, "replicated", "delete", otherBroker, steadyBroker)

	// Each election falls into a transaction of each library, just after a commit.
	r.eachLibrary("init")
	abortAcross := func(elect func()) {
		r.eachLibrary("begin", "send replicated 0 kept", "flush", "commit", "begin", "send replicated 0 withdrawn", "flush")
		elect()
		r.eachLibrary("abort")
	}
	for _, broker := range []int32{fragileBroker, otherBroker, steadyBroker} {
		abortAcross(func() { r.must(r.cluster.Stop(t.Context(), broker)) })
		abortAcross(func() {
			r.must(r.cluster.Start(t.Context(), broker))
			r.electPreferred("replicated", stateTopic)
		})
	}
	if report := r.startAndCheck(); report.Status != diagnose.Healthy || len(report.Alerts) > 0 {
		t.Fatalf("after a rolling restart: %s\n%+v", report.Summary, report.Alerts)
	}

	var loseMarker func(end func())
	for name := range r.libraries {
		loseMarker = r.createFragile(name)
		r.must(r.libraries[name](name, "begin"))
		r.must(r.libraries[name](name, "send", name, "0", "committed"))
	}
	r.eachLibrary("flush")
	loseMarker(func() { r.eachLibrary("commit") })
	for name, library := range r.libraries {
		r.await("a leader", func() bool { return r.highWatermark(name) > 0 })
		for _, command := range []string{"begin", "send " + name + " 0 withdrawn", "flush", "abort"} {
			r.must(library(name, strings.Fields(command)...))
		}
	}
	want := map[string]string{"java": "KafkaTransactionUndelivered", "franz-go": "KafkaTransactionUndelivered", "librdkafka": "KafkaTransactionUnchecked"}
	if r.kafka3 { // every library uses transaction version 1
		want["java"], want["franz-go"] = want["librdkafka"], want["librdkafka"]
	}
	got := make(map[string]string)
	for _, a := range r.startAndCheck().Alerts {
		t.Log(a.Name, a.Detail)
		got[a.Topic] += a.Name
	}
	if !maps.Equal(got, want) {
		t.Errorf("the alerts by topic are %v, want %v", got, want)
	}
}

// eachLibrary runs commands with one producer of each library, whose transactional ID is the library's name.
func (r *run) eachLibrary(commands ...string) {
	r.t.Helper()
	for name, library := range r.libraries {
		for _, command := range commands {
			r.must(library(name, strings.Fields(command)...))
		}
	}
}

// electPreferred waits until the first replica leads each topic's partition, and all replicas are in sync.
func (r *run) electPreferred(topics ...string) {
	r.await("the preferred leaders", func() bool {
		_, _ = r.admin.ElectLeaders(r.t.Context(), kadm.ElectPreferredReplica, nil) // it fails until the broker is in sync
		metadata, err := r.admin.Metadata(r.t.Context(), topics...)
		return err == nil && !slices.ContainsFunc(topics, func(topic string) bool {
			p := metadata.Topics[topic].Partitions[0]
			return len(p.Replicas) == 0 || p.Leader != p.Replicas[0] || len(p.ISR) < len(p.Replicas)
		})
	})
}

// startAndCheck starts an exporter with default settings, and returns its report once it has checked the past hour.
func (r *run) startAndCheck() (report diagnose.Report) {
	exporter := program.Serve(r.t, r.program("serve"))
	time.Sleep(50 * time.Second) // five sweeps: a healthy report must not be an early one
	r.await("the end of the check", func() bool {
		out, _ := r.shell("lso-exporter diagnose --output json --exporter " + exporter.Address)
		report = diagnose.Report{}
		return json.Unmarshal([]byte(out), &report) == nil && report.Status != diagnose.Unknown
	})
	exporter.Kill()
	return report
}
