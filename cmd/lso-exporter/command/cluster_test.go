package command

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const inPod = "kubectl -n shop exec -i pod -c lso-exporter -- lso-exporter "

// clusterCommands are the commands that read a cluster.
var clusterCommands = []string{"repair --all", "diagnose", "diagnose --wait=0s", "inspect --topic=orders --partition=0", "restore --backup=-"}

// podOf returns the environment of a pod that monitors the site's cluster.
func podOf(s *site, variables ...string) []string {
	return append(variables, "POD_NAMESPACE=shop", "POD_CONTAINER=lso-exporter", "POD_WORKLOAD=pod", "LSO_EXPORTER_KAFKA_BROKERS="+s.cluster.Bootstrap()[0])
}

// mustRefuseCluster requires that a command prints nothing but an error with both clusters.
func (s *site) mustRefuseCluster(pod []string, command, stdin, wanted, found string) {
	s.t.Helper()
	stdout, stderr := s.exec(2, pod, inPod+command, stdin)
	if stdout != "" || !strings.Contains(stderr, wanted) || !strings.Contains(stderr, found) {
		s.t.Errorf("%s does not name %s and %s:\n%s%s", command, wanted, found, stdout, stderr)
	}
}

func TestAPodRefusesTheNameOfAnotherCluster(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		staging := podOf(s, "LSO_EXPORTER_CLUSTER=staging")
		for _, command := range clusterCommands {
			s.mustRefuseCluster(staging, command+" --cluster=prod", "", "prod", "staging")
			s.mustRefuseCluster(podOf(s), command+" --cluster=prod", "", "prod", "without a name")
		}
		s.exec(0, staging, inPod+"repair --all --cluster=staging", "")
		s.exec(0, staging, inPod+"repair --all", "")
	})
}

func TestAPodsNameCanComeFromTheExportersFlag(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		newSiteWith(t, s.cluster, nil, atFixedPort, "--cluster=staging")
		pod := podOf(s, "LSO_EXPORTER_WEB_LISTEN_ADDRESS=127.0.0.1:10308")
		s.mustRefuseCluster(pod, "repair --all --cluster=prod", "", "prod", "staging")
		s.exec(0, pod, inPod+"repair --all --cluster=staging", "")
	})
}

// The charts give a cluster no name by default.
func TestClustersWithoutNamesDifferByTheirIDs(t *testing.T) {
	inDirectory(t, func(t *testing.T) {
		s := newOrders(t)
		e, _ := sidecarOf(s)
		time.Sleep(time.Second)
		s.leaveOpen(s.writer("app"), kgo.TryCommit, keyed("a", "1"))
		time.Sleep(time.Minute)
		page := e.pageCommand("KafkaTransactionHanging")
		id := regexp.MustCompile(`--cluster-id=(\S+)`).FindStringSubmatch(page)
		if id == nil {
			t.Fatalf("no cluster ID in %s", page)
		}
		pod := podOf(s, "LSO_EXPORTER_WEB_LISTEN_ADDRESS=127.0.0.1:10308")
		for _, command := range append(clusterCommands, "diagnose --exporter=127.0.0.1:10308") {
			s.mustRefuseCluster(pod, command+" --cluster-id=another", "", "another", id[1])
		}
		s.exec(1, pod, inPod+"diagnose "+id[0], "")

		const foreign = `{"type":"header","version":3,"cluster_id":"another","topic":"orders","partition":0,"producer_id":1,"start_offset":0,"transaction_outcome":"committed"}
{"type":"end","records":0}`
		s.mustRefuseCluster(pod, "repair --all --execute --backup=-", foreign, "another", id[1])
	})
}
