package setup_test

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/testutil/matrix"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

const (
	sidecarNames = `--scope.kind=auto --groups.include=shop\.billing --topics.include=shop\..*|__consumer_offsets`
	ownIDs       = `--scope.kind=transactional-id --scope.transactional-ids=shop\..*`
	teamNames    = `--topics.include=shop\..* --groups.include=shop\..*`
)

var teamACLs = []string{harness.ReadShop, "DescribeConfigs --topic shop.", "Describe --group shop.", "Describe --transactional-id shop."}

var installations = []harness.Installation{
	{Name: "everything", ACLs: harness.AllACLsBut()},
	{Name: "default settings", Settings: harness.WithoutLog, Lost: "off: aborts"},
	{Name: "no Read on topics", ACLs: harness.AllACLsBut(harness.ReadShop), Settings: harness.WithoutLog, Lost: "partly: hang group_stopped retention; none: timeouts undelivered; off: aborts"},
	{Name: "no Read on topics, but on the log", ACLs: harness.AllACLsBut(harness.ReadShop), Lost: "partly: hang group_stopped retention; none: undelivered"},
	{Name: "Read withheld", ACLs: harness.AllACLsBut(harness.ReadShop), Settings: harness.WithoutLog + ` --topics.without-read=shop\..*`, Lost: "partly: hang group_stopped retention; none: timeouts undelivered; off: aborts"},
	{Name: "no Describe on topics", ACLs: harness.AllACLsBut(harness.DescribeTopics, harness.ReadShop, harness.ReadOffsets, harness.ReadLog), Lost: "partly: offset_commit; none: stall hang deadline timeouts aborts undelivered group_stopped retention"},
	{Name: "no Describe on groups", ACLs: harness.AllACLsBut(harness.DescribeGroups), Lost: "none: group_stopped retention"},
	{Name: "no Describe on IDs", ACLs: harness.AllACLsBut(harness.DescribeIDs), Settings: harness.WithoutLog, Lost: "partly: hang undelivered; none: deadline timeouts; off: aborts"},
	{Name: "no Describe on the cluster", ACLs: harness.AllACLsBut(harness.DescribeCluster), Lost: "partly: hang"},
	{Name: "no Read on the log", ACLs: harness.AllACLsBut(harness.ReadLog), Lost: "partly: undelivered; none: aborts"},
	{Name: "no Read on the offsets", ACLs: harness.AllACLsBut(harness.ReadOffsets), Lost: "partly: hang"},
	{Name: "no DescribeConfigs on topics", ACLs: harness.AllACLsBut(harness.TopicConfigs), Lost: "none: retention"},
	{Name: "no other DescribeConfigs", ACLs: harness.AllACLsBut(harness.ClusterConfigs, harness.GroupConfigs), Lost: "partly: retention"},
	{Name: "prefixed ACLs", ACLs: teamACLs, Settings: harness.WithoutLog, Lost: "partly: stall hang deadline timeouts offset_commit undelivered group_stopped retention; off: aborts"},
	{Name: "prefixed ACLs and filters", ACLs: teamACLs, Settings: harness.WithoutLog + " " + teamNames, Lost: "partly: hang deadline timeouts offset_commit undelivered retention; off: aborts"},
	{Name: "a scope of IDs", ACLs: teamACLs, Settings: ownIDs + " " + teamNames, Lost: "partly: hang undelivered; off: aborts offset_commit group_stopped retention"},
	{Name: "a scope of IDs on unnamed topics", ACLs: teamACLs, Settings: ownIDs,
		Lost: "partly: stall hang deadline timeouts undelivered; none: offset_commit; off: aborts group_stopped retention"},
	{Name: "Kafka 2.8", Vendor: "kafka-2.8", Settings: harness.WithoutLog, Lost: "partly: hang undelivered; none: deadline timeouts; off: aborts"},
	{Name: "Kafka 2.8 with its log", Vendor: "kafka-2.8", Lost: "partly: hang undelivered; none: deadline"},
	{Name: "Kafka 3.0", Vendor: "kafka-3.0"},
	{Name: "Redpanda's APIs", Vendor: "redpanda"},
	{Name: "Event Hubs' APIs", Vendor: "event-hubs", Lost: "partly: hang undelivered; none: deadline; unknown: timeouts aborts"},
	{Name: "a hidden log", HiddenLog: true, Lost: "partly: hang undelivered; none: aborts"},
	{Name: "external authorization", Settings: "--kafka.authorization=external", Lost: "partly: hang"},
	{Name: "no lookups", Settings: harness.WithoutLog + " --no-collector.transactions", Lost: "partly: undelivered; off: hang deadline timeouts aborts"},
	{Name: "only the log", Settings: "--no-collector.transactions", Lost: "partly: undelivered; off: hang deadline"},
	{Name: "no groups", Settings: "--no-collector.groups", Lost: "off: group_stopped retention"},
	{Name: "no offsets", Settings: "--no-collector.offsets --no-collector.audit"},
	{Name: "no fetches", Settings: harness.WithoutLog + " --no-groups.readable-lag --no-transactions.outcomes", Lost: "partly: group_stopped retention; off: timeouts aborts undelivered"},
	{Name: "no timestamps", Settings: "--no-groups.time-index --no-groups.pending-commits", Lost: "off: retention"},
	{Name: "only transactions", Settings: "--alerts.only-transactions", Lost: "off: group_stopped retention"},
	{Name: "only transactions, without fetches", Settings: harness.WithoutLog + " --alerts.only-transactions --no-groups.readable-lag", Lost: "off: timeouts aborts group_stopped retention"},
	{Name: "only transactions, in a sidecar", Settings: sidecarNames + " --alerts.only-transactions", Lost: "partly: offset_commit; off: aborts group_stopped retention"},
	{Name: "slow sweeps", Settings: harness.WithoutLog + " --sweep.interval=1m --transactions.look-up-after=1m", Lost: "off: aborts"},
	{Name: "late lookups", Settings: "--transactions.look-up-after=5m", Lost: "partly: hang deadline undelivered"},
	{Name: "ephemeral groups", Settings: "--alerts.ephemeral-groups=.*", Lost: "partly: group_stopped retention"},
	{Name: "groups that are soon abandoned", Settings: "--alerts.group-seen=5m", Lost: "partly: group_stopped"},
	{Name: "a topic filter", Settings: teamNames + " --no-groups.pending-commits", Lost: "off: offset_commit"},
	{Name: "a sidecar", Settings: sidecarNames, Lost: "partly: offset_commit; off: aborts"},
	{Name: "the first shard", Shard: config.Shard{Index: 0, Count: 2}, Lost: "off: offset_commit"},
	{Name: "another shard", Shard: config.Shard{Index: 1, Count: 2}, Lost: "off: aborts"},
	{Name: "only groups", Settings: harness.WithoutLog + " --no-collector.offsets --no-collector.transactions", Lost: "partly: stall offset_commit undelivered; off: hang deadline timeouts aborts"},
}

// Every incident happens in every installation. A row that says "page" must get its page, and one that
// says "none" or "off" must not.
func TestSetupPredictsThePages(t *testing.T) {
	for _, i := range matrix.Sample(installations, 6) {
		for _, c := range harness.Causes {
			if !canHave(i, c) {
				continue
			}
			t.Run(i.Name+"/"+c.Name, func(t *testing.T) {
				harness.InDirectory(t, func(t *testing.T) {
					s := i.Start(t)
					said := resultsOf(t, s.DiagnoseExporter("--setup", "--output=json"))
					if want := wantedResults(i); !maps.Equal(said, want) {
						t.Errorf("want the results %v:\n%s", want, s.DiagnoseExporter("--setup").Stdout)
					}
					switch result, paged := said[c.ID], s.Pages(c); {
					case result == "page" && !paged:
						t.Errorf("no %s came, although the report said so:\n%s", c.Alert, s.DiagnoseExporter().Stdout)
					case (result == "none" || result == "off") && paged:
						t.Errorf("%s came, although the report said %s", c.Alert, result)
					}
				})
			})
		}
	}
}

func TestSetupSaysTheSameWithoutAnExporter(t *testing.T) {
	for _, i := range installations {
		t.Run(i.Name, func(t *testing.T) {
			harness.InDirectory(t, func(t *testing.T) {
				s := i.Start(t)
				if i.Vendor != "event-hubs" { // a scope of IDs finds its partitions by an open transaction
					s.Begin(s.Producer(harness.ShopID, time.Minute), harness.ShopOutput, 0, 1)
				}
				text := s.Diagnose(append(i.Flags(), "--setup")...)
				if got, want := resultsOf(t, s.Diagnose(append(i.Flags(), "--setup", "--output=json")...)), wantedResults(i); !maps.Equal(got, want) {
					t.Errorf("want the results %v:\n%s", want, text.Stdout)
				}
				const screen = 26
				if lines := strings.Count(text.Stdout, "\n"); lines > screen {
					t.Errorf("%d lines:\n%s", lines, text.Stdout)
				}
			})
		})
	}
}

// canHave reports whether an incident can happen within the part that an installation answers for.
func canHave(i harness.Installation, c harness.Cause) bool {
	switch {
	case c.Topic == harness.ShopInput:
		return i.Shard.Owns(harness.ShopGroup)
	case i.Vendor == "event-hubs": // these brokers have no transactions
		return false
	case c.Topic == harness.ShopOutput, c.ID == "timeouts":
		return i.Shard.Owns(harness.ShopOutput)
	case c.ID == "hang": // on __consumer_offsets, which has a row of its own
		return wantedResults(i)["offset_commit"] == "page"
	}
	return true
}

var incidentIDs = strings.Fields("stall hang deadline timeouts aborts offset_commit undelivered group_stopped retention")

func wantedResults(i harness.Installation) map[string]string {
	results := make(map[string]string)
	for _, id := range incidentIDs {
		results[id] = "page"
	}
	for part := range strings.SplitSeq(i.Lost, "; ") {
		result, ids, _ := strings.Cut(part, ": ")
		for id := range strings.FieldsSeq(ids) {
			results[id] = result
		}
	}
	return results
}

// resultsOf reads the JSON of diagnose --setup, and checks its exit status and its fixes.
func resultsOf(t *testing.T, d harness.Result) map[string]string {
	t.Helper()
	var report struct {
		Incidents []struct{ ID, Result, Reason, Fix string }
	}
	if err := json.Unmarshal([]byte(d.Stdout), &report); err != nil {
		t.Fatalf("%v in %+v", err, d)
	}
	results := make(map[string]string)
	for _, row := range report.Incidents {
		results[row.ID] = row.Result
		if row.Reason == "" || (row.Fix == "") != (row.Result == "page") {
			t.Errorf("want a reason, and a fix unless it pages: %+v", row)
		}
	}
	status, all := 0, slices.Collect(maps.Values(results))
	if slices.Contains(all, "partly") || slices.Contains(all, "none") {
		status = 1
	} else if slices.Contains(all, "unknown") {
		status = 2
	}
	if d.Status != status {
		t.Errorf("exit status %d for %v", d.Status, results)
	}
	return results
}
