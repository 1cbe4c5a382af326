package rights

import (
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

	"github.com/lso-exporter/lso-exporter/test/kafka"
	"github.com/lso-exporter/lso-exporter/test/kit"
	"github.com/lso-exporter/lso-exporter/test/program"
)

const plainProperties = `security.protocol=SASL_PLAINTEXT
sasl.mechanism=PLAIN
sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="%s" password="secret";
`

// An operator starts with Describe on topics and groups, and does only what diagnose --setup prints.
func TestFollowingTheSetupCheckOnKafka(t *testing.T) {
	version, folder := kafka.Version(t), t.TempDir()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	cluster := kafka.StartFor(t, kafka.Config{
		Version: version, Brokers: 1, Secured: &kafka.Security{Plain: map[string]string{"exporter": "secret", "admin": "secret"}},
		Properties: map[string]string{
			"offsets.topic.replication.factor": "1", "offsets.topic.num.partitions": "3",
			"transaction.state.log.replication.factor": "1", "transaction.state.log.min.isr": "1", "transaction.state.log.num.partitions": "3",
		},
	})
	must(kafka.WriteScripts(t.Context(), folder, version))
	for _, user := range []string{"exporter", "admin"} {
		must(os.WriteFile(filepath.Join(folder, user+".properties"), fmt.Appendf(nil, plainProperties, user), 0o600))
	}
	run := func(line string) (output string, status int) {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", line)
		cmd.Dir, cmd.Env = folder, append(os.Environ(), "PATH="+folder+":"+os.Getenv("PATH"))
		out, _ := cmd.CombinedOutput()
		t.Logf("$ %s\n%s", line, out)
		return string(out), cmd.ProcessState.ExitCode()
	}

	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.Bootstrap()...), kgo.TransactionalID("billing-0"))
	must(err)
	defer client.Close()
	admin := kadm.NewClient(client)
	for _, acls := range []*kadm.ACLBuilder{
		kadm.NewACLs().Allow("User:admin").Clusters().Operations(kadm.OpAll),
		kadm.NewACLs().Allow("User:exporter").Topics("*").Groups("*").Operations(kadm.OpDescribe),
	} {
		_, err := admin.CreateACLs(t.Context(), acls.ResourcePatternType(kadm.ACLPatternLiteral))
		must(err)
	}
	kit.Create(t, client, kit.Sized("orders", 2, 1))
	must(client.BeginTransaction())
	must(client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr())
	must(client.EndTransaction(t.Context(), kgo.TryCommit))
	var offsets kadm.Offsets
	offsets.AddOffset("orders", 0, 0, -1)
	kit.Until(t, time.Minute, time.Second, "a committed offset", func() bool { return admin.CommitAllOffsets(t.Context(), "billing", offsets) == nil })

	check := fmt.Sprintf("%s diagnose --setup --bootstrap-server=%s --command-config=exporter.properties", program.Path(t), cluster.UserListeners()[1])
	first, status := run(check)
	if status != 1 || !strings.Contains(first, "2 of 9 incidents page here.") {
		t.Fatalf("the first check has the status %d", status)
	}
	for _, command := range regexp.MustCompile(`(?m)^ +(kafka-acls\.sh .*)$`).FindAllStringSubmatch(first, -1) {
		if _, status := run(command[1]); status != 0 {
			t.Fatalf("a printed command has the status %d", status)
		}
	}
	if !strings.Contains(first, "Set collectors.txnlog to true.") {
		t.Fatal("the check does not name the setting")
	}
	if last, status := run("LSO_EXPORTER_COLLECTORS_TXNLOG=true " + check); status != 0 || !strings.Contains(last, "9 of 9 incidents page here.") {
		t.Errorf("the last check has the status %d", status)
	}
}
