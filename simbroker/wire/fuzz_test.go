package wire_test

import (
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// themes group the APIs that share state. Most requests of a run come from one theme.
var themes = [][]kmsg.Key{
	{kmsg.Produce, kmsg.Produce, kmsg.Fetch, kmsg.ListOffsets, kmsg.DeleteRecords, kmsg.InitProducerID, kmsg.AddPartitionsToTxn,
		kmsg.AddOffsetsToTxn, kmsg.EndTxn, kmsg.WriteTxnMarkers, kmsg.TxnOffsetCommit, kmsg.IncrementalAlterConfigs},
	{kmsg.JoinGroup, kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.LeaveGroup, kmsg.ConsumerGroupHeartbeat, kmsg.OffsetCommit,
		kmsg.OffsetDelete, kmsg.DescribeGroups, kmsg.DeleteGroups},
	{kmsg.Produce, kmsg.DeleteRecords, kmsg.ShareGroupHeartbeat, kmsg.ShareFetch, kmsg.ShareFetch, kmsg.ShareAcknowledge,
		kmsg.AlterShareGroupOffsets, kmsg.DescribeShareGroupOffsets},
	{kmsg.StreamsGroupHeartbeat, kmsg.StreamsGroupHeartbeat, kmsg.StreamsGroupDescribe, kmsg.OffsetCommit},
	{kmsg.Produce, kmsg.Fetch, kmsg.CreateTopics, kmsg.CreatePartitions, kmsg.AlterPartitionAssignments, kmsg.ElectLeaders},
}

// No sequence of well-formed requests and restarts makes a component panic or
// violates the cluster's invariants.
func FuzzRequests(f *testing.F) {
	for seed := range uint64(len(themes)) {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, seed uint64) {
		c := newCluster(t, nil)
		g := &generator{Rand: rand.New(rand.NewPCG(seed, 0)), topics: [][16]byte{c.topicID("orders"), c.topicID("single")}}
		coordinator := c.coordinator(0, "g")
		c.coordinator(1, "0")
		served := roundTrip[*kmsg.ApiVersionsResponse](c, 1, &kmsg.ApiVersionsRequest{}).ApiKeys
		for range 3000 {
			req := g.request(served, themes[seed%uint64(len(themes))])
			broker := oneOf(g, 1, 2, 3, 2, coordinator, coordinator)
			_, _ = c.Send(simbroker.Client{}, broker, req) // some versions are advertised but not served
			c.Advance(oneOf[time.Duration](g, 0, 10, 50) * time.Millisecond)
			if req.Key() == kmsg.JoinGroup.Int16() {
				g.members = roundTrip[*kmsg.DescribeGroupsResponse](c, coordinator, &kmsg.DescribeGroupsRequest{Groups: []string{"g"}}).Groups[0].Members
			}
			if g.IntN(500) == 0 {
				if err := c.Kill(broker); err != nil {
					t.Fatal(err)
				}
				c.Advance(oneOf(g, 0, 15*time.Second))
				if err := c.Start(broker); err != nil {
					t.Fatal(err)
				}
			}
		}
	})
}

// generator builds requests whose fields mostly name existing resources and
// occasionally have extreme values.
type generator struct {
	*rand.Rand
	topics  [][16]byte
	members []kmsg.DescribeGroupsResponseGroupMember
}

func oneOf[T any](g *generator, all ...T) T { return all[g.IntN(len(all))] }

// request returns a request as the broker would decode it.
func (g *generator) request(served []kmsg.ApiVersionsResponseApiKey, theme []kmsg.Key) kmsg.Request {
	api := oneOf(g, served...)
	if key := oneOf(g, theme...).Int16(); g.IntN(20) > 0 {
		api = served[slices.IndexFunc(served, func(a kmsg.ApiVersionsResponseApiKey) bool { return a.ApiKey == key })]
	}
	made, read := kmsg.RequestForKey(api.ApiKey), kmsg.RequestForKey(api.ApiKey)
	g.fill(reflect.ValueOf(made).Elem(), "")
	version := oneOf(g, api.MaxVersion, api.MinVersion+int16(g.IntN(int(api.MaxVersion-api.MinVersion)+1)))
	made.SetVersion(version)
	read.SetVersion(version)
	if read.ReadFrom(made.AppendTo(nil)) != nil {
		return g.request(served, theme)
	}
	return read
}

// fill sets a field by its type and name.
func (g *generator) fill(v reflect.Value, name string) {
	rare := mentions(name, "Assignor", "Instance", "Regex", "Task", "Repartition", "Copartition") && g.IntN(8) > 0
	switch v.Kind() {
	case reflect.Struct:
		for field, value := range v.Fields() {
			if field.IsExported() && field.Name != "Version" {
				g.fill(value, field.Name)
			}
		}
	case reflect.Pointer:
		if !rare && g.IntN(8) > 0 {
			v.Set(reflect.New(v.Type().Elem()))
			g.fill(v.Elem(), name)
		}
	case reflect.Slice:
		switch n := oneOf(g, -1, 0, 1, 1, 1, 2); {
		case v.Type().Elem().Kind() == reflect.Uint8:
			v.SetBytes(g.bytes(name))
		case rare && strings.HasSuffix(name, "Tasks"):
			v.Set(reflect.MakeSlice(v.Type(), 0, 0))
		case !rare && n >= 0:
			v.Set(reflect.MakeSlice(v.Type(), n, n))
			for i := range n {
				g.fill(v.Index(i), name)
			}
		}
	case reflect.Array:
		v.Set(reflect.ValueOf(oneOf(g, g.topics...)))
	case reflect.Bool:
		v.SetBool(g.IntN(4) == 0)
	case reflect.String:
		v.SetString(g.text(name))
	case reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		v.SetInt(g.number(name, v.Type().Bits()))
	}
}

func mentions(name string, words ...string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(name, word) })
}

func (g *generator) number(name string, bits int) int64 {
	most := int64(math.MaxInt64 >> (64 - bits))
	switch {
	case name == "NumPartitions", name == "Count": // each takes memory
		return g.Int64N(5) - 1
	case g.IntN(10) == 0:
		return oneOf(g, -2, -1, 0, 100, most-1, most, -most-1)
	case mentions(name, "Timeout", "Bytes"):
		return 10_000
	case mentions(name, "Offset"):
		return g.Int64N(8)
	case mentions(name, "LeaderEpoch", "Replica", "MemberEpoch", "ResourceType"):
		return oneOf[int64](g, -1, 0, 0, 1, 2, 3)
	}
	return oneOf[int64](g, 0, 0, 0, 1, 1, 2)
}

func (g *generator) text(name string) string {
	switch {
	case g.IntN(30) == 0:
		return oneOf(g, "", " ", "\xff", kafka.ConsumerOffsetsTopic, strings.Repeat("x", math.MaxInt16))
	case mentions(name, "Topic", "ResourceName"):
		return oneOf(g, "orders", "single", "single", "other")
	case mentions(name, "Group"):
		return "g"
	case mentions(name, "Member") && len(g.members) > 0 && g.IntN(2) == 0:
		return oneOf(g, g.members...).MemberID
	case mentions(name, "Member"):
		return oneOf(g, "a", "b", "")
	case name == "ProtocolType":
		return "consumer"
	case mentions(name, "Name", "Assignor", "Protocol"): // of protocols, too
		return oneOf(g, "range", "range", "segment.ms", "retention.bytes")
	}
	return oneOf(g, "0", "1")
}

func (g *generator) bytes(name string) []byte {
	var embedded interface{ AppendTo([]byte) []byte } = &kmsg.ConsumerMemberMetadata{Version: int16(g.IntN(4))}
	switch {
	case name == "Records":
		var by commitlog.Producing
		g.fill(reflect.ValueOf(&by).Elem(), "")
		return commitlog.Build(oneOf(g, by, commitlog.Plainly()), make([]commitlog.Record, 1+g.IntN(3))).Raw
	case mentions(name, "Assignment"):
		embedded = &kmsg.ConsumerMemberAssignment{}
	case name == "UserData":
		return nil
	}
	g.fill(reflect.ValueOf(embedded).Elem(), "")
	return embedded.AppendTo(nil)
}
