package alertoracle

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/metrics"
	"github.com/lso-exporter/lso-exporter/monitor"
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

// A deployment is an application with a sidecar in each pod. Its group has the deployment's name.
type deployment struct {
	name, input, output string
	replicas            int
	manual              bool // the application commits without joining its group
	nat                 bool // brokers see neither a pod's address nor its name
	groups, topics      []string

	pods     []*appPod
	created  int
	group    *group    // nil without an input
	producer *producer // nil without an output
}

// An appPod is one pod of a deployment.
type appPod struct {
	*exporter
	name    string
	started time.Duration
	member  *member // nil until the pod joins
}

func newDeployments() []*deployment {
	return []*deployment{
		{name: "consumer", replicas: 3, input: "orders", groups: []string{"consumer"}, topics: []string{"orders"}},
		{name: "producer", replicas: 1, output: "payments", topics: []string{"payments"}},
		{name: "pipeline", replicas: 2, input: "clicks", output: "sessions", groups: []string{"pipeline"}, topics: []string{"clicks", "sessions"}},
		{name: "memberless", replicas: 1, input: "events", manual: true, groups: []string{"memberless"}},
		{name: "nat", replicas: 2, input: "refunds", nat: true, groups: []string{"nat"}},
	}
}

// podHistory runs deployments through a rollout and scaling. In a stuck history, a transaction
// hangs in each deployment, and the pods finally crash and are replaced.
type podHistory struct {
	*history
	name        string // of the cluster
	stuck       bool
	granularity metrics.Granularity
}

func TestSidecarsThroughPodChanges(t *testing.T) { checkPodChanges(t, metrics.PerPartition) }

func TestSidecarsThroughPodChangesWithCompact(t *testing.T) {
	longStory(t)
	checkPodChanges(t, metrics.Compact)
}

func checkPodChanges(t *testing.T, granularity metrics.Granularity) {
	promtool.Require(t)
	db := newDatabase(t, "../../../deploy/prometheus/lso-exporter.rules.yml")
	for name, stuck := range map[string]bool{"healthy": false, "stuck": true} {
		h := podHistory{newHistory(t, sweepInterval, 1, 0), name, stuck, granularity}
		h.gaps = 0.03
		deployments := newDeployments()
		h.expect(db, deployments)
		if stuck {
			deployments = append(deployments, &deployment{name: "misnamed", replicas: 1, groups: []string{"typo"}})
		}
		h.run(db, deployments)
	}
	for _, violation := range db.violations(t) {
		t.Error(violation)
	}
}

func (h podHistory) expect(db *database, deployments []*deployment) {
	mark := db.marker(h.name)
	require := func(alert, subject string, from, threshold time.Duration) {
		mark("may", alert, subject, from, length)
		mark("must", alert, subject, from+threshold+latency, podsEndAt)
	}
	mark("may", "LSOExporterDown", "", podsEndAt, length)
	if !h.stuck {
		return
	}
	require("LSOExporterSelectsNothing", "", 0, pending)
	for _, d := range deployments {
		topic := cmp.Or(d.output, d.input)
		require("KafkaTransactionHanging", topic, hangsAt, 0)
		switch {
		case d.manual:
			require("KafkaGroupBlockedByTransaction", topic, hangsAt, 5*time.Minute)
		case d.output == "": // a group whose members have crashed no longer waits
			mark("may", "KafkaGroupBlockedByTransaction", topic, hangsAt, crashesAt+keepFiring+latency)
			mark("must", "KafkaGroupBlockedByTransaction", topic, hangsAt+5*time.Minute+latency, crashesAt)
		case d.input != "":
			require("KafkaGroupStopped", d.input, crashesAt, time.Minute+pending)
			mark("may", "KafkaGroupLSOLagSeconds", d.input, crashesAt, length)
		}
	}
}

func (h podHistory) run(db *database, deployments []*deployment) {
	for _, d := range deployments {
		h.deploy(d)
	}
	for range h.ticks(podsEndAt) {
		for _, d := range deployments {
			for _, p := range d.pods {
				p.sweep()
				if h.every(scrapeInterval) {
					p.scrape(db)
				}
			}
		}
	}
}

// deploy creates the topics of a deployment, and registers its steps.
func (h podHistory) deploy(d *deployment) {
	h.each(func() { h.changePods(d) })
	if affected := cmp.Or(d.output, d.input); h.stuck && affected != "" {
		h.once(hangsAt, func() { h.topics[affected].hang("zombie-" + d.name) })
	}
	if d.input != "" {
		d.group = h.topic(d.input, partitions).fed(func() int { return 1 }).groupNamed(d.name)
	}
	if d.output != "" {
		h.topic(d.output, partitions)
		d.producer = h.initProducer(d.name + "-0")
	}
	h.each(func() { h.work(d) })
}

// changePods acts as Kubernetes does.
func (h podHistory) changePods(d *deployment) {
	remove := func(n int) {
		for _, p := range d.pods[:n] {
			d.leave(p)
		}
		d.pods = d.pods[n:]
	}
	switch since := h.now - rolloutAt; {
	case since >= 0 && since%time.Minute == 0 && int(since/time.Minute) < d.replicas:
		remove(1)
	case h.now == scalesAt:
		d.replicas++
	case h.now == scalesAt+2*time.Minute:
		d.replicas = 1
		remove(len(d.pods) - 1)
	case h.now == crashesAt && h.stuck:
		d.leave(d.pods[0])
	case h.now == replacedAt:
		remove(len(d.pods))
	}
	for len(d.pods) < d.replicas {
		d.created++
		d.pods = append(d.pods, h.newPod(d, fmt.Sprint(d.name, "-", d.created)))
	}
}

func (h podHistory) newPod(d *deployment, name string) *appPod {
	among := func(names []string) func(string) bool {
		return func(name string) bool { return names == nil || slices.Contains(names, name) }
	}
	scope := &collector.AutoScope{
		AtAddress: func(m lag.Member) bool { return !d.nat && m.ID == name }, // the simulator gives all clients one address
		Pod:       name, NamedGroups: d.groups != nil, NamedTopics: d.topics != nil,
	}
	if d.output != "" {
		scope.TransactionalIDs = regexp.MustCompile("^" + d.name + "-.*$")
	}
	e := &exporter{history: h.history, target: fmt.Sprintf(`job="%s/%s",instance=%q`, h.name, d.name, name)}
	e.Pipeline = monitor.NewPipeline(e, collector.Options{
		Serial: true, Now: h.sim.Now, Auto: scope, Groups: among(d.groups), GroupNames: d.groups, Topics: among(d.topics), TopicNames: d.topics,
	}, h.judging(), metrics.Options{Cluster: h.name, Scoped: true, Granularity: h.granularity, Now: h.sim.Now})
	return &appPod{exporter: e, name: name, started: h.now}
}

// work runs the pods of a deployment for one tick.
func (h podHistory) work(d *deployment) {
	crashed := h.stuck && h.now >= crashesAt
	for _, p := range d.pods {
		if crashed || h.now < p.started+startup {
			continue
		}
		if d.input != "" {
			d.consume(p)
		}
		if d.output != "" {
			d.producer.transact(d.output)
		}
	}
}

func (d *deployment) consume(p *appPod) {
	if d.manual {
		d.group.read(plenty)
		return
	}
	if p.member == nil {
		p.member = d.group.addMember(p.name, d.name) // all pods share the client ID
	}
	d.group.heartbeat(p.member)
	d.group.readAs(p.member, func(int) int64 { return plenty })
}

func (d *deployment) leave(p *appPod) {
	if p.member != nil {
		d.group.leave(p.member)
		p.member = nil
	}
}
