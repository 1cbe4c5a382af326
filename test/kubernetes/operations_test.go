package kubernetes

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

const (
	underQuota = "team"
	// outlast is the alerts.keep_firing of this test, and outlasted a wait that it cannot bridge.
	outlast   = 2 * time.Minute
	outlasted = outlast + 20*time.Second

	alertmanagerAddress = "127.0.0.1:9093"
	receiverAddress     = "127.0.0.1:9095" // as in docs/alertmanager.yml

	// The allocator reaches these addresses only when the test asks for them.
	walledAddress, cutAddress = "10.88.0.200", "10.88.0.201"
)

var (
	standalone = workload{secured: true}
	writer     = workload{name: "writer", form: byHelm, replicas: 1, brokers: directBrokers, secured: true, output: "carts", topics: "carts", thresholds: quickPages}
	books      = workload{name: "books", form: byKustomize, replicas: 2, brokers: directBrokers, secured: true, static: true, declared: true, input: "calm", groups: "books", thresholds: quickPages}
	walled     = workload{name: "walled", form: byKustomize, replicas: 1, brokers: directBrokers, input: "walled", groups: "walled"}
	cut        = workload{name: "cut", form: byKustomize, replicas: 1, brokers: directBrokers, input: "cut", groups: "cut"}
	limited    = workload{name: "limited", form: byKustomize, replicas: 1, brokers: directBrokers, namespace: underQuota, input: "limited", groups: "limited"}
)

// An operator follows the guide with TLS and SCRAM, the chart's rules and Alertmanager.
//   - A stuck transaction is one page, although a standalone exporter and a sidecar both report it.
//   - That page lasts through an upgrade from previousRelease, a rollback and a second upgrade.
//   - The guide's kubectl exec works with both charts and with kustomize.
//   - A quota on limits.cpu refuses the default sidecar, and admits it with the guide's fix.
//   - A sidecar whose ingress or egress is blocked from the start raises an alert that names its
//     pod.
//   - A static member's sidecar pages for its own partitions after it got a sibling's address, and
//     the sibling's does not say HEALTHY. That page continues after its sidecar has lost the
//     brokers.
func TestOperationsInPods(t *testing.T) {
	if !onNode(t, loadPreviousRelease) {
		return
	}
	s := newStory(t, []workload{writer})
	s.feed([]workload{writer, books, walled, cut, limited})
	pages := s.startMonitoring()
	s.storeCredentials()

	s.deploy(os.Getenv("PREVIOUS_TAG"))
	s.stick()
	s.deploy(os.Getenv("TAG"))
	s.wait(outlasted)
	shell(t, s.dir, "helm rollback lso-exporter --namespace monitoring; helm rollback writer")
	s.awaitVersion(os.Getenv("PREVIOUS_TAG"))
	s.wait(outlasted)
	s.deploy(os.Getenv("TAG"))

	s.checkQuota()
	s.startBlindSidecars()
	s.reuseAnAddress()
	s.checkBlindSidecars()
	s.checkDiagnose()
	s.checkAlertOutlastsItsSidecar()

	if got := pages.on("KafkaLSOStalled"); len(got) != 1 || slices.Contains(got, "resolved") {
		t.Errorf("notifications on the stall: %q, want one that does not resolve", got)
	}
	if got := query(t, `max by (alertname) (max_over_time(ALERTS{alertname=~"LSOExporter.*", alertstate="firing", severity="critical"}[1h]))`); len(got) > 0 {
		t.Errorf("pages on the exporters: %v", got)
	}
}

// A pager records what Alertmanager sends to it.
type pager struct {
	mu     sync.Mutex
	events map[string][]string // by alert name: its notification groups, and "resolved"
}

func (p *pager) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var message struct {
		GroupKey string
		Alerts   []struct {
			Status string
			Labels map[string]string
		}
	}
	if r.URL.Path != "/pager" || json.NewDecoder(r.Body).Decode(&message) != nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, a := range message.Alerts {
		name, event := a.Labels["alertname"], message.GroupKey
		if a.Status == "resolved" {
			event = a.Status
		}
		if !slices.Contains(p.events[name], event) {
			p.events[name] = append(p.events[name], event)
		}
	}
}

func (p *pager) on(alert string) []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.events[alert])
}

func (s *story) startMonitoring() *pager {
	t, p := s.t, &pager{events: make(map[string][]string)}
	listener, err := net.Listen("tcp", receiverAddress)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go http.Serve(listener, p)
	s.startServers("docs/alertmanager.yml")
	return p
}

// startServers starts Alertmanager with a configuration file, and Prometheus without rules.
func (s *story) startServers(routes string) {
	t := s.t
	startServer(t, repository, "prometheus-alertmanager", "--config.file="+routes, "--storage.path="+t.TempDir(),
		"--web.listen-address="+alertmanagerAddress, "--cluster.listen-address=")
	writeFile(t, filepath.Join(s.dir, "rules.yml"), "groups: []")
	_, standaloneJob, _ := strings.Cut(standalone.fromGuide(t, "# prometheus.yml"), "scrape_configs:\n")
	startPrometheus(t, s.dir, standaloneJob, "alerting: {alertmanagers: [{static_configs: [{targets: ['"+alertmanagerAddress+"']}]}]}")
}

// createUser creates the SCRAM user of the guide's client.properties.
func (s *story) createUser() {
	t := s.t
	user := kadm.UpsertSCRAM{User: "lso-exporter", Mechanism: kadm.ScramSha512, Iterations: 4096, Password: "PASSWORD"}
	altered, err := kadm.NewClient(s.client()).AlterUserSCRAMs(t.Context(), nil, []kadm.UpsertSCRAM{user})
	if err != nil || altered.Error() != nil {
		t.Fatal(err, altered.Error())
	}
}

// storeCredentials creates the user of the guide's file, and its Secret in both namespaces.
func (s *story) storeCredentials() {
	t := s.t
	s.createUser()
	writeFile(t, filepath.Join(s.dir, "client.properties"), standalone.fromGuide(t, "# client.properties"))
	store := standalone.fromGuide(t, "kubectl --namespace monitoring create secret")
	shell(t, s.dir, "keytool -importcert -noprompt -file ca.crt -storetype PKCS12 -keystore truststore.p12 -storepass PASSWORD\n"+
		"kubectl create namespace monitoring\n"+store+strings.ReplaceAll(store, "monitoring", "default"))
}

// deploy installs or upgrades the standalone exporter, the rules and the writer. The standalone
// exporter leaves the topic of books to its sidecars. Alertmanager has its routes from a file.
func (s *story) deploy(tag string) {
	t := s.t
	values, _, _ := strings.Cut(standalone.fromGuide(t, "# values.yaml"), "alertmanager:")
	values += fmt.Sprintf(
		"config: {topics: {exclude: %s}, alerts: {stalled: 1m, group_stopped: 30s, exporter_down: 1m, keep_firing: %s}}\n", books.input, outlast)
	writeFile(t, filepath.Join(s.dir, "values.yaml"), values+"commandConfig: {existingSecret: lso-exporter-files}")
	commands := standalone.fromGuide(t, installStandalone) + writer.prepare(t, s.dir)
	if tag != os.Getenv("TAG") {
		// The charts of the previous release come from its checkout.
		commands = fmt.Sprintf(`helm install lso-exporter "$NODE_DIR/previous/deploy/helm/lso-exporter" --namespace monitoring --values values.yaml --set image.repository=%s,image.tag=%s
			%s`, exporterImage, tag, writer.installPreviousChart())
	}
	// Without values of its own, an upgrade would keep the previous release's image.
	shell(t, s.dir, strings.Replace(commands, "--install writer writer", "--install writer writer --reset-values", 1))
	s.awaitVersion(tag)
}

// loadRules loads the release's rules, as the Prometheus Operator would.
func (s *story) loadRules() {
	shell(s.t, s.dir, "kubectl get prometheusrule lso-exporter --namespace monitoring --output 'jsonpath={.spec}' > rules.yml")
	if !succeeds(http.Post("http://"+rulesAddress+"/-/reload", "", nil)) {
		s.t.Fatal("Prometheus rejects the chart's rules")
	}
}

// awaitVersion loads the rules, and waits until both exporters run a version.
func (s *story) awaitVersion(tag string) {
	// Prometheus restarts an alert whose rule has other labels. The pager must not notice.
	stuck := len(s.stalled) > 0
	clear(s.stalled)
	s.loadRules()
	s.await(func() string {
		got := query(s.t, `count by (version) (lso_exporter_build_info and on (job, instance) lso_exporter_last_sweep_success == 1)`)
		if len(got) != 1 || got[fmt.Sprintf(`{version="v%s"}`, tag)] != 2 {
			return fmt.Sprintf("exporters with complete sweeps: %v, want two of %s", got, tag)
		}
		return ""
	})
	if stuck {
		s.awaitAlerts()
	}
	s.t.Logf("both exporters run %s", tag)
}

// awaitOutput waits until a script prints a text, however it wraps its lines.
func (s *story) awaitOutput(script, want string) {
	s.t.Helper()
	s.await(func() string {
		if got := shell(s.t, s.dir, script+" || true"); !strings.Contains(strings.Join(strings.Fields(got), " "), want) {
			return fmt.Sprintf("%s printed\n%s\nwant %s", script, got, want)
		}
		return ""
	})
}

func (s *story) checkQuota() {
	const kubectl = "kubectl --namespace " + underQuota
	shell(s.t, s.dir, "kubectl create namespace "+underQuota+"; "+kubectl+" create quota team --hard limits.cpu=2")
	apply := limited.prepare(s.t, s.dir)
	shell(s.t, s.dir, apply)
	s.awaitOutput(kubectl+" get events", "must specify limits.cpu for: lso-exporter")
	shell(s.t, s.dir, `sed -i 's|sidecar/component]|sidecar/component, ../deploy/sidecar/guaranteed]|' limited/kustomization.yaml`+"\n"+apply)
	s.awaitOutput(kubectl+" get pod --output 'jsonpath={.items[*].status.qosClass} {.items[*].status.phase}'", "Guaranteed Running")
	s.awaitReasonsOf(limited, "member", partitions) // its settings arrive although its manifest has a namespace
	s.t.Log("the quota refuses the default sidecar, and admits a Guaranteed pod with the fix")
}

// startAt runs a script that creates one pod, and waits until that has an address.
func (s *story) startAt(address, script string) {
	shell(s.t, ".", "./node.sh next "+address)
	shell(s.t, s.dir, script)
	s.awaitOutput("kubectl get pod --output wide", " "+address+" ")
}

// dropEgress drops a pod's packets to the broker, which listens on the loopback interface.
func (s *story) dropEgress(address string) {
	shell(s.t, ".", "iptables -A INPUT -s "+address+" -d 127.0.0.0/8 -j DROP")
}

func (s *story) startBlindSidecars() {
	shell(s.t, ".", "iptables -A OUTPUT -p tcp -d "+walledAddress+" --dport 10308 -j DROP")
	s.dropEgress(cutAddress)
	s.startAt(walledAddress, walled.prepare(s.t, s.dir))
	s.startAt(cutAddress, cut.prepare(s.t, s.dir))
}

// awaitAlertOf waits for an alert that has a workload's namespace and names one of its pods.
func (s *story) awaitAlertOf(pod, name, label, value string) (a alert) {
	s.t.Helper()
	s.await(func() string {
		a = firingWith(s.t, name, label, value)
		if a.Labels["namespace"] != "default" || !regexp.MustCompile(`\bpod (default/)?`+pod).MatchString(a.Annotations["summary"]) {
			return fmt.Sprintf("want %s for the pod %s, have %+v", name, pod, a)
		}
		return ""
	})
	s.t.Logf("%s: %s", name, a.Annotations["summary"])
	return a
}

func (s *story) checkBlindSidecars() {
	s.awaitAlertOf("walled-", "LSOExporterTargetDown", "job", walled.job())
	s.awaitAlertOf("cut-", "LSOExporterTargetBlind", "job", cut.job())
}

func (s *story) addressOf(pod string) string {
	return shell(s.t, ".", "kubectl get pod "+pod+" --output 'jsonpath={.status.podIP}'")
}

// reuseAnAddress gives books-0 the address at which the broker still lists books-1, and then
// stops its consumer.
func (s *story) reuseAnAddress() {
	t := s.t
	books.install(t, s.dir)
	shell(t, s.dir, "kubectl rollout status statefulset books --timeout 3m")
	s.awaitHalves()
	reused := s.addressOf("books-1")
	s.startAt("10.88.0.220", "kubectl delete pod books-1")
	s.startAt(reused, "kubectl delete pod books-0")
	s.awaitHalves()
	described, err := kadm.NewClient(s.client()).DescribeGroups(t.Context(), books.name)
	if err != nil {
		t.Fatal(err)
	}
	stale := func(m kadm.DescribedGroupMember) bool {
		return *m.InstanceID == "books-1" && m.ClientHost == "/"+reused
	}
	if members := described[books.name].Members; !slices.ContainsFunc(members, stale) {
		t.Errorf("the broker does not list books-1 at its first address %s: %+v", reused, members)
	}
	s.control.frozen.Store("books-0", true)
	s.awaitAlertOf("books-0", "KafkaGroupStopped", "group", books.name)
}

// awaitHalves waits until each present sidecar of books watches its own half of the partitions.
func (s *story) awaitHalves() {
	s.await(func() string {
		got := query(s.t, `count by (instance) (kafka_group_partition_lso_lag{job=%[1]q})
			and on () count(count by (partition) (kafka_group_partition_lso_lag{job=%[1]q})) == %d`, books.job(), partitions)
		for _, pod := range []string{"books-0", "books-1"} {
			if got[fmt.Sprintf(`{instance="%s:10308"}`, s.addressOf(pod))] != partitions/2 {
				return fmt.Sprintf("%s does not watch its own half: %v", pod, got)
			}
		}
		return ""
	})
}

func (s *story) checkDiagnose() {
	command := strings.TrimSpace(standalone.fromGuide(s.t, checkCluster))
	for _, pod := range []string{"monitoring exec deployment/lso-exporter", "default exec deployment/writer", "default exec books-1"} {
		s.awaitOutput(strings.NewReplacer("monitoring exec deployment/lso-exporter", pod, "--setup", "--topic "+writer.output).Replace(command), "transaction blocks 1 partition")
	}
	s.awaitOutput("kubectl exec books-1 --container lso-exporter -- lso-exporter diagnose --exporter=localhost:10308 --group books", "ask the sidecar of books-0")
	s.awaitOutput("kubectl exec deployment/writer --container lso-exporter -- lso-exporter diagnose --setup", "incidents page here, within this exporter's scope")
	s.t.Log("diagnose works in every form")
}

func (s *story) checkAlertOutlastsItsSidecar() {
	first := firingWith(s.t, "KafkaGroupStopped", "group", books.name)
	s.dropEgress(s.addressOf("books-0"))
	s.await(func() string {
		if got := query(s.t, `kafka_condition_seconds{condition="stopped", group="books"}`); len(got) > 0 {
			return fmt.Sprint("a sidecar still reports ", got)
		}
		return ""
	})
	s.wait(outlasted)
	if now := firingWith(s.t, "KafkaGroupStopped", "group", books.name); first.State == "" || !now.ActiveAt.Equal(first.ActiveAt) {
		s.t.Errorf("KafkaGroupStopped was %+v, and is %+v while its sidecar is blind", first, now)
	}
	s.awaitAlertOf("books-0", "LSOExporterTargetBlind", "job", books.job())
}
