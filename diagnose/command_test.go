package diagnose_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/command"
	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/internal/connect/socket"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/kit"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// awaitDiagnosis runs the command until its report holds a text.
func awaitDiagnosis(s *harness.Site, text string, arguments ...string) harness.Result {
	s.T.Helper()
	var d harness.Result
	kit.Await(s.T, harness.Patience, time.Second, func() string {
		d = s.Diagnose(arguments...)
		if strings.Contains(d.Stdout, text) {
			return ""
		}
		return fmt.Sprintf("no report came with %q; the last:\n%s%s", text, d.Stdout, d.Stderr)
	})
	return d
}

func TestDiagnoseHealthy(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewUnmonitored(t, nil)
		s.Create("orders", harness.Everywhere(1))
		s.Produce("orders", 0, 10)
		s.Commit("billing", "orders", 0, 10)
		s.Diagnose().MustSay(t, 0, `^HEALTHY: nothing is blocked$`, `^cluster \S+: 3 brokers, 2 topics, 4 partitions, 1 group; `)
	})
}

// An open transaction blocks a group. It is reported as ongoing, with its
// deadline. Filters select it and nothing else.
func TestDiagnoseOngoing(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewUnmonitored(t, nil)
		s.Create("orders", harness.Everywhere(2))
		s.Create("payments", harness.Everywhere(1))
		s.Produce("orders", 0, 5)
		s.Produce("payments", 0, 5)
		s.Commit("billing", "orders", 0, 5)
		s.Commit("other", "payments", 0, 5)
		cl := s.Writer("billing-7")
		s.Begin(cl, "orders", 0, 3)
		s.Produce("orders", 0, 2)

		d := awaitDiagnosis(s, "FINDINGS")
		headline := `^Ongoing transaction billing-7 blocks orders-0
  Partitions:  orders-0 on broker 2: LSO 5, HWM 10, producer epoch \d+
  Groups:      billing is blocked
  Producer ID: \d+
  Coordinator: broker \d, latest state Ongoing
  Age:         1 m.*
  Deadline:    .* \(in 13 m\)$`
		d.MustSay(t, 1, `^HELD BACK: 1 ongoing transaction blocks 1 partition; 1 group is blocked$`, headline,
			`docs/runbooks/group-blocked\.md$`, `^    kafka-transactions.sh --bootstrap-server \S+ forceTerminateTransaction --transactionalId billing-7$`)
		if strings.Contains(d.Stdout, " abort --topic") {
			t.Errorf("an abort by hand is offered for a transaction that is well:\n%s", d.Stdout)
		}
		for _, filter := range []string{"--group=billing", "--topic=orders", "--transactional-id=billing-7"} {
			s.Diagnose(filter).MustSay(t, 1, headline)
		}
		if _, _, err := s.Writer("billing-8").ProducerID(t.Context()); err != nil {
			t.Fatal(err)
		}
		for _, filter := range []string{"--group=other", "--topic=payments", "--transactional-id=billing-8"} {
			s.Diagnose(filter).MustSay(t, 0, `^HEALTHY: nothing is blocked in the selection$`)
		}
		s.Diagnose("--group=nobody").MustSay(t, 2, `^UNKNOWN: `, `^  - group nobody is not listed`)

		s.End(cl, kgo.TryCommit)
		awaitDiagnosis(s, "HEALTHY").MustSay(t, 0)
	})
}

// A partition is leaderless when the transaction marker is due, so the
// coordinator skips it. The transaction hangs there although its commit was
// acknowledged. The report gives the outcome and the repair command.
func TestDiagnoseHanging(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewUnmonitored(t, nil)
		s.Create("orders", []int32{2})
		s.Create("elsewhere", harness.Everywhere(1))
		s.Produce("orders", 0, 5)
		s.Commit("billing", "orders", 0, 5)
		id, cl := s.Hang("orders")
		d := awaitDiagnosis(s, "1 hanging transaction")
		brokers := regexp.QuoteMeta(strings.Join(s.Cluster.Bootstrap(), ","))
		d.MustSay(t, 1,
			`^Hanging transaction `+id+` blocks orders-0\n.* on broker 2: LSO 5, .*\n.* billing is blocked$`, `latest state CompleteCommit$`,
			`The transaction was committed`, `__transaction_state-\d has PrepareCommit`, `1\. Do not abort it`,
			`^ +lso-exporter repair --kafka.brokers=`+brokers+` --transactional-id=\S+ --range=orders:0:5$`,
			`docs/runbooks/hanging-transaction\.md$`)

		// The printed command connects as diagnose did.
		configFile := filepath.Join(t.TempDir(), "exporter.yml")
		if err := os.WriteFile(configFile, []byte("cluster: test\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		d = s.Diagnose("--output=json", "--config.file="+configFile, "--no-kafka.tls.enabled", "--kafka.client-id=on call", "--log.level=warn")
		if want := "lso-exporter repair --config.file=" + configFile + " --kafka.tls.enabled=false --kafka.client-id='on call' --transactional-id="; !strings.Contains(d.Stdout, want) {
			t.Errorf("no command %q in\n%s", want, d.Stdout)
		}
		var r diagnose.Report
		if err := json.Unmarshal([]byte(d.Stdout), &r); err != nil {
			t.Fatal(err)
		}
		if d.Status != 1 || r.Status != diagnose.HeldBack || len(r.Transactions) != 1 || r.Transactions[0].TransactionalID != id ||
			!strings.HasSuffix(r.Transactions[0].Partitions[0].Abort.Command, " --start-offset 5") {
			t.Errorf("status %d, report %s", d.Status, d.Stdout)
		}

		// The ID's next commit in the partition also commits the hanging records.
		s.Begin(cl, "orders", 0, 1)
		s.End(cl, kgo.TryCommit)
		awaitDiagnosis(s, "HEALTHY").MustSay(t, 0)
		if got := s.ReadCommitted("orders"); got != 5+3+1 {
			t.Errorf("%d records can be read under read_committed, want 9", got)
		}
	})
}

// A group that consumes but is far behind is slow, not blocked.
func TestDiagnoseSlow(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewUnmonitored(t, nil)
		s.Create("orders", harness.Everywhere(1))
		s.Produce("orders", 0, 1000)
		member := harness.Connect(t, s.Cluster, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"),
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
		d := awaitDiagnosis(s, " is slow: ", "--groups.still-after=1s")
		cancel()
		<-done
		d.MustSay(t, 0, `^HEALTHY: nothing is blocked$`,
			`^Group billing on orders-0 is slow: \d+ offsets behind the last stable offset, its next record \d+ s old$`,
			`^  Details: +The group commits, and no transaction blocks these records\.$`, ` Assigned to worker-1 at \S+\.$`)
	})
}

// A consumer that has read everything has a lag of 1 because of a transaction
// marker. There is nothing to read.
func TestDiagnoseTransactionMarker(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewUnmonitored(t, nil)
		s.Create("orders", harness.Everywhere(1))
		cl := s.Writer("billing-7")
		s.Begin(cl, "orders", 0, 10)
		s.End(cl, kgo.TryCommit)
		s.Commit("billing", "orders", 0, 10)
		d := awaitDiagnosis(s, "transaction markers")
		d.MustSay(t, 0, `^Group billing on orders-0 has read everything: its lag of 1 offset is transaction markers$`)
	})
}

// A group with readable records and no commits is reported as stopped only
// after it was observed for long enough.
func TestDiagnoseStopped(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewUnmonitored(t, nil)
		s.Create("orders", harness.Everywhere(1))
		s.Produce("orders", 0, 10)
		s.Commit("billing", "orders", 0, 4)
		member := harness.Connect(t, s.Cluster, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"),
			kgo.DisableAutoCommit(), kgo.ClientID("worker-1"))
		if fetched := member.PollFetches(t.Context()); fetched.Err() != nil {
			t.Fatal(fetched.Err())
		}
		s.Diagnose("--wait=0s", "--group=billing").MustSay(t, 2, `^UNKNOWN: 1 group that may be stopped$`, `^Group billing on orders-0 may be stopped: 6 offsets behind`)
		s.Diagnose("--groups.still-after=2s", "--group=billing").MustSay(t, 1,
			`^HELD BACK: 1 group is stopped$`,
			`^Group billing on orders-0 is stopped: 6 offsets to read and no commit for at least 2 s$`,
			` Assigned to worker-1 at \S+\.$`, `docs/runbooks/group-stopped\.md$`)
	})
}

// Resources hidden by ACLs are never reported as healthy. The report names the
// missing ACL and the command that grants it.
func TestDiagnoseACLs(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewUnmonitored(t, map[string]string{
			"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
			"super.users":           "User:admin",
			// The test's own clients need this until the ACLs are removed.
			"allow.everyone.if.no.acl.found": "true",
		})
		s.Create("orders", harness.Everywhere(1))
		s.Produce("orders", 0, 5)
		s.Commit("billing", "orders", 0, 5)
		cl := s.Writer("billing-7")
		s.Begin(cl, "orders", 0, 3)
		awaitDiagnosis(s, "1 ongoing transaction")

		// An ACL for another principal does not allow this one.
		for _, resource := range []kmsg.ACLResourceType{kmsg.ACLResourceTypeTopic, kmsg.ACLResourceTypeGroup, kmsg.ACLResourceTypeTransactionalId, kmsg.ACLResourceTypeCluster} {
			allow(s, "User:somebody", resource, kmsg.ACLOperationAll)
		}
		const acls = `^    kafka-acls.sh --bootstrap-server \S+ --add --allow-principal User:ANONYMOUS --operation `
		awaitDiagnosis(s, "3 brokers, 0 topics").MustSay(t, 2, `^UNKNOWN: 2 ACLs missing$`, acls+`Describe --topic '\*'$`, acls+`Describe --group '\*'$`)

		allow(s, "User:ANONYMOUS", kmsg.ACLResourceTypeTopic, kmsg.ACLOperationDescribe)
		allow(s, "User:ANONYMOUS", kmsg.ACLResourceTypeGroup, kmsg.ACLOperationDescribe)
		d := awaitDiagnosis(s, "READ on topic orders")
		d.MustSay(t, 1, `^Unknown transaction blocks orders-0\n.*\n.* billing is blocked\n  Age: +at least `, `^  READ on topic orders hides which transaction holds its partitions`, acls+`Read --topic orders$`)
		if strings.Contains(d.Stdout, "Hanging transaction") {
			t.Errorf("called hanging, although a missing ACL hides the evidence:\n%s", d.Stdout)
		}

		allow(s, "User:ANONYMOUS", kmsg.ACLResourceTypeTopic, kmsg.ACLOperationRead)
		d = awaitDiagnosis(s, "DESCRIBE on transactional ids * hides which")
		d.MustSay(t, 1, `^Unknown transaction blocks orders-0\n.* producer epoch \d+\n.* billing is blocked\n  Producer ID: \d+$`, acls+`Describe --transactional-id '\*'$`)

		allow(s, "User:ANONYMOUS", kmsg.ACLResourceTypeTransactionalId, kmsg.ACLOperationDescribe)
		awaitDiagnosis(s, "1 ongoing transaction").MustSay(t, 1,
			`^  DESCRIBE_CONFIGS on the cluster hides `, acls+`DescribeConfigs --cluster$`, `^  - not checked: verification; it needs the DescribeConfigs ACL on the cluster$`)
	})
}

// The audit appears in the report but does not affect the result.
func TestDiagnoseAudit(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewUnmonitored(t, map[string]string{"transaction.max.timeout.ms": "7200000"})
		s.Create("orders", harness.Everywhere(1))
		s.Diagnose().MustSay(t, 0, `^CLUSTER AUDIT: `, `^transaction.max.timeout.ms=7200000 allows transactions of 2 h$`)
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
			d := harness.DiagnoseAt(brokers)
			d.MustSay(t, 2, `^UNKNOWN: no broker responded: .*(`+reason+`)`)
			d = harness.DiagnoseAt(brokers, "--output=json")
			if d.Status != 2 || !strings.Contains(d.Stdout, `"status": "unknown"`) {
				t.Errorf("status %d, JSON %s", d.Status, d.Stdout)
			}
		}
	})
}

// An interrupted run prints its results so far.
func TestDiagnoseInterrupted(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewUnmonitored(t, nil)
		s.Create("orders", harness.Everywhere(1))
		s.Produce("orders", 0, 10)
		s.Commit("billing", "orders", 0, 4)
		member := harness.Connect(t, s.Cluster, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
		if fetched := member.PollFetches(t.Context()); fetched.Err() != nil {
			t.Fatal(fetched.Err())
		}
		stop, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		var out, errs bytes.Buffer
		p := &cli.Process{Stop: stop, Stdout: &out, Stderr: &errs}
		status := command.Run(p, []string{"diagnose", "--kafka.brokers=" + strings.Join(s.Cluster.Bootstrap(), ",")})
		if status != 2 || !strings.Contains(out.String(), "Group billing on orders-0 may be stopped") {
			t.Errorf("status %d, report\n%s%s", status, &out, &errs)
		}
	})
}

// allow creates an ACL as the cluster administrator.
func allow(s *harness.Site, principal string, resource kmsg.ACLResourceType, operation kmsg.ACLOperation) {
	s.T.Helper()
	creation := kmsg.NewCreateACLsRequestCreation()
	creation.ResourceType, creation.ResourceName, creation.ResourcePatternType = resource, "*", kmsg.ACLResourcePatternTypeLiteral
	if resource == kmsg.ACLResourceTypeCluster {
		creation.ResourceName = "kafka-cluster"
	}
	creation.Principal, creation.Host, creation.Operation, creation.PermissionType = principal, "*", operation, kmsg.ACLPermissionTypeAllow
	req := kmsg.NewPtrCreateACLsRequest()
	req.Version = 3
	req.Creations = append(req.Creations, creation)
	resp, err := s.Cluster.RequestBy(s.T.Context(), simbroker.Client{User: "admin"}, 1, req)
	if err != nil {
		s.T.Fatal(err)
	}
	if code := resp.(*kmsg.CreateACLsResponse).Results[0].ErrorCode; code != 0 {
		s.T.Fatalf("create an ACL: error %d", code)
	}
}
