package metrics

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// aTeam has a group whose first two members are threads of one process, with the partitions 0 and 1. The
// third member has partition 2, and partition 3 is moving to it.
func aTeam(change func(*lag.GroupView)) *lag.View {
	read := lag.GroupTopicView{Topic: "orders"}
	for n := range int32(4) {
		read.Partitions = append(read.Partitions, lag.GroupPartitionView{Partition: n, Committed: offset(1), LSOLag: count(1 << n), HWMLag: count(100 << n)})
	}
	g := lag.GroupView{
		Name: "billing", Type: lag.ConsumerGroup, Topics: []lag.GroupTopicView{read},
		MemberList: []lag.Member{
			{ID: "a", ClientID: "worker", Host: "/10.0.0.1"}, {ID: "b", ClientID: "worker", Host: "/10.0.0.1"},
			{ID: "c", ClientID: "worker", Host: "/10.0.0.2", Recognized: true}, {ID: "idle", ClientID: "spare", Host: "/10.0.0.3"},
		},
		Assignment: lag.Known([]lag.TopicAssignment{{Topic: "orders", Partitions: []lag.AssignedPartition{
			{Partition: 0, Member: 0}, {Partition: 1, Member: 1}, {Partition: 2, Member: 2}, {Partition: 3, Member: -1 - 2},
		}}}),
	}
	change(&g)
	return &lag.View{Ended: sweepEnd, Period: 10 * time.Second, Groups: []lag.GroupView{g}}
}

var memberSample = regexp.MustCompile(`\nkafka_group_member_(\w+)\{client_id="worker",group="billing",member_host="10\.0\.0\.(\d)",topic="orders"\} (\d+)`)

// membersIn abbreviates the members' samples as METRIC@HOST=VALUE.
func membersIn(t *testing.T, page string) string {
	t.Helper()
	var samples []string
	for _, m := range memberSample.FindAllStringSubmatch(page, -1) {
		samples = append(samples, m[1]+"@"+m[2]+"="+m[3])
	}
	if n := matching(page, "kafka_group_member_"); n != len(samples) {
		t.Errorf("%d samples have other labels", n-len(samples))
	}
	return strings.Join(samples, " ")
}

func TestMemberLag(t *testing.T) {
	const all = "hwm_lag@1=300 hwm_lag@2=400 lso_lag@1=3 lso_lag@2=4 partitions@1=2 partitions@2=1"
	on, unchanged := Options{MemberLag: true}, func(*lag.GroupView) {}
	for name, c := range map[string]struct {
		options Options
		change  func(*lag.GroupView)
		want    string
	}{
		"off by default":                      {Options{}, unchanged, ""},
		"equal labels are summed":             {on, unchanged, all},
		"compact":                             {Options{MemberLag: true, Granularity: Compact}, unchanged, all},
		"granularity topic":                   {Options{MemberLag: true, Granularity: PerTopic}, unchanged, all},
		"granularity group":                   {Options{MemberLag: true, Granularity: PerGroup}, unchanged, all},
		"a sidecar has its own":               {Options{MemberLag: true, Scoped: true}, unchanged, "hwm_lag@2=400 lso_lag@2=4 partitions@2=1"},
		"without the collector":               {Options{MemberLag: true, Without: []string{"groups"}}, unchanged, ""},
		"hosts that differ only in the slash": {on, func(g *lag.GroupView) { g.MemberList[1].Host = "10.0.0.1" }, all},
		"an unknown partition costs only its own sum": {
			on, func(g *lag.GroupView) { g.Topics[0].Partitions[1].LSOLag = lag.OptionalInt[lag.Count]{} },
			"hwm_lag@1=300 hwm_lag@2=400 lso_lag@2=4 partitions@1=2 partitions@2=1",
		},
		"partitions without a committed offset have no lag": {
			on, func(g *lag.GroupView) { g.Topics[0].Partitions = g.Topics[0].Partitions[:1] },
			"hwm_lag@1=100 lso_lag@1=1 partitions@1=2 partitions@2=1",
		},
		"unread offsets":        {on, func(g *lag.GroupView) { g.Topics = nil }, "partitions@1=2 partitions@2=1"},
		"an unknown assignment": {on, func(g *lag.GroupView) { g.Assignment = lag.Optional[[]lag.TopicAssignment]{} }, ""},
		"a share group":         {on, func(g *lag.GroupView) { g.Type = lag.ShareGroup }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			if got := membersIn(t, text(t, limitedTo(0, c.options, aTeam(c.change)))); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestNoClientIDCostsAScrape(t *testing.T) {
	long := strings.Repeat("x", 32_000)
	for _, ids := range [][2]string{{long + "a", long + "b"}, {"\xff", "\xfe"}, {"", "a\"} 1\n\\"}, {"nul\x00", "日本語"}} {
		view := aTeam(func(g *lag.GroupView) { g.MemberList[0].ClientID, g.MemberList[1].ClientID = ids[0], ids[1] })
		families := familiesOf(t, text(t, limitedTo(0, Options{MemberLag: true}, view)))
		shown := make(map[string]bool)
		for _, m := range families["kafka_group_member_partitions"].GetMetric() {
			shown[m.GetLabel()[0].GetValue()] = true
		}
		altered := 0.0
		for _, id := range ids {
			value, changed := LabelValue(id)
			if !shown[value] || len(shown) != 3 {
				t.Errorf("%.40q has no series of its own", id)
			}
			altered += oneIf(changed)
		}
		for _, m := range families["lso_exporter_altered_label_values"].GetMetric() {
			if m.GetLabel()[0].GetValue() == clientIDLabel {
				altered -= m.GetGauge().GetValue()
			}
		}
		if altered != 0 {
			t.Errorf("%.40q: %v altered IDs are not counted", ids, altered)
		}
	}
}

// An existing configuration can have named its cluster by a label that members have.
func TestMemberLabelsAreFreeWhileTheSettingIsOff(t *testing.T) {
	page := text(t, limitedTo(0, Options{Cluster: "blue", ClusterLabel: "member_host"}, aTeam(func(*lag.GroupView) {})))
	if len(familiesOf(t, page)) == 0 || strings.Contains(page, clientIDLabel) {
		t.Errorf("the scrape mentions client IDs:\n%s", page)
	}
}
