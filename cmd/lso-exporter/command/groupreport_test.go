package command

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// pastExporterStart is long enough for an exporter to call a group healthy.
const pastExporterStart = 11 * time.Minute

// keepReading polls until the test ends. The client commits or acknowledges what it gets.
func (s *site) keepReading(options ...kgo.Opt) {
	cl := connect(s.t, s.cluster, options...)
	go func() {
		for s.t.Context().Err() == nil {
			if cl.PollFetches(s.t.Context()).Err() != nil {
				return
			}
		}
	}()
	time.Sleep(20 * time.Second)
}

// joinWarehouse adds a read_committed member to the group warehouse.
func (s *site) joinWarehouse(options ...kgo.Opt) {
	s.keepReading(append(options, kgo.ConsumerGroup("warehouse"), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.Balancers(kgo.RangeBalancer()))...)
}

// shareWarehouse reads a topic in the share group warehouse.
func (s *site) shareWarehouse(isolation, topic string) {
	_, err := (&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "warehouse",
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "share.isolation.level", Value: &isolation}},
	}}}).RequestWith(s.t.Context(), s.client)
	s.must(err)
	s.keepReading(kgo.ShareGroup("warehouse"), kgo.ConsumeTopics(topic))
}

// streamWarehouse keeps a member in the streams group warehouse. It fetches nothing.
func (s *site) streamWarehouse(topic string) {
	req := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	req.Group, req.MemberID, req.ProcessID, req.RebalanceTimeoutMillis = "warehouse", "a", new("a"), 60000
	req.ActiveTasks, req.StandbyTasks, req.WarmupTasks = []kmsg.TaskIDs{}, []kmsg.TaskIDs{}, []kmsg.TaskIDs{}
	req.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{
		Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{{SubtopologyID: "0", SourceTopics: []string{topic}}},
	}
	ctx := s.t.Context()
	go func() {
		for {
			coordinator := s.admin.FindGroupCoordinators(ctx, req.Group)[req.Group].NodeID
			if resp, err := req.RequestWith(ctx, s.client.Broker(int(coordinator))); err == nil && resp.ErrorCode == 0 {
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
func newWarehouse(t *testing.T, flags ...string) *site {
	s := newSite(t, newCluster(t), flags...)
	s.create("orders", everywhere(1))
	s.create("view", []int32{2}, []int32{1})
	s.produce("orders", 0, 3)
	return s
}

func TestAGroupsReportCoversAllThatItReads(t *testing.T) {
	const (
		healthy = `^HEALTHY`
		named   = `^Ongoing transaction snapshot-0 blocks view-0\n`
		blocked = named + `.*\n  Groups: +warehouse is blocked$`
	)
	both, onlyView := kgo.ConsumeTopics("orders", "view"), kgo.ConsumeTopics("view")
	addTopic := func(s *site) { s.joinWarehouse(both) }
	share := func(isolation string, records int) func(*site) {
		return func(s *site) {
			s.shareWarehouse(isolation, "view")
			for range records {
				s.produce("view", 0, 1)
				time.Sleep(10 * time.Second)
			}
		}
	}
	for name, c := range map[string]struct {
		start func(*site)
		want  string
		flags []string
	}{
		"added topic":       {start: addTopic, want: blocked},
		"consumer protocol": {start: func(s *site) { s.joinWarehouse(both, kgo.ServerSideBalancer()) }, want: blocked},
		"new group":         {start: func(s *site) { s.joinWarehouse(onlyView) }, want: blocked},
		"streams group":     {start: func(s *site) { s.streamWarehouse("view") }, want: blocked},
		"added partition": {want: blocked, start: func(s *site) {
			s.produce("view", 1, 3)
			s.joinWarehouse(onlyView)
		}},
		"new group that skips older records": {want: blocked, start: func(s *site) {
			s.produce("view", 0, 3)
			s.joinWarehouse(onlyView, kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()))
		}},
		"ephemeral group":                  {start: addTopic, want: named, flags: []string{"--alerts.ephemeral-groups=warehouse"}},
		"share group":                      {start: share("read_committed", 3), want: blocked},
		"new share group":                  {start: share("read_committed", 0), want: blocked},
		"read_uncommitted share group":     {start: share("read_uncommitted", 3), want: healthy},
		"new read_uncommitted share group": {start: share("read_uncommitted", 0), want: healthy},
		"declared read_uncommitted":        {start: addTopic, want: healthy, flags: []string{"--groups.read-uncommitted=warehouse"}},
		"reader of another topic":          {start: func(s *site) { s.joinWarehouse(kgo.ConsumeTopics("orders")) }, want: healthy},
		"former reader of another partition": {want: healthy, start: func(s *site) {
			s.commit("warehouse", "view", 1, 0)
			s.joinWarehouse(kgo.ConsumeTopics("orders"))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := newWarehouse(t, c.flags...)
				c.start(s)
				s.holdOpen("snapshot-0", "view", 0)
				time.Sleep(pastExporterStart)
				status := 0
				if c.want != healthy {
					status = 1
					s.mustServe("/api/report?group=warehouse", `"status": "held_back"`, `"transactional_id": "snapshot-0"`)
				}
				if c.want == blocked {
					s.mustServe("/?group=warehouse", "Group warehouse on view-0 is blocked: transaction snapshot-0")
				}
				for _, d := range []commandResult{s.diagnoseExporter("--group=warehouse"), s.diagnose(append(c.flags, "--group=warehouse")...)} {
					d.mustSay(t, status, c.want)
					s.mustLack(d.stdout, "may be stuck")
				}
			})
		})
	}
}

func TestAHangBlocksAGroupBeforeItsFirstCommit(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newWarehouse(t)
		s.joinWarehouse(kgo.ConsumeTopics("orders", "view"), kgo.InstanceID("warehouse-0"))
		sidecar := newSidecar(t, s.cluster, "warehouse-0")
		time.Sleep(pastExporterStart)
		reports := []func(...string) commandResult{s.diagnose, s.diagnoseExporter, sidecar.diagnoseExporter}
		for _, report := range reports {
			report("--group=warehouse").mustSay(t, 0)
		}

		id, _ := s.hang("view")
		time.Sleep(pastExporterStart)
		for _, report := range reports {
			report("--group=warehouse").mustSay(t, 1, `^Hanging transaction `+id+` blocks view-0$`, `warehouse is blocked$`)
			report("--group=warehouse", "--topic=view").mustSay(t, 1, `^Hanging transaction`)
			report("--group=warehouse", "--topic=orders").mustSay(t, 0)
		}
		for _, a := range s.alerts("") {
			if a.Group != "" {
				t.Errorf("an alert on the group: %+v", a)
			}
		}
	})
}

func TestAJobWithoutMembersReadsItsWholeTopic(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newWarehouse(t, "--groups.reads-partially=partial")
		s.holdOpen("snapshot-0", "view", 0)
		for i := range int64(22) {
			s.produce("view", 1, 1)
			s.commit("whole", "view", 1, i+1)
			s.commit("partial", "view", 1, i+1)
			time.Sleep(30 * time.Second)
		}
		s.diagnoseExporter("--group=whole").mustSay(t, 1, `snapshot-0 blocks view-0$`)
		s.diagnoseExporter("--group=partial").mustSay(t, 0)
	})
}

func TestAShareGroupCanBeDownstream(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newWarehouse(t)
		s.shareWarehouse("read_committed", "view")
		s.relay("pricing", "orders", 3, "view")
		s.holdOpen("import-0", "orders", 0)
		time.Sleep(3 * time.Minute)
		s.diagnose("--group=warehouse").mustSay(t, 1, `1 group is downstream of a blocked application`)
		s.mustServe("/api/v1/partitions?group=warehouse", `"topic":"view"`)
	})
}

// The principal lacks DescribeConfigs on groups, as with the grants in the manual.
func TestAGroupsReportWithFewACLs(t *testing.T) {
	for name, c := range map[string]struct {
		start    func(*site)
		onTopics kmsg.ACLOperation
		status   int
		want     string
	}{
		"consumer group":               {func(s *site) { s.joinWarehouse(kgo.ConsumeTopics("view")) }, kmsg.ACLOperationDescribe, 1, `^Transaction snapshot-0 blocks view-0$`},
		"read_committed share group":   {func(s *site) { s.shareWarehouse("read_committed", "view") }, kmsg.ACLOperationRead, 2, `DESCRIBE_CONFIGS on group warehouse hides`},
		"read_uncommitted share group": {func(s *site) { s.shareWarehouse("read_uncommitted", "view") }, kmsg.ACLOperationRead, 0, `^HEALTHY`},
		"share group on another topic": {func(s *site) { s.shareWarehouse("read_committed", "orders") }, kmsg.ACLOperationRead, 0, `^HEALTHY`},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := newUnmonitored(t, map[string]string{
					"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
					"super.users":           "User:admin", "allow.everyone.if.no.acl.found": "true",
				})
				s.create("orders", everywhere(1))
				s.create("view", everywhere(1))
				c.start(s)
				s.holdOpen("snapshot-0", "view", 0)
				time.Sleep(2 * time.Minute)
				s.allow("User:ANONYMOUS", kmsg.ACLResourceTypeGroup, kmsg.ACLOperationRead)
				s.allow("User:ANONYMOUS", kmsg.ACLResourceTypeTopic, c.onTopics)
				time.Sleep(time.Second)
				s.diagnose("--group=warehouse").mustSay(t, c.status, c.want)
			})
		})
	}
}

// With a start offset, a blocked group looks like a read_uncommitted group that has stopped.
func TestAHiddenIsolationLevelRulesOutNoTransaction(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newUnmonitored(t, map[string]string{
			"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
			"super.users":           "User:admin", "allow.everyone.if.no.acl.found": "true",
		})
		s.create("view", everywhere(1))
		s.shareWarehouse("read_committed", "view")
		s.produce("view", 0, 1)
		s.allow("User:ANONYMOUS", kmsg.ACLResourceTypeGroup, kmsg.ACLOperationRead)
		s.holdOpen("snapshot-0", "view", 0)
		time.Sleep(2 * time.Minute)
		d := s.diagnose("--group=warehouse")
		d.mustSay(t, 1, `A transaction may block these records`, `DESCRIBE_CONFIGS on group warehouse hides`)
		s.mustLack(d.stdout, "No transaction blocks")
		s.mustLack(d.stdout, "It reads uncommitted records")
	})
}
