package command

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/simbroker"
)

// loseUnder lets a running exporter prove that two records are committed. Their producer then aborts them.
func (s *site) loseUnder(exporter *site) {
	s.t.Helper()
	time.Sleep(time.Second)
	writer := s.writer("app")
	s.leaveOpen(writer, kgo.TryCommit, keyed("a", "1"), keyed("b", "2"))
	exporter.await(has(outcomeSeries("committed", "none")))
	s.abortNext(writer)
	exporter.awaitUndelivered("app: 2")
}

// pageIdentity is the labels by which the rules join that page with its end.
const pageIdentity = `episode="0",id="KafkaTransactionUndelivered//orders/0//"`

func TestARestartedServiceKeepsThePageAndTheProof(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		service := []string{"STATE_DIRECTORY=state"}
		first := newSiteWith(t, s.cluster, service)
		s.loseUnder(first)
		first.stop()
		s.compactStateLog()

		second := newSiteWith(t, s.cluster, service)
		second.dueAlert("KafkaTransactionUndelivered", "critical")
		second.awaitText("/metrics", pageIdentity)
		s.command(0, "repair --all --execute --backup saved.jsonl --proof "+second.base, "produced again: 2")
		s.mustShow("orders", 0, "1", "2")
		second.awaitEnding("records_delivered")
		if want := []string{"kafka_alert_settled_info{" + pageIdentity + "}"}; !slices.Equal(second.settledSeries(), want) {
			t.Errorf("after the delivery, the exporter has %q, want %q", second.settledSeries(), want)
		}
	})
}

// A directory can be an emptyDir, which the workload's other pods lack.
func TestThePageNamesThePodDespiteAProofDirectory(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		e := newSiteWith(t, s.cluster, writerPod("x2x4z"), "--transactions.proof-directory=proofs")
		s.loseUnder(e)
		e.awaitText("/metrics", "run the command in the pod writer-7d9f8b6c5-x2x4z")
	})
}

// writerPod returns the environment of a sidecar in a pod of the Deployment "writer".
func writerPod(suffix string) []string {
	return []string{"POD_NAMESPACE=shop", "POD_CONTAINER=lso-exporter", "POD_NAME=writer-7d9f8b6c5-" + suffix, "POD_TEMPLATE_HASH=7d9f8b6c5"}
}

// The clusters of one process share its state directory, and their topics can have equal names.
func TestCommandsIgnoreTheProofOfAnotherCluster(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		const state = "STATE_DIRECTORY=state"
		lossy := newOrders(t)
		lossy.loseUnder(newSiteWith(t, lossy.cluster, []string{state}))
		other := newSite(t, startCluster(t, simbroker.Config{Brokers: 3, Seed: 2})) // the seed gives it another ID
		other.create("orders", fragile)
		mustIgnoreIt := func() {
			for _, command := range []string{"repair --all", "repair --topic=orders", "diagnose"} {
				stdout, stderr := other.exec(0, podOf(other, state), inPod+command, "")
				if strings.Contains(stdout, "producer") || stderr != "" {
					t.Errorf("%s:\n%s%s", command, stdout, stderr)
				}
			}
		}
		mustIgnoreIt()
		other.abortNext(other.writer("app")) // at the producer ID and the offset of the proof
		mustIgnoreIt()
		if stdout, _ := lossy.exec(0, podOf(lossy, state), inPod+"repair --all", ""); !strings.Contains(stdout, "to produce again: 2") {
			t.Errorf("repair does not read the directory:\n%s", stdout)
		}
	})
}

// settledSeries returns the series with which an exporter tells the rules that undelivered records are settled.
func (s *site) settledSeries() (found []string) {
	for series, value := range s.scrape() {
		if strings.HasPrefix(series, "kafka_alert_settled_info{") && value == 1 {
			found = append(found, series)
		}
	}
	return found
}

// commandOfAGonePod lets a sidecar page for lost records, ends its pod, and returns the page's command.
func (s *site) commandOfAGonePod() string {
	s.t.Helper()
	e := newSiteWith(s.t, s.cluster, writerPod("x2x4z"), atFixedPort)
	defer e.stop()
	s.loseUnder(e)
	return e.pageCommand("KafkaTransactionUndelivered")
}

// The ticket after a page without a delivery repeats that page's command.
func TestThePagesCommandWorksInTheNextPod(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		command := s.commandOfAGonePod()

		pod := writerPod("b7k9q")
		second := newSiteWith(t, s.cluster, pod, atFixedPort)
		time.Sleep(time.Minute)
		if settled := second.settledSeries(); settled != nil || strings.Contains(command, "x2x4z") {
			t.Fatalf("the new exporter has %q, and the command is %s", settled, command)
		}
		plan, _ := s.exec(0, pod, command, "")
		apply := kubectlExec.FindAllString(plan, -1)
		if !strings.Contains(plan, "to produce again: 2") || len(apply) != 2 {
			t.Fatalf("%s\n%s", command, plan)
		}
		saved, _ := s.exec(0, pod, apply[0], "")
		s.exec(0, pod, apply[1], saved)
		s.mustShow("orders", 0, "1", "2")
		if plan, _ := s.exec(0, pod, command, ""); !strings.Contains(plan, "Nothing to repair") {
			t.Errorf("after the delivery:\n%s", plan)
		}
	})
}

// Without the pod's proof and Kafka's, the command must not say that all is well.
func TestThePagesCommandAsksOnceTheEvidenceIsGone(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		command := s.commandOfAGonePod()
		s.compactStateLog()

		pod := writerPod("b7k9q")
		newSiteWith(t, s.cluster, pod, atFixedPort)
		time.Sleep(time.Minute)
		if plan, _ := s.exec(1, pod, command, ""); !strings.Contains(plan, "Decision needed") || !strings.Contains(plan, "--commit") {
			t.Errorf("%s\n%s", command, plan)
		}
	})
}
