package kubernetes

import (
	"cmp"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

const controlAddress = nodeAddress + ":8080"

// A form is a way to add the sidecar.
type form int

const (
	byKustomize form = iota
	byHelm
	byContainer
)

// A workload is a Deployment or StatefulSet of the test's application. Its group has its name.
type workload struct {
	name          string
	form          form
	replicas      int
	brokers       string
	input, output string
	manual        bool
	// static makes it a StatefulSet of static members.
	static bool
	// namespace is empty for the default one.
	namespace string
	// groups and topics are the names that its sidecars get. Empty ones are not set.
	groups, topics string
	// secured sidecars connect to securedBrokers.
	secured bool
	// existingSecrets gives a secured sidecar its credentials in variables. It needs byKustomize.
	existingSecrets bool
	// declared sets its group's commit interval, without which a stop pages only after an
	// exporter has seen the group working for about ten minutes.
	declared bool
	// thresholds are entries of its sidecars' env, one a line. byContainer ignores them.
	thresholds string
}

func (w workload) in() string { return cmp.Or(w.namespace, "default") }

// stuckTopic is where a transaction gets stuck: its own, or else another producer's.
func (w workload) stuckTopic() string {
	if w.output != "" {
		return w.output
	}
	return w.input
}

func (w workload) job() string { return w.in() + "/" + w.name + "-lso-exporter" }

func (w workload) manifest() string {
	group := w.name
	if w.input == "" {
		group = ""
	}
	kind, cpu := "Deployment", "5m"
	if w.namespace == underQuota {
		cpu = "200m" // the QoS class Guaranteed
	}
	if w.static {
		kind = "StatefulSet"
	}
	return fmt.Sprintf(`apiVersion: apps/v1
kind: %[10]s
metadata:
  name: %[1]s
  namespace: %[11]s
  labels: {lso-exporter/inject: "true"}
spec:
  replicas: %[2]d
  selector:
    matchLabels: {app: %[1]s}
  template:
    metadata:
      labels: {app: %[1]s}
    spec:
      containers:
        - name: app
          image: %[3]s
          args: [-name=%[1]s, "-brokers=%[4]s", "-control=http://%[5]s", -group=%[6]s, -input=%[7]s, -output=%[8]s, -manual=%[9]t, -static=%[12]t]
          resources: {limits: {cpu: 200m, memory: 64Mi}, requests: {cpu: %[13]s}}
          securityContext: {allowPrivilegeEscalation: false, runAsNonRoot: true, capabilities: {drop: [ALL]}, seccompProfile: {type: RuntimeDefault}}
`, w.name, w.replicas, appImage, w.brokers, controlAddress, group, w.input, w.output, w.manual, kind, w.in(), w.static, cpu)
}

// fromGuide returns the code block of the guides that begins with a text. It has
// the workload's names, and lacks the lines of those that the workload does not set.
func (w workload) fromGuide(t *testing.T, begin string) string {
	t.Helper()
	var guide string
	for _, page := range []string{"guides/kubernetes.md", "sidecars/install.md", "sidecars/metrics.md", "reference/kubernetes.md"} {
		guide += readFile(t, repository+"/docs/"+page)
	}
	match := regexp.MustCompile("(?s)```\\w*\n( *)(" + regexp.QuoteMeta(begin) + ".*?)\n *```").FindStringSubmatch(guide)
	if match == nil {
		t.Fatalf("the guide has no block that begins with %s", begin)
	}
	omitted := func(line string) bool {
		secures := strings.Contains(line, "COMMAND_CONFIG") || strings.Contains(line, "commandConfig")
		return w.groups == "" && strings.Contains(line, "my-group") || w.topics == "" && strings.Contains(line, "my-topic") ||
			secures && !w.secured
	}
	var lines []string
	for line := range strings.SplitSeq(match[2], "\n") {
		if !omitted(line) {
			lines = append(lines, strings.TrimPrefix(line, match[1]))
		}
	}
	brokers := w.brokers
	if w.secured {
		brokers = securedBrokers
	}
	text := strings.NewReplacer("my-application-kafka", "lso-exporter-files", "my-application", w.name, "my-namespace", w.in(), "kafka-1.example:9092", brokers,
		"my-group", w.groups, "my-topic", w.topics, ": TAG", ": "+os.Getenv("TAG"), "$(deploy/release/version)", "$TAG", "registry.example", registry).
		Replace(strings.Join(lines, "\n"))
	return usesRegistry.ReplaceAllString(text, "$0 --plain-http") + "\n"
}

// usesRegistry matches the place in a command where a registry without TLS needs a flag.
var usesRegistry = regexp.MustCompile(`deploy/publish \S+|--version \S+|helm dependency update`)

// The beginnings of the guide's code blocks.
const (
	installStandalone = "helm upgrade --install lso-exporter"
	sendTestAlert     = "helm upgrade lso-exporter"
	checkCluster      = "kubectl --namespace monitoring exec"
	installByHelm     = "helm dependency update"
	applyByKustomize  = "kubectl apply --kustomize"
)

// install follows the guide, in a directory that has the repository's deploy folder.
func (w workload) install(t *testing.T, dir string) { shell(t, dir, w.prepare(t, dir)) }

// prepare writes the workload's files, and returns the commands that install it.
func (w workload) prepare(t *testing.T, dir string) string {
	write := func(file, content string) { writeFile(t, filepath.Join(dir, w.name, file), content) }
	switch w.form {
	case byKustomize:
		write("deployment.yaml", w.manifest())
		kustomization := w.fromGuide(t, "# my-application/kustomization.yaml")
		if w.declared {
			kustomization = addVariables(kustomization, "- {name: LSO_EXPORTER_GROUPS_COMMIT_INTERVALS, value: "+w.name+" 10s}\n")
		}
		kustomization = addVariables(kustomization, w.thresholds)
		if w.existingSecrets {
			kustomization = w.useExistingSecrets(t, kustomization)
		}
		write("kustomization.yaml", kustomization)
		return w.fromGuide(t, applyByKustomize)
	case byHelm:
		write("Chart.yaml", "apiVersion: v2\nversion: 1.0.0\nname: "+w.name+"\n"+w.fromGuide(t, "# my-application/Chart.yaml"))
		write("templates/deployment.yaml", strings.Replace(w.fromGuide(t, "# my-application/templates/"), "# ... the file's previous content ...", w.manifest(), 1))
		values := w.fromGuide(t, "# my-application/values.yaml")
		if w.declared {
			values = strings.Replace(values, "groups: {", "groups: {commit_intervals: ["+w.name+" 10s], ", 1)
		}
		if w.thresholds != "" {
			values += "  env:\n  " + strings.ReplaceAll(w.thresholds, "\n", "\n  ")
		}
		write("values.yaml", values)
		return w.fromGuide(t, installByHelm)
	}
	container := regexp.MustCompile(`image: .*`).ReplaceAllString(readFile(t, repository+"/deploy/sidecar/container.yaml"), "image: "+exporterImage+":"+os.Getenv("TAG"))
	write("deployment.yaml", w.manifest()+"        "+strings.ReplaceAll(container, "\n", "\n        "))
	return fmt.Sprintf(`kubectl create configmap lso-exporter-sidecar --from-literal LSO_EXPORTER_KAFKA_BROKERS=%s --from-literal LSO_EXPORTER_GROUPS_INCLUDE=%s
		kubectl apply --filename %s/deployment.yaml`, w.brokers, w.groups, w.name)
}

// installPreviousChart returns the commands that install a prepared chart with the previous release's library.
func (w workload) installPreviousChart() string {
	return fmt.Sprintf(`sed -i "s|oci://.*|file://$NODE_DIR/previous/deploy/helm/lso-exporter-sidecar|; s|version: $TAG|version: '*'|" %[1]s/Chart.yaml
		helm dependency update %[1]s
		helm install %[1]s %[1]s --set lso-exporter-sidecar.image.repository=%[2]s,lso-exporter-sidecar.image.tag=$PREVIOUS_TAG`, w.name, exporterImage)
}

// sidecarProgram returns the command that runs lso-exporter in a sidecar of the workload.
func (w workload) sidecarProgram() string {
	return fmt.Sprintf("kubectl -n %s exec -i deployment/%s -c lso-exporter -- lso-exporter", w.in(), w.name)
}

// control tells the applications when to crash, when to stop reading and when to leave a transaction open.
type control struct {
	crash, hang atomic.Bool
	frozen      sync.Map // the pods that do not read
	stuck       sync.Map // the first transactional ID that hung, by workload
}

func startControl(t *testing.T) *control {
	c := &control{}
	listener, err := net.Listen("tcp", controlAddress)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go http.Serve(listener, c)
	return c
}

func (c *control) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	confirmed := c.crash.Load()
	if r.URL.Path == "/freeze" {
		_, confirmed = c.frozen.Load(r.FormValue("id"))
	}
	if r.URL.Path == "/hang" {
		confirmed = c.hang.Load()
		if confirmed {
			_, taken := c.stuck.LoadOrStore(r.FormValue("workload"), r.FormValue("id"))
			confirmed = !taken
		}
	}
	if !confirmed {
		w.WriteHeader(http.StatusNoContent)
	}
}
