package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/kafka"
)

const (
	partitions = 6
	// keepFiring is shorter than the wait after each disruption, so that it cannot hide a
	// sidecar that has lost its partitions.
	keepFiring = 40 * time.Second
	settle     = keepFiring + 15*time.Second
	patience   = 4 * time.Minute
)

// quickPages are the thresholds with which a sidecar pages within patience.
const quickPages = `- {name: LSO_EXPORTER_ALERTS_STALLED, value: 1m}
- {name: LSO_EXPORTER_ALERTS_GROUP_STOPPED, value: 30s}
`

var workloads = []workload{
	{name: "consumer", form: byHelm, replicas: 3, brokers: directBrokers, input: "orders", groups: "consumer", topics: "orders"},
	{name: "producer", form: byKustomize, replicas: 1, brokers: directBrokers, output: "payments", topics: "payments", secured: true, existingSecrets: true},
	{name: "pipeline", form: byHelm, replicas: 2, brokers: directBrokers, input: "clicks", output: "sessions", groups: "pipeline", topics: "clicks|sessions", declared: true},
	{name: "memberless", form: byKustomize, replicas: 1, brokers: directBrokers, input: "events", manual: true, groups: "memberless", topics: "events"},
	{name: "nat", form: byKustomize, replicas: 2, brokers: natBrokers, input: "refunds", groups: "nat"},
}

// misnamed shares the namespace with the others. Its sidecar has a wrong group name.
var misnamed = workload{name: "misnamed", form: byContainer, replicas: 1, brokers: directBrokers, groups: "typo", output: "unwatched"}

// A story is the state of the test.
type story struct {
	t          *testing.T
	dir        string     // has the files of the guide's commands
	workloads  []workload // those whose transactions get stuck
	kafka      *kafka.Cluster
	bootstrap  []string
	control    *control
	feeding    atomic.Bool
	standalone string           // address of an exporter that Prometheus does not scrape
	stalled    map[string]alert // by workload, once KafkaLSOStalled fires
}

func newStory(t *testing.T, workloads []workload) *story { return newStoryWith(t, workloads, 1) }

func newStoryWith(t *testing.T, workloads []workload, brokers int) *story {
	publish(t)
	dir := t.TempDir()
	shell(t, repository, "cp -R deploy "+dir)
	shell(t, dir, operatorKinds+"kubectl label namespace default pod-security.kubernetes.io/enforce=restricted")
	cluster := startKafka(t, dir, brokers)
	return &story{t: t, dir: dir, workloads: workloads, kafka: cluster, bootstrap: cluster.Bootstrap()[:1], control: startControl(t), stalled: make(map[string]alert)}
}

// Five workloads follow the sidecar guide: a consumer with three replicas, a transactional producer
// with credentials in existing Secrets, a consume-transform-produce application, a consumer without
// members, and two consumers behind source NAT. A sixth has the plain container and a wrong name.
//   - A healthy run logs no warning, and raises only LSOExporterSelectsNothing for the sixth.
//   - A stuck transaction raises KafkaLSOStalled with the right ID for each of the five.
//   - Those alerts last through a rolling restart, scaling, a crash loop and the replacement of
//     every pod.
//   - The new sidecars report a crashed group as stopped, and diagnose works in them.
//   - Group totals equal those of a standalone exporter.
//   - No sidecar exceeds 16 MiB of anonymous memory, or 48 MiB of resident memory.
func TestSidecarsInPods(t *testing.T) {
	if !onNode(t) {
		return
	}
	s := newStory(t, workloads)
	s.feed(append(workloads, misnamed))
	s.storeExistingSecrets()
	s.awaitCoordinators()
	memory := startMemoryMeter(t)
	s.install()
	s.checkHealthy()
	s.stick()
	s.compareTotals()

	s.disrupt("a rolling restart", `kubectl rollout restart deployment --selector lso-exporter/inject
		kubectl rollout status deployment --selector lso-exporter/inject`)
	s.disrupt("scaling up", "kubectl scale deployment consumer --replicas 5; kubectl scale deployment producer pipeline nat --replicas 3")
	s.compareTotals()
	s.disrupt("scaling down", "kubectl scale deployment consumer producer pipeline nat --replicas 1")
	s.control.crash.Store(true)
	s.disrupt("a crash loop", "kubectl wait pod --selector app --for condition=Ready=false --timeout 2m")
	s.disrupt("the replacement of every crashing pod", "kubectl delete pod --selector app")
	s.awaitReasons(map[string]string{"consumer": "group", "pipeline": "group"}, partitions)
	s.checkCrashed()
	s.compareTotals()
	s.checkCost(memory)
}

func (s *story) client(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(s.bootstrap...), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(client.Close)
	return client
}

// feed creates the topics, and writes to each input partition once a second.
func (s *story) feed(workloads []workload) {
	client, ctx := s.client(), s.t.Context()
	admin := kadm.NewClient(client)
	var inputs []string
	for _, w := range workloads {
		for topic := range strings.FieldsSeq(w.input + " " + w.output) {
			if _, err := admin.CreateTopic(ctx, partitions, 1, nil, topic); err != nil {
				s.t.Fatal(err)
			}
		}
		inputs = append(inputs, strings.Fields(w.input)...)
	}
	s.feeding.Store(true)
	go func() {
		for ; ctx.Err() == nil; time.Sleep(time.Second) {
			for n := 0; s.feeding.Load() && n < partitions*len(inputs); n++ {
				client.Produce(context.Background(), &kgo.Record{Topic: inputs[n/partitions], Partition: int32(n % partitions)}, nil)
			}
		}
	}()
}

// awaitCoordinators makes the broker create its internal topics, and waits until it has loaded them.
// A sidecar that sweeps during the load rightly logs a warning.
func (s *story) awaitCoordinators() {
	admin, ctx := kadm.NewClient(s.client()), s.t.Context()
	s.await(func() string {
		groups := admin.FindGroupCoordinators(ctx, "unused").Error()
		transactions := admin.FindTxnCoordinators(ctx, "unused").Error()
		_, groupList := admin.ListGroups(ctx)
		_, transactionList := admin.ListTransactions(ctx, nil, nil)
		if err := errors.Join(groups, transactions, groupList, transactionList); err != nil {
			return "the coordinators are not ready: " + err.Error()
		}
		return ""
	})
}

func (s *story) install() {
	t, dir := s.t, s.dir
	shell(t, dir, fmt.Sprintf(`"$NODE_DIR/lso-exporter" rules --alerts.exporter-down=1m --alerts.exporter-incomplete=1m --alerts.keep-firing=%s |
		grep -v '^    interval: 1m$' > rules.yml`, keepFiring))
	startPrometheus(t, dir, "", "")
	for _, w := range append(workloads, misnamed) {
		w.thresholds = quickPages + `- {name: LSO_EXPORTER_ALERTS_GROUP_BLOCKED, value: 30s}
- {name: LSO_EXPORTER_ALERTS_PENDING_COMMIT, value: 1m}
`
		w.install(t, dir)
	}
	plaintext := workload{brokers: directBrokers}
	writeFile(t, filepath.Join(dir, "values.yaml"), plaintext.fromGuide(t, "# values.yaml"))
	shell(t, dir, plaintext.fromGuide(t, installStandalone)+`
		kubectl rollout status deployment --timeout 3m
		kubectl rollout status deployment --timeout 3m --namespace monitoring`)
	s.standalone = shell(t, dir, "kubectl get pod --namespace monitoring --output 'jsonpath={.items[0].status.podIP}'") + ":10308"
}

// await waits until lacks returns "". Meanwhile the alerts that have fired must continue.
func (s *story) await(lacks func() string) {
	s.t.Helper()
	for deadline := time.Now().Add(patience); ; time.Sleep(2 * time.Second) {
		for _, w := range s.workloads {
			if first, fired := s.stalled[w.name]; fired && !firing(s.t, "KafkaLSOStalled", w.stuckTopic()).ActiveAt.Equal(first.ActiveAt) {
				s.t.Errorf("%s: KafkaLSOStalled has resolved", w.name)
				delete(s.stalled, w.name)
			}
		}
		lacking := lacks()
		if lacking == "" {
			return
		}
		if time.Now().After(deadline) {
			s.t.Fatalf("%s\nalerts: %v\n%s", lacking, query(s.t, "ALERTS"), shell(s.t, ".", "kubectl get pod --all-namespaces --output wide; kubectl logs --selector app --all-containers --prefix --tail 8"))
		}
	}
}

// wait lets time pass like await.
func (s *story) wait(d time.Duration) {
	end := time.Now().Add(d)
	s.await(func() string {
		if time.Now().Before(end) {
			return "still waiting"
		}
		return ""
	})
}

// awaitReasons waits until the sidecars of each workload together count n partitions under a reason.
func (s *story) awaitReasons(reasons map[string]string, n float64) {
	for name, reason := range reasons {
		s.awaitReasonsOf(workload{name: name}, reason, n)
	}
}

func (s *story) awaitReasonsOf(w workload, reason string, n float64) {
	s.await(func() string {
		if got := query(s.t, `sum(lso_exporter_scope_partitions{job=%q, reason=%q})`, w.job(), reason); got["{}"] != n {
			return fmt.Sprintf("%s watches %v partitions by %s, want %v", w.name, got, reason, n)
		}
		return ""
	})
}

// checkHealthy runs the workloads for longer than every shortened threshold.
func (s *story) checkHealthy() {
	t := s.t
	s.awaitReasons(map[string]string{"consumer": "member", "pipeline": "member", "producer": "topic", "memberless": "group"}, partitions)
	s.awaitReasons(map[string]string{"nat": "group"}, 2*partitions)
	s.wait(100 * time.Second)
	want := map[string]float64{fmt.Sprintf(`{alertname="LSOExporterSelectsNothing", job=%q}`, misnamed.job()): 1}
	if got := query(t, `max by (alertname, job, group, topic) (max_over_time(ALERTS{alertstate="firing"}[1h]))`); !maps.Equal(got, want) {
		t.Errorf("alerts of the healthy run: %v, want %v", got, want)
	}
	logs := shell(t, ".", "kubectl logs --selector 'app,app!=misnamed' --container lso-exporter --prefix --tail=-1")
	t.Logf("logs of the healthy run:\n%s", logs)
	if strings.Contains(logs, " WRN ") || strings.Contains(logs, " ERR ") || !strings.Contains(logs, " INF scope changed") {
		t.Error("a normal start must log its scope and no warning")
	}
}

// stick leaves one transaction open per workload, and waits for the alerts.
func (s *story) stick() {
	t, begun := s.t, time.Now()
	s.control.hang.Store(true)
	for _, w := range s.workloads {
		if w.output != "" {
			continue
		}
		id := "upstream-of-" + w.name
		s.control.stuck.Store(w.name, id)
		producer := s.client(kgo.TransactionalID(id), kgo.TransactionTimeout(time.Hour))
		if err := producer.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		if err := producer.ProduceSync(t.Context(), &kgo.Record{Topic: w.input, Partition: partitions - 1}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	s.awaitAlerts()
	t.Logf("all alerts fired within %v", time.Since(begun).Round(time.Second))
}

// awaitAlerts waits until each workload's alerts fire with the right ID, and one of its
// current sidecars reports that ID. A crashed group is not blocked, because it does not wait.
func (s *story) awaitAlerts() {
	for _, w := range s.workloads {
		s.await(func() string {
			stuck, _ := s.control.stuck.Load(w.name)
			a := firing(s.t, "KafkaLSOStalled", w.stuckTopic())
			switch id, _ := stuck.(string); {
			case id == "" || a.Annotations["transactional_id"] != id:
				return fmt.Sprintf("%s: want KafkaLSOStalled for the ID %q, have %+v", w.name, id, a)
			case len(query(s.t, `kafka_partition_blocking_transaction_info{job=%q, transactional_id=%q}`, w.job(), id)) == 0:
				return w.name + ": no sidecar reports the blocker"
			case w.output == "" && !s.control.crash.Load() && firing(s.t, "KafkaGroupBlockedByTransaction", w.input).Labels["group"] != w.name:
				return w.name + ": KafkaGroupBlockedByTransaction does not fire"
			}
			if _, fired := s.stalled[w.name]; !fired {
				s.stalled[w.name] = a
			}
			return ""
		})
	}
}

func (s *story) disrupt(what, script string) {
	shell(s.t, ".", script)
	s.wait(settle)
	s.awaitAlerts()
	s.t.Logf("firing after %s: %v", what, query(s.t, `count by (alertname) (ALERTS{alertstate="firing"})`))
}

// checkCrashed requires the alert on the crashed group that has records to read, although its
// sidecar has never seen it run. diagnose must work in such a sidecar too.
func (s *story) checkCrashed() {
	s.await(func() string {
		if firing(s.t, "KafkaGroupStopped", "clicks").Labels["group"] != "pipeline" {
			return "pipeline: KafkaGroupStopped does not fire"
		}
		return ""
	})
	report := shell(s.t, ".", "kubectl exec deployment/nat --container lso-exporter -- /lso-exporter diagnose --topic refunds || [ $? = 1 ]")
	if !strings.Contains(report, "upstream-of-nat") {
		s.t.Errorf("diagnose does not name the blocker:\n%s", report)
	}
	// This sidecar has its credentials only in variables.
	blocker, _ := s.control.stuck.Load("producer")
	s.awaitOutput("kubectl exec deployment/producer --container lso-exporter -- /lso-exporter diagnose --topic payments", fmt.Sprint(blocker))
}

// compareTotals stops the writes, and compares the documented query with a standalone exporter.
func (s *story) compareTotals() {
	s.feeding.Store(false)
	defer s.feeding.Store(true)
	documented := workload{}.fromGuide(s.t, "max by (group, topic)")
	for _, lag := range []string{"hwm_lag", "lso_lag"} {
		s.await(func() string {
			got := query(s.t, "%s", strings.ReplaceAll(documented, "lso_lag", lag))
			want := scrapeTotals(s.t, s.standalone, "kafka_group_topic_"+lag)
			if len(want) != 4 || !maps.Equal(got, want) {
				return fmt.Sprintf("%s from sidecars: %v\nfrom the standalone exporter: %v", lag, got, want)
			}
			s.t.Logf("both report %s %v", lag, got)
			return ""
		})
	}
}
