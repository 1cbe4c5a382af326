// Package probe sends the requests that an incident would cause, to find out beforehand whether Kafka
// allows and supports them. No probe writes anything or reads a record. Kafka checks permissions before
// existence, so most probes name a resource that does not exist.
package probe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/internal/lag/outage"
	"github.com/lso-exporter/lso-exporter/internal/monitor/setup"
	"github.com/lso-exporter/lso-exporter/lag"
)

// A Prober probes the cluster of a view.
type Prober struct {
	client  collector.Client
	view    *lag.View
	brokers []int32 // those that the sweep had no error from
	timeout time.Duration
}

// New returns a prober that waits for each response for some time. It is nil if no broker responds.
func New(client collector.Client, view *lag.View, timeout time.Duration) *Prober {
	p := &Prober{client: client, view: view, timeout: timeout}
	cluster, _ := view.Cluster.Get()
	for _, b := range cluster.Brokers {
		silent := func(m lag.Miss) bool { return m.Resource == lag.BrokerResource(int32(b.ID)) && m.Silent() }
		if !slices.ContainsFunc(view.Missed, silent) {
			p.brokers = append(p.brokers, int32(b.ID))
		}
	}
	if len(p.brokers) == 0 {
		return nil
	}
	return p
}

// Answers runs every probe for the selection and the watched topics of f.
func (p *Prober) Answers(ctx context.Context, f *setup.Facts) (a setup.Answers) {
	var denies map[kmsg.ACLResourceType][]setup.Name
	a.ACLs, denies = p.denyACLs(ctx)
	a.HasDenyACLs = len(denies) > 0
	deniedIDs := denies[kmsg.ACLResourceTypeTransactionalId]
	a.Topics = p.describeTopics(ctx, withDenies(f.TopicNames, denies[kmsg.ACLResourceTypeTopic], f.Config.Topics.Match))
	a.Groups = p.describeGroups(ctx, withDenies(f.GroupNames, denies[kmsg.ACLResourceTypeGroup], f.Config.Groups.Match))
	a.IDs = p.describeIDs(ctx, withDenies(f.IDNames, deniedIDs, func(string) bool { return true }))
	a.AllIDs = p.describeIDs(ctx, append([]setup.Name{setup.All}, deniedIDs...))
	a.OffsetsTopic, a.LogTopic = p.exists(ctx, outage.OffsetsTopic), p.exists(ctx, outage.TransactionTopic)

	watched := f.WatchedTopics()
	a.Read = p.Read(ctx, watched)
	if a.Read.Unsupported != "" {
		a.Producers.Unsupported = a.Read.Unsupported
		a.Read = p.fetch(ctx, watched)
	}
	if f.Watches(outage.OffsetsTopic) {
		a.ReadOffsets = p.Read(ctx, []string{outage.OffsetsTopic})
	}
	if a.LogTopic.Allowed > 0 && (f.Config.Collectors.TransactionLog || f.Config.Transactions.Outcomes) {
		a.ReadLog = p.fetch(ctx, []string{outage.TransactionTopic})
	}
	a.Configs = p.retention(ctx, watched)
	p.askEachBroker(ctx, &a, slices.DeleteFunc(watched, func(topic string) bool { return slices.Contains(a.Read.Denied, setup.Name{Text: topic}) }))
	a.Listed = p.anyTransaction(ctx)
	return a
}

// withDenies adds the selected names that have a Deny ACL, which an unused name would not meet.
func withDenies(selected, denies []setup.Name, matches func(string) bool) []setup.Name {
	names := slices.Clone(selected)
	for _, deny := range denies {
		if slices.ContainsFunc(selected, func(n setup.Name) bool { return n.Covers(deny) }) && matches(example(deny)) {
			names = append(names, deny)
		}
	}
	return names
}

// example returns a name that needs the same permission as a name or prefix.
func example(n setup.Name) string {
	if n.Prefix {
		return n.Text + "-.lso-exporter.unused"
	}
	return n.Text
}

// askEachBroker checks the APIs of a lookup on every broker, because any can be a leader or coordinator.
func (p *Prober) askEachBroker(ctx context.Context, all *setup.Answers, readable []string) {
	led := make(map[lag.BrokerID]kmsg.DescribeProducersRequestTopic) // one readable partition of each leader
	for i := range p.view.Topics {
		t := &p.view.Topics[i]
		if _, found := slices.BinarySearch(readable, t.Name); !found {
			continue
		}
		for j := range t.Partitions {
			led[t.Partitions[j].Leader] = kmsg.DescribeProducersRequestTopic{Topic: t.Name, Partitions: []int32{t.Partitions[j].Number}}
		}
	}
	cluster, _ := p.view.Cluster.Get()
	answers := make([]setup.Answers, len(cluster.Brokers))
	var running sync.WaitGroup
	for i, b := range cluster.Brokers {
		if !slices.Contains(p.brokers, int32(b.ID)) {
			answers[i].Coordinators.Failure = fmt.Sprintf("broker %d does not respond", b.ID)
			continue
		}
		running.Go(func() {
			const noProducer = -2
			p.list(ctx, int32(b.ID), &answers[i].Coordinators, noProducer)
			if partition, leads := led[b.ID]; leads {
				answers[i].Producers = p.producers(ctx, int32(b.ID), []kmsg.DescribeProducersRequestTopic{partition})
			}
		})
	}
	running.Wait()
	for _, a := range answers {
		add(&all.Coordinators, a.Coordinators)
		add(&all.Producers, a.Producers)
	}
}

func add(sum *setup.Answer, a setup.Answer) {
	sum.Allowed += a.Allowed
	sum.Denied = append(sum.Denied, a.Denied...)
	sum.Unsupported = cmp.Or(sum.Unsupported, a.Unsupported)
	sum.Failure = cmp.Or(sum.Failure, a.Failure)
}

// send returns the response to a request, or records the error in a.
func send[R kmsg.Response](ctx context.Context, p *Prober, broker int32, req kmsg.Request, a *setup.Answer) (resp R, ok bool) {
	ctx, cancel := context.WithTimeout(ctx, p.timeout)
	defer cancel()
	untyped, err := p.client.Request(ctx, broker, req)
	switch api := kmsg.NameForKey(req.Key()); {
	case errors.Is(err, collector.ErrAPIMissing):
		a.Unsupported = api
	case err != nil:
		a.Failure = fmt.Sprintf("broker %d did not answer %s", broker, api)
	default:
		resp, ok = untyped.(R)
	}
	return resp, ok
}

var denials = []*kerr.Error{
	kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed, kerr.TransactionalIDAuthorizationFailed, kerr.ClusterAuthorizationFailed,
}

// record adds the error code for a name to an answer. Kafka returns the expected errors after its check
// of the permission.
func record(a *setup.Answer, req kmsg.Request, name setup.Name, code int16, expected ...*kerr.Error) {
	switch err := kerr.TypedErrorForCode(code); {
	case err == nil, slices.Contains(expected, err):
		a.Allowed++
	case slices.Contains(denials, err):
		a.Denied = append(a.Denied, name)
	case err == kerr.UnsupportedVersion:
		a.Unsupported = kmsg.NameForKey(req.Key())
	default:
		a.Failure = kmsg.NameForKey(req.Key()) + " returned " + err.Message
	}
}
