package command

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/internal/connect/socket"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
	"github.com/lso-exporter/lso-exporter/test/kit"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// newUnmonitored returns a cluster with clients and without an exporter.
func newUnmonitored(t *testing.T, properties map[string]string) *site {
	t.Helper()
	all := map[string]string{
		"offsets.topic.num.partitions":         "3",
		"transaction.state.log.num.partitions": "3",
	}
	maps.Copy(all, properties)
	cluster := startCluster(t, simbroker.Config{Brokers: 3, Properties: all})
	return siteOf(t, cluster)
}

// writer is a client that writes in transactions.
func (s *site) writer(id string) *kgo.Client {
	s.t.Helper()
	cl := connect(s.t, s.cluster, kgo.TransactionalID(id),
		kgo.TransactionTimeout(15*time.Minute), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	return cl
}

// begin begins a transaction and writes n records of it to a partition.
func (s *site) begin(cl *kgo.Client, topic string, partition int32, n int) {
	s.t.Helper()
	if err := cl.BeginTransaction(); err != nil {
		s.t.Fatal(err)
	}
	for range n {
		if err := cl.ProduceSync(s.t.Context(), &kgo.Record{Topic: topic, Partition: partition, Value: []byte("v")}).FirstErr(); err != nil {
			s.t.Fatal(err)
		}
	}
}

// end ends a transaction.
func (s *site) end(cl *kgo.Client, how kgo.TransactionEndTry) {
	s.t.Helper()
	if err := cl.EndTransaction(s.t.Context(), how); err != nil {
		s.t.Fatal(err)
	}
}

// commandResult is what one run of a command leaves.
type commandResult struct {
	status         int
	stdout, stderr string
}

// diagnose runs the command.
func (s *site) diagnose(arguments ...string) commandResult {
	return diagnoseAt(strings.Join(s.cluster.Bootstrap(), ","), arguments...)
}

// diagnoseAt runs diagnose against some brokers.
func diagnoseAt(brokers string, arguments ...string) commandResult {
	return run(context.Background(), []string{"LSO_EXPORTER_KAFKA_BROKERS=" + brokers}, "", append([]string{"diagnose"}, arguments...)...)
}

// awaitDiagnosis runs the command until its report holds a text.
func (s *site) awaitDiagnosis(text string, arguments ...string) commandResult {
	s.t.Helper()
	var d commandResult
	kit.Await(s.t, patience, time.Second, func() string {
		d = s.diagnose(arguments...)
		if strings.Contains(d.stdout, text) {
			return ""
		}
		return fmt.Sprintf("no report came with %q; the last:\n%s%s", text, d.stdout, d.stderr)
	})
	return d
}

// mustSay checks the exit status and matches report lines against regular
// expressions.
func (d commandResult) mustSay(t *testing.T, status int, expressions ...string) {
	t.Helper()
	if d.status != status || d.stderr != "" {
		t.Errorf("exit status %d, want %d; on standard error %q, want nothing\n%s", d.status, status, d.stderr, d.stdout)
	}
	for _, e := range expressions {
		if !regexp.MustCompile("(?m)" + e).MatchString(d.stdout) {
			t.Errorf("no line matches %s in\n%s", e, d.stdout)
		}
	}
	if strings.Contains(d.stdout, "\x1b") {
		t.Errorf("colours in a pipe:\n%q", d.stdout)
	}
}

func TestDiagnoseHealthy(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newUnmonitored(t, nil)
		s.create("orders", everywhere(1))
		s.produce("orders", 0, 10)
		s.commit("billing", "orders", 0, 10)
		s.diagnose().mustSay(t, 0, `^HEALTHY: nothing is blocked$`, `^cluster \S+: 3 brokers, 2 topics, 4 partitions, 1 group; `)
	})
}

// An open transaction blocks a group. It is reported as ongoing, with its
// deadline. Filters select it and nothing else.
func TestDiagnoseOngoing(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newUnmonitored(t, nil)
		s.create("orders", everywhere(2))
		s.create("payments", everywhere(1))
		s.produce("orders", 0, 5)
		s.produce("payments", 0, 5)
		s.commit("billing", "orders", 0, 5)
		s.commit("other", "payments", 0, 5)
		cl := s.writer("billing-7")
		s.begin(cl, "orders", 0, 3)
		s.produce("orders", 0, 2)

		d := s.awaitDiagnosis("FINDINGS")
		headline := `^Ongoing transaction billing-7 blocks orders-0
  Partitions:  orders-0 on broker 2: LSO 5, HWM 10, producer epoch \d+
  Groups:      billing is blocked
  Producer ID: \d+
  Coordinator: broker \d, latest state Ongoing
  Age:         1 m.*
  Deadline:    .* \(in 13 m\)$`
		d.mustSay(t, 1, `^HELD BACK: 1 ongoing transaction blocks 1 partition; 1 group is blocked$`, headline,
			`docs/runbooks/group-blocked\.md$`, `^    kafka-transactions.sh --bootstrap-server \S+ forceTerminateTransaction --transactionalId billing-7$`)
		if strings.Contains(d.stdout, " abort --topic") {
			t.Errorf("an abort by hand is offered for a transaction that is well:\n%s", d.stdout)
		}
		for _, filter := range []string{"--group=billing", "--topic=orders", "--transactional-id=billing-7"} {
			s.diagnose(filter).mustSay(t, 1, headline)
		}
		if _, _, err := s.writer("billing-8").ProducerID(t.Context()); err != nil {
			t.Fatal(err)
		}
		for _, filter := range []string{"--group=other", "--topic=payments", "--transactional-id=billing-8"} {
			s.diagnose(filter).mustSay(t, 0, `^HEALTHY: nothing is blocked in the selection$`)
		}
		s.diagnose("--group=nobody").mustSay(t, 2, `^UNKNOWN: `, `^  - group nobody is not listed`)

		s.end(cl, kgo.TryCommit)
		s.awaitDiagnosis("HEALTHY").mustSay(t, 0)
	})
}

// A partition is leaderless when the transaction marker is due, so the
// coordinator skips it. The transaction hangs there although its commit was
// acknowledged. The report gives the outcome and the repair command.
func TestDiagnoseHanging(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newUnmonitored(t, nil)
		s.create("orders", []int32{2})
		s.create("elsewhere", everywhere(1))
		s.produce("orders", 0, 5)
		s.commit("billing", "orders", 0, 5)
		id, cl := s.hang("orders")
		d := s.awaitDiagnosis("1 hanging transaction")
		brokers := regexp.QuoteMeta(strings.Join(s.cluster.Bootstrap(), ","))
		d.mustSay(t, 1,
			`^Hanging transaction `+id+` blocks orders-0\n.* on broker 2: LSO 5, .*\n.* billing is blocked$`, `latest state CompleteCommit$`,
			`The transaction was committed`, `__transaction_state-\d has PrepareCommit`, `1\. Do not abort it`,
			`^ +lso-exporter repair --kafka.brokers=`+brokers+` --transactional-id=\S+ --range=orders:0:5$`,
			`docs/runbooks/hanging-transaction\.md$`)

		// The printed command connects as diagnose did.
		configFile := filepath.Join(t.TempDir(), "exporter.yml")
		if err := os.WriteFile(configFile, []byte("cluster: test\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		d = s.diagnose("--output=json", "--config.file="+configFile, "--no-kafka.tls.enabled", "--kafka.client-id=on call", "--log.level=warn")
		if want := "lso-exporter repair --config.file=" + configFile + " --kafka.tls.enabled=false --kafka.client-id='on call' --transactional-id="; !strings.Contains(d.stdout, want) {
			t.Errorf("no command %q in\n%s", want, d.stdout)
		}
		var r diagnose.Report
		if err := json.Unmarshal([]byte(d.stdout), &r); err != nil {
			t.Fatal(err)
		}
		if d.status != 1 || r.Status != diagnose.HeldBack || len(r.Transactions) != 1 || r.Transactions[0].TransactionalID != id ||
			!strings.HasSuffix(r.Transactions[0].Partitions[0].Abort.Command, " --start-offset 5") {
			t.Errorf("status %d, report %s", d.status, d.stdout)
		}

		// The ID's next commit in the partition also commits the hanging records.
		s.begin(cl, "orders", 0, 1)
		s.end(cl, kgo.TryCommit)
		s.awaitDiagnosis("HEALTHY").mustSay(t, 0)
		if got := s.readCommitted("orders"); got != 5+3+1 {
			t.Errorf("%d records can be read under read_committed, want 9", got)
		}
	})
}

// A group that consumes but is far behind is slow, not blocked.
func TestDiagnoseSlow(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newUnmonitored(t, nil)
		s.create("orders", everywhere(1))
		s.produce("orders", 0, 1000)
		member := connect(t, s.cluster, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"),
			kgo.DisableAutoCommit(), kgo.ClientID("worker-1"))
		if fetched := member.PollRecords(t.Context(), 1); fetched.Err() != nil {
			t.Fatal(fetched.Err())
		}
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan struct{})
		go func() {
			defer close(done)
			tick := time.NewTicker(50 * time.Millisecond)
			defer tick.Stop()
			for at := int64(1); at < 900; at++ {
				// An error means that the test has ended.
				member.CommitOffsetsSync(ctx, map[string]map[int32]kgo.EpochOffset{"orders": {0: {Epoch: -1, Offset: at}}}, nil)
				select {
				case <-tick.C:
				case <-ctx.Done():
					return
				}
			}
		}()
		d := s.awaitDiagnosis(" is slow: ", "--groups.still-after=1s")
		cancel()
		<-done
		d.mustSay(t, 0, `^HEALTHY: nothing is blocked$`,
			`^Group billing on orders-0 is slow: \d+ offsets behind the last stable offset, its next record \d+ s old$`,
			`^  Details: +The group commits, and no transaction blocks these records\.$`, ` Assigned to worker-1 at \S+\.$`)
	})
}

// A consumer that has read everything has a lag of 1 because of a transaction
// marker. There is nothing to read.
func TestDiagnoseTransactionMarker(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newUnmonitored(t, nil)
		s.create("orders", everywhere(1))
		cl := s.writer("billing-7")
		s.begin(cl, "orders", 0, 10)
		s.end(cl, kgo.TryCommit)
		s.commit("billing", "orders", 0, 10)
		d := s.awaitDiagnosis("transaction markers")
		d.mustSay(t, 0, `^Group billing on orders-0 has read everything: its lag of 1 offset is transaction markers$`)
	})
}

// A group with readable records and no commits is reported as stopped only
// after it was observed for long enough.
func TestDiagnoseStopped(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newUnmonitored(t, nil)
		s.create("orders", everywhere(1))
		s.produce("orders", 0, 10)
		s.commit("billing", "orders", 0, 4)
		member := connect(t, s.cluster, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"),
			kgo.DisableAutoCommit(), kgo.ClientID("worker-1"))
		if fetched := member.PollFetches(t.Context()); fetched.Err() != nil {
			t.Fatal(fetched.Err())
		}
		s.diagnose("--wait=0s", "--group=billing").mustSay(t, 2, `^UNKNOWN: 1 group that may be stopped$`, `^Group billing on orders-0 may be stopped: 6 offsets behind`)
		s.diagnose("--groups.still-after=2s", "--group=billing").mustSay(t, 1,
			`^HELD BACK: 1 group is stopped$`,
			`^Group billing on orders-0 is stopped: 6 offsets to read and no commit for at least 2 s$`,
			` Assigned to worker-1 at \S+\.$`, `docs/runbooks/group-stopped\.md$`)
	})
}

// Resources hidden by ACLs are never reported as healthy. The report names the
// missing ACL and the command that grants it.
func TestDiagnoseACLs(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newUnmonitored(t, map[string]string{
			"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
			"super.users":           "User:admin",
			// The test's own clients need this until the ACLs are removed.
			"allow.everyone.if.no.acl.found": "true",
		})
		s.create("orders", everywhere(1))
		s.produce("orders", 0, 5)
		s.commit("billing", "orders", 0, 5)
		cl := s.writer("billing-7")
		s.begin(cl, "orders", 0, 3)
		s.awaitDiagnosis("1 ongoing transaction")

		// An ACL for another principal does not allow this one.
		for _, resource := range []kmsg.ACLResourceType{kmsg.ACLResourceTypeTopic, kmsg.ACLResourceTypeGroup, kmsg.ACLResourceTypeTransactionalId, kmsg.ACLResourceTypeCluster} {
			s.allow("User:somebody", resource, kmsg.ACLOperationAll)
		}
		const acls = `^    kafka-acls.sh --bootstrap-server \S+ --add --allow-principal User:ANONYMOUS --operation `
		s.awaitDiagnosis("3 brokers, 0 topics").mustSay(t, 2, `^UNKNOWN: 2 ACLs missing$`, acls+`Describe --topic '\*'$`, acls+`Describe --group '\*'$`)

		s.allow("User:ANONYMOUS", kmsg.ACLResourceTypeTopic, kmsg.ACLOperationDescribe)
		s.allow("User:ANONYMOUS", kmsg.ACLResourceTypeGroup, kmsg.ACLOperationDescribe)
		d := s.awaitDiagnosis("READ on topic orders")
		d.mustSay(t, 1, `^Unknown transaction blocks orders-0\n.*\n.* billing is blocked\n  Age: +at least `, `^  READ on topic orders hides which transaction holds its partitions`, acls+`Read --topic orders$`)
		if strings.Contains(d.stdout, "Hanging transaction") {
			t.Errorf("called hanging, although a missing ACL hides the evidence:\n%s", d.stdout)
		}

		s.allow("User:ANONYMOUS", kmsg.ACLResourceTypeTopic, kmsg.ACLOperationRead)
		d = s.awaitDiagnosis("DESCRIBE on transactional ids * hides which")
		d.mustSay(t, 1, `^Unknown transaction blocks orders-0\n.* producer epoch \d+\n.* billing is blocked\n  Producer ID: \d+$`, acls+`Describe --transactional-id '\*'$`)

		s.allow("User:ANONYMOUS", kmsg.ACLResourceTypeTransactionalId, kmsg.ACLOperationDescribe)
		s.awaitDiagnosis("1 ongoing transaction").mustSay(t, 1,
			`^  DESCRIBE_CONFIGS on the cluster hides `, acls+`DescribeConfigs --cluster$`, `^  - not checked: verification; it needs the DescribeConfigs ACL on the cluster$`)
	})
}

// The audit appears in the report but does not affect the result.
func TestDiagnoseAudit(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newUnmonitored(t, map[string]string{"transaction.max.timeout.ms": "7200000"})
		s.create("orders", everywhere(1))
		s.diagnose().mustSay(t, 0, `^CLUSTER AUDIT: `, `^transaction.max.timeout.ms=7200000 allows transactions of 2 h$`)
	})
}

// If no broker responds, the command exits with status 2 within one sweep and
// reports why.
func TestDiagnoseUnreachable(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		refusing, err := socket.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		refused := refusing.Addr().String()
		refusing.Close()
		silent, err := socket.Listen("tcp", "127.0.0.1:0") // accepts, and never answers
		if err != nil {
			t.Fatal(err)
		}
		defer silent.Close()
		for brokers, reason := range map[string]string{
			refused:                `connection refused`,
			silent.Addr().String(): `not connected after .*kafka.connect_timeout`,
		} {
			d := diagnoseAt(brokers)
			d.mustSay(t, 2, `^UNKNOWN: no broker responded: .*(`+reason+`)`)
			d = diagnoseAt(brokers, "--output=json")
			if d.status != 2 || !strings.Contains(d.stdout, `"status": "unknown"`) {
				t.Errorf("status %d, JSON %s", d.status, d.stdout)
			}
		}
	})
}

// An interrupted run prints its results so far.
func TestDiagnoseInterrupted(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newUnmonitored(t, nil)
		s.create("orders", everywhere(1))
		s.produce("orders", 0, 10)
		s.commit("billing", "orders", 0, 4)
		member := connect(t, s.cluster, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
		if fetched := member.PollFetches(t.Context()); fetched.Err() != nil {
			t.Fatal(fetched.Err())
		}
		stop, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		var out, errs bytes.Buffer
		p := &cli.Process{Stop: stop, Stdout: &out, Stderr: &errs}
		status := Run(p, []string{"diagnose", "--kafka.brokers=" + strings.Join(s.cluster.Bootstrap(), ",")})
		if status != 2 || !strings.Contains(out.String(), "Group billing on orders-0 may be stopped") {
			t.Errorf("status %d, report\n%s%s", status, &out, &errs)
		}
	})
}

// allow creates an ACL as the cluster administrator.
func (s *site) allow(principal string, resource kmsg.ACLResourceType, operation kmsg.ACLOperation) {
	s.t.Helper()
	creation := kmsg.NewCreateACLsRequestCreation()
	creation.ResourceType, creation.ResourceName, creation.ResourcePatternType = resource, "*", kmsg.ACLResourcePatternTypeLiteral
	if resource == kmsg.ACLResourceTypeCluster {
		creation.ResourceName = "kafka-cluster"
	}
	creation.Principal, creation.Host, creation.Operation, creation.PermissionType = principal, "*", operation, kmsg.ACLPermissionTypeAllow
	req := kmsg.NewPtrCreateACLsRequest()
	req.Version = 3
	req.Creations = append(req.Creations, creation)
	resp, err := s.cluster.RequestBy(s.t.Context(), simbroker.Client{User: "admin"}, 1, req)
	if err != nil {
		s.t.Fatal(err)
	}
	if code := resp.(*kmsg.CreateACLsResponse).Results[0].ErrorCode; code != 0 {
		s.t.Fatalf("create an ACL: error %d", code)
	}
}

// hang leaves a committed transaction of 3 records open in partition 0 of a topic,
// whose only replica must be on broker 2. It returns the ID and its producer.
func (s *site) hang(topic string) (string, *kgo.Client) {
	id := s.idNotOn(2)
	cl := s.writer(id)
	s.begin(cl, topic, 0, 3)
	if err := s.cluster.Kill(2); err != nil {
		s.t.Fatal(err)
	}
	s.awaitFenced(2)
	s.end(cl, kgo.TryCommit)
	s.awaitState(id, "CompleteCommit")
	if err := s.cluster.Start(2); err != nil {
		s.t.Fatal(err)
	}
	return id, cl
}

// idNotOn is a transactional id that a broker does not coordinate.
func (s *site) idNotOn(broker int32) string {
	s.t.Helper()
	for i := range 100 {
		id := fmt.Sprintf("billing-%d", i)
		if s.coordinator(id) != broker {
			return id
		}
	}
	s.t.Fatal("one broker coordinates everything")
	panic("unreachable")
}

// poll retries until the condition holds, and names the condition on timeout.
func (s *site) poll(what string, done func() bool) {
	s.t.Helper()
	kit.Until(s.t, patience, 20*time.Millisecond, what, done)
}

// coordinator finds a transactional id's coordinator.
func (s *site) coordinator(id string) (broker int32) {
	s.t.Helper()
	s.poll(id+" has a coordinator", func() bool {
		found := s.admin.FindTxnCoordinators(s.t.Context(), id)
		broker = found[id].NodeID
		return found.Error() == nil
	})
	return broker
}

// awaitFenced waits until a broker that was killed is out of the cluster.
func (s *site) awaitFenced(broker kafka.BrokerID) {
	s.t.Helper()
	s.poll(fmt.Sprintf("broker %d is fenced", broker), func() bool { return s.cluster.Fenced(broker) })
}

// awaitState waits until the coordinator reports the given state for a
// transactional ID.
func (s *site) awaitState(id, state string) {
	s.t.Helper()
	s.poll(id+" is "+state, func() bool {
		described, err := s.admin.DescribeTransactions(s.t.Context(), id)
		return err == nil && described[id].State == state
	})
}

// readCommitted counts the records of a topic's partition 0 below its last
// stable offset.
func (s *site) readCommitted(topic string) int {
	s.t.Helper()
	ends, err := s.admin.ListCommittedOffsets(s.t.Context(), topic)
	if err != nil {
		s.t.Fatal(err)
	}
	end, _ := ends.Lookup(topic, 0)
	cl := connect(s.t, s.cluster, kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().AtStart()}}))
	n := 0
	for at := int64(0); at < end.Offset; {
		fetched := cl.PollFetches(s.t.Context())
		if err := fetched.Err(); err != nil {
			s.t.Fatal(err)
		}
		fetched.EachRecord(func(r *kgo.Record) {
			at = r.Offset + 1
			if !r.Attrs.IsControl() {
				n++
			}
		})
	}
	return n
}
