package hangs

import (
	"fmt"
	"net/url"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/test/internal/promapi"
	"github.com/lso-exporter/lso-exporter/test/internal/promserver"
	"github.com/lso-exporter/lso-exporter/test/program"
)

// TestKeptProof follows four hangs from the page to their repair, after the coordinator's log
// and the exporter that saw them are gone.
func TestKeptProof(t *testing.T) {
	if _, err := exec.LookPath("prometheus"); err != nil {
		t.Skip("not run: Prometheus is missing")
	}
	r := newFragileRun(t)
	const serve = "serve --transactions.proof-directory=proofs"
	first := program.Serve(t, r.program(serve))
	prometheus := r.startPrometheus(first)

	outcomes := make(map[string]lag.Outcome) // by topic
	for outcome, how := range map[lag.Outcome]kgo.TransactionEndTry{lag.OutcomeCommitted: kgo.TryCommit, lag.OutcomeAborted: kgo.TryAbort} {
		var producers []*kgo.Client
		for version, options := range map[int][]kgo.Opt{1: {kgo.MaxVersions(kversion.V3_5_0())}, 2: nil} {
			topic := fmt.Sprintf("version-%d-%s", version, outcome)
			outcomes[topic] = outcome
			producers = append(producers, r.beginSecondTransaction(topic, version, options))
		}
		r.loseMarkers(how, producers)
	}
	for topic, outcome := range outcomes {
		r.await("the page on "+topic, func() bool { return strings.Contains(r.pageOn(prometheus, topic), "Outcome: "+string(outcome)) })
		t.Log(r.pageOn(prometheus, topic))
	}
	// Prometheus lists an alert before it has stored the alert's series.
	var series []map[string]string
	r.await("the series of the alerts", func() bool {
		series = promapi.Get[[]map[string]string](t, prometheus, "series", url.Values{"match[]": {`ALERTS_FOR_STATE{alertname="KafkaTransactionHanging"}`}})
		return len(series) >= len(outcomes)
	})
	// A label that changed with the outcome would have started a second alert.
	if len(series) != len(outcomes) {
		t.Errorf("want one alert per hang: %s", series)
	}

	r.compactStateLog()
	first.Kill()
	plan, err := r.program("repair --all").Output()
	if strings.Count(string(plan), "are compacted") != len(outcomes) {
		t.Fatalf("without proof, every outcome must be unknown: %v\n%s", err, plan)
	}
	second := program.Serve(t, r.program(serve))
	for topic, outcome := range outcomes {
		series := fmt.Sprintf(`outcome=%q,partition="0",reason="none",topic=%q`, outcome, topic)
		r.await(series, func() bool { return strings.Contains(second.Get("/metrics"), series) })
	}
	r.expect("repair --all --execute --producer-stopped --backup saved.jsonl --proof "+second.Address, "")
	for topic, outcome := range outcomes {
		want := []string{"earlier"}
		if outcome == lag.OutcomeCommitted {
			want = append(want, "hanging")
		}
		if got := r.committedRecords(topic); !slices.EqualFunc(got, want, func(r *kgo.Record, value string) bool { return string(r.Value) == value }) {
			t.Errorf("%s has %d records, want %q", topic, len(got), want)
		}
	}
}

// beginSecondTransaction commits one record to a new fragile topic, and leaves another open.
func (r *run) beginSecondTransaction(topic string, version int, options []kgo.Opt) *kgo.Client {
	ctx := r.t.Context()
	r.createOn(fragileBroker, topic, "delete")
	p := r.newClient(append(options, kgo.TransactionalID(topic), kgo.TransactionTimeout(15*time.Minute), kgo.DefaultProduceTopic(topic))...)
	earlier, hanging := kgo.StringRecord("earlier"), kgo.StringRecord("hanging")
	r.must(p.BeginTransaction())
	r.must(p.ProduceSync(ctx, earlier).FirstErr())
	r.must(p.EndTransaction(ctx, kgo.TryCommit))
	r.must(p.BeginTransaction())
	r.must(p.ProduceSync(ctx, hanging).FirstErr())
	if bumped := hanging.ProducerEpoch > earlier.ProducerEpoch; bumped != (version == 2) {
		r.t.Fatalf("the producer of %s uses the other transaction version", topic)
	}
	return p
}

// startPrometheus scrapes an exporter and evaluates the default rules.
func (r *run) startPrometheus(exporter *program.Server) (address string) {
	if _, status := r.shell("lso-exporter rules > rules.yml"); status != 0 {
		r.t.FailNow()
	}
	config := fmt.Sprintf(`global: {scrape_interval: 5s, evaluation_interval: 5s}
rule_files: [rules.yml]
scrape_configs: [{job_name: lso-exporter, honor_labels: true, static_configs: [{targets: [%q]}]}]
`, exporter.Address)
	return promserver.Server{Dir: r.dir, Config: config}.Start(r.t)
}

// alert is an alert in Prometheus' API.
type alert struct {
	State               string
	Labels, Annotations map[string]string
}

func (r *run) firingAlerts(prometheus string) []alert {
	all := promapi.Get[struct{ Alerts []alert }](r.t, prometheus, "alerts", nil).Alerts
	return slices.DeleteFunc(all, func(a alert) bool { return a.State != "firing" })
}

// pageOn returns the description and next step of a topic's firing alert, or "".
func (r *run) pageOn(prometheus, topic string) string {
	for _, a := range r.firingAlerts(prometheus) {
		if a.Labels["alertname"] == "KafkaTransactionHanging" && a.Labels["topic"] == topic {
			return a.Annotations["description"] + " " + a.Annotations["next_step"]
		}
	}
	return ""
}
