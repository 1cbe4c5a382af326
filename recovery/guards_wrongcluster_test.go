package recovery_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/harness"
)

const inPod = "kubectl -n shop exec -i pod -c lso-exporter -- lso-exporter "

// clusterCommands are the commands that read a cluster.
var clusterCommands = []string{"repair --all", "diagnose", "diagnose --wait=0s", "inspect --topic=orders --partition=0", "restore --backup=-"}

// podOf returns the environment of a pod that monitors the site's cluster.
func podOf(s *harness.Site, variables ...string) []string {
	return append(variables, "POD_NAMESPACE=shop", "POD_CONTAINER=lso-exporter", "POD_WORKLOAD=pod", "LSO_EXPORTER_KAFKA_BROKERS="+s.Cluster.Bootstrap()[0])
}

// mustRefuseCluster requires that a command prints nothing but an error with both clusters.
func mustRefuseCluster(s *harness.Site, pod []string, command, stdin, wanted, found string) {
	s.T.Helper()
	stdout, stderr := execInPod(s, 2, pod, inPod+command, stdin)
	if stdout != "" || !strings.Contains(stderr, wanted) || !strings.Contains(stderr, found) {
		s.T.Errorf("%s does not name %s and %s:\n%s%s", command, wanted, found, stdout, stderr)
	}
}

func TestAPodRefusesTheNameOfAnotherCluster(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		staging := podOf(s, "LSO_EXPORTER_CLUSTER=staging")
		for _, command := range clusterCommands {
			mustRefuseCluster(s, staging, command+" --cluster=prod", "", "prod", "staging")
			mustRefuseCluster(s, podOf(s), command+" --cluster=prod", "", "prod", "without a name")
		}
		execInPod(s, 0, staging, inPod+"repair --all --cluster=staging", "")
		execInPod(s, 0, staging, inPod+"repair --all", "")
	})
}

func TestAPodsNameCanComeFromTheExportersFlag(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		harness.NewSiteWith(t, s.Cluster, nil, harness.AtFixedPort, "--cluster=staging")
		pod := podOf(s, "LSO_EXPORTER_WEB_LISTEN_ADDRESS=127.0.0.1:10308")
		mustRefuseCluster(s, pod, "repair --all --cluster=prod", "", "prod", "staging")
		execInPod(s, 0, pod, inPod+"repair --all --cluster=staging", "")
	})
}

// The charts give a cluster no name by default.
func TestClustersWithoutNamesDifferByTheirIDs(t *testing.T) {
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		e, _ := sidecarOf(s)
		time.Sleep(time.Second)
		s.LeaveOpen(s.Writer("app"), kgo.TryCommit, harness.Keyed("a", "1"))
		time.Sleep(time.Minute)
		page := pageCommand(e, "KafkaTransactionHanging")
		id := regexp.MustCompile(`--cluster-id=(\S+)`).FindStringSubmatch(page)
		if id == nil {
			t.Fatalf("no cluster ID in %s", page)
		}
		pod := podOf(s, "LSO_EXPORTER_WEB_LISTEN_ADDRESS=127.0.0.1:10308")
		for _, command := range append(clusterCommands, "diagnose --exporter=127.0.0.1:10308") {
			mustRefuseCluster(s, pod, command+" --cluster-id=another", "", "another", id[1])
		}
		execInPod(s, 1, pod, inPod+"diagnose "+id[0], "")

		const foreign = `{"type":"header","version":3,"cluster_id":"another","topic":"orders","partition":0,"producer_id":1,"start_offset":0,"transaction_outcome":"committed"}
{"type":"end","records":0}`
		mustRefuseCluster(s, pod, "repair --all --execute --backup=-", foreign, "another", id[1])
	})
}
