package recovery_test

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

// sidecarOf starts a sidecar of the Deployment "writer". It returns the environment of its container.
func sidecarOf(s *harness.Site) (exporter *harness.Site, environment []string) {
	environment = []string{
		"POD_NAMESPACE=shop", "POD_CONTAINER=lso-exporter", "POD_NAME=writer-7d9f8b6c5-x2x4z", "POD_TEMPLATE_HASH=7d9f8b6c5",
	}
	return harness.NewSiteWith(s.T, s.Cluster, environment, harness.AtFixedPort), environment
}

// kubectlExec matches a printed command, and captures the arguments that the container gets.
var kubectlExec = regexp.MustCompile(`kubectl -n shop exec -i \S+ -c lso-exporter -- lso-exporter ([^<>\n]*)`)

// execInPod runs a printed command as kubectl would, and requires an exit status.
func execInPod(s *harness.Site, status int, environment []string, command, stdin string) (stdout, stderr string) {
	s.T.Helper()
	match := kubectlExec.FindStringSubmatch(command)
	if match == nil {
		s.T.Fatalf("no kubectl command: %s", command)
	}
	r := harness.Run(s.T.Context(), environment, stdin, strings.Fields(match[1])...)
	if r.Status != status {
		s.T.Fatalf("%s: status %d, want %d\n%s%s", command, r.Status, status, r.Stdout, r.Stderr)
	}
	return r.Stdout, r.Stderr
}

func TestThreeCommandsRepairInAPod(t *testing.T) {
	for name, c := range map[string]struct {
		alert, target string
		hang          func(*harness.Site)
	}{
		"fenced":     {"KafkaTransactionHanging", "deployment/writer", func(s *harness.Site) { s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Keyed("a", "1")) }},
		"not fenced": {"KafkaTransactionHanging", "deployment/writer", func(s *harness.Site) { s.LeaveOpen(writerOf(s, "app", 1), kgo.TryCommit, harness.Keyed("a", "1")) }},
		"merged":     {"KafkaTransactionHanging", "deployment/writer", func(s *harness.Site) { merge(s, "app", harness.Keyed("a", "1")) }},
		"undelivered": {"KafkaTransactionUndelivered", "deployment/writer", func(s *harness.Site) {
			writer := s.Writer("app")
			s.LeaveOpen(writer, kgo.TryCommit, harness.Keyed("a", "1"))
			abortNext(s, writer)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				s := harness.NewOrders(t)
				e, pod := sidecarOf(s)
				time.Sleep(time.Second)
				c.hang(s)
				time.Sleep(time.Minute)
				page := pageCommand(e, c.alert)
				plan, _ := execInPod(s, 0, pod, page+" --topics.exclude= --no-kafka.tls.enabled", "") // the printed commands repeat any flag
				commands := kubectlExec.FindAllString(plan, -1)
				if !strings.Contains(page, " "+c.target+" ") || len(commands) != 2 {
					t.Fatalf("%s\n%s", page, plan)
				}
				saved, _ := execInPod(s, 0, pod, commands[0], "")
				for _, damaged := range []string{"", saved[:len(saved)-10]} {
					execInPod(s, 1, pod, commands[1], damaged)
					execInPod(s, 1, nil, inPod+"restore --verify --backup=-", damaged)
				}
				execInPod(s, 0, nil, inPod+"restore --verify --backup=-", saved)
				mustShow(s, "orders", 0)

				// The backup carries the proof, so the last command needs neither this pod nor the log.
				compactStateLog(s)
				execInPod(s, 0, pod, strings.Replace(commands[1], ":10308", ":10309", 1), saved)
				mustShow(s, "orders", 0, "1")
				if files, _ := os.ReadDir("."); len(files) > 0 {
					t.Errorf("files in the pod: %v", files)
				}
			})
		})
	}
}

func TestASuppliedBackupMustHaveEveryRecord(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		hangInTwoTopics(s, s.Writer("app"))
		e, pod := sidecarOf(s)
		command := pageCommand(e, "KafkaTransactionHanging") + " --backup=-"
		report, _ := execInPod(s, 1, pod, "kubectl -n shop exec -i pod -c lso-exporter -- lso-exporter diagnose --kafka.brokers="+s.Cluster.Bootstrap()[0], "")
		if !kubectlExec.MatchString(report) {
			t.Errorf("a diagnosis in the pod prints no kubectl command:\n%s", report)
		}
		part, _ := execInPod(s, 0, pod, command+" --topic=orders", "")
		if _, stderr := execInPod(s, 1, pod, command+" --execute", part); !strings.Contains(stderr, "no marker was written: the supplied backup does not match the plan") {
			t.Error(stderr)
		}
		mustShow(s, "orders", 0)
	})
}

func TestCredentialsReplaceThoseOfThePod(t *testing.T) {
	const alice = "bootstrap.servers=127.0.0.1:1\nsecurity.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=alice\nsasl.password=right"
	harness.InDirectory(t, func(t *testing.T) {
		s := &harness.Site{T: t, Cluster: harness.NewSASLCluster(t)}
		pod := []string{
			"LSO_EXPORTER_KAFKA_BROKERS=" + s.Cluster.Bootstrap()[0], "LSO_EXPORTER_KAFKA_SASL_MECHANISM=SCRAM-SHA-512",
			"LSO_EXPORTER_KAFKA_SASL_USERNAME=exporter", "LSO_EXPORTER_KAFKA_SASL_PASSWORD=other",
		}
		const command = "kubectl -n shop exec -i pod -c lso-exporter -- lso-exporter repair --all --credentials=-"
		execInPod(s, 0, pod, command, alice)
		execInPod(s, 0, pod, command, alice+`{"type":"header"}`) // cat adds no line break
		execInPod(s, 1, pod, command, strings.Replace(alice, "SASL_PLAINTEXT", "SASL_SSL", 1))
		if _, stderr := execInPod(s, 2, pod, command, ""); !strings.Contains(stderr, "standard input: has no credentials") {
			t.Error(stderr)
		}
	})
}

func TestAPlanWithoutAnACLProposesCredentialsFirst(t *testing.T) {
	for topic, operation := range map[string]kadm.ACLOperation{"__transaction_state": kadm.OpAll, "orders": kadm.OpRead} {
		harness.InDirectory(t, func(t *testing.T) {
			s := harness.NewFragileWith(t, "", map[string]string{
				"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found": "true",
			})
			s.Create("orders", harness.Fragile)
			merge(s, "app", harness.Keyed("a", "1"))
			for _, acl := range []*kadm.ACLBuilder{
				kadm.NewACLs().Topics("*").Operations(kadm.OpAll).Allow("User:ANONYMOUS"),
				kadm.NewACLs().Topics(topic).Operations(operation).Deny("User:ANONYMOUS"),
			} {
				_, err := s.Admin.CreateACLs(t.Context(), acl.ResourcePatternType(kadm.ACLPatternLiteral))
				s.Must(err)
			}
			time.Sleep(time.Second)
			plan, _ := execInPod(s, 0, podOf(s), inPod+"repair --all", "")
			if before, _, _ := strings.Cut(plan, "--abort"); !strings.Contains(before, "--credentials") {
				t.Errorf("without access to %s:\n%s", topic, plan)
			}
		})
	}
}

// The abort that follows a save also ends the records in a partition that could not be read.
func TestASaveFailsIfAPartitionWasNotExamined(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		s.Create("audit", []int32{1})
		writer := s.Writer("app")
		s.Must(writer.BeginTransaction())
		s.Must(writer.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}, &kgo.Record{Topic: "audit"}).FirstErr())
		const save = inPod + "repair --transactional-id=app --save --backup=-"
		execInPod(s, 0, podOf(s), save, "")
		s.Must(s.Cluster.Stop(kafka.BrokerID(harness.Fragile[0])))
		time.Sleep(time.Second)
		if saved, _ := execInPod(s, 1, podOf(s), save, ""); !strings.Contains(saved, `"topic":"audit"`) {
			t.Errorf("the readable partition was not saved: %s", saved)
		}
	})
}
