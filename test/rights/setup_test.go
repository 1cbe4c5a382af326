package rights

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/lso-exporter/lso-exporter/test/kafka"
	"github.com/lso-exporter/lso-exporter/test/kit"
	"github.com/lso-exporter/lso-exporter/test/program"
)

const plainProperties = `security.protocol=SASL_PLAINTEXT
sasl.mechanism=PLAIN
sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="%s" password="secret";
`

const exporterConfig = `kafka:
  brokers: [%q]
  command_config: lso-exporter.properties
groups:
  commit_intervals: [billing 10s]
`

var (
	// manualStep matches a command of the ACL reference, or the output on which its later commands depend.
	manualStep   = regexp.MustCompile("(?m)^((?:lso-exporter|kafka-acls\\.sh) .*)$|only if the check has printed `([^`]+)`")
	printedGrant = regexp.MustCompile(`(?m)^ +(kafka-acls\.sh .*)$`)
)

// An administrator who is no super user follows the ACL reference. Every incident then pages, and an
// application keeps working, although on an open cluster it has no ACL.
func TestFollowingTheACLReferenceOnKafka(t *testing.T) {
	for name, open := range map[string]bool{"open by default": true, "closed by default": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, open)
			s.allow(s.superUser, kadm.NewACLs().Allow("User:payments").Topics("payments").TransactionalIDs("payments-0"))
			if !open {
				s.allow(s.superUser, kadm.NewACLs().Allow("User:admin").Clusters())
				s.allow(s.superUser, kadm.NewACLs().Allow("User:app").Topics("orders").Groups("billing").TransactionalIDs("billing-0"))
			}
			s.applicationWorks()

			check := s.followTheManual()
			if output, status := s.run(check); status != 0 || !strings.Contains(output, "9 of 9 incidents page here.") {
				t.Errorf("the last check has the status %d", status)
			}
			s.applicationWorks()
			s.allow(s.connect("admin"), kadm.NewACLs().Allow("User:app").Topics("refunds")) // the administrator is not locked out
			if open {
				s.checkWithoutTheList(check)
			}
		})
	}
}

// A site is a secured Kafka, and a folder with its tools, the program and their configuration.
type site struct {
	t              *testing.T
	folder, broker string
	superUser      *kgo.Client
}

func newSite(t *testing.T, open bool) *site {
	version := kafka.Version(t)
	cluster := kafka.StartFor(t, kafka.Config{
		Version: version, Brokers: 1, Secured: &kafka.Security{Plain: map[string]string{"lso-exporter": "secret", "admin": "secret", "app": "secret"}},
		Properties: map[string]string{
			"allow.everyone.if.no.acl.found":   fmt.Sprint(open),
			"offsets.topic.replication.factor": "1", "offsets.topic.num.partitions": "1",
			"transaction.state.log.replication.factor": "1", "transaction.state.log.min.isr": "1", "transaction.state.log.num.partitions": "1",
		},
	})
	s := &site{t: t, folder: t.TempDir(), broker: cluster.UserListeners()[1]}
	s.must(kafka.WriteScripts(t.Context(), s.folder, version))
	s.must(os.Symlink(program.Path(t), filepath.Join(s.folder, "lso-exporter")))
	for file, content := range map[string]string{
		"lso-exporter.yml":        fmt.Sprintf(exporterConfig, s.broker),
		"lso-exporter.properties": fmt.Sprintf(plainProperties, "lso-exporter"),
		"admin.properties":        fmt.Sprintf(plainProperties, "admin"),
	} {
		s.must(os.WriteFile(filepath.Join(s.folder, file), []byte(content), 0o600))
	}
	var err error
	s.superUser, err = kgo.NewClient(kgo.SeedBrokers(cluster.Bootstrap()...))
	s.must(err)
	t.Cleanup(s.superUser.Close)
	kit.Create(t, s.superUser, kit.Sized("orders", 1, 1))
	kit.Create(t, s.superUser, kit.Sized("payments", 1, 1))
	return s
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// allow adds ACLs for all operations.
func (s *site) allow(client *kgo.Client, acls *kadm.ACLBuilder) {
	created, err := kadm.NewClient(client).CreateACLs(s.t.Context(), acls.Operations(kadm.OpAll).ResourcePatternType(kadm.ACLPatternLiteral))
	s.must(err)
	for _, result := range created {
		s.must(result.Err)
	}
}

func (s *site) connect(user string, options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(s.broker), kgo.SASL(plain.Auth{User: user, Pass: "secret"}.AsMechanism()))...)
	s.must(err)
	s.t.Cleanup(client.Close)
	return client
}

// applicationWorks requires that the application can commit a transaction and an offset. It retries,
// because the brokers load ACLs and internal topics in the background.
func (s *site) applicationWorks() {
	work := func(ctx context.Context) error {
		client := s.connect("app", kgo.TransactionalID("billing-0"))
		if err := client.BeginTransaction(); err != nil {
			return err
		}
		if err := client.ProduceSync(ctx, &kgo.Record{Topic: "orders"}).FirstErr(); err != nil {
			return err
		}
		if err := client.EndTransaction(ctx, kgo.TryCommit); err != nil {
			return err
		}
		var offsets kadm.Offsets
		offsets.AddOffset("orders", 0, 0, -1)
		return kadm.NewClient(client).CommitAllOffsets(ctx, "billing", offsets)
	}
	kit.Until(s.t, 30*time.Second, time.Second, "a working application", func() bool {
		err := work(s.t.Context())
		s.t.Log("the application's error:", err)
		return err == nil
	})
}

// followTheManual takes the steps of the ACL reference for a standalone exporter, and returns its check.
func (s *site) followTheManual() (check string) {
	manual, err := os.ReadFile("../../docs/reference/acls.md")
	s.must(err)
	standalone, _, _ := strings.Cut(string(manual), "## What each ACL is for")
	output := ""
	for _, step := range manualStep.FindAllStringSubmatch(standalone, -1) {
		switch command, condition := step[1], step[2]; {
		case condition != "" && !strings.Contains(output, condition):
			return check
		case strings.HasPrefix(command, "lso-exporter"):
			check = command
			output = s.followTheCheck(check)
		case command != "":
			s.mustRun(strings.Replace(command, "BROKER", s.broker+" --command-config admin.properties", 1))
		}
	}
	return check
}

// followTheCheck runs the commands that a check prints, and requires that it then has nothing to grant.
func (s *site) followTheCheck(check string) (output string) {
	output, _ = s.run(check)
	grants := printedGrant.FindAllStringSubmatch(output, -1)
	if len(grants) == 0 {
		s.t.Fatal("the check has not noticed that payments is hidden")
	}
	for _, command := range grants {
		s.mustRun(command[1])
	}
	kit.Until(s.t, 30*time.Second, time.Second, "a check with nothing to grant", func() bool {
		var status int
		output, status = s.run(check)
		return status == 0
	})
	return output
}

// checkWithoutTheList closes the ACLs of an open cluster to the exporter. The check then depends on the
// operations that Kafka reports for names that do not exist.
func (s *site) checkWithoutTheList(check string) {
	await := func(first, second string) {
		kit.Until(s.t, 30*time.Second, time.Second, first, func() bool {
			output, _ := s.run(check + " --topics.include='ord.*'")
			return strings.Contains(output, first) && strings.Contains(output, second)
		})
	}
	s.allow(s.superUser, kadm.NewACLs().Allow("User:admin").Clusters())
	await("cannot tell which topics", "--operation Describe --cluster")
	_, err := kadm.NewClient(s.superUser).CreateACLs(s.t.Context(),
		kadm.NewACLs().Allow("User:lso-exporter").Topics("*").Operations(kadm.OpDescribe).ResourcePatternType(kadm.ACLPatternLiteral))
	s.must(err)
	await("cannot tell which transactional IDs", "--operation DescribeConfigs --topic ord --resource-pattern-type prefixed")
}

func (s *site) mustRun(line string) {
	if _, status := s.run(line); status != 0 {
		s.t.Fatalf("the command has the status %d", status)
	}
}

func (s *site) run(line string) (output string, status int) {
	cmd := exec.CommandContext(s.t.Context(), "sh", "-c", line)
	cmd.Dir, cmd.Env = s.folder, append(os.Environ(), "PATH="+s.folder+":"+os.Getenv("PATH"))
	out, _ := cmd.CombinedOutput()
	s.t.Logf("$ %s\n%s", line, out)
	return string(out), cmd.ProcessState.ExitCode()
}
