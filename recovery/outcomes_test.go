package recovery_test

import (
	"encoding/binary"
	"fmt"
	"maps"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/recovery/evidence"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

// wiretap counts the requests that the program sends to Kafka, by API.
type wiretap struct {
	mu   sync.Mutex
	sent map[string]int
}

type tappedConn struct {
	net.Conn
	tap *wiretap
}

func (c tappedConn) Write(b []byte) (int, error) {
	const keyAt = 4 // after the length
	c.tap.mu.Lock()
	c.tap.sent[kmsg.NameForKey(int16(binary.BigEndian.Uint16(b[keyAt:])))]++
	c.tap.mu.Unlock()
	return c.Conn.Write(b)
}

func tapRequests(s *harness.Site) *wiretap {
	w, brokers := &wiretap{sent: make(map[string]int)}, s.Cluster.Bootstrap()
	release := harness.Intercept(func(conn net.Conn, address string) net.Conn {
		if !slices.Contains(brokers, address) {
			return conn
		}
		return tappedConn{conn, w}
	})
	s.T.Cleanup(release)
	return w
}

// after waits, and returns the requests since the last call.
func (w *wiretap) after(wait time.Duration) map[string]int {
	time.Sleep(wait)
	w.mu.Lock()
	defer w.mu.Unlock()
	sent := w.sent
	w.sent = make(map[string]int)
	return sent
}

func TestOutcomesCostAHealthyClusterNoRequest(t *testing.T) {
	sent := make(map[bool]map[string]int)
	for _, on := range []bool{false, true} {
		harness.InDirectory(t, func(t *testing.T) {
			s := harness.NewOrders(t)
			s.CommitAs("finished", harness.Record("orders", 0, "a"))
			s.Begin(s.Writer("slow"), "orders", 0, 1)
			tap := tapRequests(s)
			harness.NewSite(t, s.Cluster, fmt.Sprint("--transactions.outcomes=", on))
			sent[on] = tap.after(3*time.Minute + 5*time.Second) // between two sweeps
			// These vary by one lookup between runs. Reading an outcome would send Fetch requests.
			delete(sent[on], "ListTransactions")
			delete(sent[on], "DescribeTransactions")
			// These depend on the number of connections, and so on the scheduler.
			delete(sent[on], "ApiVersions")
			delete(sent[on], "Metadata")
		})
	}
	if !maps.Equal(sent[true], sent[false]) || sent[true]["DescribeProducers"] == 0 {
		t.Errorf("with outcomes %v, without %v", sent[true], sent[false])
	}
}

func TestManyHangsAreReadOnce(t *testing.T) {
	const producers = 2
	hangs := matrix.Choose(200, 1000)
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragile(t, "")
		s.Create("orders", slices.Repeat([][]int32{harness.Fragile}, hangs)...)
		var records [producers][]*kgo.Record
		for n := range int32(hangs) {
			records[n%producers] = append(records[n%producers], harness.Record("orders", n, "a"))
		}
		s.LeaveOpen(writerOf(s, "committer", 1), kgo.TryCommit, records[0]...)
		s.LeaveOpen(writerOf(s, "aborter", 2), kgo.TryAbort, records[1]...)
		tap := tapRequests(s)
		e := harness.NewSite(t, s.Cluster, harness.WithoutLog)
		kit.Until(t, time.Minute, time.Second, "every outcome", func() bool { return e.Logged("outcome of a hanging transaction") == hangs })
		for api := range tap.after(15 * time.Second) {
			if !regexp.MustCompile(`^(ApiVersions|Metadata|Fetch|FindCoordinator|OffsetFetch|OffsetForLeaderEpoch|List.*|.*Describe.*)$`).MatchString(api) {
				t.Errorf("monitoring sent %s", api)
			}
		}
		_, metrics := harness.Get(t, e.URL+"/metrics")
		_, proofs := harness.Get(t, e.URL+"/api/v1/proofs")
		committed, aborted := strings.Count(metrics, `outcome="committed"`), strings.Count(metrics, `outcome="aborted"`)
		if kept := strings.Count(proofs, "\n"); committed != hangs/2 || aborted != hangs/2 || kept != hangs {
			t.Errorf("%d committed, %d aborted and %d proofs", committed, aborted, kept)
		}
		if n := tap.after(time.Minute)["Fetch"]; n > 0 {
			t.Errorf("%d further Fetch requests", n)
		}
	})
}

func TestOutcomeWithoutTheReadACL(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragileWith(t, "", map[string]string{
			"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found": "true",
		})
		s.Create("orders", harness.Fragile)
		s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Record("orders", 0, "a"))
		allow := func(operations ...kadm.ACLOperation) {
			_, err := s.Admin.CreateACLs(t.Context(), kadm.NewACLs().Topics("__transaction_state").Operations(operations...).
				Allow("User:ANONYMOUS").ResourcePatternType(kadm.ACLPatternLiteral))
			s.Must(err)
		}
		allow(kadm.OpDescribe, kadm.OpDescribeConfigs)
		tap := tapRequests(s)
		e := harness.NewSite(t, s.Cluster)
		e.Await(harness.Has(outcomeSeries("unknown", "not_authorized")))
		tap.after(0)
		if n := tap.after(5 * time.Minute)["Fetch"]; n > 0 {
			t.Errorf("%d further Fetch requests", n)
		}
		for series, value := range e.Scrape() {
			if strings.Contains(series, `"unauthorized"`) && value > 0 {
				t.Errorf("%s would raise an alert", series)
			}
		}
		allow(kadm.OpRead)
		time.Sleep(5 * time.Minute)
		e.Await(harness.Has(outcomeSeries("committed", "none")))
		e.AwaitText("/api/v1/conditions", "either can lose committed records")
	})
}

func TestSidecarsReadOutcomes(t *testing.T) {
	for _, scope := range []string{"--scope.kind=transactional-id --scope.transactional-ids=app", "--sidecar --scope.kind=auto --scope.pod=billing-0 --groups.include=billing"} {
		harness.InDirectory(t, func(t *testing.T) {
			s := harness.NewOrders(t)
			s.Commit("billing", "orders", 0, 0)
			writer := s.Writer("app")
			s.Begin(writer, "orders", 0, 1)
			e := harness.NewSite(t, s.Cluster, strings.Fields(scope)...)
			time.Sleep(time.Minute)
			s.EndOffline(writer, kgo.TryCommit)
			time.Sleep(time.Minute)
			e.Await(harness.Has(outcomeSeries("committed", "none")))
		})
	}
}

func TestForeignAndStaleProofDecideNothing(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		writer := writerOf(s, "app", 1)
		s.LeaveOpen(writer, kgo.TryCommit, harness.Record("orders", 0, "a"))
		e := harness.NewSite(t, s.Cluster)
		e.Await(harness.Has(outcomeSeries("committed", "none")))
		kept := []byte(e.AwaitText("/api/v1/proofs", "proof_version"))
		compactStateLog(s)
		for reason, change := range map[string]func(*proof.Proof){
			"from another cluster":               func(p *proof.Proof) { p.ClusterID = "other" },
			"from an earlier topic of this name": func(p *proof.Proof) { p.TopicID = "other" },
			"none is for this partition":         func(p *proof.Proof) { p.Partition++ },
			"producer and start offset":          func(p *proof.Proof) { p.ProducerID++ },
			"the partition no longer has":        func(p *proof.Proof) { p.Epochs[0].Runs[0].LeaderEpoch++ },
			"it has no records of epoch 0":       func(p *proof.Proof) { p.Epochs[0].ProducerEpoch++ },
		} {
			p, err := proof.Decode(kept)
			s.Must(err)
			change(p)
			changed, err := p.Encode()
			s.Must(err)
			s.Must(os.WriteFile("proof.json", changed, 0o600))
			s.Command(0, "repair --all --proof proof.json", "Outcome: unknown", reason)
		}
		s.Must(os.WriteFile("proof.json", kept, 0o600))
		s.LeaveOpen(writer, kgo.TryAbort, harness.Record("orders", 0, "b"))
		s.Command(0, "repair --all --proof proof.json", "Outcome: unknown", "The producer has written more since")
	})
}

// A commit hangs beneath a live transaction of its epoch, and the previous marker is far away.
func TestDiagnoseSaysThatItStoppedEarly(t *testing.T) {
	defer func(limits evidence.Limits) { evidence.Bounded = limits }(evidence.Bounded)
	evidence.Bounded.Scan = 10_000
	for _, version := range []int{1, 2} {
		harness.InDirectory(t, func(t *testing.T) {
			s := harness.NewOrders(t)
			fill := func() {
				for range 3 {
					s.Must(s.Client.ProduceSync(t.Context(), harness.Record("orders", 0, randomText(20_000))).FirstErr())
				}
			}
			writer := writerOf(s, "app", version)
			for _, how := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
				s.Begin(writer, "orders", 0, 1)
				s.End(writer, how)
				time.Sleep(time.Second)
			}
			fill()
			s.LeaveOpen(writer, kgo.TryCommit, harness.Record("orders", 0, "a"))
			fill()
			s.Command(0, "repair --all", "Outcome: committed")
			s.Begin(writer, "orders", 0, 1)
			s.Command(1, "diagnose --wait 5s", "The reads stopped early", "--save")
		})
	}
}
