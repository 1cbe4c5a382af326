//go:build linux

package frameworks

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/test/internal/daemon"
	"github.com/lso-exporter/lso-exporter/test/kafka"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

// site is the Kafka cluster and the directory that all processes share.
type site struct {
	t              *testing.T
	dir, bootstrap string
	cluster        *kafka.Cluster
}

// sources are the Java programs, by their Maven module.
var sources = map[string]string{"flink": "FlinkJobs.java", "clients": "ClientJobs.java"}

// newSite builds the exporter and some modules, and starts Kafka with one broker.
func newSite(t *testing.T, modules ...string) *site {
	return newSiteOn(t, kafka.Config{Brokers: 1, Properties: map[string]string{
		"offsets.topic.replication.factor": "1", "transaction.state.log.replication.factor": "1", "transaction.state.log.min.isr": "1",
		"log.retention.check.interval.ms": "5000",
	}}, modules...)
}

func newSiteOn(t *testing.T, cluster kafka.Config, modules ...string) *site {
	if os.Getenv("LSO_FRAMEWORKS") == "" {
		t.Skip("not run: use make frameworks")
	}
	cluster.Version, cluster.Parent = kafka.Version(t), kafka.InMemory()
	s := &site{t: t, dir: t.ArtifactDir()}
	s.run("go", "build", "-o", s.path("lso-exporter"), "../../../cmd/lso-exporter")
	for _, module := range modules {
		s.run("mvn", "-q", "-B", "-f", module+"/pom.xml", "dependency:copy-dependencies", "-DoutputDirectory="+s.path(module))
		s.run("javac", "-proc:none", "-cp", s.path(module)+"/*", "-d", s.path(module), filepath.Join(module, sources[module]))
	}
	s.cluster = kafka.StartFor(t, cluster)
	s.bootstrap = strings.Join(s.cluster.Bootstrap(), ",")
	return s
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) path(name string) string { return filepath.Join(s.dir, name) }

func (s *site) write(name, content string) {
	s.must(os.WriteFile(s.path(name), []byte(content), 0o644))
}

func (s *site) run(program string, args ...string) string {
	s.t.Helper()
	out, err := exec.CommandContext(s.t.Context(), program, args...).CombinedOutput()
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", program, err, out)
	}
	return string(out)
}

// start runs a process until the test ends. Its output goes to NAME.log.
func (s *site) start(name, program string, args ...string) *os.Process {
	cmd := exec.CommandContext(s.t.Context(), program, args...)
	cmd.Dir = s.dir
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	daemon.StartWithLog(s.t, cmd, s.path(name+".log"))
	return cmd.Process
}

// java starts a class, with JVM options that save CPU.
func (s *site) java(name, module, class string, args ...string) *os.Process {
	return s.start(name, "java", append([]string{
		"-Xmx768m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=" + s.t.TempDir(),
		"-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-Dorg.slf4j.simpleLogger.log.org.apache.kafka.streams=info",
		"-Dorg.slf4j.simpleLogger.showDateTime=true", "-Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss",
		"-cp", fmt.Sprintf("%s:%[1]s/*", module), class,
	}, args...)...)
}

func (s *site) await(what string, done func() bool) {
	s.t.Helper()
	kit.Until(s.t, 4*time.Minute, time.Second, what+"; the logs are in "+s.dir, done)
}
