package kubernetes

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/test/kafka"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

// createLaptop adds a network namespace that reaches only the API server. It needs the ID of a process
// that has its own network.
const createLaptop = `
	ip link add laptop type veth peer name eth0 netns %[1]d
	ip address add 10.87.0.1/30 dev laptop
	ip link set laptop up
	iptables -A INPUT -i laptop -p tcp --dport 6443 -j ACCEPT
	iptables -A INPUT -i laptop -j REJECT
	iptables -A FORWARD -i laptop -j REJECT
	nsenter --target %[1]d --net sh -ec 'ip address add 10.87.0.2/30 dev eth0; ip link set eth0 up; ip route add 10.88.0.0/24 via 10.87.0.1'`

// A committed transaction hangs in two topics. On-call has the page, kubectl and their own credentials.
//
// Every pod is replaced after the page. The exporter's own principal must be refused, each record
// must arrive once, and the backup must outlast the pods. The standalone exporter then repairs a
// hang of 1 GB within its default memory limit.
func TestRepairWithKubectl(t *testing.T) {
	if !onNode(t) {
		return
	}
	r := newRepairStory(t)
	s := r.story
	s.startMonitoring()
	values, _, _ := strings.Cut(standalone.fromGuide(t, "# values.yaml"), "alertmanager:")
	writeFile(t, filepath.Join(s.dir, "values.yaml"), values+"commandConfig: {existingSecret: lso-exporter-files}")
	shell(t, s.dir, standalone.fromGuide(t, installStandalone))
	s.loadRules()
	for _, w := range repairSidecars {
		w.install(t, s.dir)
	}
	r.hang()

	commands := r.awaitCommands(1 + len(repairSidecars))
	r.replacePods()
	var plan string
	for _, command := range commands { // the last is the page's
		plan = r.onLaptop(command, "ledger-0", "audit-0", "Write the COMMIT marker")
	}
	r.onLaptop("! "+strings.Replace(commands[0], "--cluster-id=", "--cluster-id=another", 1), "wrong cluster")
	save, apply := r.stepsOf(plan)
	r.onLaptop("! "+strings.Replace(save, "admin.properties", "/dev/null", 1), "NOT SAVED")
	r.onLaptop(save, "Records saved to standard output: 6")
	r.onLaptop("! "+strings.NewReplacer("admin.properties", "", "--credentials=-", "").Replace(apply), "not authorized to write the marker")
	r.onLaptop(apply, "Wrote the COMMIT marker")

	r.replacePods()
	r.onLaptop(`grep -c '"type":"record"' repair-*.jsonl`, "6")
	r.onLaptop(commands[0], "Nothing to repair")
	for _, topic := range hangingTopics {
		if got := r.consume(topic); got != "012" {
			t.Errorf("%s has the records %q, want 012", topic, got)
		}
	}

	exporter, _, _ := strings.Cut(commands[slices.IndexFunc(commands, func(c string) bool { return strings.Contains(c, "-n monitoring") })], " repair ")
	r.repairGigabyte(exporter, "committed", kgo.TryCommit)
}

// stepsOf returns the two commands of a plan.
func (r *repairStory) stepsOf(plan string) (save, apply string) {
	steps := regexp.MustCompile(`(?m)^ +(.*kubectl .*)$`).FindAllStringSubmatch(plan, -1)
	if len(steps) != 2 {
		r.t.Fatal("the plan lacks its two commands")
	}
	return steps[0][1], steps[1][1]
}

var hangingTopics = []string{"ledger", "audit"}

type repairStory struct {
	*story
	admin  *kadm.Client
	home   string // the laptop's directory
	laptop int    // a process in its network
}

var repairSidecars = []workload{
	{name: "by-helm", form: byHelm, replicas: 1, brokers: directBrokers, secured: true, input: "input", topics: "ledger"},
	{name: "by-kustomize", form: byKustomize, replicas: 1, brokers: directBrokers, secured: true, input: "input", topics: "ledger"},
}

// newRepairStory starts two secured brokers and the laptop. Only broker 2 has the topics that hang.
func newRepairStory(t *testing.T) *repairStory {
	s := newStoryWith(t, nil, 2)
	r := &repairStory{story: s, admin: kadm.NewClient(s.client()), home: t.TempDir()}
	kit.Create(t, s.client(), kit.Placed("__transaction_state", slices.Repeat([][]int32{{1}}, 5)...), kit.Placed("__consumer_offsets", slices.Repeat([][]int32{{1}}, 5)...),
		kit.Placed("ledger", []int32{2}), kit.Placed("audit", []int32{2}), kit.Placed("committed", []int32{2}), kit.Placed("merged", []int32{2}), kit.Placed("input", []int32{1}))
	s.awaitCoordinators()
	s.storeCredentials()
	r.grant()
	r.startLaptop()
	return r
}

func (r *repairStory) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// grant gives the exporter and the operator the ACLs of the reference, which denies them all others.
// The operator's file names a trust store that only the laptop has.
func (r *repairStory) grant() {
	ctx := r.t.Context()
	_, err := r.admin.AlterUserSCRAMs(ctx, nil, []kadm.UpsertSCRAM{{User: "on-call", Mechanism: kadm.ScramSha512, Iterations: 4096, Password: "PASSWORD"}})
	r.must(err)
	both := func() *kadm.ACLBuilder { return kadm.NewACLs().Allow("User:lso-exporter", "User:on-call") }
	for _, acls := range []*kadm.ACLBuilder{
		both().Clusters().Operations(kadm.OpDescribe, kadm.OpDescribeConfigs),
		both().Topics("*").Operations(kadm.OpRead, kadm.OpDescribeConfigs),
		both().Groups("*").TransactionalIDs("*").Operations(kadm.OpDescribe),
		kadm.NewACLs().Allow("User:on-call").Clusters().Operations(kadm.OpAlter),
		kadm.NewACLs().Allow("User:on-call").Topics("*").TransactionalIDs("*").Operations(kadm.OpWrite),
	} {
		_, err := r.admin.CreateACLs(ctx, acls.ResourcePatternType(kadm.ACLPatternLiteral))
		r.must(err)
	}
	own := strings.NewReplacer(`"lso-exporter"`, `"on-call"`, "truststore.p12", "laptop.p12")
	writeFile(r.t, filepath.Join(r.home, "admin.properties"), own.Replace(standalone.fromGuide(r.t, "# client.properties")))
}

func (r *repairStory) startLaptop() {
	process := exec.CommandContext(r.t.Context(), "unshare", "--net", "sleep", "infinity")
	r.must(process.Start())
	r.t.Cleanup(func() { process.Wait() })
	r.laptop = process.Process.Pid
	r.awaitOutput(fmt.Sprintf("cat /proc/%d/comm", r.laptop), "sleep")
	shell(r.t, ".", fmt.Sprintf(createLaptop, r.laptop))
	r.onLaptop("! timeout 3 bash -c ': > /dev/tcp/" + strings.Replace(securedBrokers, ":", "/", 1) + "'")
}

// onLaptop runs a command, and requires its success and some texts in its output.
func (r *repairStory) onLaptop(command string, texts ...string) string {
	r.t.Helper()
	output := shell(r.t, r.home, fmt.Sprintf("nsenter --target %d --net sh -c %s", r.laptop, quote.Shell(command)))
	r.t.Logf("$ %s\n%s", command, output)
	for _, text := range texts {
		if !strings.Contains(output, text) {
			r.t.Fatalf("the output lacks %q", text)
		}
	}
	return output
}

// hang commits three records per topic while their only replica is stopped. The producer uses
// transaction version 1, so the plan asks to stop it.
func (r *repairStory) hang() {
	if strings.HasPrefix(kafka.Version(r.t), "3.") {
		r.t.Skip("not run: Kafka 3 waits for a leader instead of skipping the marker")
	}
	ctx := r.t.Context()
	producer := r.client(kgo.TransactionalID("writer-0"), kgo.TransactionTimeout(15*time.Minute), kgo.MaxVersions(kversion.V3_5_0()))
	defer producer.Close()
	r.must(producer.BeginTransaction())
	for _, topic := range hangingTopics {
		for n := range 3 {
			r.must(producer.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: fmt.Append(nil, n)}).FirstErr())
		}
	}
	r.must(r.kafka.Stop(ctx, 2))
	r.must(producer.EndTransaction(ctx, kgo.TryCommit))
	r.must(r.kafka.Start(ctx, 2))
}

// awaitCommands returns each exporter's command for the hang, followed by that of the page.
func (r *repairStory) awaitCommands(exporters int) (commands []string) {
	command := regexp.MustCompile(`kubectl [^"]* repair [^"]*`)
	r.await(func() string {
		steps := query(r.t, `count by (next_step) (kafka_alert_seconds{alertname="KafkaTransactionHanging", topic="ledger"})`)
		page := firing(r.t, "KafkaTransactionHanging", "ledger").Annotations["next_step"]
		commands = command.FindAllString(fmt.Sprint(steps)+page, -1)
		if page == "" || len(commands) != exporters+1 {
			return fmt.Sprintf("the commands are %q", commands)
		}
		return ""
	})
	return commands
}

func (r *repairStory) replacePods() {
	shell(r.t, ".", `for namespace in default monitoring; do
		kubectl --namespace $namespace delete pod --all
		kubectl --namespace $namespace wait pod --all --for condition=Ready --timeout 3m
	done`)
}

// consume returns the values that a read_committed consumer receives.
func (r *repairStory) consume(topic string) (values string) {
	const end = "."
	client := r.client(kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	ctx, cancel := context.WithTimeout(r.t.Context(), patience)
	defer cancel()
	r.must(client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte(end)}).FirstErr())
	for !strings.HasSuffix(values, end) {
		fetches := client.PollFetches(ctx)
		r.must(fetches.Err())
		fetches.EachRecord(func(record *kgo.Record) { values += string(record.Value) })
	}
	return strings.TrimSuffix(values, end)
}
