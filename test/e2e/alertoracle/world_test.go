package alertoracle

import (
	"context"
	"fmt"
	"io"
	"iter"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/alerting"
	"github.com/lso-exporter/lso-exporter/internal/monitor"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
)

const (
	minute, hour, day = time.Minute, time.Hour, 24 * time.Hour
	// fault is when most failures begin. The exporter knows a service by then.
	fault  = 20 * minute
	plenty = 1 << 40
)

// world runs the workloads of a story or a seeded history. A story has one exporter, which the
// last fields control.
type world struct {
	client
	start     time.Time // of the first tick
	now, tick time.Duration
	steps     []func()
	// user is the exporter's user. It is empty in a cluster without ACLs.
	user string
	// restarts and blind report whether the exporter is replaced, or reaches no broker, now.
	restarts, blind func() bool
	// absent reports whether no exporter runs now. A new one starts afterwards.
	absent func() bool
	// swept is called after each sweep.
	swept func(*monitor.Pipeline)
	// requested is called with the API key of each of the exporter's requests.
	requested func(key int16)
}

func (w *world) each(step func())                   { w.steps = append(w.steps, step) }
func (w *world) every(period time.Duration) bool    { return w.now%period == 0 }
func (w *world) within(from, to time.Duration) bool { return w.now >= from && w.now < to }
func (w *world) except(from, to time.Duration) func() bool {
	return func() bool { return !w.within(from, to) }
}

// once runs a step at one time.
func (w *world) once(at time.Duration, step func()) {
	w.each(func() {
		if w.now == at {
			step()
		}
	})
}

// ticks runs the workloads for a time, and yields after each tick. It then closes the cluster.
func (w *world) ticks(length time.Duration) iter.Seq[time.Duration] {
	return func(yield func(time.Duration) bool) {
		for w.start = w.sim.Now(); w.now <= length; w.now += w.tick {
			w.sim.Advance(max(0, w.start.Add(w.now).Sub(w.sim.Now())))
			for _, step := range w.steps {
				step()
			}
			if !yield(w.now) {
				break
			}
		}
		if err := w.sim.Close(); err != nil {
			w.t.Error(err)
		}
	}
}

func always() bool { return true }

// Seeds implements collector.Client.
func (w *world) Seeds() []int32 { return []int32{1} }

// Request implements collector.Client.
func (w *world) Request(ctx context.Context, _ int32, req kmsg.Request) (kmsg.Response, error) {
	if w.blind != nil && w.blind() {
		return nil, io.ErrUnexpectedEOF
	}
	if w.requested != nil {
		w.requested(req.Key())
	}
	return w.sim.RequestBy(context.WithoutCancel(ctx), simbroker.Client{User: w.user}, 1, req)
}

// play runs a story and returns its scrapes.
func play(t *testing.T, s *story) *database {
	c := settings(t, s.settings...)
	rules := s.rules
	if rules == nil {
		rules = alerting.PrometheusRules(alerting.All(c.Cluster, c.Alerts))
	}
	db := databaseOf(t, rules, s.scrape, s.length)
	if s.rules != nil {
		db.verdicts.from = never // released and plain rules have their own verdicts
	}
	for series, value := range s.foreign {
		for at := time.Duration(0); at <= s.length; at += s.scrape {
			db.add(series, at, value)
		}
	}
	w := &world{tick: max(10*time.Second, c.Sweep.Interval)}
	if s.describeOnly {
		w.user = "exporter"
		w.client = startClusterWithACLs(t, w.user)
	} else {
		w.client = startCluster(t)
	}
	s.setup(w)
	pipeline, instance := monitor.NewSerialPipeline(w, c, w.sim.Now), 0
	for range w.ticks(s.length) {
		if w.absent != nil && w.absent() {
			pipeline = nil
			continue
		}
		if pipeline == nil || w.restarts != nil && w.restarts() {
			pipeline, instance = monitor.NewSerialPipeline(w, c, w.sim.Now), instance+1
		}
		if w.every(c.Sweep.Interval) {
			pipeline.Runner.Sweep(t.Context())
			if w.swept != nil {
				w.swept(pipeline)
			}
		}
		if w.every(s.scrape) {
			db.scrape(t, pipeline, fmt.Sprintf(`job="exporter",instance="%d"`, instance), w.start, w.now)
		}
	}
	return db
}

// topic knows the end of each of its partitions.
type topic struct {
	*world
	name string
	end  []int64
	age  time.Duration // of the records' timestamps
}

// topic creates a topic. config has the names and values of its properties.
func (w *world) topic(name string, partitions int, config ...string) *topic {
	created := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: int32(partitions), ReplicationFactor: 1}
	for pair := range slices.Chunk(config, 2) {
		created.Configs = append(created.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: pair[0], Value: &pair[1]})
	}
	send(w.client, &kmsg.CreateTopicsRequest{Version: 5, TimeoutMillis: 5000, Topics: []kmsg.CreateTopicsRequestTopic{created}},
		func(r *kmsg.CreateTopicsResponse) int16 { return r.Topics[0].ErrorCode })
	return &topic{world: w, name: name, end: make([]int64, partitions)}
}

// write appends n records to each partition.
func (t *topic) write(n int) {
	for p := range t.end {
		t.writeTo(p, n)
	}
}

// writeTo appends n records to a partition.
func (t *topic) writeTo(p, n int) {
	records := slices.Repeat([]commitlog.Record{{TimestampMs: t.sim.Now().Add(-t.age).UnixMilli()}}, n)
	if n > 0 {
		t.end[p] = int64(n) + send(t.client, &kmsg.ProduceRequest{Version: 11, Acks: -1, TimeoutMillis: 5000, Topics: []kmsg.ProduceRequestTopic{{
			Topic: t.name, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: int32(p), Records: commitlog.Build(commitlog.Plainly(), records).Raw}},
		}}}, func(r *kmsg.ProduceResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode }).Topics[0].Partitions[0].BaseOffset
	}
}

// fed makes each partition get some records in every tick.
func (t *topic) fed(records func() int) *topic {
	t.each(func() { t.write(records()) })
	return t
}

// busy returns a topic that gets ten records per partition in every tick.
func (w *world) busy(name string, partitions int, config ...string) *topic {
	return w.topic(name, partitions, config...).fed(func() int { return 10 })
}

// sparse gives ten records per tick, but for some time only single ones at random.
func (w *world) sparse(seed int, from, to, meanGap time.Duration) func() int {
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	return func() int {
		switch {
		case !w.within(from, to):
			return 10
		case random.Float64() < float64(w.tick)/float64(meanGap):
			return 1
		}
		return 0
	}
}

// group is a consumer group, and member is the member that commits.
type group struct {
	*world
	name   string
	input  *topic
	member member
	at     []int64
	stuck  int // the number of partitions that it cannot read
}

// group returns a group that has the name of its topic.
func (t *topic) group() *group { return t.groupNamed(t.name) }

func (t *topic) groupNamed(name string) *group {
	return &group{world: t.world, name: name, input: t, member: noMember, at: make([]int64, len(t.end))}
}

// attend lets the member join or leave.
func (g *group) attend(present bool) {
	code := func(r *kmsg.ConsumerGroupHeartbeatResponse) int16 { return r.ErrorCode }
	switch {
	case present == (g.member != noMember):
	case present:
		req := &kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: g.name, MemberID: pod(int(g.now.Seconds())), RebalanceTimeoutMillis: 60_000,
			SubscribedTopicNames: []string{g.input.name}, Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{}}
		req.MemberEpoch = send(g.client, req, code).MemberEpoch
		g.member = member{req.MemberID, req.MemberEpoch}
	default:
		send(g.client, &kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: g.name, MemberID: g.member.id, MemberEpoch: -1}, code)
		g.member = noMember
	}
}

// seek commits an offset on a partition.
func (g *group) seek(partition int, offset int64) {
	g.at[partition] = min(offset, g.input.end[partition])
	g.commit(g.name, g.member, g.input.name, int32(partition), g.at[partition])
}

// seekAll commits one offset on every partition.
func (g *group) seekAll(offset int64) {
	for partition := range g.at {
		g.seek(partition, offset)
	}
}

// attendInPods is attend for a group with one member per partition. Each member can have a sidecar.
func (g *group) attendInPods(present bool) {
	switch {
	case present == (g.member != noMember):
	case present:
		g.member = g.join(g.name, g.input.name)
	default:
		for n := range partitions {
			send(g.client, &kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: g.name, MemberID: pod(n), MemberEpoch: -1}, heartbeatCode)
		}
		g.member = noMember
	}
}

// read commits up to n more records of each partition.
func (g *group) read(n int64) {
	for p, at := range g.at {
		if at < g.input.end[p] && p >= g.stuck || g.now == 0 {
			g.seek(p, at+n)
		}
	}
}

// serves has a member while up holds, which reads at most n records per tick.
func (g *group) serves(n int64, up func() bool) *group {
	g.each(func() {
		g.attend(up())
		if up() {
			g.read(n)
		}
	})
	return g
}

// until makes the group a healthy service until a time, and calls then in every tick afterwards.
func (g *group) until(at time.Duration, then func(*group)) {
	g.each(func() {
		if g.now >= at {
			then(g)
			return
		}
		g.attend(true)
		g.read(plenty)
	})
}
