package recovery_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

// loseUnder lets a running exporter prove that two records are committed. Their producer then aborts them.
func loseUnder(s *harness.Site, exporter *harness.Site) {
	s.T.Helper()
	time.Sleep(time.Second)
	writer := s.Writer("app")
	s.LeaveOpen(writer, kgo.TryCommit, harness.Keyed("a", "1"), harness.Keyed("b", "2"))
	exporter.Await(harness.Has(outcomeSeries("committed", "none")))
	abortNext(s, writer)
	awaitUndelivered(exporter, "app: 2")
}

// pageIdentity is the labels by which the rules join that page with its end.
const pageIdentity = `episode="0",id="KafkaTransactionUndelivered//orders/0//"`

func TestARestartedServiceKeepsThePageAndTheProof(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		service := []string{"STATE_DIRECTORY=state"}
		first := harness.NewSiteWith(t, s.Cluster, service)
		loseUnder(s, first)
		first.Stop()
		compactStateLog(s)

		second := harness.NewSiteWith(t, s.Cluster, service)
		second.DueAlert("KafkaTransactionUndelivered", "critical")
		second.AwaitText("/metrics", pageIdentity)
		s.Command(0, "repair --all --execute --backup saved.jsonl --proof "+second.URL, "produced again: 2")
		mustShow(s, "orders", 0, "1", "2")
		awaitEnding(second, "records_delivered")
		if want := []string{"kafka_alert_settled_info{" + pageIdentity + "}"}; !slices.Equal(settledSeries(second), want) {
			t.Errorf("after the delivery, the exporter has %q, want %q", settledSeries(second), want)
		}
	})
}

// A directory can be an emptyDir, which the workload's other pods lack.
func TestThePageNamesThePodDespiteAProofDirectory(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		e := harness.NewSiteWith(t, s.Cluster, writerPod("x2x4z"), "--transactions.proof-directory=proofs")
		loseUnder(s, e)
		e.AwaitText("/metrics", "run the command in the pod writer-7d9f8b6c5-x2x4z")
	})
}

// writerPod returns the environment of a sidecar in a pod of the Deployment "writer".
func writerPod(suffix string) []string {
	return []string{"POD_NAMESPACE=shop", "POD_CONTAINER=lso-exporter", "POD_NAME=writer-7d9f8b6c5-" + suffix, "POD_TEMPLATE_HASH=7d9f8b6c5"}
}

// The clusters of one process share its state directory, and their topics can have equal names.
func TestCommandsIgnoreTheProofOfAnotherCluster(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		const state = "STATE_DIRECTORY=state"
		lossy := harness.NewOrders(t)
		loseUnder(lossy, harness.NewSiteWith(t, lossy.Cluster, []string{state}))
		other := harness.NewSite(t, harness.StartCluster(t, simbroker.Config{Brokers: 3, Seed: 2})) // the seed gives it another ID
		other.Create("orders", harness.Fragile)
		mustIgnoreIt := func() {
			for _, command := range []string{"repair --all", "repair --topic=orders", "diagnose"} {
				stdout, stderr := execInPod(other, 0, podOf(other, state), inPod+command, "")
				if strings.Contains(stdout, "producer") || stderr != "" {
					t.Errorf("%s:\n%s%s", command, stdout, stderr)
				}
			}
		}
		mustIgnoreIt()
		abortNext(other, other.Writer("app")) // at the producer ID and the offset of the proof
		mustIgnoreIt()
		if stdout, _ := execInPod(lossy, 0, podOf(lossy, state), inPod+"repair --all", ""); !strings.Contains(stdout, "to produce again: 2") {
			t.Errorf("repair does not read the directory:\n%s", stdout)
		}
	})
}

// settledSeries returns the series with which an exporter tells the rules that undelivered records are settled.
func settledSeries(s *harness.Site) (found []string) {
	for series, value := range s.Scrape() {
		if strings.HasPrefix(series, "kafka_alert_settled_info{") && value == 1 {
			found = append(found, series)
		}
	}
	return found
}

// commandOfAGonePod lets a sidecar page for lost records, ends its pod, and returns the page's command.
func commandOfAGonePod(s *harness.Site) string {
	s.T.Helper()
	e := harness.NewSiteWith(s.T, s.Cluster, writerPod("x2x4z"), harness.AtFixedPort)
	defer e.Stop()
	loseUnder(s, e)
	return pageCommand(e, "KafkaTransactionUndelivered")
}

// The ticket after a page without a delivery repeats that page's command.
func TestThePagesCommandWorksInTheNextPod(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		command := commandOfAGonePod(s)

		pod := writerPod("b7k9q")
		second := harness.NewSiteWith(t, s.Cluster, pod, harness.AtFixedPort)
		time.Sleep(time.Minute)
		if settled := settledSeries(second); settled != nil || strings.Contains(command, "x2x4z") {
			t.Fatalf("the new exporter has %q, and the command is %s", settled, command)
		}
		plan, _ := execInPod(s, 0, pod, command, "")
		apply := kubectlExec.FindAllString(plan, -1)
		if !strings.Contains(plan, "to produce again: 2") || len(apply) != 2 {
			t.Fatalf("%s\n%s", command, plan)
		}
		saved, _ := execInPod(s, 0, pod, apply[0], "")
		execInPod(s, 0, pod, apply[1], saved)
		mustShow(s, "orders", 0, "1", "2")
		if plan, _ := execInPod(s, 0, pod, command, ""); !strings.Contains(plan, "Nothing to repair") {
			t.Errorf("after the delivery:\n%s", plan)
		}
	})
}

// Without the pod's proof and Kafka's, the command must not say that all is well.
func TestThePagesCommandAsksOnceTheEvidenceIsGone(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		command := commandOfAGonePod(s)
		compactStateLog(s)

		pod := writerPod("b7k9q")
		harness.NewSiteWith(t, s.Cluster, pod, harness.AtFixedPort)
		time.Sleep(time.Minute)
		if plan, _ := execInPod(s, 1, pod, command, ""); !strings.Contains(plan, "Decision needed") || !strings.Contains(plan, "--commit") {
			t.Errorf("%s\n%s", command, plan)
		}
	})
}
