package kubernetes

import (
	"fmt"
	"net"
	"net/http"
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

// A workload is a Deployment of the test's application. Its group has its name.
type workload struct {
	name          string
	form          form
	replicas      int
	brokers       string
	input, output string
	manual        bool
	// groups and topics are the names that its sidecars get. Empty ones are not set.
	groups, topics string
}

// stuckTopic is where a transaction gets stuck: its own, or else another producer's.
func (w workload) stuckTopic() string {
	if w.output != "" {
		return w.output
	}
	return w.input
}

func (w workload) job() string { return "default/" + w.name + "-lso-exporter" }

func (w workload) manifest() string {
	group := w.name
	if w.input == "" {
		group = ""
	}
	return fmt.Sprintf(`apiVersion: apps/v1
kind: Deployment
metadata:
  name: %[1]s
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
          args: [-name=%[1]s, "-brokers=%[4]s", "-control=http://%[5]s", -group=%[6]s, -input=%[7]s, -output=%[8]s, -manual=%[9]t]
          securityContext: {allowPrivilegeEscalation: false, runAsNonRoot: true, capabilities: {drop: [ALL]}, seccompProfile: {type: RuntimeDefault}}
`, w.name, w.replicas, appImage, w.brokers, controlAddress, group, w.input, w.output, w.manual)
}

// fromGuide returns the code block of the Kubernetes guide that begins with a text. It has
// the workload's names, and lacks the lines of those that the workload does not set.
func (w workload) fromGuide(t *testing.T, begin string) string {
	t.Helper()
	guide := readFile(t, repository+"/docs/guides/kubernetes.md")
	match := regexp.MustCompile("(?s)```\\w*\n( *)(" + regexp.QuoteMeta(begin) + ".*?)\n *```").FindStringSubmatch(guide)
	if match == nil {
		t.Fatalf("the guide has no block that begins with %s", begin)
	}
	var lines []string
	for line := range strings.SplitSeq(match[2], "\n") {
		if (w.groups != "" || !strings.Contains(line, "my-group")) && (w.topics != "" || !strings.Contains(line, "my-topic")) {
			lines = append(lines, strings.TrimPrefix(line, match[1]))
		}
	}
	return strings.NewReplacer("my-application", w.name, "kafka-1.example:9092", w.brokers, "my-group", w.groups, "my-topic", w.topics).
		Replace(strings.TrimSuffix(strings.Join(lines, "\n"), `\`)) + "\n"
}

// install follows the guide, in a directory that has the repository's deploy folder.
func (w workload) install(t *testing.T, dir string) {
	write := func(file, content string) { writeFile(t, filepath.Join(dir, w.name, file), content) }
	switch w.form {
	case byKustomize:
		write("deployment.yaml", w.manifest())
		write("kustomization.yaml", w.fromGuide(t, "# my-application/kustomization.yaml"))
		shell(t, dir, w.fromGuide(t, "kubectl apply --kustomize"))
	case byHelm:
		write("Chart.yaml", "apiVersion: v2\nversion: 1.0.0\nname: "+w.name+"\n"+w.fromGuide(t, "# my-application/Chart.yaml"))
		write("templates/deployment.yaml", strings.Replace(w.fromGuide(t, "# my-application/templates/"), "# ... the file's previous content ...", w.manifest(), 1))
		shell(t, dir, w.fromGuide(t, "helm upgrade --install my-application"))
	case byContainer:
		container := strings.NewReplacer("\n", "\n        ", "ghcr.io/lso-exporter/", "registry.example/").Replace(readFile(t, repository+"/deploy/sidecar/container.yaml"))
		write("deployment.yaml", w.manifest()+"        "+container)
		shell(t, dir, fmt.Sprintf(`kubectl create configmap lso-exporter-sidecar --from-literal LSO_EXPORTER_KAFKA_BROKERS=%s --from-literal LSO_EXPORTER_GROUPS_INCLUDE=%s
			kubectl apply --filename %s/deployment.yaml`, w.brokers, w.groups, w.name))
	}
}

// control tells the applications when to crash and when to leave a transaction open.
type control struct {
	crash, hang atomic.Bool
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
	if r.URL.Path == "/hang" {
		if confirmed = c.hang.Load(); confirmed {
			_, taken := c.stuck.LoadOrStore(r.FormValue("workload"), r.FormValue("id"))
			confirmed = !taken
		}
	}
	if !confirmed {
		w.WriteHeader(http.StatusNoContent)
	}
}
