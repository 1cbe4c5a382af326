package command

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

func (s *site) tap() *wiretap {
	w, brokers := &wiretap{sent: make(map[string]int)}, s.cluster.Bootstrap()
	release := intercept(func(conn net.Conn, address string) net.Conn {
		if !slices.Contains(brokers, address) {
			return conn
		}
		return tappedConn{conn, w}
	})
	s.t.Cleanup(release)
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
		inDirectory(t, func(t *testing.T) {
			s := newOrders(t)
			s.commitAs("finished", record("orders", 0, "a"))
			s.begin(s.writer("slow"), "orders", 0, 1)
			tap := s.tap()
			newSite(t, s.cluster, fmt.Sprint("--transactions.outcomes=", on))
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
	inDirectory(t, func(t *testing.T) {
		s := newFragile(t, "")
		s.create("orders", slices.Repeat([][]int32{fragile}, hangs)...)
		var records [producers][]*kgo.Record
		for n := range int32(hangs) {
			records[n%producers] = append(records[n%producers], record("orders", n, "a"))
		}
		s.leaveOpen(s.writerOf("committer", 1), kgo.TryCommit, records[0]...)
		s.leaveOpen(s.writerOf("aborter", 2), kgo.TryAbort, records[1]...)
		tap := s.tap()
		e := newSite(t, s.cluster, withoutLog)
		kit.Until(t, time.Minute, time.Second, "every outcome", func() bool { return e.logged("outcome of a hanging transaction") == hangs })
		for api := range tap.after(15 * time.Second) {
			if !regexp.MustCompile(`^(ApiVersions|Metadata|Fetch|FindCoordinator|OffsetFetch|OffsetForLeaderEpoch|List.*|.*Describe.*)$`).MatchString(api) {
				t.Errorf("monitoring sent %s", api)
			}
		}
		_, metrics := get(t, e.base+"/metrics")
		_, proofs := get(t, e.base+"/api/v1/proofs")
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
	inDirectory(t, func(t *testing.T) {
		s := newFragileWith(t, "", map[string]string{
			"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found": "true",
		})
		s.create("orders", fragile)
		s.leaveOpen(s.writer("app"), kgo.TryCommit, record("orders", 0, "a"))
		allow := func(operations ...kadm.ACLOperation) {
			_, err := s.admin.CreateACLs(t.Context(), kadm.NewACLs().Topics("__transaction_state").Operations(operations...).
				Allow("User:ANONYMOUS").ResourcePatternType(kadm.ACLPatternLiteral))
			s.must(err)
		}
		allow(kadm.OpDescribe, kadm.OpDescribeConfigs)
		tap := s.tap()
		e := newSite(t, s.cluster)
		e.await(has(outcomeSeries("unknown", "not_authorized")))
		tap.after(0)
		if n := tap.after(5 * time.Minute)["Fetch"]; n > 0 {
			t.Errorf("%d further Fetch requests", n)
		}
		for series, value := range e.scrape() {
			if strings.Contains(series, `"unauthorized"`) && value > 0 {
				t.Errorf("%s would raise an alert", series)
			}
		}
		allow(kadm.OpRead)
		time.Sleep(5 * time.Minute)
		e.await(has(outcomeSeries("committed", "none")))
		e.awaitText("/api/v1/conditions", "either can lose committed records")
	})
}

func TestSidecarsReadOutcomes(t *testing.T) {
	for _, scope := range []string{"--scope.kind=transactional-id --scope.transactional-ids=app", "--sidecar --scope.kind=auto --scope.pod=billing-0 --groups.include=billing"} {
		inDirectory(t, func(t *testing.T) {
			s := newOrders(t)
			s.commit("billing", "orders", 0, 0)
			writer := s.writer("app")
			s.begin(writer, "orders", 0, 1)
			e := newSite(t, s.cluster, strings.Fields(scope)...)
			time.Sleep(time.Minute)
			s.endOffline(writer, kgo.TryCommit)
			time.Sleep(time.Minute)
			e.await(has(outcomeSeries("committed", "none")))
		})
	}
}

func TestForeignAndStaleProofDecideNothing(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		writer := s.writerOf("app", 1)
		s.leaveOpen(writer, kgo.TryCommit, record("orders", 0, "a"))
		e := newSite(t, s.cluster)
		e.await(has(outcomeSeries("committed", "none")))
		kept := []byte(e.awaitText("/api/v1/proofs", "proof_version"))
		s.compactStateLog()
		for reason, change := range map[string]func(*proof.Proof){
			"from another cluster":               func(p *proof.Proof) { p.ClusterID = "other" },
			"from an earlier topic of this name": func(p *proof.Proof) { p.TopicID = "other" },
			"none is for this partition":         func(p *proof.Proof) { p.Partition++ },
			"producer and start offset":          func(p *proof.Proof) { p.ProducerID++ },
			"the partition no longer has":        func(p *proof.Proof) { p.Epochs[0].Runs[0].LeaderEpoch++ },
			"it has no records of epoch 0":       func(p *proof.Proof) { p.Epochs[0].ProducerEpoch++ },
		} {
			p, err := proof.Decode(kept)
			s.must(err)
			change(p)
			changed, err := p.Encode()
			s.must(err)
			s.must(os.WriteFile("proof.json", changed, 0o600))
			s.command(0, "repair --all --proof proof.json", "Outcome: unknown", reason)
		}
		s.must(os.WriteFile("proof.json", kept, 0o600))
		s.leaveOpen(writer, kgo.TryAbort, record("orders", 0, "b"))
		s.command(0, "repair --all --proof proof.json", "Outcome: unknown", "The producer has written more since")
	})
}

// A commit hangs beneath a live transaction of its epoch, and the previous marker is far away.
func TestDiagnoseSaysThatItStoppedEarly(t *testing.T) {
	defer func(limits evidence.Limits) { evidence.Bounded = limits }(evidence.Bounded)
	evidence.Bounded.Scan = 10_000
	for _, version := range []int{1, 2} {
		inDirectory(t, func(t *testing.T) {
			s := newOrders(t)
			fill := func() {
				for range 3 {
					s.must(s.client.ProduceSync(t.Context(), record("orders", 0, randomText(20_000))).FirstErr())
				}
			}
			writer := s.writerOf("app", version)
			for _, how := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
				s.begin(writer, "orders", 0, 1)
				s.end(writer, how)
				time.Sleep(time.Second)
			}
			fill()
			s.leaveOpen(writer, kgo.TryCommit, record("orders", 0, "a"))
			fill()
			s.command(0, "repair --all", "Outcome: committed")
			s.begin(writer, "orders", 0, 1)
			s.command(1, "diagnose --wait 5s", "The reads stopped early", "--save")
		})
	}
}
