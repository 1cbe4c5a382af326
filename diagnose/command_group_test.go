package diagnose_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/test/harness"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// pastExporterStart is long enough for an exporter to call a group healthy.
const pastExporterStart = 11 * time.Minute

// shareWarehouse reads a topic in the share group warehouse.
func shareWarehouse(s *harness.Site, isolation, topic string) {
	_, err := (&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "warehouse",
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "share.isolation.level", Value: &isolation}},
	}}}).RequestWith(s.T.Context(), s.Client)
	s.Must(err)
	s.KeepReading(kgo.ShareGroup("warehouse"), kgo.ConsumeTopics(topic))
}

// streamWarehouse keeps a member in the streams group warehouse. It fetches nothing.
func streamWarehouse(s *harness.Site, topic string) {
	req := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	req.Group, req.MemberID, req.ProcessID, req.RebalanceTimeoutMillis = "warehouse", "a", new("a"), 60000
	req.ActiveTasks, req.StandbyTasks, req.WarmupTasks = []kmsg.TaskIDs{}, []kmsg.TaskIDs{}, []kmsg.TaskIDs{}
	req.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{
		Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{{SubtopologyID: "0", SourceTopics: []string{topic}}},
	}
	ctx := s.T.Context()
	go func() {
		for {
			coordinator := s.Admin.FindGroupCoordinators(ctx, req.Group)[req.Group].NodeID
			if resp, err := req.RequestWith(ctx, s.Client.Broker(int(coordinator))); err == nil && resp.ErrorCode == 0 {
				req.MemberEpoch, req.Topology = resp.MemberEpoch, nil
			}
			select {
			case <-ctx.Done():
				return
			case <-time.After(5 * time.Second):
			}
		}
	}()
}

// newWarehouse returns an exporter of a cluster with records in orders-0, and none in the two partitions of view.
func newWarehouse(t *testing.T, flags ...string) *harness.Site {
	s := harness.NewSite(t, harness.NewCluster(t), flags...)
	s.Create("orders", harness.Everywhere(1))
	s.Create("view", []int32{2}, []int32{1})
	s.Produce("orders", 0, 3)
	return s
}

func TestAGroupsReportCoversAllThatItReads(t *testing.T) {
	const (
		healthy = `^HEALTHY`
		named   = `^Ongoing transaction snapshot-0 blocks view-0\n`
		blocked = named + `.*\n  Groups: +warehouse is blocked$`
	)
	both, onlyView := kgo.ConsumeTopics("orders", "view"), kgo.ConsumeTopics("view")
	addTopic := func(s *harness.Site) { s.JoinWarehouse(both) }
	share := func(isolation string, records int) func(*harness.Site) {
		return func(s *harness.Site) {
			shareWarehouse(s, isolation, "view")
			for range records {
				s.Produce("view", 0, 1)
				time.Sleep(10 * time.Second)
			}
		}
	}
	for name, c := range map[string]struct {
		start func(*harness.Site)
		want  string
		flags []string
	}{
		"added topic":       {start: addTopic, want: blocked},
		"consumer protocol": {start: func(s *harness.Site) { s.JoinWarehouse(both, kgo.ServerSideBalancer()) }, want: blocked},
		"new group":         {start: func(s *harness.Site) { s.JoinWarehouse(onlyView) }, want: blocked},
		"streams group":     {start: func(s *harness.Site) { streamWarehouse(s, "view") }, want: blocked},
		"added partition": {want: blocked, start: func(s *harness.Site) {
			s.Produce("view", 1, 3)
			s.JoinWarehouse(onlyView)
		}},
		"new group that skips older records": {want: blocked, start: func(s *harness.Site) {
			s.Produce("view", 0, 3)
			s.JoinWarehouse(onlyView, kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()))
		}},
		"ephemeral group":                  {start: addTopic, want: named, flags: []string{"--alerts.ephemeral-groups=warehouse"}},
		"share group":                      {start: share("read_committed", 3), want: blocked},
		"new share group":                  {start: share("read_committed", 0), want: blocked},
		"read_uncommitted share group":     {start: share("read_uncommitted", 3), want: healthy},
		"new read_uncommitted share group": {start: share("read_uncommitted", 0), want: healthy},
		"declared read_uncommitted":        {start: addTopic, want: healthy, flags: []string{"--groups.read-uncommitted=warehouse"}},
		"reader of another topic":          {start: func(s *harness.Site) { s.JoinWarehouse(kgo.ConsumeTopics("orders")) }, want: healthy},
		"former reader of another partition": {want: healthy, start: func(s *harness.Site) {
			s.Commit("warehouse", "view", 1, 0)
			s.JoinWarehouse(kgo.ConsumeTopics("orders"))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := newWarehouse(t, c.flags...)
				c.start(s)
				s.HoldOpen("snapshot-0", "view", 0)
				time.Sleep(pastExporterStart)
				status := 0
				if c.want != healthy {
					status = 1
					s.MustServe("/api/report?group=warehouse", `"status": "held_back"`, `"transactional_id": "snapshot-0"`)
				}
				if c.want == blocked {
					s.MustServe("/?group=warehouse", "Group warehouse on view-0 is blocked: transaction snapshot-0")
				}
				for _, d := range []harness.Result{s.DiagnoseExporter("--group=warehouse"), s.Diagnose(append(c.flags, "--group=warehouse")...)} {
					d.MustSay(t, status, c.want)
					s.MustLack(d.Stdout, "may be stuck")
				}
			})
		})
	}
}

func TestAHangBlocksAGroupBeforeItsFirstCommit(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newWarehouse(t)
		s.JoinWarehouse(kgo.ConsumeTopics("orders", "view"), kgo.InstanceID("warehouse-0"))
		sidecar := harness.NewSidecar(t, s.Cluster, "warehouse-0")
		time.Sleep(pastExporterStart)
		reports := []func(...string) harness.Result{s.Diagnose, s.DiagnoseExporter, sidecar.DiagnoseExporter}
		for _, report := range reports {
			report("--group=warehouse").MustSay(t, 0)
		}

		id, _ := s.Hang("view")
		time.Sleep(pastExporterStart)
		for _, report := range reports {
			report("--group=warehouse").MustSay(t, 1, `^Hanging transaction `+id+` blocks view-0$`, `warehouse is blocked$`)
			report("--group=warehouse", "--topic=view").MustSay(t, 1, `^Hanging transaction`)
			report("--group=warehouse", "--topic=orders").MustSay(t, 0)
		}
		for _, a := range s.Alerts("") {
			if a.Group != "" {
				t.Errorf("an alert on the group: %+v", a)
			}
		}
	})
}

func TestAJobWithoutMembersReadsItsWholeTopic(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newWarehouse(t, "--groups.reads-partially=partial")
		s.HoldOpen("snapshot-0", "view", 0)
		for i := range int64(22) {
			s.Produce("view", 1, 1)
			s.Commit("whole", "view", 1, i+1)
			s.Commit("partial", "view", 1, i+1)
			time.Sleep(30 * time.Second)
		}
		s.DiagnoseExporter("--group=whole").MustSay(t, 1, `snapshot-0 blocks view-0$`)
		s.DiagnoseExporter("--group=partial").MustSay(t, 0)
	})
}

func TestAShareGroupCanBeDownstream(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newWarehouse(t)
		shareWarehouse(s, "read_committed", "view")
		relay(s, "pricing", "orders", 3, "view")
		s.HoldOpen("import-0", "orders", 0)
		time.Sleep(3 * time.Minute)
		s.Diagnose("--group=warehouse").MustSay(t, 1, `1 group is downstream of a blocked application`)
		s.MustServe("/api/v1/partitions?group=warehouse", `"topic":"view"`)
	})
}

// The principal lacks DescribeConfigs on groups, as with the grants in the manual.
func TestAGroupsReportWithFewACLs(t *testing.T) {
	for name, c := range map[string]struct {
		start    func(*harness.Site)
		onTopics kmsg.ACLOperation
		status   int
		want     string
	}{
		"consumer group":               {func(s *harness.Site) { s.JoinWarehouse(kgo.ConsumeTopics("view")) }, kmsg.ACLOperationDescribe, 1, `^Transaction snapshot-0 blocks view-0$`},
		"read_committed share group":   {func(s *harness.Site) { shareWarehouse(s, "read_committed", "view") }, kmsg.ACLOperationRead, 2, `DESCRIBE_CONFIGS on group warehouse hides`},
		"read_uncommitted share group": {func(s *harness.Site) { shareWarehouse(s, "read_uncommitted", "view") }, kmsg.ACLOperationRead, 0, `^HEALTHY`},
		"share group on another topic": {func(s *harness.Site) { shareWarehouse(s, "read_committed", "orders") }, kmsg.ACLOperationRead, 0, `^HEALTHY`},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := harness.NewUnmonitored(t, map[string]string{
					"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
					"super.users":           "User:admin", "allow.everyone.if.no.acl.found": "true",
				})
				s.Create("orders", harness.Everywhere(1))
				s.Create("view", harness.Everywhere(1))
				c.start(s)
				s.HoldOpen("snapshot-0", "view", 0)
				time.Sleep(2 * time.Minute)
				allow(s, "User:ANONYMOUS", kmsg.ACLResourceTypeGroup, kmsg.ACLOperationRead)
				allow(s, "User:ANONYMOUS", kmsg.ACLResourceTypeTopic, c.onTopics)
				time.Sleep(time.Second)
				s.Diagnose("--group=warehouse").MustSay(t, c.status, c.want)
			})
		})
	}
}

// With a start offset, a blocked group looks like a read_uncommitted group that has stopped.
func TestAHiddenIsolationLevelRulesOutNoTransaction(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := harness.NewUnmonitored(t, map[string]string{
			"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
			"super.users":           "User:admin", "allow.everyone.if.no.acl.found": "true",
		})
		s.Create("view", harness.Everywhere(1))
		shareWarehouse(s, "read_committed", "view")
		s.Produce("view", 0, 1)
		allow(s, "User:ANONYMOUS", kmsg.ACLResourceTypeGroup, kmsg.ACLOperationRead)
		s.HoldOpen("snapshot-0", "view", 0)
		time.Sleep(2 * time.Minute)
		d := s.Diagnose("--group=warehouse", "--groups.commit-intervals=warehouse 10s")
		d.MustSay(t, 1, `A transaction may block these records`, `DESCRIBE_CONFIGS on group warehouse hides`)
		s.MustLack(d.Stdout, "No transaction blocks")
		s.MustLack(d.Stdout, "It reads uncommitted records")
	})
}
