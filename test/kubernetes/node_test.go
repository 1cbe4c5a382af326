package kubernetes

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/test/certificates"
	"github.com/lso-exporter/lso-exporter/test/internal/daemon"
	"github.com/lso-exporter/lso-exporter/test/kafka"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

const (
	// toolsVariable enables the test. It names the folder that the script "tools" prints.
	toolsVariable = "LSO_KUBERNETES"
	// insideVariable marks the test process that runs in the node's network.
	insideVariable = "LSO_KUBERNETES_INSIDE"

	nodeAddress    = "10.88.0.1"
	directBrokers  = nodeAddress + ":9092"
	natBrokers     = nodeAddress + ":9093"
	securedBrokers = nodeAddress + ":9094" // SASL_SSL
	natAddress     = "10.88.0.254"         // no pod has it, but it has a route

	registry      = "127.0.0.1:5000"
	exporterImage = registry + "/lso-exporter"
	appImage      = "registry.example/app:1"
	repository    = "../.."
	// previousRelease is the commit of the last release, from which the tests upgrade.
	previousRelease = "09083266"
)

// shell runs a script in a directory, with the installed tools first on its path.
func shell(t *testing.T, dir, script string) string {
	t.Helper()
	command := exec.Command("bash", "-euo", "pipefail", "-c", script)
	command.Dir = dir
	command.Env = append(command.Environ(), "PATH="+os.Getenv(toolsVariable)+":"+os.Getenv("PATH"))
	output, err := command.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, output)
	}
	return string(output)
}

func writeFile(t *testing.T, path, content string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// onNode reports whether the test runs in the node's network. Otherwise it has run it there.
func onNode(t *testing.T, preparations ...func(*testing.T)) bool {
	switch {
	case os.Getenv(toolsVariable) == "":
		t.Skip("not run: use make kubernetes")
	case os.Getenv(insideVariable) == "":
		runOnNode(t, preparations)
		return false
	}
	return true
}

// runOnNode downloads and builds everything, starts the node, and runs the calling test
// again in the node's network namespace, which has no route out. TAG is the version of
// the checkout.
func runOnNode(t *testing.T, preparations []func(*testing.T)) {
	if _, err := kafka.Jars(t.Context(), kafka.Version(t)); err != nil {
		t.Fatal(err)
	}
	interrupted, stop := signal.NotifyContext(t.Context(), os.Interrupt) // so that the node is still removed
	t.Cleanup(stop)
	dir, err := os.MkdirTemp("", "lso-exporter-node-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	t.Setenv("NODE_DIR", dir)
	t.Setenv("TAG", strings.TrimSpace(shell(t, repository, "deploy/release/version")))
	shell(t, repository, `
		deploy/image/build
		chmod 755 "$NODE_DIR"
		cp dist/image/*/lso-exporter "$NODE_DIR"
		CGO_ENABLED=0 go build -o "$NODE_DIR/app" ./test/kubernetes/app
		buildah() { command buildah --root "$NODE_DIR/images" --runroot "$NODE_DIR/run" --storage-driver vfs "$@"; }
		container=$(buildah from scratch)
		buildah copy --quiet "$container" "$NODE_DIR/app" /app
		buildah config --user 65534:65534 --cmd '' --entrypoint '["/app"]' "$container"
		buildah commit --quiet "$container" "oci-archive:$NODE_DIR/app.tar:`+appImage+`"`)
	t.Cleanup(func() { shell(t, ".", "./node.sh down") })
	t.Log(shell(t, ".", `./node.sh up; ./node.sh load "$NODE_DIR/app.tar"`))
	for _, prepare := range preparations {
		prepare(t)
	}

	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	inside := exec.CommandContext(interrupted, "./node.sh", "net", self, "-test.v", "-test.timeout=50m", "-test.run=^"+t.Name()+"$")
	inside.Env, inside.Stdout, inside.Stderr = append(os.Environ(), insideVariable+"=1"), os.Stdout, os.Stderr
	if err := inside.Run(); err != nil {
		t.Fatal(err)
	}
}

// loadPreviousRelease builds its image as PREVIOUS_TAG, from a checkout in NODE_DIR/previous.
func loadPreviousRelease(t *testing.T) {
	shell(t, repository, `git clone --quiet --no-checkout . "$NODE_DIR/previous"; git -C "$NODE_DIR/previous" checkout --quiet `+previousRelease)
	checkout := filepath.Join(os.Getenv("NODE_DIR"), "previous")
	t.Setenv("PREVIOUS_TAG", strings.TrimSpace(shell(t, checkout, "deploy/release/version")))
	shell(t, checkout, "deploy/image/build")
	shell(t, ".", `./node.sh load "$NODE_DIR/previous/dist/lso-exporter.oci.tar" `+exporterImage+`:$PREVIOUS_TAG`)
}

// publish starts a registry, and runs the guide's first command for this machine's architecture.
func publish(t *testing.T) {
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "registry.yml"), "{version: 0.1, storage: {inmemory: {}}, http: {addr: '"+registry+"'}}")
	server := exec.CommandContext(t.Context(), "docker-registry", "serve", filepath.Join(dir, "registry.yml"))
	daemon.Start(t, server)
	kit.Until(t, patience, time.Second, "the registry", func() bool { return succeeds(http.Get("http://" + registry + "/v2/")) })
	t.Log(shell(t, repository, "ARCH="+runtime.GOARCH+" "+workload{}.fromGuide(t, "deploy/publish")))
}

// startKafka starts brokers that pods reach at three addresses. At natBrokers they see all
// of them come from natAddress. It writes the CA of securedBrokers to ca.crt in a directory.
// Everything is allowed until a test creates ACLs.
func startKafka(t *testing.T, dir string, brokers int) *kafka.Cluster {
	ca := certificates.NewAuthority(t, "Cluster CA")
	certificates.WriteFile(t, dir, "ca.crt", ca.PEM)
	keystore := certificates.WriteFile(t, dir, "broker.pem", ca.Issue(t, certificates.Request{Names: []string{nodeAddress}}).KeyStore())
	advertised := map[string]map[int32]string{
		"DIRECT": {1: directBrokers, 2: nodeAddress + ":9192"},
		"NAT":    {1: natBrokers, 2: nodeAddress + ":9193"},
		"SCRAM":  {1: securedBrokers, 2: nodeAddress + ":9194"},
	}
	cluster := kafka.StartFor(t, kafka.Config{
		Version: kafka.Version(t), Brokers: brokers, Parent: kafka.InMemory(),
		Listeners:  map[string]string{"DIRECT": "PLAINTEXT", "NAT": "PLAINTEXT", "SCRAM": "SASL_SSL"},
		Advertised: advertised,
		// Without the optimizing compiler, a broker encrypts only a few megabytes per second.
		JVM: []string{"-XX:TieredStopAtLevel=4"},
		Properties: map[string]string{
			"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
			"super.users":           "User:ANONYMOUS", "allow.everyone.if.no.acl.found": "true",
			"ssl.keystore.type": "PEM", "ssl.keystore.location": keystore,
			"listener.name.scram.sasl.enabled.mechanisms":        "SCRAM-SHA-512",
			"listener.name.scram.scram-sha-512.sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required;",
			"transaction.max.timeout.ms":                         "3600000", "group.initial.rebalance.delay.ms": "0",
			"offsets.topic.num.partitions": "5", "offsets.topic.replication.factor": "1",
			"transaction.state.log.num.partitions": "5", "transaction.state.log.replication.factor": "1", "transaction.state.log.min.isr": "1",
		},
	})
	_, natPort, err := net.SplitHostPort(cluster.Listener("NAT")[1])
	if err != nil {
		t.Fatal(err)
	}
	// The brokers listen on the loopback interface of the node's own network namespace.
	script := "sysctl -qw net.ipv4.conf.pods.route_localnet=1\n"
	for listener, addresses := range advertised {
		for id, bound := range cluster.Listener(listener) {
			script += fmt.Sprintf("iptables -t nat -A PREROUTING -p tcp -d %s -j DNAT --to-destination %s\n", strings.Replace(addresses[id], ":", " --dport ", 1), bound)
		}
	}
	shell(t, ".", script+"iptables -t nat -A INPUT -p tcp --dport "+natPort+" -j SNAT --to-source "+natAddress)
	return cluster
}
