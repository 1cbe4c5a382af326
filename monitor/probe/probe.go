// Package probe sends the requests that an incident would cause, to find out beforehand whether Kafka
// allows and supports them. No probe writes anything or reads a record. Kafka checks permissions before
// existence, so most probes name a resource that does not exist.
package probe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/collector"
	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/diagnose/setup"
	"github.com/lso-exporter/lso-exporter/judge/grant"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/lag/outage"
)

// A Prober probes the cluster of a view.
type Prober struct {
	client  collector.Client
	view    *lag.View
	brokers []int32 // those that the sweep had no error from; never empty
	timeout time.Duration
}

// New returns a prober that waits for each response for some time. It is nil if no broker responds.
func New(client collector.Client, view *lag.View, timeout time.Duration) *Prober {
	p := &Prober{client: client, view: view, timeout: timeout}
	for _, b := range view.Cluster.OrZero().Brokers {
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

// anyBroker returns the broker for a probe that every broker answers alike. A failed probe is not repeated
// on another one. It counts as missing evidence, never as a permission, and the check can be run again.
func (p *Prober) anyBroker() int32 { return p.brokers[0] }

// Answers runs every probe for the selection and the watched topics of f.
func (p *Prober) Answers(ctx context.Context, f *setup.Facts) (a setup.Answers) {
	p.listACLs(ctx, kmsg.ACLResourceTypeAny, &a)
	a.Unused = p.probeUnused(ctx)
	a.Topics = p.describeTopics(ctx, topicsToTry(f.TopicNames, a.Patterns[grant.Topics], f.Config.Topics))
	a.Groups = p.describeGroups(ctx, withPatterns(f.GroupNames, a.Patterns[grant.Groups], f.Config.Groups))
	a.IDs = p.describeIDs(ctx, withPatterns(f.IDNames, a.Patterns[grant.IDs], config.Filter{}))
	a.AllIDs = a.IDs
	if !slices.Contains(f.IDNames, grant.All) {
		a.AllIDs = p.describeIDs(ctx, withPatterns([]grant.Name{grant.All}, a.Patterns[grant.IDs], config.Filter{}))
	}
	a.OffsetsTopic, a.LogTopic = p.findTopic(ctx, outage.OffsetsTopic), p.findTopic(ctx, outage.TransactionTopic)

	watched, read := f.WatchedTopics(), p.Read
	a.Read = read(ctx, watched)
	if a.Read.Unsupported != "" {
		a.Producers.Unsupported = a.Read.Unsupported
		read = p.fetch
		a.Read = read(ctx, watched)
	}
	if f.Watches(outage.OffsetsTopic) {
		a.ReadOffsets = p.Read(ctx, []string{outage.OffsetsTopic})
	}
	if a.LogTopic.Allowed > 0 && (f.Config.TransactionLog() != config.LogOff || f.Config.Transactions.Outcomes) {
		a.ReadLog = p.fetch(ctx, []string{outage.TransactionTopic})
	}
	a.Configs, a.BrokerConfigs = p.retention(ctx, watched), p.offsetRetention(ctx)
	hidden := standInsFor(toBeWatched(f, a.Topics), a.Patterns[grant.Topics])
	a.Read.Denied = append(a.Read.Denied, deniedOf(ctx, hidden, read)...)
	a.Configs.Denied = append(a.Configs.Denied, deniedOf(ctx, hidden, p.retention)...)
	unreadable := grant.SetOf(a.Read.Denied)
	p.askEachBroker(ctx, &a, slices.DeleteFunc(watched, func(topic string) bool { return unreadable[grant.Name{Text: topic}] }))
	a.Listed = p.anyTransaction(ctx)
	return a
}

// HiddenTopics returns the selected names and prefixes that Answers finds denied, or why it cannot tell.
// It omits the wildcard, whose denial shows no particular topic and is the audit's subject.
func (p *Prober) HiddenTopics(ctx context.Context, selected []grant.Name, c config.Config) (hidden []grant.Name, failure string) {
	if len(selected) == 0 {
		return nil, ""
	}
	var a setup.Answers
	p.listACLs(ctx, kmsg.ACLResourceTypeTopic, &a)
	if a.NoAuthorizer {
		return nil, ""
	}
	topics := topicsToTry(selected, a.Patterns[grant.Topics], c.Topics)
	maps.DeleteFunc(topics, func(_ string, n grant.Name) bool { return n == grant.All })
	answer := p.describeTopics(ctx, topics)
	if c.Kafka.ExternalAuthorization() { // such a service need not list ACLs
		return answer.Denied, answer.Failure
	}
	return answer.Denied, cmp.Or(a.ACLs.Failure, answer.Failure)
}

// topicsToTry returns the names that show whether an ACL hides a selected topic.
func topicsToTry(selected []grant.Name, patterns grant.Names, filter config.Filter) standIns {
	topics := withPatterns(selected, patterns, filter)
	delete(topics, outage.OffsetsTopic) // these two have needs of their own
	delete(topics, outage.TransactionTopic)
	return topics
}

// toBeWatched returns the hidden topics whose other ACLs are checked at once, which saves a round of grants.
// It returns none for an exporter that may be meant for a few topics, although its filter selects all.
func toBeWatched(f *setup.Facts, topics setup.Answer) []grant.Name {
	limitedByACLs := slices.Contains(topics.Denied, grant.All) && len(f.WatchedTopics()) > 0
	if !f.Config.Topics.Named() && (f.View.Coverage.Scoped || limitedByACLs) {
		return nil
	}
	return topics.Denied
}

// deniedOf returns the names whose stand-ins a probe finds denied.
func deniedOf(ctx context.Context, names standIns, probe func(context.Context, []string) setup.Answer) (denied []grant.Name) {
	if len(names) == 0 {
		return nil
	}
	for _, standIn := range probe(ctx, names.sorted()).Denied {
		denied = append(denied, names[standIn.Text])
	}
	return denied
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
func record(a *setup.Answer, req kmsg.Request, name grant.Name, code int16, expected ...*kerr.Error) {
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
