package monitor

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/internal/connect/socket"
	"github.com/lso-exporter/lso-exporter/lag/cadence"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// churnSweep is the sweep interval. It is long, so that two weeks take few sweeps.
const churnSweep = 20 * time.Minute

// churn runs short-lived services, as a test environment does.
type churn struct {
	t        *testing.T
	cluster  *simbroker.Cluster
	services int // so far
}

func (c *churn) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// service creates a topic, a group and a transactional ID of one name. It works for three sweeps, with
// a transaction that stays open for two of them, and then deletes its topic and group.
func (c *churn) service(name string) {
	ctx := c.t.Context()
	client, err := kgo.NewClient(kgo.SeedBrokers(c.cluster.Bootstrap()...), kgo.Dialer(socket.Dial),
		kgo.TransactionalID(name), kgo.TransactionTimeout(time.Hour), kgo.DefaultProduceTopic(name))
	c.must(err)
	defer client.Close()
	admin := kadm.NewClient(client)
	commit := func(offset int64) {
		var offsets kadm.Offsets
		offsets.AddOffset(name, 0, offset, -1)
		c.must(admin.CommitAllOffsets(ctx, name, offsets))
	}

	_, err = admin.CreateTopic(ctx, 1, 1, nil, name)
	c.must(err)
	commit(0)
	c.must(client.BeginTransaction())
	c.must(client.ProduceSync(ctx, kgo.StringRecord("first"), kgo.StringRecord("second")).FirstErr())
	time.Sleep(2 * churnSweep)
	c.must(client.EndTransaction(ctx, kgo.TryCommit))
	commit(1)
	time.Sleep(churnSweep)
	_, err = admin.DeleteGroup(ctx, name)
	c.must(err)
	_, err = admin.DeleteTopic(ctx, name)
	c.must(err)
}

// run runs one service after another. The metrics and the report are requested after each.
func (c *churn) run(m *Monitor, length time.Duration) {
	for end := time.Now().Add(length); time.Now().Before(end); c.services++ {
		// Names that differ only in digits would be one application.
		c.service(strings.Map(func(digit rune) rune { return digit - '0' + 'k' }, strconv.Itoa(c.services)))
		m.Exposition().ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/metrics", nil))
		m.reports.report()
	}
	synctest.Wait()
}

// A deleted group is remembered for an hour, the readers of a deleted topic for a day, and an
// application for up to cadence.Remembered. From then on, the state must keep its size.
func TestStateStopsGrowingUnderChurn(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const warmUp = cadence.Remembered + 24*time.Hour
		cluster, err := simbroker.Start(simbroker.Config{Brokers: 1, ListenAddress: "127.0.0.1:0", Listen: socket.Listen, Properties: map[string]string{
			"offsets.topic.num.partitions": "1", "offsets.topic.replication.factor": "1",
			"transaction.state.log.num.partitions": "1", "transaction.state.log.replication.factor": "1", "transaction.state.log.min.isr": "1",
			"transactional.id.expiration.ms": "3600000", "transaction.max.timeout.ms": "3600000",
			// Frequent timers would take most of the test's time.
			"transaction.abort.timed.out.transaction.cleanup.interval.ms": "3600000",
			"broker.heartbeat.interval.ms":                                "3600000", "broker.session.timeout.ms": "36000000",
		}})
		c := &churn{t: t, cluster: cluster}
		c.must(err)
		defer cluster.Close()
		settings := configWith(t, "KAFKA_BROKERS="+cluster.Bootstrap()[0], "SWEEP_INTERVAL="+churnSweep.String(), "AUDIT_INTERVAL=6h")
		m, err := New(settings, zerolog.Nop(), nil)
		c.must(err)
		m.Start(t.Context())
		defer m.Stop()
		time.Sleep(churnSweep / 2) // the services act between sweeps

		c.run(m, warmUp)
		before, services := footprintOf(m), c.services
		if seen := before["producer.Tracker.applications"]; seen < services/2 {
			t.Fatalf("the state has %d applications after %d services", seen, services)
		}
		// Brief names fill their share of the labels, and free it after two days. Whole cycles make the sizes comparable.
		c.run(m, 4*24*time.Hour)
		after := footprintOf(m)
		delete(after, "bufio.Reader.buf") // thousands of bytes for each connection that happens to be open
		// Ended incidents take months to reach their limits, which package incident tests.
		maps.DeleteFunc(after, func(field string, _ int) bool {
			return field == "incident.History.ended" || strings.HasPrefix(field, "incident.Incident.") || strings.HasPrefix(field, "incident.Alert.")
		})
		for field, size := range after {
			// A leak grows by almost half. Other sizes vary with the jitter of sweeps and with Kafka's expiry of IDs.
			if tolerance := before[field]/5 + 20; size > before[field]+tolerance {
				t.Errorf("%s has grown from %d to %d elements", field, before[field], size)
			}
		}
	})
}
