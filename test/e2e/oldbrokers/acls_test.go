package oldbrokers

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/test/kafka"
)

const operatorProperties = `security.protocol=SASL_PLAINTEXT
sasl.mechanism=PLAIN
sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="operator" password="secret";
`

// compareACLs ends one late write with repair, and one with Kafka's tool. Both fail with Alter on
// the cluster, which suffices from Kafka 3.8, and work with ClusterAction.
func compareACLs(t *testing.T, version string) {
	s := newSite(t, version, &kafka.Security{Plain: map[string]string{"operator": "secret"}})
	properties := filepath.Join(t.TempDir(), "operator.properties")
	must(t, os.WriteFile(properties, []byte(operatorProperties), 0o600))
	s.connection = fmt.Sprintf("--bootstrap-server=%s --command-config=%s", s.cluster.UserListeners()[1], properties)

	repaired, aborted := s.newIncident(t, "repaired"), s.newIncident(t, "aborted")
	repaired.writeLate()
	aborted.writeLate()
	grant := func(acl string) {
		repaired.run(0, fmt.Sprintf("kafka-acls.sh --bootstrap-server %s --add --allow-principal User:operator %s", s.broker, acl))
	}
	grant("--operation Describe --topic '*' --group '*' --transactional-id '*' --cluster")
	grant("--operation Read --operation DescribeConfigs --topic '*'")
	grant("--operation Write --transactional-id lso-exporter-restore- --resource-pattern-type prefixed")
	grant("--operation Alter --operation DescribeConfigs --cluster")

	plan := repaired.runHarmless(repaired.fromDiagnose())
	repaired.mentions(plan.stdout, "Refused: 0", "ClusterAction", "3.8")
	repair := repaired.applying(plan)
	repaired.mentions(repaired.run(1, repair).stderr, "ClusterAction", "3.8")
	repaired.expectLateWriteOpen()

	abort := aborted.toolCommand()
	aborted.mentions(aborted.run(1, abort).stderr, "cluster authorization")
	aborted.expectLateWriteOpen()

	grant("--operation ClusterAction --cluster")
	repaired.mentions(repaired.run(0, repair).stdout, "The repair is complete")
	repaired.expectLateWriteAborted()
	aborted.run(0, abort)
	aborted.expectLateWriteAborted()
}

// toolCommand returns the command that aborts a late write with Kafka's tool. Where repair always
// works, only the JSON report has it.
func (i *incident) toolCommand() string {
	if i.version == kafka28 {
		return i.abortCommand(i.fromDiagnose())
	}
	printed := i.run(heldBack, fmt.Sprintf("lso-exporter diagnose %s --topic=%s --output=json", i.connection, i.topic))
	var report diagnose.Report
	must(i.t, json.Unmarshal([]byte(printed.stdout), &report))
	return report.Transactions[0].Partitions[0].Abort.Command
}
