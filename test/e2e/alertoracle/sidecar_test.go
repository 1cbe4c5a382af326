package alertoracle

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/internal/monitor"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/simbroker/commitlog"
	"github.com/lso-exporter/lso-exporter/test/promtool"
)

// The times of a history of pods. They are further apart than keepFiring, which thus cannot
// hide a sidecar that has lost its partitions.
const (
	hangsAt    = 8 * time.Minute
	rolloutAt  = 22 * time.Minute
	scalesAt   = 29 * time.Minute
	crashesAt  = 36 * time.Minute
	replacedAt = 46 * time.Minute
	podsEndAt  = 56 * time.Minute

	// startup is how long an application starts after its sidecar.
	startup = 30 * time.Second
)

// A workload is an application with a sidecar in each pod. Its group has its name.
type workload struct {
	name, input, output string
	replicas            int
	manual              bool // it commits without joining its group
	nat                 bool // brokers see neither its address nor its pod's name
	groups, topics      []string

	pods               []*appPod
	created            int
	producer           *producer
	written, committed [partitions]int64
	hung               bool
}

// An appPod is one pod of a workload.
type appPod struct {
	*exporter
	name    string
	started time.Duration
	member  *kmsg.ConsumerGroupHeartbeatRequest // nil until it joins
}

func newWorkloads() []*workload {
	return []*workload{
		{name: "consumer", replicas: 3, input: "orders", groups: []string{"consumer"}, topics: []string{"orders"}},
		{name: "producer", replicas: 1, output: "payments", topics: []string{"payments"}},
		{name: "pipeline", replicas: 2, input: "clicks", output: "sessions", groups: []string{"pipeline"}, topics: []string{"clicks", "sessions"}},
		{name: "memberless", replicas: 1, input: "events", manual: true, groups: []string{"memberless"}},
		{name: "nat", replicas: 2, input: "refunds", nat: true, groups: []string{"nat"}},
	}
}

// podHistory runs workloads through a rollout and scaling. If it is stuck, a transaction
// hangs in each, and they finally crash and are replaced.
type podHistory struct {
	*history
	name  string // of the cluster
	stuck bool
}

func TestSidecarsThroughPodChanges(t *testing.T) {
	promtool.Require(t)
	db := newDatabase(t, "../../../deploy/prometheus/lso-exporter.rules.yml")
	for name, stuck := range map[string]bool{"healthy": false, "stuck": true} {
		h := podHistory{&history{world: &world{client: startCluster(t), tick: sweepInterval}, config: settings(t), random: rand.New(rand.NewPCG(1, 0)), gaps: 0.03}, name, stuck}
		workloads := newWorkloads()
		h.expect(db, workloads)
		if stuck {
			workloads = append(workloads, &workload{name: "misnamed", replicas: 1, groups: []string{"typo"}})
		}
		h.run(db, workloads)
	}
	for _, violation := range db.violations(t) {
		t.Error(violation)
	}
}

func (h podHistory) expect(db *database, workloads []*workload) {
	mark := func(series, alert, subject string, from, to time.Duration) {
		db.fill(fmt.Sprintf("%s{cluster=%q,alertname=%q,subject=%q}", series, h.name, alert, subject), from, to)
	}
	require := func(alert, subject string, from, threshold time.Duration) {
		mark("may", alert, subject, from, length)
		mark("must", alert, subject, from+threshold+latency, podsEndAt)
	}
	mark("may", "LSOExporterDown", "", podsEndAt, length)
	if !h.stuck {
		return
	}
	require("LSOExporterSelectsNothing", "", 0, pending)
	for _, w := range workloads {
		topic := cmp.Or(w.output, w.input)
		require("KafkaTransactionHanging", topic, hangsAt, 0)
		switch {
		case w.manual:
			require("KafkaGroupBlockedByTransaction", topic, hangsAt, 5*time.Minute)
		case w.output == "": // a group whose members have crashed no longer waits
			mark("may", "KafkaGroupBlockedByTransaction", topic, hangsAt, crashesAt+keepFiring+latency)
			mark("must", "KafkaGroupBlockedByTransaction", topic, hangsAt+5*time.Minute+latency, crashesAt)
		case w.input != "":
			require("KafkaGroupStopped", w.input, crashesAt, time.Minute+pending)
			mark("may", "KafkaGroupLSOLagSeconds", w.input, crashesAt, length)
		}
	}
}

func (h podHistory) run(db *database, workloads []*workload) {
	for _, w := range workloads {
		if w.input != "" {
			h.createTopic(w.input)
		}
		if w.output != "" {
			h.createTopic(w.output)
			w.producer = h.initProducer(w.name + "-0")
		}
	}
	for now := range h.ticks(podsEndAt) {
		for _, w := range workloads {
			h.changePods(w, now)
			h.work(w, now)
		}
		for _, w := range workloads {
			for _, p := range w.pods {
				p.sweep()
				if now%scrapeInterval == 0 {
					p.scrape(db, now)
				}
			}
		}
	}
}

// changePods acts as Kubernetes does.
func (h podHistory) changePods(w *workload, now time.Duration) {
	remove := func(n int) {
		for _, p := range w.pods[:n] {
			h.leave(w, p)
		}
		w.pods = w.pods[n:]
	}
	switch since := now - rolloutAt; {
	case since >= 0 && since%time.Minute == 0 && int(since/time.Minute) < w.replicas:
		remove(1)
	case now == scalesAt:
		w.replicas++
	case now == scalesAt+2*time.Minute:
		w.replicas = 1
		remove(len(w.pods) - 1)
	case now == crashesAt && h.stuck:
		h.leave(w, w.pods[0])
	case now == replacedAt:
		remove(len(w.pods))
	}
	for len(w.pods) < w.replicas {
		w.created++
		w.pods = append(w.pods, h.newPod(w, fmt.Sprint(w.name, "-", w.created), now))
	}
}

func (h podHistory) newPod(w *workload, name string, now time.Duration) *appPod {
	among := func(names []string) func(string) bool {
		return func(name string) bool { return names == nil || slices.Contains(names, name) }
	}
	scope := &collector.AutoScope{
		AtAddress: func(m lag.Member) bool { return !w.nat && m.ID == name }, // the simulator gives all clients one address
		Pod:       name, NamedGroups: w.groups != nil, NamedTopics: w.topics != nil,
	}
	if w.output != "" {
		scope.TransactionalIDs = regexp.MustCompile("^" + w.name + "-.*$")
	}
	e := &exporter{history: h.history, target: fmt.Sprintf(`job="%s/%s",instance=%q`, h.name, w.name, name)}
	e.Pipeline = monitor.NewPipeline(e, collector.Options{
		Serial: true, Now: h.sim.Now, Auto: scope, Groups: among(w.groups), GroupNames: w.groups, Topics: among(w.topics), TopicNames: w.topics,
	}, metrics.Options{Cluster: h.name, Scoped: true, Now: h.sim.Now})
	e.SetPolicy(monitor.Policy(h.config))
	return &appPod{exporter: e, name: name, started: now}
}

// work runs a workload and the producer of its input for one interval.
func (h podHistory) work(w *workload, now time.Duration) {
	if h.stuck && now == hangsAt && w.input+w.output != "" {
		h.initProducer("zombie-" + w.name).write(cmp.Or(w.output, w.input))
		w.hung = w.output == ""
	}
	for n := int32(0); n < partitions && w.input != ""; n++ {
		if end := h.produce(w.input, n, commitlog.Plainly(), nil); !w.hung {
			w.written[n] = end
		}
	}
	for _, p := range w.pods {
		if now < p.started+startup || h.stuck && now >= crashesAt {
			continue
		}
		if w.input != "" {
			h.consume(w, p)
		}
		if w.output != "" {
			w.producer.begin(w.output)
			w.producer.write(w.output)
			w.producer.end(true)
		}
	}
}

func (h podHistory) consume(w *workload, p *appPod) {
	as, owned := noMember, []int32{0, 1}
	if !w.manual {
		if p.member == nil {
			p.member = &kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: w.name, MemberID: p.name, RebalanceTimeoutMillis: 60_000,
				SubscribedTopicNames: []string{w.input}, Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{}}
		}
		h.heartbeat(w, p)
		as, owned = member{p.name, p.member.MemberEpoch}, nil
		for _, t := range p.member.Topics {
			owned = append(owned, t.Partitions...)
		}
	}
	for _, n := range owned {
		if w.committed[n] < w.written[n] {
			w.committed[n] = w.written[n]
			h.commit(w.name, as, w.input, n, w.written[n])
		}
	}
}

// heartbeat uses the workload's name as the client ID, which all its pods thus share.
func (h podHistory) heartbeat(w *workload, p *appPod) {
	c := h.client
	c.id = w.name
	resp := send(c, p.member, func(r *kmsg.ConsumerGroupHeartbeatResponse) int16 { return r.ErrorCode })
	p.member.MemberEpoch = resp.MemberEpoch
	if resp.Assignment != nil {
		p.member.Topics = p.member.Topics[:0]
		for _, t := range resp.Assignment.Topics {
			p.member.Topics = append(p.member.Topics, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: t.TopicID, Partitions: t.Partitions})
		}
	}
}

func (h podHistory) leave(w *workload, p *appPod) {
	if p.member != nil {
		p.member.MemberEpoch = -1
		h.heartbeat(w, p)
		p.member = nil
	}
}
